/**
 * Writes the file of a guest that has passed the gate. People and other nodes write into the tree without a turn, so each write
 * checks the rules again on the text that it replaces.
 */
import { processMark } from '../../os/process-state.ts';
import { messageOf } from '../../core/result.ts';
import type { TreeAccess } from '../../node/node.ts';
import { editFile, makeFoldersAbove, toBase64, unless } from '../../node/tree/tree-files.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';
import { changeGuest, readGuest } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { findGuest, guestPath } from '../guest-files.ts';
import { whileInPlace } from '../ha/leave-alone.ts';
import { publishGuests, type PublishedGuests, type PublishedLock } from '../reports/published-guests.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { endInterrupted } from './interrupted.ts';
import { ABANDONED, RESERVED, withLock, withoutLock } from './old-locks.ts';
import { NumberTaken } from './gate.ts';
import type { HeldGuest, HeldNumber } from './held-guest.ts';
import { whyRefused } from './rules.ts';

const withText = (guest: HeldGuest, text: string): HeldGuest => ({ ...guest, text, conf: readGuest(text) });
const withLockLine = (text: string, word: string | null): string => changeGuest(text, new Map([['lock', word]]));

/** Resolves to the changed guest. `change` may be called several times, and may throw. */
export async function editGuest(
  tree: TreeAccess,
  guest: HeldGuest,
  change: (text: string) => string,
): Promise<HeldGuest> {
  const checked = (text: string): string => {
    const refusal = whyRefused(guest.intent, { ...withText(guest, text), isOff: false });
    if (refusal !== null) throw new Error(refusal);
    return change(text);
  };
  return withText(guest, await editFile(tree, guest.path, checked));
}

/** Reads and checks the file again, after a step that took time. */
export const readAgain = (tree: TreeAccess, guest: HeldGuest): Promise<HeldGuest> =>
  editGuest(tree, guest, (text) => text);

/** Sets `lock:`, or removes it with null. */
export const setLock = (tree: TreeAccess, guest: HeldGuest, word: string | null, begun?: string): Promise<HeldGuest> =>
  editGuest(tree, guest, (text) => {
    if ((word !== null || begun !== undefined) && text !== guest.text)
      throw new Error(`${guest.path} was just changed by another operation: try again`);
    return withLockLine(begun ?? text, word);
  });

export async function removeGuestFile(tree: TreeAccess, guest: HeldGuest): Promise<void> {
  const { path, text } = await readAgain(tree, guest);
  await tree.remove(path, { contents: toBase64(text) });
}

/** Renames the file into the folder of another node, unless it has changed. */
export async function moveGuestFile(tree: TreeAccess, guest: HeldGuest, node: string): Promise<void> {
  const path = guestPath(node, guest.kind, guest.vmid);
  await makeFoldersAbove(tree, path);
  if ((await readAgain(tree, guest)).text !== guest.text)
    throw new Error(`${guest.path} was just changed by another operation: try again`);
  await tree.rename(guest.path, path, true);
}

export interface LockedWork {
  readonly lock: 'backup' | 'clone' | 'template' | 'snapshot' | 'snapshot-delete' | 'rollback';
  /** The text that the file gets together with the lock. It tells the repair what was begun. */
  readonly begun?: string;
  work(locked: HeldGuest): Promise<void>;
  /** Changes the file in the step that unlocks it. */
  end?(text: string): string;
}

const entryOf = (vmid: number, word: string): PublishedLock => ({
  vmid,
  word,
  process: processMark(process.pid) ?? '',
});

/** Leaves the lock to the service, which tries again while the repair fails, also when this process lives on. */
const abandoning =
  (entry: PublishedLock) =>
  (present: PublishedGuests): PublishedGuests => {
    const others = withoutLock(entry)(present);
    return others.locks?.length === (present.locks?.length ?? 0)
      ? present
      : withLock({ ...entry, process: ABANDONED })(others);
  };

