/** Shows and pauses high availability on clusters without our agent, through the tools of Pacemaker and Proxmox VE. */
import { readConfiguration } from '../../../../agent/pacemaker/configuration.ts';
import { readMonitor } from '../../../../agent/pacemaker/monitor.ts';
import { messageOf } from '../../../../agent/result.ts';
import type { AdoptedManager, HaView } from '../../api.ts';
import { askMembers, membersOf, runOn, silentNodes, type Member } from './ask-members.ts';
import { FENCING_SHELL } from './fencing-shell.ts';
import { queued, SEEN, untilSeen, type Progress } from './until-seen.ts';
import { sanitized } from '../../agent/received.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { words } from '../../../words/index.ts';
import { readState, stateScript, type ProxmoxState } from './proxmox/state.ts';
import { proxmoxHaView } from './proxmox/ha-view.ts';

const NOTHING: HaView = {
  by: 'pacemaker',
  canChange: false,
  pacemaker: 'absent',
  reason: null,
  isPaused: false,
  isQuorate: false,
  nodes: [],
  resources: [],
  rules: [],
  checks: [],
  fencing: { kind: 'none', devices: [], resets: [] },
};

/** Older versions of crm_mon know only the option --as-xml. */
const ASK_PACEMAKER = `pidof pacemakerd >/dev/null || exit 0
limited 20 cibadmin --query || exit 1
printf '\\f'
limited 20 crm_mon --one-shot --output-as=xml 2>/dev/null || limited 20 crm_mon --as-xml`;

const PAUSE_MS = 150_000;

export const proxmoxState = async (fleet: Fleet, clusterId: string, withRules: boolean): Promise<ProxmoxState> =>
  askMembers(membersOf(fleet, clusterId), stateScript(withRules), (printed) =>
    readState(printed, silentNodes(fleet.cluster(clusterId))),
  );

export async function adoptedHa(fleet: Fleet, clusterId: string, manager: AdoptedManager): Promise<HaView> {
  return (await askHa(fleet, clusterId, manager))?.view ?? NOTHING;
}

/** Null where no high availability runs. `member` has answered. */
async function askHa(
  fleet: Fleet,
  clusterId: string,
  manager: AdoptedManager,
): Promise<{ readonly view: HaView; readonly member: Member } | null> {
  if (manager === 'plain') return null;
  const isProxmox = manager === 'proxmox';
  return askMembers(membersOf(fleet, clusterId), isProxmox ? stateScript(true) : ASK_PACEMAKER, (printed, member) => {
    if (isProxmox) return { member, view: proxmoxHaView(readState(printed, silentNodes(fleet.cluster(clusterId)))) };
    const [configuration = '', monitor = ''] = printed.split('\f');
    if (configuration.trim() === '') return null;
    const seen = sanitized(readMonitor(monitor, readConfiguration(configuration)));
    return { member, view: { ...NOTHING, pacemaker: 'running', ...seen } };
  });
}

/** Pauses high availability in the same way as a trial of corosync.conf does (fencing-shell.ts). */
export async function pauseAdoptedHa(
  fleet: Fleet,
  clusterId: string,
  manager: AdoptedManager,
  isPaused: boolean,
): Promise<void> {
  const { member } = (await askHa(fleet, clusterId, manager)) ?? {};
  if (member === undefined) throw new Error(words.noHaRuns);
  const script = `ha=${manager} ha_before=\n${FENCING_SHELL}\n${isPaused ? 'disarm_ha' : 'arm_ha'}`;
  await runOn(member, script, PAUSE_MS).catch((error: unknown) => {
    throw new Error(`${member.name}: ${messageOf(error)}`, { cause: error });
  });
  await untilSeen(async () => pauseProgress(await adoptedHa(fleet, clusterId, manager), isPaused));
}

/** Proxmox VE is armed again when each node has left the mode "disarm", a round after the manager. */
export function pauseProgress({ by, isPaused, nodes }: HaView, isWanted: boolean): Progress {
  const isNodeDisarmed = by === 'proxmox' && nodes.some(({ state }) => state === 'maintenance');
  if (isWanted) return isPaused ? SEEN : queued(words.haNotPausedYet);
  return isPaused || isNodeDisarmed ? queued(words.haNotResumedYet) : SEEN;
}
