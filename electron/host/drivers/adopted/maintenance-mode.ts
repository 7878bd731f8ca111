/** Disarms high availability (HA) at the administrator's request, in the same way as a change does, and arms it again. */
import { whyNotArmed } from '../../../../agent/core/changes/edit-conf/early-arming.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { ClusterView, HaView } from '../../api.ts';
import { runOn, type Member } from '../../read-host/ask-members.ts';
import { HA_SHELL } from '../../node-scripts/scripts.ts';
import { formatNote } from '../../task-log/change-notes.ts';
import type { Disarmed } from './active-ha.ts';
import { armHa, disarmHa, HA_STEP_MS } from './disarm.ts';
import { describeHaCall } from './trial/native-changes.ts';
import { queued, SEEN, untilSeen } from './until-seen.ts';

export interface HaAnswer {
  readonly view: HaView;
  /** The member that has answered. */
  readonly member: Member;
}

export const NO_HA_RUNS = 'High availability is not running on any reachable node.';

/** Throws while a trial needs HA to stay disarmed. */
export function checkArming({ trial }: Pick<ClusterView, 'trial'>): void {
  const refusal = whyNotArmed(trial);
  if (refusal !== null) throw new Error(refusal);
}

export async function switchHa(by: Disarmed['by'], members: readonly Member[], isDisarmed: boolean): Promise<void> {
  await (isDisarmed ? disarmHa : armHa)(by, members, (member, command) =>
    runOn(
      member,
      formatNote(describeHaCall(command)) + `ha=${by} ha_before='' id='' dir=''\n${HA_SHELL}\n${command}`,
      HA_STEP_MS,
    ).catch((error: unknown) => {
      throw new Error(`${member.name}: ${messageOf(error)}`, { cause: error });
    }),
  );
}

/** `ask` resolves to null where Pacemaker does not run. */
export async function setMaintenanceMode(ask: () => Promise<HaAnswer | null>, isOn: boolean): Promise<void> {
  const { member } = (await ask()) ?? {};
  if (member === undefined) throw new Error(NO_HA_RUNS);
  await switchHa('pacemaker', [member], isOn);
  const waiting = queued(isOn ? 'HA is not in maintenance mode yet.' : 'HA is still in maintenance mode.');
  await untilSeen(async () => ((await ask())?.view.isPaused === isOn ? SEEN : waiting));
}

export const HA_QUEUED = 'Queued: HA has not processed the request yet.';
export const HA_IS_DISARMED = 'HA is disarmed and would not carry out this request. Arm HA first.';
export const HA_IN_MAINTENANCE_MODE =
  'HA is in maintenance mode and would not carry out this request. End maintenance mode first.';
