/** Walks every action through each state in which the guard may refuse it, on each type of cluster. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ACTIONS, ruleOf, type Action } from '../../../agent/core/guard/actions.ts';
import { whyRefused, type Attempt } from '../../../agent/core/guard/guard.ts';
import { restrictToMonitoring } from '../../../electron/host/drivers/capabilities.ts';
import type { ClusterView, OperationView, Snapshot } from '../../../electron/host/api.ts';
import { inventedOperations } from '../../e2e/invented-operations.ts';
import { snapshotOfType, type RealType } from '../../e2e/invented-types.ts';

/** `files`: it needs quorum only where the nodes share /etc/pve. */
type Obstacle = 'change' | 'offline' | 'quorum' | 'files';

/** The states that block each action on a cluster, beside read-only mode and a capture. A new action needs a row. */
const BLOCKED_BY: Readonly<Record<Action, readonly Obstacle[] | 'its host'>> = {
  'apply-conf': ['change', 'files'],
  'change-links': ['change', 'quorum'],
  'change-addresses': ['change', 'offline', 'quorum'],
  'rename-cluster': ['change', 'offline', 'quorum'],
  'move-engine': ['change', 'offline', 'quorum'],
  'restart-engine': ['change', 'offline'],
  'upgrade-agents': ['change'],
  dissolve: ['change', 'offline', 'quorum'],
  join: ['change', 'quorum'],
  'remove-node': ['change'],
  'separate-node': ['change', 'offline'],
  'rename-node': ['change', 'offline', 'quorum'],
  'clean-up': ['change', 'quorum'],
  'add-qdevice': ['change', 'offline', 'quorum'],
  'remove-qdevice': ['change', 'quorum'],
  'begin-standby': ['change'],
  'end-standby': [],
  'begin-rolling': ['change', 'quorum'],
  'continue-rolling': [],
  drill: ['change', 'offline', 'quorum'],
  'move-back': ['change', 'quorum'],
  'shut-down-cluster': ['change', 'quorum'],
  'start-cluster': [],
  'end-change': [],
  retry: ['change'],
  repair: [],
  'force-quorum': [],
  'wake-node': [],
  'recover-guests': [],
  'apply-firewall': ['change', 'files'],
  'create-bridge': ['change', 'quorum'],
  'edit-files': ['files'],
  'edit-storage': ['files'],
  'write-storage': [],
  'control-guests': ['files'],
  'stop-guests': [],
  'edit-guests': ['files'],
  'edit-backup-jobs': ['files'],
  'set-up-ha': ['change', 'files'],
  'set-up-fencing': ['change', 'quorum'],
  'clear-ha-error': ['files'],
  'disarm-ha': ['change', 'files'],
  'arm-ha': ['files'],
  'background-write': [],
  'change-monitoring-keys': [],
  'create-cluster': 'its host',
  'install-agent': 'its host',
  'uninstall-agent': 'its host',
  'stand-alone': 'its host',
  'refresh-packages': 'its host',
};

const ALL = Object.keys(ACTIONS) as Action[];
const READ_ONLY = { colour: null, readOnly: true } as const;

const withCluster = (state: Snapshot, change: (cluster: ClusterView) => Partial<ClusterView>): Snapshot => ({
  ...state,
  clusters: state.clusters.map((cluster) => ({ ...cluster, ...change(cluster) })),
});

function withOperation(state: Snapshot, more: Partial<OperationView> = {}): Snapshot {
  const running = inventedOperations('prod').find((operation) => operation.state === 'running') ?? assert.fail();
  return { ...state, operations: [...state.operations, { ...running, title: 'Join spare9', hostIds: [], ...more }] };
}

const codeOf = (state: Snapshot, action: Action, more: Partial<Attempt> = {}): string | null =>
  whyRefused(state, { action, id: 'prod', nodeId: 3, ...more })?.code ?? null;

test('every action is classified', () => assert.deepEqual(ALL.toSorted(), Object.keys(BLOCKED_BY).toSorted()));

