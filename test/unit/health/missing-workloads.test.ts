/** An operation is complete only when the workloads that should run are running. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { assessCluster, type Assessment } from '../../../agent/core/health/cluster/assess.ts';
import { RelapseWatch } from '../../../agent/core/health/fix-outcome.ts';
import {
  describeMissing,
  findMissingWorkloads,
  type ConfiguredGuest,
  type WorkloadScene,
} from '../../../agent/core/health/missing-workloads.ts';
import type { PacemakerStatus } from '../../../agent/core/health/observation/observation.ts';
import { until } from '../../../agent/os/wait.ts';
import type { OperationKind, OperationView } from '../../../electron/host/api.ts';
import { checkWorkloads } from '../../../electron/host/drivers/check-workloads.ts';
import { readBootGuests } from '../../../electron/host/drivers/proxmox/boot-guests.ts';
import { Operations, type Running } from '../../../electron/host/operations.ts';
import { partition } from '../adopted/recorded-cluster.ts';
import { SimulatedCluster } from '../repair/simulated-cluster.ts';
import { haFiles, manager, on, read, type Scene } from './proxmox-scenes.ts';

function onProxmox(scene: Scene = () => ({})): Assessment {
  const hosts = read(scene).map(({ observation }, index) => ({ id: `${index}`, isLive: true, observation }));
  return assessCluster({ hosts }) ?? assert.fail();
}

const withoutHaGuest = (service: object, more = {}): Assessment =>
  onProxmox(() => ({ guests: '', 'ha-manager': manager(service), ...more }));

/** n3 is off and not fenced. */
function onPacemaker(status: Partial<PacemakerStatus>): Assessment {
  const cluster = new SimulatedCluster('pacemaker', 3);
  cluster.stop(cluster.node(2));
  cluster.node(2).isOn = false;
  const nodes = [1, 2, 3].map((nodeId) => ({ name: `n${nodeId}`, nodeId, state: nodeId === 3 ? 'unclean' : 'online' }));
  const kind = { isFenceDevice: false, isClone: false, needsPromotion: false, isWanted: true, isManaged: true };
  const resources = ['app', 'db'].map((id) => ({ ...kind, id, state: 'stopped' as const, nodes: [], promotedOn: [] }));
  const pacemaker = { dc: 'n1', isQuorate: true, isPaused: false, nodes, resources, ...status };
  return cluster.evidence(() => ({ pacemaker })).assessment;
}

function report(now: Assessment, scene: Partial<WorkloadScene> = {}): string {
  const missing = findMissingWorkloads({ before: null, now, guests: null, restores: true, ...scene });
  if (missing.length === 0) return 'complete';
  return `${missing.some(({ isPending }) => isPending) ? 'waits' : 'ends'}: ${describeMissing(missing)}`;
}

