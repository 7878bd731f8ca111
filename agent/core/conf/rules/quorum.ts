/** Rules for votes (votequorum.c). Corosync checks most of them only when it starts, not with `corosync -t`. */
import { hasTieBreaker, quorumInEffect } from '../quorum-options.ts';
import { counted } from '../../counted.ts';
import { majorityOf } from '../../quorum/majority.ts';
import { model, wholeNumber, type CorosyncConf, type QuorumDevice } from '../model.ts';
import { removeKey, setValue } from '../edits.ts';
import { entryAt, sectionsAt, valueRange, type ConfDocument, type Range, placeOfKey } from '../syntax.ts';
import { withDeviceVotes } from './qdevice-fixes.ts';
import { editing, replacing, type Fix, type Report, type Subject } from './report.ts';

const NO_START = 'Corosync does not start with these settings.';

const removingOption = (document: ConfDocument, name: string): Fix =>
  editing(`Remove ${name}`, document, (text) => removeKey(text, 'quorum', name));

const waitingForAll = (document: ConfDocument): Fix =>
  editing('Set "wait_for_all: 1"', document, (text) => setValue(text, 'quorum', 'wait_for_all', '1'));

export function checkQuorum(subject: Subject, report: Report): void {
  const { document, dialect } = subject;
  const { quorum, nodelist } = model(document);
  const at = (name: string): Range => placeOfKey(document, 'quorum', name);
  const device = quorum.device !== null;
  const votes = nodelist.reduce((sum, node) => sum + node.votes, 0);
  if (quorum.provider === null) {
    // qdevice.ts reports it for a QDevice.
    if (device && dialect !== 'bundled') return;
    // Before Corosync 2, which has the same dialect, Pacemaker counts the votes itself.
    const manager = subject.proxmox ? 'Proxmox VE' : subject.pacemaker && dialect === 'corosync3' ? 'Pacemaker' : null;
    (manager === null ? report.warn : report.error)({
      rule: 'no-quorum',
      at: at('provider'),
      message: 'No quorum provider is set.',
      why:
        manager === null
          ? 'Votes are not counted, so a network partition causes split brain. Pacemaker and Proxmox VE do not work without a provider.'
          : `Corosync starts, but ${manager} never gets quorum and starts nothing.`,
      ...(manager !== null && { rejectedBy: manager }),
      // Without a nodelist or expected_votes, Corosync does not start with the provider.
      fix:
        nodelist.length === 0 && quorum.expectedVotes === null
          ? null
          : editing('Use corosync_votequorum', document, (text) =>
              setValue(text, 'quorum', 'provider', 'corosync_votequorum'),
            ),
    });
    return;
  }
  if (device) checkDeviceOptions(document, report);
  const isTied = hasTieBreaker(model(document));
  if (isTied && quorum.lastManStanding && !quorum.waitForAll && votes % 2 === 1) {
    report.error({
      rule: 'tie-breaker-odd',
      at: at('auto_tie_breaker'),
      message:
        'If the total number of votes is odd, auto_tie_breaker can be combined with last_man_standing only when wait_for_all is set.',
      why: NO_START,
      fix: waitingForAll(document),
    });
  }
  if (quorum.device !== null && dialect === 'bundled') checkBundledDevice(subject, quorum.device, report);
  checkReachable(subject, device, votes, report);
  const count = nodelist.length === 0 && dialect === 'corosync2' ? (quorum.expectedVotes ?? 2) : nodelist.length;
  if (quorum.twoNode && (count !== 2 || nodelist.some((node) => node.votes !== 1))) {
    // A single node may be the first of two. Three or more nodes with two_node are a mistake.
    const isRejected = dialect === 'bundled' && nodelist.length > 1;
    const actual = count === nodelist.length ? `the nodelist has ${count}` : `expected_votes is ${count}`;
    (isRejected ? report.error : report.warn)({
      rule: 'two-node-count',
      at: at('two_node'),
      message: `two_node needs exactly two nodes with one vote each, but ${count === 2 ? 'at least one node does not have exactly one vote' : actual}.`,
      why: isRejected
        ? 'The bundled engine rejects the file.'
        : count < 2
          ? 'two_node has no effect until a second node joins.'
          : isTied
            ? 'Only auto_tie_breaker keeps it from causing split brain.'
            : 'With two_node, a single vote can be enough for quorum, so a network partition causes split brain.',
      fix: removingOption(document, 'two_node'),
    });
  }
  if (quorum.twoNode && isTied) {
    report.warn({
      rule: 'two-node-tie-breaker',
      at: at('two_node'),
      message: 'two_node has no effect together with auto_tie_breaker.',
      why: 'Corosync disables two_node and only logs a message. Keep one of the two options.',
    });
  } else if (quorum.twoNode && wholeNumber(entryAt(document, 'quorum', 'wait_for_all')?.value ?? null) === 0) {
    report.warn({
      rule: 'two-node-wait',
      at: at('wait_for_all'),
      message:
        'With two_node and "wait_for_all: 0", both nodes become quorate if they cannot reach each other at startup.',
      why:
        dialect === 'bundled'
          ? 'The bundled engine waits for both nodes at startup regardless of this setting.'
          : 'If both nodes are quorate, only fencing prevents split brain, and the nodes can fence each other after every boot.',
    });
  }
  if (isTied && !quorum.lastManStanding && !quorum.waitForAll && votes % 2 === 1) {
    report.warn({
      rule: 'tie-breaker-off',
      at: at('auto_tie_breaker'),
      message: `auto_tie_breaker has no effect with an odd number of votes (${votes})${device ? '' : ' unless wait_for_all is set'}.`,
      why: device
        ? 'It cannot be used together with a QDevice, so Corosync no longer starts once the number of votes is even.'
        : 'Corosync disables auto_tie_breaker and only logs a message.',
      fix: device ? removingOption(document, 'auto_tie_breaker') : waitingForAll(document),
    });
  }
  checkTieBreakerNode(subject, quorum.autoTieBreaker, report);
  if (quorum.lastManStanding && nodelist.some((node) => node.votes > 1)) {
    report.warn({
      rule: 'last-man-votes',
      at: at('last_man_standing'),
      message: 'last_man_standing has no effect unless every node has one vote.',
      why: 'last_man_standing counts nodes, not votes. See votequorum(5).',
    });
  }
  checkTreeVotes(subject, quorumInEffect(model(document)), report);
  const expected = quorum.expectedVotes;
  const total = votes + (quorum.device?.votes ?? 0);
  // Corosync adds the votes of a QDevice to a lower number itself.
  const isWrong =
    expected !== null && (device ? expected > total : expected !== votes && !isOutOfReach(expected, votes));
  if (isWrong && nodelist.length > 0) {
    const entry = entryAt(document, 'quorum', 'expected_votes');
    report.warn({
      rule: 'expected-votes',
      at: at('expected_votes'),
      message: `expected_votes is ${expected}, but the nodes ${device ? 'and the QDevice ' : ''}have ${counted(total, 'vote')}.`,
      why:
        dialect === 'bundled' && expected < votes
          ? 'The bundled engine uses the sum of the votes to prevent split brain. expected_votes only sets the lower limit for allow_downscale.'
          : 'expected_votes overrides the votes in the nodelist, so quorum is calculated from the wrong total.',
      fix: entry === null ? null : replacing(`Change to ${total}`, valueRange(entry), String(total)),
    });
  }
}

