/** Removes the `lock:` of a guest of this node (qm unlock, pct unlock). */
import { type NamedGuest, nameOf, toolOf } from '../guest-files.ts';
import type { GuestPorts } from '../guest-ports.ts';
import type { Watcher } from '../../procedure.ts';
import { setLock } from './edit-guest.ts';
import { stepThroughGate } from './gate.ts';

export async function unlockGuest(ports: GuestPorts, named: NamedGuest, watcher: Watcher): Promise<void> {
  const [title, command] = [`Unlock ${nameOf(named)}`, `${toolOf(named)} unlock ${named.vmid}`];
  // With skipLock the gate attempts no repair: the person may want to unlock because that fails.
  const task = { operation: 'unlock', skipLock: true, title, command, by: undefined } as const;
  await stepThroughGate(ports, named, task, watcher, (guest) => setLock(ports.tree, guest, null));
}
