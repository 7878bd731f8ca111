/** Tests the promises, timeouts and refusals derived from the old and the new corosync.conf. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';
import {
  needsQDeviceVote,
  runPreflight,
  type Preflight,
  type PreflightFacts,
} from '../../../agent/core/health/baseline/preflight.ts';
import { changesQDevice, derivePromises, NO_PROMISES } from '../../../agent/core/health/baseline/promises.ts';
import { evidenceTimeouts } from '../../../agent/core/health/baseline/timeouts.ts';

function conf(ids = [1, 2, 3], links = [0], secauth: 'on' | 'off' = 'on'): string {
  const nodes = ids.map((nodeId) => ({
    name: `n${nodeId}`,
    nodeId,
    votes: 1,
    addresses: links.map((link) => ({ link, address: `10.0.${link}.${nodeId}` })),
  }));
  return newConf({ clusterName: 'prod', transport: 'knet', nodes, secauth });
}
const withToken = (ms: number): string =>
  conf()
    .replace(/^\s*token: .*\n/m, '')
    .replace(/^totem \{/m, `$&\n  token: ${ms}`);
const withQDevice = (tieBreaker: string): string =>
  conf([1, 2]).replace(
    /^quorum \{/m,
    `$&\n  device {\n    model: net\n    votes: 1\n    net {\n      host: 10.0.0.9\n      tie_breaker: ${tieBreaker}\n    }\n  }`,
  );

test('a file promises the nodes, links and QDevice that it adds, and announces those that it removes', () => {
  const promises = (before: string, after: string, expected: object): void =>
    assert.deepEqual(derivePromises(before, after), { ...NO_PROMISES, ...expected });
  promises(conf(), withToken(5000), {});
  promises(conf(), conf([1, 2, 4]), {
    addedNodes: [{ nodeId: 4, name: 'n4' }],
    removedNodes: [3],
    removedNames: ['n3'],
  });
  promises(conf(), conf([1, 2, 3], [1]), { newLinks: [1], removedLinks: [0] });
  promises(conf(), conf().replace('10.0.0.2', '10.0.0.22'), { newLinks: [0] });
  promises(conf([1, 2]), withQDevice('lowest'), { qdevice: 'added' });
  promises(withQDevice('lowest'), conf([1, 2]), { qdevice: 'removed' });
  assert.ok(changesQDevice(withQDevice('lowest'), withQDevice('highest')));
  assert.ok(!changesQDevice(withQDevice('lowest'), `# a comment\n${withQDevice('lowest')}`));
});

test('the timeouts follow the longest token of both files', () => {
  assert.deepEqual(evidenceTimeouts(withToken(3000)), { tokenMs: 8650, settleMs: 13_650, membershipMs: 13_030 });
  const long = { tokenMs: 35_650, settleMs: 40_650, membershipMs: 72_430 };
  assert.deepEqual(evidenceTimeouts(withToken(3000), withToken(30_000)), long);
  assert.deepEqual(evidenceTimeouts(withToken(30_000), withToken(3000)), long);
});

/** `facts`: those of the third node. */
function preflight(facts: PreflightFacts, more: Partial<Preflight> = {}): string {
  const nodes = [{}, {}, facts].map((own, index) => ({ name: `n${index + 1}`, facts: { keyDigest: 'aa', ...own } }));
  const result = runPreflight({
    before: conf(),
    after: withToken(5000),
    method: 'reload',
    nodes,
    needsQDeviceVote: false,
    ...more,
  });
  return result.ok ? ['ok', ...result.value].join(': ') : result.error;
}
const QDEVICE_EDIT = { before: withQDevice('lowest'), after: withQDevice('highest') };

test('a new file that cannot start is refused, and a rollback file that cannot is a warning', () => {
  assert.equal(preflight({}), 'ok');
  assert.equal(preflight({ newFileFault: 'uidgid.d/x does not parse' }), 'n3: uidgid.d/x does not parse.');
  assert.match(preflight({ rollbackFault: 'missing brace' }), /^ok: No safe rollback: .* n3: missing brace\./);
});

test('different keys are refused only where the new file uses the authkey', () => {
  assert.match(preflight({ keyDigest: 'bb' }), /^\/etc\/corosync\/authkey on n3 differs from the one on n1 and n2\./);
  assert.equal(preflight({ keyDigest: null }), 'ok');
  assert.equal(preflight({ keyDigest: 'bb' }, { after: conf([1, 2, 3], [0], 'off') }), 'ok');
});

test('masked services and DLM are refused only by a change that restarts them', () => {
  const restart = { method: 'whole-restart' } as const;
  assert.equal(preflight({ maskedServices: ['pacemaker', 'corosync-qdevice'], runsDlm: true }), 'ok');
  assert.match(preflight({ maskedServices: ['pacemaker'] }, restart), /restarts pacemaker, which is masked on n3/);
  assert.match(
    preflight({ maskedServices: ['pacemaker', 'corosync-qdevice'] }, QDEVICE_EDIT),
    /restarts corosync-qdevice/,
  );
  assert.match(preflight({ runsDlm: true }, restart), /DLM is running on n3/);
});

test('a restart names the delay of sbd, and is refused when systemd would give up first', () => {
  const restart = { method: 'rolling-restart' } as const;
  assert.equal(preflight({ sbdStart: { delayS: 200, timeoutS: 90 } }), 'ok');
  assert.match(preflight({ sbdStart: { delayS: 200, timeoutS: 90 } }, restart), /would not start again on n3/);
  for (const timeoutS of [0, 240])
    assert.match(preflight({ sbdStart: { delayS: 200, timeoutS } }, restart), /^ok: SBD_DELAY_START .* 200 s/);
});

test('the QDevice client is not restarted while quorum depends on its vote', () => {
  const pair = (state: 'member' | 'absent') => ({
    members: [
      { votes: 1, state: 'member' as const },
      { votes: 1, state },
    ],
    quorum: { quorum: 2, witness: {} },
  });
  assert.deepEqual([needsQDeviceVote(pair('member')), needsQDeviceVote(pair('absent'))], [false, true]);
  assert.equal(preflight({}, QDEVICE_EDIT), 'ok');
  assert.equal(preflight({}, { needsQDeviceVote: true }), 'ok');
  assert.match(preflight({}, { ...QDEVICE_EDIT, needsQDeviceVote: true }), /needs the QDevice vote for quorum/);
});
