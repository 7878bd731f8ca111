/** Removes the `lock:` of a guest of this node (qm unlock, pct unlock). */
import { setLock } from './edit-guest.ts';
import { stepThroughGate } from './gate.ts';
import type { NamedGuest } from '../guest-files.ts';
import { nameOf, toolOf, type GuestPorts } from '../power/start-guest.ts';
import type { Watcher } from '../../procedure.ts';

export async function unlockGuest(ports: GuestPorts, named: NamedGuest, watcher: Watcher): Promise<void> {
  const [title, command] = [`Unlock ${nameOf(named)}`, `${toolOf(named)} unlock ${named.vmid}`];
  // With skipLock the gate attempts no repair: the person may want to unlock because that fails.
  const task = { operation: 'unlock', skipLock: true, title, command, by: undefined } as const;
  await stepThroughGate(ports, named, task, watcher, (guest) => setLock(ports.tree, guest, null));
}