for (const type of ['agent', 'proxmox', 'pcs'] satisfies RealType[]) {
  describe(`the actions on a cluster of the type ${type}`, () => {
    const healthy = snapshotOfType(type);
    const supported = ALL.filter(
      (action) => BLOCKED_BY[action] !== 'its host' && codeOf(healthy, action) !== 'unsupported',
    );
    const listRefused = (state: Snapshot, ...codes: string[]): Action[] =>
      supported.filter((action) => {
        const code = codeOf(state, action);
        assert.ok(code === null || codes.includes(code), `${action} is refused with ${code}`);
        return code !== null;
      });
    const listBlockedBy = (...obstacles: Obstacle[]): Action[] =>
      supported.filter((action) => obstacles.some((obstacle) => BLOCKED_BY[action].includes(obstacle)));

    test('are possible while it is healthy', () => {
      assert.ok(supported.length > 20);
      assert.deepEqual(listRefused(healthy), []);
    });

    test('are all refused in read-only mode, also through one of its hosts', () => {
      const state = { ...healthy, marks: { prod: READ_ONLY } };
      assert.deepEqual(listRefused(state, 'read-only-mode'), supported);
      assert.equal(codeOf(state, 'install-agent', { id: 'prod-2' }), 'read-only-mode');
    });

    for (const gap of type === 'agent' ? (['older', 'too-old', 'newer'] as const) : [])
      test(`are refused beside a node whose agent is ${gap}, except the upgrade and the end of a change`, () => {
        const agent = { kind: 'running', version: '0.5.0-a', gap } as const;
        const state = {
          ...healthy,
          hosts: healthy.hosts.map((host) => (host.id === 'prod-2' ? { ...host, agent } : host)),
        };
        const refused = listRefused(state, 'other-version');
        assert.deepEqual(
          supported.filter((action) => !refused.includes(action)),
          ['upgrade-agents', 'continue-rolling', 'start-cluster', 'end-change', 'retry'],
        );
        assert.equal(codeOf(state, 'edit-files', { id: 'prod-1' }), 'other-version');
        assert.equal(codeOf(state, 'install-agent', { id: 'prod-2' }), null);
      });

    test('are all refused with a monitoring key', () => {
      const state = withCluster(healthy, ({ capabilities }) => ({
        capabilities: restrictToMonitoring(capabilities, false),
      }));
      assert.deepEqual(listRefused(state, 'monitoring-key'), supported);
    });

    test('are all refused in a capture', () => {
      const { clusters, hosts } = withCluster(healthy, ({ capabilities }) => ({
        capabilities: { ...capabilities, isLive: false },
      }));
      const capture = { id: 'capture-000000', firstMs: 0, lastMs: 0, alteration: null, clusters, hosts };
      assert.deepEqual(listRefused({ ...healthy, clusters: [], hosts: [], captures: [capture] }, 'capture'), supported);
    });

    test('wait for a change of this computer, and name it', () => {
      const state = withOperation(healthy);
      assert.deepEqual(listRefused(state, 'change-running'), listBlockedBy('change'));
      assert.match(whyRefused(state, { action: 'apply-conf', id: 'prod' })?.message ?? '', /Join spare9/);
    });

    test('wait for a change that the nodes report', () => {
      const state = withCluster(healthy, ({ facts }) => ({ facts: { ...facts, underWay: ['ann is at work.'] } }));
      assert.deepEqual(listRefused(state, 'change-running'), listBlockedBy('change'));
    });

    test('wait for the marked change of another computer, and name its owner', () => {
      const operation = {
        id: 'a1',
        kind: 'drill',
        title: 'Failure drill',
        author: 'ann@laptop',
        effects: [],
        nodes: [],
      };
      const marked = (more: object): Snapshot =>
        withCluster(healthy, ({ facts }) => ({ facts: { ...facts, operation: { ...operation, ...more } } }));
      const state = marked({ admitsRepair: true });
      assert.deepEqual([codeOf(marked({}), 'repair'), codeOf(marked({}), 'force-quorum')], ['change-running', null]);
      assert.deepEqual(listRefused(state, 'change-running'), listBlockedBy('change'));
      assert.match(whyRefused(state, { action: 'apply-conf', id: 'prod' })?.message ?? '', /Failure drill.*ann@laptop/);
    });

    test('wait neither for work on guests, nor for another cluster, nor for a change that only watches', () => {
      const guests = { doing: 'back-up', vmids: [100] } as const;
      for (const more of [{ kind: 'change-guests', guests }, { clusterId: 'test' }, { isWatching: true }] as const)
        assert.deepEqual(listRefused(withOperation(healthy, more)), []);
    });

    test('are refused for an offline node only if they need it', () => {
      const state = snapshotOfType(type, { off: [3] });
      assert.deepEqual(listRefused(state, 'node-offline', 'not-connected'), listBlockedBy('offline'));
      assert.equal(codeOf(state, 'rename-node', { nodeId: 1 }), null);
    });

    test('leave the ways out of a lost quorum open, also beside a change that cannot end', () => {
      const lost = snapshotOfType(type, { off: [2, 3] });
      const stuck = withCluster(lost, ({ facts }) => ({ facts: { ...facts, underWay: ['ann is at work.'] } }));
      const expected = listBlockedBy('offline', 'quorum', ...(type === 'pcs' ? [] : ['files' as const]));
      for (const state of [lost, stuck]) assert.deepEqual(listRefused(state, 'no-quorum', 'not-connected'), expected);
    });

    test('leave every emergency action possible while no node reports, and during a split brain', () => {
      const side = { nodeIds: [1], quorate: true, votes: { total: 1, expected: 1, needed: 1 } };
      const silent = withCluster(healthy, () => ({ reportedBy: null }));
      const split = withCluster(healthy, () => ({ islands: [side, { ...side, nodeIds: [2, 3] }] }));
      const refused = [...listRefused(silent, 'unreachable'), ...listRefused(split, 'split-brain')];
      assert.ok(!refused.some((action) => ruleOf(action).isEmergency));
      assert.deepEqual([codeOf(silent, 'join'), codeOf(split, 'join')], ['unreachable', 'split-brain']);
    });
  });
}

