/** The end of a repair reads the checks of the assessment. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findMissingWorkloads } from '../../../agent/core/health/missing-workloads.ts';
import { known, unreadable, type PacemakerResource } from '../../../agent/core/health/observation/observation.ts';
import { findRemainingFaults } from '../../../agent/core/repair/outcome.ts';
import type { RepairRequest } from '../../../agent/core/repair/plan-types.ts';
import { FAULTS, SimulatedCluster } from './simulated-cluster.ts';
import type { HostChange } from './simulated-host.ts';

const WEB = { id: 'web', isFenceDevice: false, isClone: false, needsPromotion: false, isWanted: true, isManaged: true };

/** Adds the status of HA, without which its check has no answer. */
function assess(cluster: SimulatedCluster, change: HostChange = () => ({}), web?: Partial<PacemakerResource>) {
  const nodes = cluster.nodes.map(({ name, nodeId, running }) => ({
    name,
    nodeId,
    state: running.has('pacemaker') ? 'online' : 'offline',
  }));
  const resources =
    web === undefined ? [] : [{ ...WEB, state: 'running' as const, nodes: ['n1'], promotedOn: [], ...web }];
  return cluster.evidence((host) => ({
    haManager: { disarm: null, services: [] },
    ...(host.services.pacemaker?.isRunning === true && {
      pacemaker: { dc: 'n1', isQuorate: host.ring?.isQuorate === true, isPaused: false, nodes, resources },
    }),
    ...change(host),
  })).assessment;
}

function repair(cluster: SimulatedCluster, request: RepairRequest = {}) {
  const plan = cluster.plan(request);
  for (const step of plan.steps) assert.ok(cluster.apply(step, plan), step.id);
  return plan;
}

test('a repair is complete after its steps, and not before them', () => {
  for (const kind of ['proxmox', 'pacemaker', 'plain', 'agent'] as const)
    for (const fault of ['typo and reboot', 'one address', 'all addresses', 'other key', 'masked'] as const) {
      const cluster = new SimulatedCluster(kind, 3);
      FAULTS[fault](cluster, cluster.node(2));
      const before = assess(cluster);
      const plan = repair(cluster);
      assert.notDeepEqual(findRemainingFaults(plan, before, before), [], `${kind}, ${fault}`);
      assert.deepEqual(findRemainingFaults(plan, before, assess(cluster)), [], `${kind}, ${fault}`);
    }
});

test('what the plan has announced may remain: a node that is off, a forced quorum, or none', () => {
  for (const kind of ['proxmox', 'pacemaker', 'agent'] as const)
    for (const missingNodes of ['wait', 'temporary'] as const) {
      const cluster = new SimulatedCluster(kind, 2);
      cluster.powerOff(cluster.node(1));
      cluster.stop(cluster.node(0));
      const before = assess(cluster);
      const plan = repair(cluster, { missingNodes });
      assert.deepEqual(findRemainingFaults(plan, before, assess(cluster)), [], `${kind}, ${missingNodes}`);
      assert.notDeepEqual(findRemainingFaults(plan, before, before), [], `${kind}, ${missingNodes}`);
    }
});

test('a node that is lost during the repair fails it, and so does one whose files could not be read', () => {
  const cluster = new SimulatedCluster('plain', 3);
  cluster.stop(cluster.node(2));
  const before = assess(cluster);
  const plan = repair(cluster);
  const unread = assess(cluster, ({ hostname }) =>
    hostname === 'n3' ? { observation: { keyDigest: unreadable('timed out', 0) } } : {},
  );
  assert.deepEqual(findRemainingFaults(plan, before, unread), ['The state of n3 is unknown.']);
  cluster.powerOff(cluster.node(1));
  assert.match(findRemainingFaults(plan, before, assess(cluster)).join(), /n2/);
});

test('a guest that runs twice fails the repair, but not during its migration', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  const listFaults = (leaving: readonly string[]): string[] => {
    const guests = known({ running: ['vm:100'], leaving }, 0);
    const now = assess(cluster, ({ hostname }) => (hostname === 'n1' ? {} : { observation: { guests } }));
    return findRemainingFaults(cluster.plan(), now, now);
  };
  assert.match(listFaults([]).join(), /^vm:100 is running twice: on n2 and n3\./);
  assert.deepEqual(listFaults(['vm:100']), []);
});

test('a resource that runs twice fails the repair, and one that is down is left to the check of the workloads', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  cluster.stop(cluster.node(2));
  const before = assess(cluster, undefined, {});
  const plan = repair(cluster);
  const listFaults = (web: Partial<PacemakerResource>): string =>
    findRemainingFaults(plan, before, assess(cluster, undefined, web)).join();
  assert.equal(listFaults({}), '');
  assert.match(listFaults({ nodes: ['n1', 'n3'] }), /web is running twice/);
  for (const state of ['failed', 'stopped', 'starting'] as const) {
    const now = assess(cluster, undefined, { state, nodes: [] });
    assert.deepEqual(findRemainingFaults(plan, before, now), [], state);
    const missing = findMissingWorkloads({ before, now, guests: null, restores: true });
    assert.deepEqual(
      missing.flatMap(({ ids }) => ids),
      ['web'],
      state,
    );
  }
});