/** The options that Corosync does not allow together with a QDevice. */
function checkDeviceOptions(document: ConfDocument, report: Report): void {
  const { quorum, nodelist } = model(document);
  const reject = (rule: string, key: string, message: string, fix: Fix): void =>
    report.error({ rule, at: placeOfKey(document, 'quorum', key), message, why: NO_START, fix });
  for (const [rule, key, isOn] of [
    ['two-node-device', 'two_node', quorum.twoNode],
    ['device-excludes', 'last_man_standing', quorum.lastManStanding],
    ['device-excludes', 'auto_tie_breaker', quorumInEffect(model(document)).autoTieBreaker],
    ['device-excludes', 'allow_downscale', quorum.allowDownscale],
  ] as const) {
    if (isOn) reject(rule, key, `${key} cannot be used together with a QDevice.`, removingOption(document, key));
  }
  const deviceVotes = wholeNumber(entryAt(document, 'quorum.device', 'votes')?.value ?? null);
  if (deviceVotes === null && (quorum.expectedVotes !== null || nodelist.some((node) => node.votes !== 1))) {
    reject(
      'device-votes',
      'expected_votes',
      '"votes" must be set in the device section if expected_votes is set or if any node does not have exactly one vote.',
      editing('Set the votes of the QDevice', document, withDeviceVotes),
    );
  } else if (quorum.expectedVotes !== null && deviceVotes !== null && quorum.expectedVotes - deviceVotes < 2) {
    reject(
      'device-majority',
      'expected_votes',
      'expected_votes must be at least 2 higher than the number of QDevice votes.',
      nodelist.length > 0
        ? removingOption(document, 'expected_votes')
        : editing('Lower the votes of the QDevice', document, withDeviceVotes),
    );
  }
}

