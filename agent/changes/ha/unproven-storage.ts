/** Proves the shared storages of guests, before HA relies on them. */
import { guestFiles, storagesOf } from '../../guests/guest-files.ts';
import { possibleNodes } from '../../guests/ha/where-it-can-run.ts';
import { whyNoFailover } from '../../guests/storages/nfs.ts';
import { whyNotShared } from '../../guests/storages/prove-shared.ts';
import type { Node } from '../../node/node.ts';
import { proofPorts } from '../storage/check-shared.ts';

/** The reason for each guest whose storage is not proven, by its number. `reached`: the nodes that have answered. */
export async function unprovenStorage(
  self: Node,
  vmids: readonly number[],
  reached: readonly string[],
): Promise<ReadonlyMap<number, string>> {
  const storages = await storagesOf(self.tree);
  const found = new Map<number, string>();
  for (const guest of await guestFiles(self.tree, null)) {
    if (!vmids.includes(guest.vmid)) continue;
    const [ports, { nodes }] = [proofPorts(self), possibleNodes(guest, storages, reached)];
    const why =
      (await whyNoFailover(ports, guest, storages, nodes)) ?? (await whyNotShared(ports, guest, storages, nodes));
    if (why !== null) found.set(guest.vmid, why);
  }
  return found;
}
