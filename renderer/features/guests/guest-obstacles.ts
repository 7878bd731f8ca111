/** Says what speaks against an action in the guest itself, and names the remedy. The guest's node reports what it would refuse. Pure. */
import { withoutFullStop } from '../../../agent/core/typography.ts';
import type { GuestView } from '../../../electron/host/api.ts';
import { runs } from '../../shared/words/guest-facts.ts';

/** The operations of agent/guests/gate/rules.ts, and `hardware` for a change of a disk or a card. */
export type Action =
  | ('start' | 'shutdown' | 'stop' | 'reboot' | 'resume' | 'migrate' | 'backup' | 'clone' | 'template' | 'destroy')
  | ('set' | 'hardware' | 'resize' | 'remove' | 'convert' | 'snapshot' | 'rollback' | 'delsnapshot');

const HARDWARE: readonly Action[] = ['hardware', 'remove', 'convert'];
const THROUGH_HA: readonly Action[] = ['start', 'shutdown', 'stop', 'reboot', 'resume', 'migrate'];

/** Null when nothing is known to speak against it. `subject`: a disk, or the target of a migration. */
export function findObstacle(guest: GuestView, action: Action, subject = ''): string | null {
  const { detail, haState, lock, node, obstacles, state } = guest;
  if (state === 'unknown')
    return `The state of this guest is unknown${detail === null ? '' : `: ${withoutFullStop(detail)}`}. Wait until ${node} reports it.`;
  if (obstacles !== undefined)
    return obstacles[HARDWARE.includes(action) ? 'set' : action] ?? obstacles[`${action} ${subject}`] ?? null;
  // Proxmox VE reports no rules, so only the plainest ones are known.
  if (haState === 'error' && THROUGH_HA.includes(action))
    return 'The guest is in the HA error state. Clear the error first.';
  if (lock !== null && action !== 'start' && action !== 'resume' && action !== 'stop')
    return `The guest is locked (${lock}). Wait until the lock is released.`;
  const needsOff = guest.kind === 'vm' ? ['template', 'destroy'] : ['template', 'destroy', 'clone', 'resize'];
  return runs(guest) && needsOff.includes(action) ? 'The guest is running. Shut it down first.' : null;
}

export type Power = 'start' | 'resume' | 'shutdown' | 'reboot' | 'stop';

/** The ways to switch a guest that fit its state, the usual one first. */
export function powerOf(guest: GuestView): readonly Power[] {
  if (guest.isTemplate) return [];
  // A paused machine does not hear the request to shut down.
  if (guest.state === 'paused') return ['resume', 'stop'];
  return runs(guest) ? ['shutdown', 'reboot', 'stop'] : ['start'];
}
