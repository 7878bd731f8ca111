import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  addInterface,
  applyEdits,
  consequencesOf,
  diagnose,
  plannedChanges,
  quorumWithout,
  setValue,
  syntaxErrorOf,
  withDevice,
  type ConfFacts,
  type Consequence,
} from '../../../agent/core/conf/index.ts';
import { editProblems } from '../../../agent/core/conf/edit-problems.ts';
import { confOf, factsOf, lineAt, withQuorum } from './sample-designs.ts';

const THREE = confOf([1, 1, 1]);

function rowOf(topic: Consequence['topic'], text: string, facts: ConfFacts): Consequence {
  const row = consequencesOf(text, facts).rows.find((one) => one.topic === topic);
  assert.ok(row);
  return row;
}

test('a file alone has its consequences, and no warning', () => {
  const { rows, warnings, criticalNodes } = consequencesOf(THREE, factsOf(null));
  assert.deepEqual(
    rows.map(({ before, after }) => [before, after]),
    ['1', '0', '2 of 3', '8 s', 'encrypted'].map((after) => [null, after]),
  );
  assert.deepEqual([warnings, criticalNodes], [[], []]);
});

test('each draft that is worse is warned of on its line, and the fix restores the old consequences', () => {
  const twoLinks = confOf([1, 1, 1], 2);
  const two = withQuorum(confOf([1, 1]), { two_node: '1' });
  const cases = [
    [THREE, confOf([1, 5, 1]), 'quorum_votes: 5', /lose quorum when n2 fails/],
    [THREE, THREE.replace('secauth: on', 'secauth: off'), 'secauth: off', /read and forge/],
    [THREE, THREE.replace('  secauth: on\n', ''), 'totem {', /read and forge/],
    [THREE, setValue(THREE, 'totem', 'crypto_cipher', 'none'), 'crypto_cipher: none', /could read the/],
    [THREE, setValue(THREE, 'totem', 'token', '10000'), 'token: 10000', /23\.4 s instead of 8 s/],
    [THREE, withQuorum(THREE, { expected_votes: '5' }), 'expected_votes: 5', /when any one node fails/],
    [THREE, confOf([1, 1]), 'nodelist {', /when any one node fails/],
    [twoLinks, twoLinks.replaceAll(/ *ring1_addr.*\n/g, ''), 'node {', /depend on one link/],
    [two, confOf([1, 1]), 'quorum {', /when any one node fails/],
    [withDevice(confOf([1, 1]), 'w'), confOf([1, 1]), 'quorum {', /when any one node fails/],
    [confOf([1, 1, 1, 1, 1]), confOf([1, 1, 2, 1, 1]), 'quorum_votes: 2', /tolerate only 1 node failure/],
  ] as const;
  for (const [running, draft, line, message] of cases) {
    const facts = factsOf(running);
    const warning = editProblems(draft, facts).find(({ rule }) => rule.startsWith('worse-'));
    assert.match(warning?.message ?? '', message);
    assert.equal(lineAt(draft, warning?.line ?? 0), line);
    const mended = consequencesOf(applyEdits(draft, warning?.fix?.edits ?? []), facts);
    assert.deepEqual(new Set(mended.rows.map(({ trend }) => trend)), new Set(['same']), line);
    assert.deepEqual(consequencesOf(running, factsOf(draft)).warnings, [], line);
  }
});

test('among several changes the warning stands on the one that does the harm', () => {
  const draft = withQuorum(confOf([0, 1, 5, 1, 1]), { wait_for_all: '1' }).replace('votes: 0', 'votes: 2');
  const { warnings, criticalNodes } = consequencesOf(draft, factsOf(confOf([1, 1, 1, 1, 1])));
  assert.deepEqual(criticalNodes, [3]);
  assert.deepEqual(
    warnings.map(({ line }) => lineAt(draft, line)),
    ['quorum_votes: 5'],
  );
});

