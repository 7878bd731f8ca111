/** Reads the guests and the high availability (HA) of Proxmox VE from the first member that answers. */
import { quote } from '../../../../../agent/shell-word.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import { askMembers, runOn } from '../../../inspect/ask-members.ts';
import type { Answers } from '../../driver.ts';
import { membersOf, silentNodes } from '../members.ts';
import { HA_IN_MAINTENANCE_MODE, HA_QUEUED, type HaAnswer } from '../maintenance-mode.ts';
import { queued, SEEN, untilSeen } from '../until-seen.ts';
import { proxmoxHaView } from './ha-view.ts';
import { readState, stateScript, type ProxmoxState } from './state.ts';

export const proxmoxState = async (fleet: Fleet, clusterId: string, withRules: boolean): Promise<ProxmoxState> =>
  askMembers(membersOf(fleet, clusterId), stateScript(withRules), (printed) =>
    readState(printed, silentNodes(fleet.cluster(clusterId))),
  );

export const askProxmoxHa = (fleet: Fleet, clusterId: string): Promise<HaAnswer> =>
  askMembers(membersOf(fleet, clusterId), stateScript(true), (printed, member) => ({
    member,
    view: proxmoxHaView(readState(printed, silentNodes(fleet.cluster(clusterId)))),
  }));

/** Only the state `disabled` ends an error: "Error Recovery" in ha-manager(1), and next_state_error in src/PVE/HA/Manager.pm. */
export const clearHaError: Answers<'clearHaError'> = async ({ fleet }, clusterId, sid) => {
  const isInError = ({ view }: HaAnswer): boolean =>
    view.resources.some(({ id, state }) => id === sid && state === 'blocked');
  const before = await askProxmoxHa(fleet, clusterId);
  // The same command would shut down a guest that somebody has brought back meanwhile.
  if (!isInError(before)) return `${sid} has no error.`;
  if (before.view.isPaused) throw new Error(HA_IN_MAINTENANCE_MODE);
  await runOn(before.member, `limited 30 ha-manager set ${quote(sid)} --state disabled 2>&1`, 40_000);
  await untilSeen(async () => (isInError(await askProxmoxHa(fleet, clusterId)) ? queued(HA_QUEUED) : SEEN));
  return `The HA error of ${sid} was cleared. The guest remains stopped until you start it.`;
};
