/** A trial explains only what it can cause, and only while its rollback timer works. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import type { ClusterOperation } from '../../../agent/core/health/cluster/assess.ts';
import type { TrialMeta } from '../../../agent/core/health/observation/trial-state.ts';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import { isExplainedByTrial } from '../../../agent/core/health/trial-scope.ts';
import type { ClusterState, OperationKind } from '../../../electron/host/api.ts';
import { whyRefused } from '../../../electron/host/drivers/check-gate.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { Operations } from '../../../electron/host/operations.ts';
import {
  conf,
  facts,
  NAMES,
  pacemaker,
  partition,
  proxmox,
  reportOf,
  said,
  STOPPED,
} from '../adopted/recorded-cluster.ts';

type Answers = Record<string, Answer>;

interface TrialScene extends Partial<TrialMeta> {
  readonly phase?: 'effect' | 'confirm';
  /** The lines from "decided" on. */
  readonly state?: string;
  readonly isDown?: boolean;
  /** The seconds since its deadline. */
  readonly lateS?: number;
}

/** The answers of a host on which version 1 is on trial. */
function trial({ isDown = false, lateS = -50, phase = 'confirm', state = 'open', ...more }: TrialScene = {}): Answers {
  const meta: TrialMeta = {
    id: 'abcdef01',
    author: 'ann',
    leader: 'desk',
    startedMs: 0,
    fromVersion: 0,
    version: 1,
    method: 'reload',
    changes: [],
    confirmWithinMs: 60_000,
    nodes: [1, 2, 3],
    disarmed: false,
    ...more,
  };
  return {
    now: said(`1700000000\n${1000 + lateS} 3\n`),
    trial: said(`${JSON.stringify(meta)}\n1000\n${phase}\n${state}\n`),
    'trial-timer': said(isDown ? 'down' : ''),
  };
}

function assess(
  hosts: readonly Answers[],
  everywhere: Answers = {},
  previous: ClusterState | null = null,
  operation: ClusterOperation = {},
): ClusterState {
  const reports = NAMES.map((name, index) => reportOf(name, facts(name, { ...everywhere, ...hosts[index] })));
  return clusterView('payroll', 'payroll', reports, [], previous, 0, operation) ?? assert.fail();
}

const errorsOf = ({ findings }: ClusterState): string[] =>
  findings.flatMap(({ id, severity }) => (severity === 'error' ? id : []));

const pcs = pacemaker();
const HEALTHY = [pcs, pcs, pcs];
const WITHOUT_PACEMAKER = [pcs, pcs, { ...pcs, running: said('corosync\n') }];
const inPartition = (members: number[], local: number, expected = 3): Answers => ({
  ...pcs,
  quorum: partition(members, expected, local),
});
const THIRD_STOPPED = [inPartition([1, 2], 1), inPartition([1, 2], 2), { ...pcs, ...STOPPED }];
const RESTART = { method: 'rolling-restart', phase: 'effect' } as const;
const TEN_DAYS_S = 864_000;

describe('a stopped service', () => {
  test('is expected while the trial restarts its node, also in a rollback', () => {
    for (const scene of [RESTART, { ...RESTART, state: 'reverted' }])
      assert.deepEqual(errorsOf(assess(WITHOUT_PACEMAKER, trial(scene))), []);
  });

  for (const [when, scene] of Object.entries<TrialScene>({
    'the trial only reloads': { phase: 'effect' },
    'the countdown has begun': { method: 'whole-restart' },
    'its node takes no part': { ...RESTART, nodes: [1, 2] },
    'the firewall is on trial': { ...RESTART, firewall: [] },
    'the rollback has ended': { ...RESTART, state: 'reverted\nThe old file is back.' },
  }))
    test(`is an error when ${when}`, () => {
      const view = assess(WITHOUT_PACEMAKER, trial(scene));
      assert.deepEqual(errorsOf(view), ['pacemaker-stopped']);
      assert.match(view.health.headline, /^Pacemaker is not running on db3/);
    });

  test('stays an error when it is older than the trial', () => {
    const during = assess(WITHOUT_PACEMAKER, trial(RESTART), assess(WITHOUT_PACEMAKER));
    assert.deepEqual(errorsOf(assess(WITHOUT_PACEMAKER, trial(RESTART), during)), ['pacemaker-stopped']);
  });

  test('is an error while a timer has yet to arm HA', () => {
    const waiting = { ...proxmox({ guests: 'vm:100' }), 'ha-node': said('watchdog armed\nlrm running\ntimer pending') };
    const withoutPmxcfs = {
      ...proxmox(),
      packages: said('pve-cluster 9.1.6 install ok installed\n'),
      running: said('corosync\n'),
      'tree-mount': said('', 1),
    };
    assert.deepEqual(errorsOf(assess([waiting, proxmox(), withoutPmxcfs])), ['no-tree']);
  });

  test('is expected by the operations that restart every node, and by no other', () => {
    const errorsDuring = (kind: OperationKind): string[] => {
      const operations = new Operations({ changed: () => undefined });
      const plan = { kind, title: kind, result: '', cancellable: false, locks: [], clusterId: 'payroll' };
      operations.start(plan, () => new Promise(() => undefined));
      return errorsOf(assess(WITHOUT_PACEMAKER, {}, null, operations.changingCluster('payroll')));
    };
    assert.deepEqual(errorsDuring('repair'), []);
    for (const kind of ['join', 'add-qdevice', 'apply-firewall', 'change-storage'] as const)
      assert.deepEqual(errorsDuring(kind), ['pacemaker-stopped'], kind);
  });
});