test('a node more is no loss, unless the ring then stands still longer than the watchdog waits', () => {
  const four = confOf([1, 1, 1, 1]);
  assert.deepEqual(consequencesOf(four, factsOf(THREE)).warnings, []);
  assert.equal(rowOf('nodes', confOf([1, 1, 1, 1, 1]), factsOf(THREE)).trend, 'better');
  // The fourth node takes the stall from 44.8 s to 46.2 s.
  const slow = (text: string): string => setValue(text, 'totem', 'token', '19700');
  const outageWith = (by: 'sbd' | 'Proxmox VE') =>
    rowOf('outage', slow(four), factsOf(slow(THREE), { watchdog: { by, timeoutS: 60 } }));
  assert.deepEqual([outageWith('Proxmox VE').trend, outageWith('Proxmox VE').after], ['worse', '46.2 s']);
  // sbd keeps feeding its watchdog during the stall, as test/servers/sbd-token.story.ts shows.
  assert.deepEqual([outageWith('sbd').trend, outageWith('sbd').detail], ['changed', null]);
});

test('the restart is that of the apply', () => {
  const restart = (running: string, name: string, value: string): string =>
    rowOf('restart', setValue(running, 'quorum', name, value), factsOf(running)).after;
  assert.equal(restart(THREE, 'expected_votes', '3'), 'no');
  assert.equal(restart(THREE, 'last_man_standing', '1'), 'Corosync, one node at a time');
  assert.equal(restart(confOf([1, 1]), 'last_man_standing', '1'), 'Corosync, all nodes');
});

test('Corosync 2 encrypts by default, and needs no nodelist', () => {
  const old = 'totem {\nversion: 2\n}\nquorum {\nprovider: corosync_votequorum\nexpected_votes: 5\n}\n';
  const facts = factsOf(null, { dialect: 'corosync2' });
  assert.equal(rowOf('security', old, facts).after, 'encrypted');
  assert.equal(rowOf('nodes', old, facts).after, '2');
});

test('the rules of the reader decide who goes on', () => {
  const two = withQuorum(confOf([1, 1]), { two_node: '1' });
  assert.deepEqual(consequencesOf(two, factsOf(null)).criticalNodes, []);
  assert.deepEqual(consequencesOf(two, factsOf(null, { hasTree: true })).criticalNodes, [1]);
  assert.deepEqual(consequencesOf(two, factsOf(null, { dialect: 'bundled' })).criticalNodes, [1]);
  const four = withQuorum(confOf([1, 1, 1, 1]), { auto_tie_breaker: '1', auto_tie_breaker_node: 'highest' });
  assert.deepEqual(quorumWithout(four, [1, 2], factsOf(null)), { votes: 2, expected: 4, needed: 3, quorate: true });
  assert.equal(quorumWithout(four, [1, 4], factsOf(null)).quorate, false);
});

test('the words stay short with 32 nodes and 8 links', () => {
  const votes = Array.from({ length: 32 }, () => 1);
  const { rows } = consequencesOf(withQuorum(confOf(votes, 8), { expected_votes: '62' }), factsOf(confOf(votes, 8)));
  assert.deepEqual(
    rows.slice(0, 3).map(({ before, after }) => `${before} > ${after}`),
    ['15 > 0', '7 > 7', '17 of 32 > 32 of 32'],
  );
});

test('text that does not parse shows its syntax error alone', () => {
  for (const draft of [THREE.replace('  }\n', ''), `${THREE}}\n`, THREE.replace('nodelist {', 'nodelist')]) {
    const problems = editProblems(draft, factsOf(THREE));
    assert.ok(problems.length <= 2 && problems.every((one) => syntaxErrorOf([one]) !== null), draft);
    assert.deepEqual(consequencesOf(draft, factsOf(THREE)).rows, []);
  }
  assert.equal(editProblems(THREE.replace('  }\n', ''), factsOf(THREE)).length, 1);
  assert.equal(syntaxErrorOf(editProblems(setValue(THREE, 'totem', 'token', 'x'), factsOf(THREE))), null);
});

