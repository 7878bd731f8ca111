/**
 * The one way to change a guest: wait for its turn, read its file anew, check `lock:` and `protection:` (rules.ts), act, and record a
 * task. The functions that act need a `HeldGuest` or a `HeldNumber`, which only this module makes.
 *
 * The turn is a lock between the processes of this node, which is enough because only the node that has a guest's file changes the guest.
 */
import { Procedure, throwIfCancelled, UNWATCHED, type Say, type Step, type Watcher } from '../../core/procedure.ts';
import { editFile } from '../../node/tree/tree-files.ts';
import { changeGuest, readGuest } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { findGuest, guestPath, NoSuchGuest, ownGuest, nameOf, type NamedGuest } from '../guest-files.ts';
import { runs } from '../guest-runner.ts';
import { whyReadOnly, type GuestPorts } from '../guest-ports.ts';
import { endInterrupted } from './interrupted.ts';
import { holderOf, tryLock, type Unlock } from './process-lock.ts';
import { PASSED, type Held, type HeldGuest, type HeldNumber, type Intent } from './held-guest.ts';
import { RULES, waits, whyRefused } from './rules.ts';

/** The wait for another operation has run out. Scripts know the ending of the message from Proxmox VE. */
export class GuestBusy extends Error {
  readonly reason: string;

  constructor(reason: string) {
    super(`${reason} - got timeout`);
    this.reason = reason;
  }
}

export interface Passage extends Intent {
  /** Wait at most so long for the turn; without it, until the person cancels. Milliseconds. */
  readonly waitMs?: number | undefined;
}

export interface GuestTask extends Passage {
  readonly title: string;
  /** The person, where the caller knows more than this machine. */
  readonly by: string | undefined;
}

/** The id of the step that a watcher gets when an operation has to wait. */
export const TURN_STEP = 'turn';
/** Most turns are shorter, and nobody needs to hear of them. */
const SILENT_MS = 3_000;
const POLL_MS = 100;

export function throughGate<T>(
  ports: GuestPorts,
  named: NamedGuest,
  task: GuestTask,
  watcher: Watcher,
  work: (guest: HeldGuest, watcher: Watcher) => Promise<T>,
): Promise<T> {
  return recorded(ports, task, watcher, (watched) =>
    holdGuest(ports, named, task, watched, (guest) => work(guest, watched)),
  );
}

/** For an operation of one step. `command`: does the same by hand. */
export function stepThroughGate<T>(
  ports: GuestPorts,
  named: NamedGuest,
  task: GuestTask & { readonly command: string },
  watcher: Watcher,
  work: (guest: HeldGuest, say: Say) => Promise<T>,
): Promise<T> {
  const { command, operation: id, title } = task;
  return throughGate(ports, named, task, watcher, (guest, watched) =>
    new Procedure([{ id, title, command }], watched).step(id, (say) => work(guest, say)),
  );
}

/** For a guest that is to be made. `replaces`: a guest of this node and kind may have the number. */
export function newThroughGate<T>(
  ports: GuestPorts,
  named: NamedGuest,
  task: GuestTask & { readonly replaces?: boolean },
  watcher: Watcher,
  work: (number: HeldNumber, watcher: Watcher) => Promise<T>,
): Promise<T> {
  return recorded(ports, task, watcher, (watched) =>
    holdNumber(ports, named, task, watched, (number) => work(number, watched)),
  );
}

const recorded = <T>(
  { tasks }: GuestPorts,
  { by, operation, title }: GuestTask,
  watcher: Watcher,
  work: (watcher: Watcher) => Promise<T>,
): Promise<T> => tasks.record({ kind: RULES[operation].task, title, by }, watcher, work);

/** The gate without a task: for a part of another task, and for what the node does by itself and writes into its own log. */
export function holdGuest<T>(
  ports: GuestPorts,
  named: NamedGuest,
  passage: Passage,
  watcher: Watcher,
  work: (guest: HeldGuest) => Promise<T>,
): Promise<T> {
  return inTurn(ports, named, passage, watcher, async (found, held) => {
    if (found?.node === ports.node && found.kind === named.kind) return work(await checked(ports, found, held));
    const own = await ownGuest(ports.tree, ports.node, named.kind, named.vmid);
    throw own.ok ? new Error(`${nameOf(named)} was just moved to this node: try again`) : new NoSuchGuest(own.error);
  });
}

/**
 * For Pacemaker's start of a guest whose file another node has. This node's turn keeps no operation of that node out, so the caller
 * writes only on condition that the file is unchanged.
 */
export function holdForTakeOver<T>(
  ports: GuestPorts,
  named: NamedGuest,
  waitMs: number,
  work: (guest: HeldGuest) => Promise<T>,
): Promise<T> {
  return inTurn(ports, named, { operation: 'takeover', waitMs }, UNWATCHED, async (found, held) => {
    if (found === null) throw new NoSuchGuest(`${nameOf(named)} does not exist: no node has its configuration file`);
    return work(await checked(ports, found, held));
  });
}

