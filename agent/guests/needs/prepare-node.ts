/** Makes a node able to run a guest. */
import { ensureGuestService } from '../service/ensure-service.ts';
import type { GuestPorts } from '../guest-ports.ts';
import type { Say } from '../../core/procedure.ts';
import type { Node } from '../../node/node.ts';
import { installGuestPrograms } from './install-programs.ts';
import type { GuestNeeds } from './needs.ts';

export function refuseWithoutRoot({ rootless }: Pick<Node, 'rootless'>): void {
  if (rootless) throw new Error('a lab node without root privileges cannot run guests');
}

export async function prepareNode(
  self: Node,
  { runners }: GuestPorts,
  guest: GuestNeeds,
  say: Say,
  signal: AbortSignal,
): Promise<void> {
  refuseWithoutRoot(self);
  await installGuestPrograms(self, guest, say, signal);
  const missing = runners[guest.kind].whyNot();
  if (missing !== null) throw new Error(missing);
  await ensureGuestService(self);
}
