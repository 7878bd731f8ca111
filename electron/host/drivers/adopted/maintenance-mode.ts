/** Pauses high availability (HA) in the same way as a trial of corosync.conf does (node-scripts/ha.sh), and resumes it. */
import { messageOf } from '../../../../agent/result.ts';
import type { HaView } from '../../api.ts';
import { runOn, type Member } from '../../inspect/ask-members.ts';
import { HA_SHELL } from '../../node-scripts/scripts.ts';
import { queued, SEEN, untilSeen, type Progress } from './until-seen.ts';

export interface HaAnswer {
  readonly view: HaView;
  /** The member that has answered. */
  readonly member: Member;
}

const PAUSE_MS = 150_000;

export const NO_HA_RUNS = 'High availability is not running on any reachable node.';

/** `ask` resolves to null where no HA runs. */
export async function pauseHa(by: HaView['by'], ask: () => Promise<HaAnswer | null>, isPaused: boolean): Promise<void> {
  const { member } = (await ask()) ?? {};
  if (member === undefined) throw new Error(NO_HA_RUNS);
  // shellcheck allow SC2034 ha ha_before: The functions of ha.sh read them.
  const script = `ha=${by} ha_before=\n${HA_SHELL}\n${isPaused ? 'disarm_ha' : 'arm_ha'}`;
  await runOn(member, script, PAUSE_MS).catch((error: unknown) => {
    throw new Error(`${member.name}: ${messageOf(error)}`, { cause: error });
  });
  await untilSeen(async () =>
    maintenanceModeProgress((await ask())?.view ?? { by, isPaused: false, nodes: [] }, isPaused),
  );
}

/** Proxmox VE is armed again when each node has left the mode "disarm", a round after the manager. */
export function maintenanceModeProgress(
  { by, isPaused, nodes }: Pick<HaView, 'by' | 'isPaused' | 'nodes'>,
  isWanted: boolean,
): Progress {
  const isNodeDisarmed = by === 'proxmox' && nodes.some(({ state }) => state === 'maintenance');
  if (isWanted) return isPaused ? SEEN : queued('HA is not in maintenance mode yet.');
  return isPaused || isNodeDisarmed ? queued('HA is still in maintenance mode.') : SEEN;
}

export const HA_QUEUED = 'Queued: HA has not processed the request yet.';
export const HA_IN_MAINTENANCE_MODE =
  'HA is in maintenance mode and would not carry out this request. End maintenance mode first.';