const turnOf = ({ vmid }: NamedGuest): string => `guest-${vmid}`;

/** The operation that has the guest's turn on this node; null without one. */
export async function operationOn(named: NamedGuest): Promise<string | null> {
  const unlock = await tryLock(turnOf(named));
  await unlock?.();
  return unlock === null ? ((await holderOf(turnOf(named))) ?? 'unknown') : null;
}

/** Another guest has the number. The words are those of Proxmox VE. */
export class NumberTaken extends Error {
  constructor({ operation }: Intent, wanted: NamedGuest, owner: GuestFile | null) {
    const verb = operation === 'restore' ? 'restore' : 'create';
    const place = owner && ` on node '${owner.node}'`;
    super(`unable to ${verb} ${nameOf(wanted)} - ${nameOf(owner ?? wanted)} already exists${place ?? ''}`);
  }
}

export function holdNumber<T>(
  ports: GuestPorts,
  { kind, vmid }: NamedGuest,
  passage: Passage & { readonly replaces?: boolean },
  watcher: Watcher,
  work: (number: HeldNumber) => Promise<T>,
): Promise<T> {
  return inTurn(ports, { kind, vmid }, passage, watcher, async (found, held) => {
    const { node } = ports;
    if (found !== null && (passage.replaces !== true || found.node !== node || found.kind !== kind))
      throw new NumberTaken(passage, { kind, vmid }, found);
    const former = found === null ? null : await checked(ports, found, held);
    return work({ ...held, kind, vmid, node, path: guestPath(node, kind, vmid), former });
  });
}

async function checked(ports: GuestPorts, guest: GuestFile, held: Held): Promise<HeldGuest> {
  const refusal = (isOff: boolean): string | null => whyRefused(held.intent, { ...guest, isOff });
  const why = refusal(false);
  // libvirt may hang, so it is asked only when its answer decides.
  if (why !== null && (refusal(true) !== null || (await runs(ports, guest)))) throw new Error(why);
  const { ends } = RULES[held.intent.operation];
  if (ends === undefined || guest.conf.options.get('lock') !== ends || guest.conf.options.has('vmstate'))
    return { ...guest, ...held };
  const text = await editFile(ports.tree, guest.path, (present) =>
    present === guest.text ? changeGuest(present, new Map([['lock', null]])) : present,
  );
  return checked(ports, { ...guest, text, conf: readGuest(text) }, held);
}

/** `work` gets the file that has the number now, on whichever node. */
async function inTurn<T>(
  ports: GuestPorts,
  named: NamedGuest,
  passage: Passage,
  watcher: Watcher,
  work: (found: GuestFile | null, held: Held) => Promise<T>,
): Promise<T> {
  const turn = await awaitTurn(ports, named, passage, watcher);
  let ended: Promise<void> | undefined;
  const endTurn = (): Promise<void> => (ended ??= 'unlock' in turn ? turn.unlock() : Promise.resolve());
  try {
    const readOnly = await whyReadOnly(ports.tree);
    if (readOnly !== null && RULES[passage.operation].worksWithoutQuorum !== true) throw new Error(readOnly);
    // A command that was killed may have left its lock, or hold the number.
    if ('unlock' in turn && readOnly === null && passage.skipLock !== true) await endInterrupted(ports, named.vmid);
    const found = 'unlock' in turn ? await findGuest(ports.tree, named.vmid) : turn.seen;
    return await work(found, { [PASSED]: true, intent: passage, endTurn });
  } finally {
    await endTurn();
  }
}

/** `seen`: the file by which the operation does not wait. The same text must decide whether it is refused. */
async function awaitTurn(
  { clock, tree }: GuestPorts,
  named: NamedGuest,
  passage: Passage,
  { onStep, signal }: Watcher,
): Promise<{ readonly unlock: Unlock } | { readonly seen: GuestFile | null }> {
  const name = turnOf(named);
  const begunMs = clock.monotonic();
  let step: Step | null = null;
  let state: Step['state'] = 'done';
  try {
    for (; ; await clock.sleep(POLL_MS, signal)) {
      throwIfCancelled(signal);
      const unlock = await tryLock(name, passage.operation);
      if (unlock !== null) return { unlock };
      const holder = await holderOf(name);
      const seen = await findGuest(tree, named.vmid);
      if (!waits(passage, holder, seen?.conf.options.get('lock'))) return { seen };
      const waitedMs = clock.monotonic() - begunMs;
      const other = holder === null ? '' : ` (${holder})`;
      if (waitedMs >= (passage.waitMs ?? Infinity))
        throw new GuestBusy(`${nameOf(named)} is busy with another operation${other}`);
      if (step !== null || waitedMs < SILENT_MS) continue;
      const title = `Waiting for another operation on ${nameOf(named)}${other}`;
      step = { id: TURN_STEP, title, command: null, state: 'running', output: [] };
      onStep(step);
    }
  } catch (error) {
    state = 'failed';
    throw error;
  } finally {
    if (step !== null) onStep({ ...step, state });
  }
}