test('a countdown hides neither a forced quorum nor a maintenance mode that the trial has not turned on', () => {
  const idsOf = (view: ClusterState): string[] => view.findings.map(({ id }) => id);
  const forced = [inPartition([1], 1, 1), { ...pcs, ...STOPPED }, { ...pcs, ...STOPPED }];
  assert.ok(idsOf(assess(forced, trial())).includes('forced-quorum'));
  const paused = NAMES.map(() => pacemaker({ options: 'maintenance-mode="true"' }));
  assert.deepEqual(idsOf(assess(paused, trial())), ['ha-paused']);
  assert.deepEqual(idsOf(assess(paused, trial({ disarmed: true }))), []);
});

describe('the alarm beside the bar of a trial', () => {
  const begun = assess(HEALTHY, trial());
  const isShown = (hosts: readonly Answers[], previous = begun): boolean =>
    !isExplainedByTrial(assess(hosts, trial(), previous));

  test('is left out for files that differ, and for a node that the new file has cut off', () => {
    const edited = said(setConfigVersion(setValue(conf, 'totem', 'secauth', 'off'), 9));
    assert.equal(isShown([{ ...pcs, conf: edited }, pcs, pcs]), false);
    assert.equal(isShown([inPartition([1, 2], 1), inPartition([1, 2], 2), inPartition([3], 3)]), false);
  });

  const failed = pacemaker({ resource: 'failed="true"' });
  const owner = proxmox({ guests: 'vm:100' });
  for (const [what, hosts] of Object.entries({
    'a split brain': [inPartition([1], 1, 1), inPartition([2, 3], 2), inPartition([2, 3], 3)],
    'a double start': [owner, owner, proxmox()],
    'a hung /etc/pve': [owner, proxmox(), { ...proxmox(), 'tree-hangs': said('yes') }],
    'a failed resource': [failed, failed, failed],
    'a stopped Pacemaker': WITHOUT_PACEMAKER,
  }))
    test(`shows ${what}`, () => assert.ok(isShown(hosts)));

  test('shows a node that was down before', () => {
    assert.ok(isShown(THIRD_STOPPED, assess(THIRD_STOPPED, trial(), assess(THIRD_STOPPED))));
  });
});

describe('a rollback timer', () => {
  for (const [what, scene, decided, canKeep] of [
    ['that was killed', { isDown: true }, 'open', true],
    ['that is ten days overdue', { lateS: TEN_DAYS_S }, 'open', true],
    ['that died before the file was loaded', { ...RESTART, isDown: true }, 'open', false],
    ['that died in the rollback', { ...RESTART, isDown: true, state: 'reverted' }, 'reverted', false],
    [
      'that has been rolling back for ten days',
      { ...RESTART, lateS: TEN_DAYS_S, state: 'reverted' },
      'reverted',
      false,
    ],
    ['that died before it armed HA', { isDown: true, state: 'confirmed' }, 'confirmed', false],
  ] as const)
    test(`${what} is an error, and explains nothing`, () => {
      const view = assess(WITHOUT_PACEMAKER, trial(scene), assess(HEALTHY, trial()));
      assert.deepEqual(errorsOf(view), ['timer-stopped', 'pacemaker-stopped']);
      assert.match(view.health.headline, /^The rollback timer has stopped on db1, db2 and db3/);
      assert.deepEqual(view.facts.stoppedTrial, { version: 1, nodes: NAMES, decided, canKeep });
      assert.deepEqual([view.trial, view.facts.underWay], [undefined, []]);
      assert.match(whyRefused(view, new Map(), 'plan') ?? '', /Roll it back or keep it first/);
    });

  test('that is a few seconds late, waits for quorum, or has reported its rollback is no error', () => {
    const waits = { lateS: TEN_DAYS_S, state: 'reverted\nwaits until /etc/pve can be written' };
    for (const scene of [{ lateS: 10 }, waits, { isDown: true, state: 'reverted\nThe old file is back.' }])
      assert.deepEqual(errorsOf(assess(HEALTHY, trial(scene))), []);
  });

  test('that has stopped on one node is an error beside the countdown of the others', () => {
    const view = assess([pcs, pcs, { ...pcs, ...trial({ isDown: true, lateS: 5 }) }], trial());
    assert.deepEqual(
      [errorsOf(view), view.trial?.phase, view.trial?.rollsBackAtMs],
      [['timer-stopped'], 'confirm', 50_000],
    );
    assert.equal(isExplainedByTrial(view), false);
  });

  test('cannot keep a change that the other nodes have rolled back', () => {
    const back = trial({ state: 'reverted\nThe old file is back.' });
    const view = assess([pcs, pcs, { ...pcs, ...trial({ isDown: true }) }], back);
    assert.deepEqual(view.facts.stoppedTrial, { version: 1, nodes: ['db3'], decided: 'open', canKeep: false });
  });
});