test('Corosync 2 allows only the end of work that has begun', () => {
  const old = withCluster(snapshotOfType('pcs'), ({ adopted }) => ({
    adopted: adopted && { ...adopted, readOnly: 'It runs Corosync 2.' },
  }));
  assert.deepEqual(
    ALL.filter((action) => codeOf(old, action) === null),
    ['start-cluster', 'end-change'],
  );
});

describe('the actions on a standalone host', () => {
  const base = snapshotOfType('agent');
  const withHost = (more: Partial<Snapshot['hosts'][number]>): Snapshot => ({
    ...base,
    hosts: base.hosts.map((host) =>
      host.id === 'free-1' ? { ...host, agent: { kind: 'running', version: '1' }, ...more } : host,
    ),
  });
  const attempts: Attempt[] = [
    ...ALL.filter((action) => BLOCKED_BY[action] === 'its host').map((action) => ({ action, id: 'free-1' })),
    { action: 'join', id: 'prod', hostIds: ['free-1'] },
  ];
  const listCodes = (state: Snapshot): unknown[] => [
    ...new Set(attempts.map((attempt) => whyRefused(state, attempt)?.code)),
  ];

  test('need its connection', () => {
    assert.deepEqual(listCodes(withHost({})), [undefined]);
    assert.deepEqual(listCodes(withHost({ connection: { kind: 'connecting' } })), ['not-connected']);
  });

  test('are refused in its own read-only mode, as are its guests, its files and its use as a QDevice', () => {
    const state = { ...withHost({}), marks: { 'free-1': READ_ONLY } };
    assert.deepEqual(listCodes(state), ['read-only-mode']);
    for (const action of ['stop-guests', 'edit-files'] as const)
      assert.match(whyRefused(state, { action, id: 'free-1' })?.message ?? '', /^spare1 is in read-only mode/);
    assert.equal(codeOf(state, 'add-qdevice', { hostIds: ['free-1'] }), 'read-only-mode');
  });

  test('wait for a change of that host', () => {
    const state = withOperation(withHost({}), { kind: 'install-agent', clusterId: null, hostIds: ['free-1'] });
    assert.equal(codeOf(state, 'create-cluster', { id: 'free-1' }), 'change-running');
    assert.equal(codeOf(state, 'join', { hostIds: ['free-1'] }), 'change-running');
    assert.equal(codeOf(state, 'join'), null);
  });

  test('keep our agent away from other cluster software', () => {
    const state = withHost({ foreign: { owner: 'Proxmox VE', found: [], remainsOnly: false } });
    for (const action of ['install-agent', 'create-cluster'] as const)
      assert.equal(codeOf(state, action, { id: 'free-1' }), 'host-unfit');
    assert.equal(codeOf(state, 'join', { hostIds: ['free-1'] }), 'host-unfit');
  });
});

test('a retry has the limits of its operation', () => {
  const failed = withOperation(snapshotOfType('agent'), { id: 'failed', state: 'failed' });
  const ofGuests = withOperation(failed, { id: 'guests', kind: 'change-guests', state: 'failed' });
  const busy = withOperation(ofGuests);
  assert.deepEqual(
    [failed, { ...failed, marks: { prod: READ_ONLY } }, busy].map((state) => codeOf(state, 'retry', { id: 'failed' })),
    [null, 'read-only-mode', 'change-running'],
  );
  assert.equal(codeOf(busy, 'retry', { id: 'guests' }), null);
});

test('the last node cannot be removed', () =>
  assert.equal(codeOf(snapshotOfType('agent', { nodes: 1 }), 'remove-node'), 'last-node'));
