/** Rules for votes (votequorum.c). Corosync checks most of them only when it starts, not with `corosync -t`. */
import { counted } from '../../counted.ts';
import { model, wholeNumber, type CorosyncConf, type QuorumDevice } from '../model.ts';
import { setValue } from '../edits.ts';
import { entryAt, sectionsAt, valueRange, type Range, placeOfKey } from '../syntax.ts';
import { editing, removingLines, replacing, type Report, type Subject } from './report.ts';

export function checkQuorum(subject: Subject, report: Report): void {
  const { document, dialect } = subject;
  const { quorum, nodelist } = model(document);
  const at = (name: string): Range => placeOfKey(document, 'quorum', name);
  if (quorum.provider === null) {
    report.warn({
      rule: 'no-quorum',
      at: at('provider'),
      message: 'No quorum provider is named.',
      why: 'Every part of a divided cluster would go on by itself.',
      // Without a nodelist or expected_votes, Corosync does not start with the provider.
      fix:
        nodelist.length === 0 && quorum.expectedVotes === null
          ? null
          : editing('Count votes', document, (text) => setValue(text, 'quorum', 'provider', 'corosync_votequorum')),
    });
    return;
  }
  const device = entryAt(document, 'quorum.device', 'model') !== null;
  const votes = nodelist.reduce((sum, node) => sum + node.votes, 0);
  const contradiction = (rule: string, key: string, message: string): void =>
    report.error({ rule, at: at(key), message, why: 'Corosync does not start, though a reload takes the file.' });
  if (device && quorum.twoNode)
    contradiction('two-node-device', 'two_node', 'two_node and a quorum device exclude each other.');
  if (device) {
    for (const [key, on] of [
      ['last_man_standing', quorum.lastManStanding],
      ['auto_tie_breaker', quorum.autoTieBreaker],
      ['allow_downscale', quorum.allowDownscale],
    ] as const) {
      if (on) contradiction('device-excludes', key, `${key} and a quorum device exclude each other.`);
    }
  }
  if (quorum.autoTieBreaker && quorum.lastManStanding && !quorum.waitForAll && votes % 2 === 1) {
    contradiction(
      'tie-breaker-odd',
      'auto_tie_breaker',
      'auto_tie_breaker with last_man_standing and an odd number of votes needs wait_for_all.',
    );
  }
  if (device) {
    const deviceVotes = wholeNumber(entryAt(document, 'quorum.device', 'votes')?.value ?? null);
    const uneven = nodelist.some((node) => node.votes !== 1);
    if (deviceVotes === null && (quorum.expectedVotes !== null || uneven)) {
      contradiction(
        'device-votes',
        'expected_votes',
        'A quorum device needs "votes" where expected_votes is given or nodes have different votes.',
      );
    } else if (quorum.expectedVotes !== null && deviceVotes !== null && quorum.expectedVotes - deviceVotes < 2) {
      contradiction(
        'device-majority',
        'expected_votes',
        'expected_votes must exceed the votes of the quorum device by 2 or more.',
      );
    }
  }
  if (quorum.device !== null && dialect === 'bundled') checkBundledWitness(subject, quorum.device, report);
  checkReachable(subject, device, votes, report);
  const count = nodelist.length === 0 && dialect === 'corosync2' ? (quorum.expectedVotes ?? 2) : nodelist.length;
  if (quorum.twoNode && (count !== 2 || nodelist.some((node) => node.votes !== 1))) {
    const entry = entryAt(document, 'quorum', 'two_node');
    // A single node may be the first of two. Three or more nodes with two_node are a mistake.
    const refused = dialect === 'bundled' && nodelist.length > 1;
    const say = refused ? report.error : report.warn;
    say({
      rule: 'two-node-count',
      at: at('two_node'),
      message: `two_node is for exactly two nodes with one vote each; ${count === nodelist.length ? 'the nodelist has' : 'expected_votes is'} ${count}.`,
      why:
        dialect !== 'bundled'
          ? 'One vote would then be enough for quorum: two parts of a divided cluster could both go on.'
          : refused
            ? 'The bundled engine refuses the file.'
            : 'It has no effect until there are two.',
      fix: entry === null ? null : removingLines('Remove the line', entry.line, entry.line),
    });
  }
  if (quorum.twoNode && quorum.autoTieBreaker) {
    report.warn({
      rule: 'two-node-tie-breaker',
      at: at('two_node'),
      message: 'two_node has no effect beside auto_tie_breaker.',
      why: 'Corosync switches it off and says so in its log only. Keep one of the two.',
    });
  } else if (quorum.twoNode && wholeNumber(entryAt(document, 'quorum', 'wait_for_all')?.value ?? null) === 0) {
    report.warn({
      rule: 'two-node-wait',
      at: at('wait_for_all'),
      message: 'two_node without wait_for_all: two nodes that start apart both have quorum.',
      why: dialect === 'bundled' ? 'The bundled engine waits for both all the same.' : 'Corosync allows it.',
    });
  }
  if (quorum.autoTieBreaker && !quorum.lastManStanding && !quorum.waitForAll && votes % 2 === 1) {
    report.warn({
      rule: 'tie-breaker-off',
      at: at('auto_tie_breaker'),
      message: `auto_tie_breaker has no effect with an odd number of votes (${votes}) and no wait_for_all.`,
      why: 'Corosync switches it off and says so in its log only.',
    });
  }
  checkTieBreakerNode(subject, quorum.autoTieBreaker, report);
  if (quorum.lastManStanding && nodelist.some((node) => node.votes > 1)) {
    report.warn({
      rule: 'last-man-votes',
      at: at('last_man_standing'),
      message: 'last_man_standing has no effect unless every node has one vote.',
      why: 'It counts nodes: votequorum(5).',
    });
  }
  checkTreeVotes(subject, quorum, report);
  const expected = quorum.expectedVotes;
  if (expected !== null && !device && expected !== votes && nodelist.length > 0 && !isOutOfReach(expected, votes)) {
    const entry = entryAt(document, 'quorum', 'expected_votes');
    report.warn({
      rule: 'expected-votes',
      at: at('expected_votes'),
      message: `expected_votes is ${expected}; the nodes have ${votes} ${votes === 1 ? 'vote' : 'votes'}.`,
      why:
        dialect === 'bundled' && expected < votes
          ? 'The bundled engine takes the sum, or two minorities could both go on; it is the floor of allow_downscale.'
          : 'It overrides the nodelist: quorum would be counted from a wrong sum. Without it the nodelist counts.',
      fix: entry === null ? null : replacing(`Change to ${votes}`, valueRange(entry), String(votes)),
    });
  }
}