/**
 * Does the work while the file has `lock:`, which other nodes see. guests/gate/interrupted.ts repairs and unlocks the guest
 * after a failure or a kill. Resolves to the unlocked guest.
 */
export const whileLocked = (ports: GuestPorts, guest: HeldGuest, work: LockedWork): Promise<HeldGuest> =>
  whileInPlace(ports, guest, () => withLockInFile(ports, guest, work));

async function withLockInFile(
  ports: GuestPorts,
  guest: HeldGuest,
  { begun, end, lock, work }: LockedWork,
): Promise<HeldGuest> {
  const { node, tree } = ports;
  const entry = entryOf(guest.vmid, lock);
  let hasWorked = false;
  await publishGuests(tree, node, withLock(entry));
  try {
    const locked = await setLock(tree, guest, lock, begun).catch(async (error: unknown) => {
      // The repair would take a lock of the same name, which somebody else has set, for this one.
      if (errnoOf(error) === null) await publishGuests(tree, node, withoutLock(entry));
      throw error;
    });
    await work({ ...locked, intent: { ...guest.intent, skipLock: true } });
    hasWorked = true;
    const text = await editFile(tree, guest.path, (present) => withLockLine(end?.(present) ?? present, null));
    await publishGuests(tree, node, withoutLock(entry)).catch(() => false);
    return withText(guest, text);
  } catch (error) {
    await publishGuests(tree, node, abandoning(entry))
      .then(() => endInterrupted(ports, guest.vmid))
      .catch((failure: unknown) =>
        ports.log(
          'warning',
          `guest ${guest.vmid} has not been recovered yet after an interrupted operation: ${messageOf(failure)}`,
        ),
      );
    // A backup or a clone is whole, also when the node has lost its quorum since.
    if (hasWorked && begun === undefined) return guest;
    throw error;
  }
}

/**
 * Writes the file of a new guest, with the text that `work` resolves to. A locked file holds the number until then. A guest that is
 * replaced stays as it was when `work` fails, or this process ends. `sources`: guests whose files must not change meanwhile.
 */
export async function putNewGuest(
  { tree }: GuestPorts,
  number: HeldNumber,
  work: () => Promise<string>,
  sources: readonly GuestFile[] = [],
): Promise<HeldGuest> {
  const { former, node, path, vmid } = number;
  const entry = entryOf(vmid, 'create');
  let isStillLocked = false;
  await publishGuests(tree, node, withLock(entry));
  try {
    const held = former === null ? await takeNumber(tree, number) : (await setLock(tree, former, 'create')).text;
    try {
      const text = await work();
      const files = [...sources, { path, text: held }];
      const expected = files.map((file) => ({ path: file.path, contents: toBase64(file.text) }));
      if (!(await tree.changeIf(expected, { path, contents: toBase64(text) })))
        throw new Error(`${files.map((file) => file.path).join(' or ')} was changed in the meantime`);
      return { ...number, text, conf: readGuest(text) };
    } catch (error) {
      // The lock kept others from writing into this file, so it can be removed or restored.
      const seen = { contents: toBase64(held) };
      await (former === null ? tree.remove(path, seen) : tree.write(path, toBase64(former.text), seen)).catch(
        () => (isStillLocked = true),
      );
      throw error;
    }
  } finally {
    await publishGuests(tree, node, isStillLocked ? abandoning(entry) : withoutLock(entry)).catch(() => false);
  }
}

/** The tree gives a number to only one node. Resolves to the text that holds it. */
async function takeNumber(tree: TreeAccess, number: HeldNumber): Promise<string> {
  await makeFoldersAbove(tree, number.path);
  const write = (): Promise<boolean> =>
    tree.write(number.path, toBase64(RESERVED), { contents: null }).then(() => true);
  if (await unless('EEXIST', false, () => unless('ESTALE', false, write))) return RESERVED;
  throw new NumberTaken(number.intent, number, await findGuest(tree, number.vmid));
}