test('a new token says that the ping timers of knet follow only at the next reload', () => {
  const withToken = (token: number, text = confOf([1, 1])): string => setValue(text, 'totem', 'token', String(token));
  const adviceOn = (before: string, after: string, dialect: ConfFacts['dialect'] = 'corosync3'): string =>
    plannedChanges(before, after, dialect)[0]?.advice ?? '';
  // runtime.config.totem.interface.0 of Corosync 3.1.7 had these values after the first and the second reload.
  assert.match(
    adviceOn(withToken(3000), withToken(10_000)),
    /knet_ping_interval 750 ms instead of 2500 ms, knet_ping_timeout 1500 ms instead of 5000 ms.*corosync-cfgtool -R/,
  );
  assert.match(adviceOn(withToken(10_000), withToken(2000)), /knet_ping_timeout 5000 ms instead of 1000 ms/);
  assert.match(adviceOn(THREE, setValue(THREE, 'totem', 'token_coefficient', '125')), /ping timers/);
  const written = addInterface(confOf([1, 1]), 0, { knet_ping_interval: '200', knet_ping_timeout: '900' });
  for (const text of [written, setValue(confOf([1, 1]), 'totem', 'transport', 'udpu')])
    assert.equal(adviceOn(withToken(3000, text), withToken(10_000, text)), '');
  assert.equal(adviceOn(withToken(3000), withToken(10_000), 'bundled'), '');
});

const RING = {
  members: [1, 2, 3].map((nodeId) => ({ nodeId, name: `n${nodeId}`, votes: 1, state: 'member' as const })),
  quorum: { quorate: true, expectedVotes: 3, totalVotes: 3, quorum: 2, flags: [] },
  localNode: 1,
};

test('a typed node that has not joined gets a warning, and counts as absent', () => {
  const live = factsOf(THREE, { ring: RING });
  const four = confOf([1, 1, 1, 1]);
  const { after, detail, trend } = rowOf('nodes', four, live);
  assert.deepEqual([after, detail, trend], ['0', 'The count excludes n4, which has not joined the cluster.', 'worse']);
  const problems = editProblems(four, live);
  assert.deepEqual(problems.map(({ rule }) => rule).sort(), ['node-not-joined', 'worse-nodes']);
  for (const { line } of problems) assert.equal(lineAt(four, line), 'node {');
  assert.equal(rowOf('nodes', confOf([1, 1, 1, 1, 1]), live).after, '0');
  // Without a vote it costs no tolerance, but it is still missing.
  const rules = consequencesOf(confOf([1, 1, 1, 0]), live).warnings.map(({ rule }) => rule);
  assert.deepEqual(rules, ['node-not-joined']);
});

test('a node that a join adds counts as present', () => {
  const joining = factsOf(THREE, { ring: RING, joining: [4] });
  assert.equal(rowOf('nodes', confOf([1, 1, 1, 1]), joining).after, '1');
  assert.deepEqual(consequencesOf(confOf([1, 1, 1, 1]), joining).warnings, []);
});

test('a new link is not called better before it has connected', () => {
  const { after, trend } = rowOf('links', confOf([1, 1, 1], 2), factsOf(THREE, { ring: RING }));
  assert.deepEqual([after, trend], ['1, if link 1 connects', 'changed']);
});

test('a link-local address gets one warning for its link, with or without a zone', () => {
  const messages = (address: string): string[] =>
    editProblems(confOf([1, 1, 1], 2).replaceAll(/10\.0\.1\.(\d)/g, address), factsOf(null)).map(
      ({ message }) => message,
    );
  assert.match(
    messages('fe80::$1').join('\n'),
    /^fe80::1 is a link-local address: Corosync always uses the interface with index 2.*$/,
  );
  assert.match(
    messages('FE80::$1%lan2').join('\n'),
    /^FE80::1%lan2 is a link-local address: Corosync ignores the zone.*$/,
  );
  assert.deepEqual(messages('fd00::$1'), []);
});

test('a zone does not make a node deny its own link-local address', () => {
  const text = confOf([1, 1, 1], 2).replaceAll(/10\.0\.1\.(\d)/g, 'fe80::$1%lan2');
  const rulesWith = (address: string): string[] =>
    diagnose(text, { environment: { hostname: 'n1', ips: ['10.0.0.1/24', address], hosts: {}, authkey: true } }).map(
      ({ rule }) => rule,
    );
  assert.deepEqual(rulesWith('fe80::1/64'), ['address-link-local']);
  assert.ok(rulesWith('fe80::9/64').includes('local-address-absent'));
});
