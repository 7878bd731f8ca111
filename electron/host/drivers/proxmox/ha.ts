/** Reads the guests and the high availability (HA) of Proxmox VE from the first member that answers, and controls HA. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { findManager, isHaDisarmed } from '../../../../agent/core/health/cluster/proxmox-ha.ts';
import { isQuorateHost } from '../../../../agent/core/health/observation/host-state.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { askMembers, runOn } from '../../read-host/ask-members.ts';
import type { Answers } from '../driver.ts';
import { membersOf, silentNodes, type ObservedFleet } from '../adopted/members.ts';
import {
  checkArming,
  HA_IS_DISARMED,
  HA_QUEUED,
  NO_HA_RUNS,
  switchHa,
  type HaAnswer,
} from '../adopted/maintenance-mode.ts';
import { inspectNodes, NO_QUORUM_FOR_TREE, surveyCluster, unconnectedOf } from '../adopted/survey.ts';
import { queued, SEEN, untilSeen } from '../adopted/until-seen.ts';
import { waitUntilArmed } from './disarm.ts';
import { disarmMethodOf } from './fencing.ts';
import { proxmoxHaView } from './ha-view.ts';
import { readState, stateScript, type ProxmoxState } from './state.ts';

/** The status of Proxmox VE 8 does not say that HA is disarmed, so that comes from the nodes' own facts. */
export function readClusterState(fleet: ObservedFleet, clusterId: string, printed: string): ProxmoxState {
  const state = readState(printed, silentNodes(fleet.cluster(clusterId)));
  const nodes = fleet
    .adoptedMembers(clusterId)
    .flatMap(({ adopted: facts, entry: { name }, ssh }) =>
      facts === null || ssh === null ? [] : { name, observation: facts.observation },
    );
  const isStopped = findManager(nodes)?.disarm === null && isHaDisarmed(nodes);
  return isStopped ? { ...state, ha: { ...state.ha, isDisarmed: true } } : state;
}

export const proxmoxState = async (fleet: Fleet, clusterId: string, withRules: boolean): Promise<ProxmoxState> =>
  askMembers(membersOf(fleet, clusterId), stateScript(withRules), (printed) =>
    readClusterState(fleet, clusterId, printed),
  );

const askProxmoxHa = (fleet: Fleet, clusterId: string): Promise<HaAnswer> =>
  askMembers(membersOf(fleet, clusterId), stateScript(true), (printed, member) => ({
    member,
    view: proxmoxHaView(readClusterState(fleet, clusterId, printed)),
  }));

export const pauseHa: Answers<'pauseHa'> = async ({ fleet }, clusterId, isDisarmed) => {
  const survey = await surveyCluster(fleet, clusterId);
  if (!isDisarmed) checkArming(fleet.cluster(clusterId));
  const nodes = survey.nodes.filter(({ facts }) => isQuorateHost(facts.observation));
  const manager = findManager(nodes);
  if (manager === null) throw new Error(nodes.length === 0 ? NO_QUORUM_FOR_TREE : NO_HA_RUNS);
  const armsBy = manager.disarm === null && isHaDisarmed(nodes) ? 'proxmox-services' : disarmMethodOf(nodes);
  const by = isDisarmed ? disarmMethodOf(nodes) : armsBy;
  const unconnected = unconnectedOf(survey);
  if (by === 'proxmox-services' && unconnected.length > 0)
    throw new Error(
      `This version of Proxmox VE is disarmed and armed through the HA services of every node, but this app is not connected to ${listed(unconnected)}. Add every node as a host first.`,
    );
  const links = nodes.map(({ link }) => link);
  const members = nodes.flatMap(({ link: { ssh }, name }) => (ssh === null ? [] : { name, ssh }));
  await switchHa(by, members, isDisarmed);
  await (isDisarmed ? inspectNodes(links) : waitUntilArmed(links));
};

/** Only the state `disabled` ends an error: "Error Recovery" in ha-manager(1), and next_state_error in src/PVE/HA/Manager.pm. */
export const clearHaError: Answers<'clearHaError'> = async ({ fleet }, clusterId, sid) => {
  const isInError = ({ view }: HaAnswer): boolean =>
    view.resources.some(({ id, state }) => id === sid && state === 'blocked');
  const before = await askProxmoxHa(fleet, clusterId);
  // The same command would shut down a guest that somebody has brought back meanwhile.
  if (!isInError(before)) return `${sid} has no error.`;
  if (before.view.isPaused) throw new Error(HA_IS_DISARMED);
  await runOn(before.member, `limited 30 ha-manager set ${quote(sid)} --state disabled 2>&1`, 40_000);
  await untilSeen(async () => (isInError(await askProxmoxHa(fleet, clusterId)) ? queued(HA_QUEUED) : SEEN));
  return `The HA error of ${sid} was cleared. The guest remains stopped until you start it.`;
};
