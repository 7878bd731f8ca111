/**
 * Removes the `lock:` lines of operations that were interrupted. Each operation writes its process into published-guests.ts before
 * it locks a guest. A lock that a person has set has no such entry, and stays.
 */
import { isLiving } from '../../os/process-state.ts';
import { messageOf } from '../../core/result.ts';
import { toBase64 } from '../../node/tree/tree-files.ts';
import { changeGuest } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { findGuest, nameOf } from '../guest-files.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { publishGuests, publishedBy, type PublishedGuests, type PublishedLock } from '../reports/published-guests.ts';

type Change = (present: PublishedGuests) => PublishedGuests;

const isSame = (one: PublishedLock, other: PublishedLock): boolean =>
  one.vmid === other.vmid && one.process === other.process && one.word === other.word;

export const withLock =
  (lock: PublishedLock): Change =>
  (present) => ({ ...present, locks: [...(present.locks ?? []), lock] });

export const withoutLock =
  (lock: PublishedLock): Change =>
  (present) => ({ ...present, locks: (present.locks ?? []).filter((one) => !isSame(one, lock)) });

/** In the place of a process that has given its operation up. */
export const ABANDONED = 'abandoned';

/** This file holds the number of a guest that is being made. */
export const RESERVED = 'lock: create\n';

type Ports = Pick<GuestPorts, 'log' | 'node' | 'tree'>;

/** Makes the guest whole before it is unlocked. Resolves to the text of its file. */
type Repair = (guest: GuestFile) => Promise<string>;

/** Repairs that have failed. Each is logged once. */
const failures = new Set<string>();

/** A guest whose repair fails stays locked until a later call. */
export async function removeOldLocks(
  ports: Ports,
  repair: Repair = ({ text }) => Promise.resolve(text),
): Promise<void> {
  const { log, node, tree } = ports;
  const { locks = [] } = await publishedBy(tree, node);
  const living = locks.filter(({ process }) => isLiving(process));
  for (const lock of locks) {
    if (living.includes(lock)) continue;
    const guest = await findGuest(tree, lock.vmid);
    const isLocked = guest?.conf.options.get('lock') === lock.word;
    try {
      if (guest !== null && isLocked && !living.some(({ vmid }) => vmid === lock.vmid))
        // Somebody has moved the file meanwhile. Only the node that has it can repair the guest.
        await (guest.node === node
          ? unlock(ports, guest, lock, repair)
          : publishGuests(tree, guest.node, withLock({ ...lock, process: ABANDONED })));
      await publishGuests(tree, node, withoutLock(lock));
    } catch (error) {
      const sentence = `guest ${lock.vmid} remains locked (${lock.word}) until this error is fixed: ${messageOf(error)}`;
      if (!failures.has(sentence)) log('warning', sentence);
      failures.add(sentence);
    }
  }
}

async function unlock({ log, tree }: Ports, guest: GuestFile, { word }: PublishedLock, repair: Repair): Promise<void> {
  const contents = toBase64(guest.text);
  if (guest.text === RESERVED) {
    await tree.remove(guest.path, { contents });
    return log('notice', `${nameOf(guest)} was removed, because its creation was interrupted`);
  }
  await tree.write(guest.path, toBase64(changeGuest(await repair(guest), new Map([['lock', null]]))), { contents });
  log('notice', `${nameOf(guest)} was unlocked, because the operation "${word}" was interrupted`);
}
