/** Repair confirms the fencing of a node only when nothing shows that it runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findingKey } from '../../../agent/core/health/finding.ts';
import type { RepairRequest } from '../../../agent/core/repair/plan-types.ts';
import { digestCommands, findApproved } from '../../../electron/host/drivers/repair/approved-plan.ts';
import { UNWATCHED } from '../../../agent/core/procedure.ts';
import { withFixes } from '../../../agent/core/repair/fixes.ts';
import { planRepair } from '../../../agent/core/repair/plan.ts';
import { NO_ANSWERS, prepareProcedure } from '../../../electron/host/drivers/adopted/membership/procedure.ts';
import type { DriverContext } from '../../../electron/host/drivers/driver.ts';
import { listFixSteps } from '../../../electron/host/drivers/repair/run-fixes.ts';
import type { ClusterEvidence } from '../../../agent/core/repair/evidence.ts';
import { listUnfencedAddresses, refuseWhileAlive } from '../../../agent/core/repair/signs-of-life.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import type { HostState } from './simulated-host.ts';

/** n3 is off. `edge` is a remote node. */
function withUnfenced(name: string, ofN2: Partial<HostState> = {}, hasFailed = true): ClusterEvidence {
  const cluster = new SimulatedCluster('pacemaker', 3);
  cluster.stop(cluster.node(2));
  cluster.node(2).isOn = false;
  const nodes = [
    ...[1, 2, 3].map((nodeId) => ({ name: `n${nodeId}`, nodeId, state: nodeId === 3 ? 'offline' : 'online' })),
    { name: 'edge', nodeId: null, state: 'online' },
  ].map((node) => (node.name === name ? { ...node, state: 'unclean' } : node));
  const kind = { isFenceDevice: false, isClone: false, needsPromotion: false, isWanted: true, isManaged: true };
  const resources = [{ ...kind, id: 'app', state: 'stopped', nodes: [], promotedOn: [], lostOn: [name] }] as const;
  const pacemaker = { dc: 'n1', isQuorate: true, isPaused: false, nodes, resources, unfenced: hasFailed ? [name] : [] };
  return cluster.evidence(({ hostname }) => ({ pacemaker, ...(hostname === 'n2' && ofN2) }));
}

/** The commands of the fix, or the first sentence of the refusal. */
function offer(evidence: ClusterEvidence, reached = new Map<string, unknown>()): string {
  const findings = refuseWhileAlive(evidence.assessment.findings, evidence, reached);
  const { confirmation, steps, text } =
    findings.find(({ fault }) => fault === 'fencing-failed')?.remedy ?? assert.fail();
  assert.equal(confirmation === undefined, steps === undefined);
  return steps?.map(({ command, node }) => `${node}: ${command}`).join() ?? text.replace(/\. .*/, '');
}

test('a node without a sign of life can be confirmed, and each sign is named', () => {
  const silent = withUnfenced('n3');
  assert.equal(offer(silent), 'n1: stonith_admin --confirm n3');
  const addresses = listUnfencedAddresses(silent.assessment);
  assert.ok(addresses.length > 1 && addresses.includes('n3'), addresses.join());
  for (const address of addresses)
    assert.equal(
      offer(withUnfenced('n3', { respondingAddresses: [address] })),
      `n3 is still running: n2 can reach it at ${address}`,
    );
  assert.equal(offer({ ...silent, respondingNodes: [3] }), 'n3 is still running: the app can reach its host');
  assert.equal(offer(withUnfenced('n2')), 'n2 is still running Corosync');
});

test('a probe without an answer is no proof that the node is off', () => {
  const unread = ['whether the missing nodes respond'];
  assert.equal(offer(withUnfenced('n3', { unread })), 'n2 could not check whether n3 responds');
});

test('a remote node is not confirmed while it responds', () => {
  assert.equal(offer(withUnfenced('edge')), 'n1: stonith_admin --confirm edge');
  assert.match(offer(withUnfenced('edge', { respondingAddresses: ['edge'] })), /^edge is still running/);
  assert.match(offer(withUnfenced('edge'), new Map([['edge', {}]])), /the app can reach its host/);
});

test('the node is probed again right before its fencing is confirmed', async () => {
  const before = withUnfenced('n3');
  const logins = new Map([['n1', { id: 'n1', sshArguments: [], needsSudo: false }]]);
  const sources = { findings: before.assessment.allFindings, news: [], logins };
  const plan = withFixes({ ...planRepair(before, {}, '/backup'), causes: [], steps: [] }, sources, {}, before);
  const ran: string[] = [];
  const confirm = async (now: ClusterEvidence): Promise<void> => {
    const [step] = listFixSteps({} as DriverContext, {
      clusterId: '',
      plan,
      before,
      signal: UNWATCHED.signal,
      release: () => undefined,
      probeAgain: async () => refuseWhileAlive(now.assessment.allFindings, now, logins),
      runStep: async ({ command }) => void ran.push(command),
    });
    await prepareProcedure({ tool: null, steps: [step ?? assert.fail()] }).run(
      { ...UNWATCHED, author: '' },
      NO_ANSWERS,
    );
  };
  await assert.rejects(
    confirm(withUnfenced('n3', { respondingAddresses: ['n3'] })),
    /not confirmed\. n3 is still running/,
  );
  assert.equal(ran.length, 0);
  await confirm(before);
  assert.deepEqual(ran, ['stonith_admin --confirm n3']);
  await confirm(withUnfenced('n3', {}, false));
  assert.equal(ran.length, 2, 'the step also runs when Pacemaker has begun another attempt');
});

test('an approved plan stays valid when an attempt to fence the node ends, but not when its commands change', () => {
  const logins = new Map([['n1', { id: 'n1', sshArguments: [], needsSudo: false }]]);
  const planner = (evidence: ClusterEvidence) => (request: RepairRequest) => {
    const sources = { findings: evidence.assessment.allFindings, news: [], logins };
    // Beside a fault of the network, the fix is in the plan only because the request selects it.
    const causes = [{ kind: 'network', nodes: [], title: '', details: [], advice: '' }] as const;
    const plan = withFixes({ ...planRepair(evidence, {}, '/backup'), causes, steps: [] }, sources, request, evidence);
    return { ...plan, id: digestCommands(plan) };
  };
  const retrying = withUnfenced('n3', {}, false);
  const found = retrying.assessment.allFindings.find(({ fault }) => fault === 'awaiting-fencing') ?? assert.fail();
  const request = { fixes: { [findingKey(found)]: true } };
  const { id, steps } = planner(retrying)(request);
  assert.equal(steps.length, 1);
  const verify = (now: ClusterEvidence) => findApproved(id, request, now.assessment.allFindings, planner(now)).id;
  assert.equal(verify(withUnfenced('n3')), id);
  assert.notEqual(verify(withUnfenced('edge')), id);
});
