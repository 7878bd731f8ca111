/**
 * Removes the `lock:` lines of operations that were interrupted. Each operation writes its process into published-guests.ts before
 * it locks a guest. A lock that a person has set has no such entry, and stays.
 */
import { isLiving } from '../os/process-state.ts';
import { toBase64 } from '../node/tree/tree-files.ts';
import { changeGuest } from './conf/guest-conf.ts';
import { guestFiles } from './guest-files.ts';
import { nameOf, type GuestPorts } from './start/start-guest.ts';
import { publishGuests, publishedBy, type PublishedGuests, type PublishedLock } from './published-guests.ts';

type Change = (present: PublishedGuests) => PublishedGuests;

const isSame = (one: PublishedLock, other: PublishedLock): boolean =>
  one.vmid === other.vmid && one.process === other.process;

export const withLock =
  (lock: PublishedLock): Change =>
  (present) => ({ ...present, locks: [...(present.locks ?? []), lock] });

export const withoutLock =
  (lock: PublishedLock): Change =>
  (present) => ({ ...present, locks: (present.locks ?? []).filter((one) => !isSame(one, lock)) });

export async function removeOldLocks({ log, node, tree }: Pick<GuestPorts, 'log' | 'node' | 'tree'>): Promise<void> {
  const { locks = [] } = await publishedBy(tree, node);
  const living = locks.filter(({ process }) => isLiving(process));
  for (const lock of locks) {
    if (living.includes(lock)) continue;
    const guest = (await guestFiles(tree, node)).find(({ vmid }) => vmid === lock.vmid);
    const isLocked = guest?.conf.options.get('lock') === lock.word;
    if (guest !== undefined && isLocked && !living.some(({ vmid }) => vmid === lock.vmid)) {
      const text = changeGuest(guest.text, new Map([['lock', null]]));
      await tree.write(guest.path, toBase64(text), { contents: toBase64(guest.text) });
      log('notice', `${nameOf(guest)} is not locked any more: the operation "${lock.word}" was broken off`);
    }
    await publishGuests(tree, node, withoutLock(lock));
  }
}
