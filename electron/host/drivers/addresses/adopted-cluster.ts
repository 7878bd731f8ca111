/** A cluster without our agent in a change of addresses: its files, its watchdogs and its health. */
import type { AddressChangePlan } from '../../../../agent/core/changes/addresses/plan-address-change.ts';
import { compareHealth, describeLosses } from '../../../../agent/core/health/baseline/compare.ts';
import { derivePromises } from '../../../../agent/core/health/baseline/promises.ts';
import { evidenceTimeouts } from '../../../../agent/core/health/baseline/timeouts.ts';
import { USE_REPAIR } from '../../../../agent/core/conf/repair-advice.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { Check } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { clusterTextOf, diskTextOf } from '../../read-host/host-reading.ts';
import { inspectOnce } from '../../read-host/host-watcher.ts';
import { nextVersionOf } from '../adopted/plan.ts';
import { checkWatchdogs, whyNotWhileArmed } from '../adopted/self-fencing.ts';
import { digestOf, surveyMembers, whyNotChanged, type Survey } from '../adopted/survey.ts';
import { sameSettings } from '../adopted/trial/file-state.ts';
import { takeSnapshot, type Depth } from '../adopted/trial/health.ts';
import { graceS } from '../adopted/trial/timer-settings.ts';
import { TrialHost } from '../adopted/trial/trial-host.ts';
import { ANOTHER_TRIAL_IS_OPEN } from '../adopted/trial/trial.ts';
import { compareUntilSettled } from '../adopted/trial/verify.ts';
import { isHaArmed } from '../proxmox/fencing.ts';
import { listAllMembers, type CompareHealth, type OpenAddressCluster, type ReachedMember } from './address-cluster.ts';

async function readHealth(
  fleet: Fleet,
  members: readonly ReachedMember[],
  depth: Depth,
  before: string,
  after: string,
) {
  const nodes = await Promise.all(
    members.map(async ({ hostId, name, nodeId, ssh }) => {
      const host = fleet.host(hostId);
      const facts = await (host.ssh === ssh ? host.observe() : inspectOnce(ssh)).catch((error: unknown) => {
        throw new Error(`${name}: ${messageOf(error)}`, { cause: error });
      });
      return {
        name,
        nodeId,
        facts,
        observation: facts.observation,
        host: new TrialHost(name, nodeId, ssh),
        link: { ssh },
      };
    }),
  );
  return takeSnapshot(nodes, { depth, before, after, expected: null });
}

async function recordHealth(fleet: Fleet, members: readonly ReachedMember[], before: string): Promise<CompareHealth> {
  const baseline = await readHealth(fleet, members, 'baseline', before, before);
  if (baseline.nodes.length < members.length) throw new Error('The health of the cluster could not be read.');
  return async (reached, after) => {
    const compare = async () =>
      compareHealth(baseline, await readHealth(fleet, reached, 'proof', before, after), derivePromises(before, after));
    const { losses } = await compareUntilSettled(compare, evidenceTimeouts(before, after).settleMs, true);
    if (losses.length > 0) throw new Error(`The health check found unexpected problems. ${describeLosses(losses)}`);
  };
}

/** HA stays armed, so that it recovers a node that fails. The rollback must then be faster than the watchdog. */
async function checkHa(survey: Survey, isArmed: boolean, { files, spare }: AddressChangePlan): Promise<Check[]> {
  const step = {
    before: spare === null ? survey.present : files[1],
    after: spare === null ? files[3] : files[2],
    restarts: false,
  };
  const detail = isArmed ? whyNotWhileArmed(survey, step, 'Disarm HA on the High availability page first.') : null;
  if (detail === null) return checkWatchdogs(survey, step);
  return [{ id: 'watchdog', title: 'No node fences itself', state: 'fail', detail }];
}

export const openAdoptedCluster: OpenAddressCluster = async ({ fleet, history }, clusterId) => {
  const survey = await surveyMembers(fleet, clusterId);
  const { manager, nodes, present, running, view } = survey;
  const refusal = view.apply !== null || view.firewallChange ? ANOTHER_TRIAL_IS_OPEN : whyNotChanged(survey);
  if (refusal !== null) throw new Error(refusal);
  const members = listAllMembers(fleet.cluster(clusterId), (id) => nodes.some(({ link }) => link.id === id));
  const texts = [running, ...nodes.flatMap(({ facts }) => [clusterTextOf(facts) ?? '', diskTextOf(facts) ?? ''])];
  if (texts.some((text) => !sameSettings(text, present)))
    throw new Error(`corosync.conf differs between the nodes, or from what Corosync is running. ${USE_REPAIR}`);
  const isArmed = manager === 'proxmox' && isHaArmed(nodes);
  return {
    manager: manager === 'proxmox' ? 'proxmox' : 'plain',
    conf: present,
    firstVersion: nextVersionOf(survey, history.of(view.name), digestOf),
    members,
    localConfs: new Map(nodes.map(({ facts, nodeId }) => [nodeId, diskTextOf(facts) ?? ''])),
    graceS: graceS(present, present, isArmed),
    check: (plan) => checkHa(survey, isArmed, plan),
    recordHealth: (reached) => recordHealth(fleet, reached, present),
  };
};