/**
 * Rules with which Corosync lets parts go on that know nothing of each other. Only one may write to /etc/pve (quorum/tree-votes.ts).
 * Proxmox VE has its own file system.
 */
function checkTreeVotes(
  { document, dialect, hasTree }: Subject,
  { allowDownscale, lastManStanding, twoNode }: CorosyncConf['quorum'],
  report: Report,
): void {
  if (dialect !== 'corosync3' || !hasTree) return;
  for (const [key, on] of [
    ['last_man_standing', lastManStanding],
    ['allow_downscale', allowDownscale],
  ] as const) {
    if (!on) continue;
    report.warn({
      rule: 'tree-needs-majority',
      at: placeOfKey(document, 'quorum', key),
      message: `With ${key} Corosync goes on with less than a majority of all nodes; /etc/pve is read-only there.`,
      why: 'Two parts could both go on, and writes of one would be lost. The bundled engine rules that out and writes on.',
    });
  }
  if (!twoNode) return;
  report.info({
    rule: 'tree-needs-majority',
    at: placeOfKey(document, 'quorum', 'two_node'),
    message: 'When the two nodes lose each other, only the one with the lower nodeid can write to /etc/pve.',
    why: 'Corosync lets both go on. When the lower one is really off, "pvecm expected 1" lets the other write.',
  });
}