describe('the missing workloads', () => {
  test('of a cold start with a dead fence device are all resources, although none ran before', () => {
    assert.match(
      report(onPacemaker({ unfenced: ['n3'] })),
      /^ends: app and db should be running, but are not\. Fencing of n3 has failed.*power off n3 by hand.*Repair offers the steps\.$/,
    );
    assert.match(report(onPacemaker({})), /^waits: app and db should be running/);
  });

  test('are unknown while Pacemaker has no DC', () => {
    assert.match(report(onPacemaker({ dc: null })), /^waits: app and db are not confirmed to be running\./);
  });

  test('include an HA guest that is starting, has failed, or is left alone by a disarmed HA', () => {
    assert.equal(report(onProxmox()), 'complete');
    assert.match(report(withoutHaGuest({ state: 'started' })), /^waits: vm:100 is not confirmed.*HA is starting it/);
    assert.match(report(withoutHaGuest({ state: 'error' })), /^ends: vm:100 should be running.*Repair offers/);
    const status = {
      ...(JSON.parse(manager({ state: 'freeze' })) as object),
      disarm: { mode: 'freeze', state: 'disarmed' },
    };
    assert.equal(
      report(withoutHaGuest({}, { 'ha-manager': JSON.stringify(status) })),
      'ends: vm:100 should be running, but is not. HA is disarmed, so it starts no guest. Arm HA, which then starts it.',
    );
    assert.equal(report(withoutHaGuest({ state: 'stopped' }, { 'ha-files': haFiles({}, 'stopped') })), 'complete');
  });

  test('of other operations than a repair are only those that were better off before', () => {
    const starting = withoutHaGuest({ state: 'started' });
    const failed = withoutHaGuest({ state: 'error' });
    for (const now of [starting, failed, onPacemaker({ unfenced: ['n3'] }), onPacemaker({ dc: null })])
      assert.equal(report(now, { before: now, restores: false }), 'complete');
    assert.match(report(starting, { before: onProxmox(), restores: false }), /^waits: vm:100/);
    assert.match(report(failed, { before: starting, restores: false }), /^ends: vm:100 should be running/);
    assert.match(report(failed, { before: failed, restores: true }), /^ends: vm:100 should be running/);
  });

  test('include a guest that HA ignores, if it ran before', () => {
    const ignoring = (more = {}): Assessment => onProxmox(() => ({ 'ha-files': haFiles({}, 'ignored'), ...more }));
    const now = ignoring({ guests: '' });
    assert.match(report(now, { before: ignoring(), restores: false }), /^ends: vm:100 .* run "qm start 100" on db1/);
    assert.equal(report(now, { before: now, restores: false }), 'complete');
  });

  test('include a guest without HA that ran before, on the node that has it now', () => {
    const before = onProxmox(on('db2', { guests: 'ct:101' }));
    const after = (guests: ConfiguredGuest[] | null): string =>
      report(onProxmox(), { before, guests, restores: false });
    assert.match(after(null), /^ends: ct:101 should be running.*run "pct start 101" on db2\.$/);
    assert.match(after([{ id: 'ct:101', node: 'db3' }]), /run "pct start 101" on db3\.$/);
    assert.match(after([{ id: 'ct:101', node: 'old' }]), /Run "mv \S+old\/lxc\/101.conf \S+db2\/lxc\/101.conf", and/);
    assert.equal(report(onProxmox(on('db3', { guests: 'ct:101' })), { before }), 'complete');
  });

  describe('of a repair, for a guest with onboot', () => {
    const WAITING = 'job 77 pve-guests.service start running\n';
    const task = (time: string, type: string, status = 'OK'): string =>
      `UPID:db2:00000A01:00000B02:${time}:${type}:102:root@pam: ${time} ${status}\n`;
    const FAILED = task('60000010', 'qmstart', 'no such volume');
    const list = (lines: string, options = ' onboot:', node = 'db2'): ConfiguredGuest[] =>
      readBootGuests(new Map([[node, `btime ${0x60000000}\n${lines}\nguest ${node}/qemu-server/102.conf${options}`]]));
    const after = (earlier: string, lines: string, scene: Partial<WorkloadScene> = {}, now = onProxmox()): string =>
      report(now, { before: onProxmox(), guestsBefore: list(earlier), guests: list(lines), ...scene });

    test('omit one that was off before: never started, shut down from inside, or failed earlier', () => {
      for (const lines of ['', task('60000010', 'qmstart'), task('5FFFFFF0', 'qmshutdown'), FAILED])
        assert.equal(after(lines, lines), 'complete', lines);
    });

    test('omit one on a node that was down before and still is', () => {
      const hosts = read(() => ({ quorum: partition([1, 3]) })).map(({ observation }, index) => ({
        id: `${index}`,
        isLive: index !== 1,
        observation,
      }));
      const now = assessCluster({ hosts }) ?? assert.fail();
      assert.equal(after('', '', { before: now }, now), 'complete');
    });

    test('include one whose start was waiting for the repair', () => {
      assert.match(after(WAITING, WAITING), /^waits: .*db2 is still starting its guests/);
      assert.match(after(WAITING, ''), /^ends: vm:102 should.*start at boot\. To start it, run "qm start 102" on db2/);
      assert.match(after('', FAILED), /Its start failed: no such volume\./);
      assert.equal(after(WAITING, task('60000010', 'qmstart') + task('60000020', 'qmshutdown')), 'complete');
      assert.equal(after(WAITING, '', { restores: false }), 'complete');
      for (const options of ['', ' onboot: template:'])
        assert.equal(after(WAITING, '', { guests: list('', options) }), 'complete');
    });

    test('include one whose node has booted meanwhile', () => {
      const readings = read(on('db2', { now: '1700000000\n40 3' }), [], 60_000);
      const hosts = readings.map(({ observation }, index) => ({ id: `${index}`, isLive: true, observation }));
      assert.match(after('', '', {}, assessCluster({ hosts }) ?? assert.fail()), /^ends: vm:102 should be running/);
    });
  });
});

