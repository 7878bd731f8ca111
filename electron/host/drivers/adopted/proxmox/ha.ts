/** Reads the guests and the high availability (HA) of Proxmox VE from the first member that answers. */
import type { Fleet } from '../../../fleet/fleet.ts';
import { askMembers } from '../../../inspect/ask-members.ts';
import { membersOf, silentNodes } from '../members.ts';
import type { HaAnswer } from '../maintenance-mode.ts';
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