/** The witness of the bundled engine (quorum/witness.ts) breaks ties, and nothing else. */
function checkBundledWitness({ document }: Subject, { algorithm, host, votes }: QuorumDevice, report: Report): void {
  const place = (section: string, name: string): Range => {
    const entry = entryAt(document, section, name) ?? entryAt(document, 'quorum.device', 'model');
    return entry === null ? placeOfKey(document, 'quorum', 'provider') : valueRange(entry);
  };
  if (algorithm !== 'ffsplit' || votes !== 1) {
    report.error({
      rule: 'device-not-bundled',
      at: algorithm === 'ffsplit' ? place('quorum.device', 'votes') : place('quorum.device.net', 'algorithm'),
      message: 'The witness of the bundled engine has one vote, for one of two halves (algorithm ffsplit).',
      why: 'Other algorithms need Corosync as the engine.',
    });
  }
  if (host === '') {
    report.error({
      rule: 'device-not-bundled',
      at: place('quorum.device.net', 'host'),
      message: 'The witness has no host.',
      why: 'The bundled engine would not know whom to ask for its vote.',
    });
  }
  if (model(document).quorum.waitForAll) {
    report.error({
      rule: 'device-not-bundled',
      at: placeOfKey(document, 'quorum', 'wait_for_all'),
      message: 'wait_for_all and the witness of the bundled engine exclude each other.',
      why: 'A half that waits for all nodes never goes on. The witness itself keeps nodes from starting apart.',
    });
  }
}

/** Corosync reads numbers beyond 31 bits as something else (seen). */
const isOutOfReach = (expected: number, votes: number): boolean =>
  expected < 2 ** 31 && Math.floor(expected / 2) + 1 > votes;

/** Files with which Corosync starts, but the cluster never has quorum (seen with three nodes). */
function checkReachable({ document }: Subject, device: boolean, votes: number, report: Report): void {
  const nodes = sectionsAt(document, 'nodelist.node');
  if (nodes.length === 0) return;
  const given = entryAt(document, 'quorum', 'expected_votes');
  const expected = wholeNumber(given?.value ?? null) ?? 0;
  const deviceVotes = entryAt(document, 'quorum.device', 'votes');
  const ofDevice = wholeNumber(deviceVotes?.value ?? null) ?? 0;
  if (votes === 0) {
    const first = nodes.flatMap(({ entries }) => entries).find(({ name }) => name === 'quorum_votes');
    report.error({
      rule: 'votes-none',
      at: first === undefined ? { line: 1, column: 1, endLine: 1, endColumn: 2 } : valueRange(first),
      message: 'No node has a vote.',
      why: 'The cluster would never have quorum: nothing could be written, and no guest started. Corosync says nothing.',
      fix: first === undefined ? null : replacing('Change to 1', valueRange(first), '1'),
    });
  } else if (given !== null && !device && isOutOfReach(expected, votes)) {
    report.error({
      rule: 'quorum-out-of-reach',
      at: valueRange(given),
      message: `expected_votes ${expected} asks for ${Math.floor(expected / 2) + 1} votes, and all nodes together have ${votes}.`,
      why: 'The cluster would never have quorum, with every node up. Corosync says nothing.',
      fix: removingLines('Remove the line: the nodelist counts', given.line, given.line),
    });
  } else if (deviceVotes !== null && ofDevice >= votes) {
    report.warn({
      rule: 'device-outweighs',
      at: valueRange(deviceVotes),
      message: `The quorum device has ${counted(ofDevice, 'vote')}, the nodes together ${votes}: without it there is no quorum.`,
      why: 'The cluster stands still whenever the device cannot be reached, with every node up.',
    });
  }
}

/** Corosync does not check this value: one that names no node turns the tie-breaker off. */
function checkTieBreakerNode({ document }: Subject, autoTieBreaker: boolean, report: Report): void {
  const entry = entryAt(document, 'quorum', 'auto_tie_breaker_node');
  if (entry === null) return;
  const found = (message: string, why: string): void =>
    report.warn({ rule: 'tie-breaker-node', at: valueRange(entry), message, why });
  if (!autoTieBreaker) {
    return found('auto_tie_breaker_node has no effect without auto_tie_breaker: 1.', 'Corosync warns in its log only.');
  }
  if (entry.value === 'lowest' || entry.value === 'highest') return;
  const words = entry.value.trim().split(/\s+/);
  if (!words.every((word) => /^\d+$/.test(word))) {
    return found(
      `auto_tie_breaker_node is lowest, highest or node ids with blanks between, not "${entry.value}".`,
      'What comes after the first word that is no id is not read; where there is none, no tie is broken.',
    );
  }
  const known = model(document).nodelist.map((node) => node.nodeId);
  const strange = words.filter((word) => !known.includes(Number(word)));
  if (strange.length > 0) {
    found(`No node of the nodelist has the nodeid ${strange.join(', ')}.`, 'Such a node never breaks a tie.');
  }
}