describe('an operation', () => {
  /** The cluster is healthy at the start, and then in the state of `now`. */
  function start(kind: OperationKind, now: Assessment, work = (_: Running) => Promise.resolve()) {
    const cluster = { now: onProxmox() };
    const reader = { recall: () => cluster.now, assess: async () => cluster.now, listGuests: async () => null };
    const waits = { pacemakerMs: 0, proxmoxMs: 5000, unreadMs: 0, pollMs: 1 };
    const operations = new Operations({
      changed: () => undefined,
      checkWorkloads: (_, restores) => checkWorkloads(reader, restores, waits),
    });
    const words = { title: kind, result: 'It is complete.', incompleteResult: 'Its steps are done.' };
    const id = operations.start({ ...words, kind, cancellable: false, locks: ['c'], clusterId: 'c' }, work);
    cluster.now = now;
    const reaches = async (holds: (view: OperationView) => boolean): Promise<OperationView> => {
      assert.ok(await until(() => operations.views().some(holds), 2000, 1), JSON.stringify(operations.views()));
      return operations.views()[0] ?? assert.fail();
    };
    return { cluster, id, operations, reaches, ends: () => reaches(({ state }) => state !== 'running') };
  }
  const failed = (): Assessment => withoutHaGuest({ state: 'error' });

  test('names the workloads that it has left stopped, whatever its kind', async () => {
    for (const kind of ['repair', 'join', 'remove-node', 'live-change', 'restart-engine', 'keep-running'] as const) {
      const { isIncomplete, result, state } = await start(kind, failed()).ends();
      assert.deepEqual([state, isIncomplete], ['done', true], kind);
      assert.match(result, /^Its steps are done\. vm:100 should be running, but is not\./);
    }
  });

  test('waits for a start without blocking other operations, and is complete then', async () => {
    const { cluster, ends, operations, reaches } = start('repair', withoutHaGuest({ state: 'started' }));
    await reaches(({ steps }) => steps.some(({ output }) => output.join().includes('vm:100')));
    assert.deepEqual([operations.whyRunning('c'), operations.changingCluster('c').operation], [null, null]);
    cluster.now = onProxmox();
    const { isIncomplete, result } = await ends();
    assert.deepEqual([result, isIncomplete], ['It is complete.', undefined]);
  });

  test('that is canceled while it waits is done and incomplete', async () => {
    const { ends, id, operations, reaches } = start('join', withoutHaGuest({ state: 'started' }));
    await reaches(({ isWatching }) => isWatching === true);
    operations.cancel(id);
    const { isIncomplete, state } = await ends();
    assert.deepEqual([state, isIncomplete], ['done', true]);
  });

  test('is not complete while no node responds', async () => {
    const hosts = read(() => ({})).map(({ observation }, index) => ({ id: `${index}`, isLive: false, observation }));
    const { isIncomplete, result } = await start('repair', assessCluster({ hosts }) ?? assert.fail()).ends();
    assert.equal(isIncomplete, true);
    assert.match(result, /unknown whether the workloads are running\. No node is responding\./);
  });

  test('that fails names what has stopped meanwhile', async () => {
    const { error } = await start('live-change', failed(), () => Promise.reject(new Error('It broke'))).ends();
    assert.match(error ?? '', /^It broke\. vm:100 should be running/);
  });

  test('with a trial checks them after the trial', async () => {
    const { ends, id, operations, reaches } = start('apply-conf', failed(), async (running) =>
      operations.amend(running.id, { trial: { kind: 'agent-firewall' } }),
    );
    operations.setFollower('trial', { advance: async () => null });
    assert.equal((await ends()).isIncomplete, undefined);
    await operations.end(id, { outcome: 'kept', result: 'It is kept.' });
    const { result } = await reaches(({ isIncomplete }) => isIncomplete === true);
    assert.match(result, /^It is kept\. vm:100 should be running/);
  });
});

test('the check of a fix ends when HA has retried a guest and it is in the error state again', () => {
  const error = withoutHaGuest({ state: 'error' });
  const starting = withoutHaGuest({ state: 'started' });
  const follow = (...readings: Assessment[]): boolean[] => {
    const watch = new RelapseWatch(error.allFindings);
    return readings.map((reading) => watch.hasRelapsed(reading));
  };
  assert.deepEqual(follow(error, error, error), [false, false, false]);
  assert.deepEqual(follow(starting, error, error), [false, false, true]);
});