/**
 * With these options Corosync can give quorum to more than one partition. Only one may write to /etc/pve (quorum/tree-votes.ts).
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
      message: `With ${key}, Corosync keeps quorum without a majority of all nodes, but /etc/pve becomes read-only.`,
      why: 'Requiring a majority for writes protects /etc/pve from split brain. The bundled engine has its own split-brain protection and keeps /etc/pve writable.',
    });
  }
  if (!twoNode) return;
  report.info({
    rule: 'tree-needs-majority',
    at: placeOfKey(document, 'quorum', 'two_node'),
    message: 'When the two nodes lose contact, only the one with the lower nodeid can write to /etc/pve.',
    why: 'Corosync gives quorum to both nodes. If you are sure that the node with the lower nodeid is powered off, run "pvecm expected 1" on the other node.',
  });
}

/** With the bundled engine a QDevice only breaks ties (quorum/qdevice.ts). */
function checkBundledDevice({ document }: Subject, { algorithm, host, votes }: QuorumDevice, report: Report): void {
  const place = (section: string, name: string): Range => {
    const entry = entryAt(document, section, name) ?? entryAt(document, 'quorum.device', 'model');
    return entry === null ? placeOfKey(document, 'quorum', 'provider') : valueRange(entry);
  };
  if (algorithm !== 'ffsplit' || votes !== 1) {
    report.error({
      rule: 'device-not-bundled',
      at: algorithm === 'ffsplit' ? place('quorum.device', 'votes') : place('quorum.device.net', 'algorithm'),
      message: 'The bundled engine supports a QDevice only with the ffsplit algorithm and one vote.',
      why: 'Other algorithms require the Corosync cluster engine.',
    });
  }
  if (host === '') {
    report.error({
      rule: 'device-not-bundled',
      at: place('quorum.device.net', 'host'),
      message: 'The QDevice has no host.',
      why: 'The bundled engine needs the address of the QDevice to request its vote.',
    });
  }
  if (model(document).quorum.waitForAll) {
    report.error({
      rule: 'device-not-bundled',
      at: placeOfKey(document, 'quorum', 'wait_for_all'),
      message: 'The bundled engine does not support wait_for_all together with a QDevice.',
      why: 'With wait_for_all, a partition with half of the nodes could never become quorate. The QDevice already prevents split brain at startup.',
    });
  }
}

/** Corosync reads numbers beyond 31 bits as something else (seen). */
const isOutOfReach = (expected: number, votes: number): boolean => expected < 2 ** 31 && majorityOf(expected) > votes;

/** Files with which Corosync starts, but the cluster never has quorum (seen with three nodes). */
function checkReachable({ document }: Subject, device: boolean, votes: number, report: Report): void {
  const nodes = sectionsAt(document, 'nodelist.node');
  if (nodes.length === 0) return;
  const given = entryAt(document, 'quorum', 'expected_votes');
  const expected = wholeNumber(given?.value ?? null) ?? 0;
  const deviceVotes = entryAt(document, 'quorum.device', 'votes');
  const ofDevice = wholeNumber(deviceVotes?.value ?? null) ?? 0;
  // More than one vote with ffsplit is an error of its own.
  const isFfsplit = model(document).quorum.device?.algorithm === 'ffsplit';
  if (votes === 0) {
    const first = nodes.flatMap(({ entries }) => entries).find(({ name }) => name === 'quorum_votes');
    report.error({
      rule: 'votes-none',
      at: first === undefined ? { line: 1, column: 1, endLine: 1, endColumn: 2 } : valueRange(first),
      message: 'No node has a vote.',
      why: 'The cluster can never have quorum. Corosync does not check this.',
      fix: first === undefined ? null : replacing('Change to 1', valueRange(first), '1'),
    });
  } else if (given !== null && !device && isOutOfReach(expected, votes)) {
    report.error({
      rule: 'quorum-out-of-reach',
      at: valueRange(given),
      message: `With expected_votes set to ${expected}, quorum requires ${majorityOf(expected)} votes, but the nodes have only ${votes} in total.`,
      why: 'The cluster can never have quorum, even with all nodes online. Corosync does not check this.',
      fix: removingOption(document, 'expected_votes'),
    });
  } else if (deviceVotes !== null && ofDevice >= votes && !(isFfsplit && ofDevice > 1)) {
    report.warn({
      rule: 'device-outweighs',
      at: valueRange(deviceVotes),
      message: `The QDevice has ${counted(ofDevice, 'vote')} and all nodes together have ${votes}, so there is no quorum without the QDevice.`,
      why: 'The cluster loses quorum whenever the QDevice is unreachable, even with all nodes online.',
      fix: editing('Lower the votes of the QDevice', document, withDeviceVotes),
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
    return found('auto_tie_breaker_node has no effect without auto_tie_breaker: 1.', 'Corosync only logs a warning.');
  }
  if (entry.value === 'lowest' || entry.value === 'highest') return;
  const words = entry.value.trim().split(/\s+/);
  if (!words.every((word) => /^\d+$/.test(word))) {
    return found(
      `auto_tie_breaker_node must be "lowest", "highest" or node IDs separated by spaces, not "${entry.value}".`,
      'Corosync stops reading at the first word that is not a node ID. If it finds no node ID, the tie-breaker is disabled.',
    );
  }
  const known = model(document).nodelist.map((node) => node.nodeId);
  const strange = words.filter((word) => !known.includes(Number(word)));
  if (strange.length > 0) {
    found(
      `No node in the nodelist has nodeid ${strange.join(', ')}.`,
      'A node that is not in the nodelist cannot act as the tie-breaker.',
    );
  }
}
