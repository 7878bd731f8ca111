/**
 * The history: what the clients and the nemesis did, as JSON lines. Each action has an `invoke`, then `ok`, `fail` or
 * `info`. `fail`: certainly not done. `info`: perhaps done, or done later. Times are milliseconds of the machine's
 * monotonic clock, which all nodes share and no fault changes.
 */
import type { Read, Records } from './client/values.ts';

/** `local`: a plain read. `fresh`: fsync first. `settled`: fsync and read, twice, with the same result. */
export type ReadMode = 'local' | 'fresh' | 'settled';

export type Action =
  /** Replaces the whole file: by renaming a temporary file over it, or with O_TRUNC. */
  | { readonly f: 'write'; readonly key: string; readonly value: string; readonly way: 'rename' | 'truncate' }
  | { readonly f: 'read'; readonly key: string; readonly mode: ReadMode }
  | { readonly f: 'append'; readonly key: string; readonly value: string }
  | { readonly f: 'readRecords'; readonly key: string; readonly mode: ReadMode }
  /** open(2) with O_CREAT and O_EXCL, then writes the contents. */
  | { readonly f: 'create'; readonly key: string; readonly value: string }
  /** mkdir of priv/lock/KEY. */
  | { readonly f: 'lock'; readonly key: string }
  /** rmdir of priv/lock/KEY. */
  | { readonly f: 'unlock'; readonly key: string }
  /** Renames a guest's file to another node or type. */
  | { readonly f: 'move'; readonly key: string; readonly from: string; readonly to: string }
  /** Creates a second file for a guest: must always fail. */
  | { readonly f: 'clone'; readonly key: string; readonly to: string }
  /** Reads the place of each guest from .vmlist. */
  | { readonly f: 'locate'; readonly mode: ReadMode };

export type GuestLocation = string;

/** The result of an action, where it has one. */
export type Outcome =
  | { readonly read: Read | null }
  | { readonly records: Records }
  /** The contents of an exclusive create were acknowledged too. */
  | { readonly contents: boolean }
  /** By guest, all places listed for it. */
  | { readonly places: Readonly<Record<string, readonly GuestLocation[]>> };

interface Invoked {
  readonly type: 'invoke';
  readonly time: number;
  readonly process: string;
  readonly node: string;
  readonly action: Action;
}

export interface Completed {
  readonly type: 'ok' | 'fail' | 'info';
  readonly time: number;
  readonly process: string;
  /** An errno. */
  readonly error?: string;
  readonly outcome?: Outcome;
  /** The number of the mount that the action used, as its client counts them; 0 where nothing was mounted. */
  readonly mount: number;
}

/** `sides`: groups of nodes that reach one another, from `done` until the next network event. */
export interface NetworkEvent {
  readonly type: 'network';
  readonly time: number;
  readonly done: number;
  readonly sides: readonly (readonly string[])[];
  /** The network has one-way cuts, or pairs of nodes that do not reach each other, so `sides` does not apply. */
  readonly oneWay: boolean;
}

export interface FaultEvent {
  readonly type: 'fault';
  readonly time: number;
  readonly fault: string;
  readonly nodes: readonly string[];
  readonly detail: string;
}

export type Event = Invoked | Completed | NetworkEvent | FaultEvent;

/** One action with its completion. */
export interface Operation<A extends Action = Action> {
  readonly process: string;
  readonly node: string;
  readonly action: A;
  readonly begun: number;
  /** Infinity where the outcome is unknown: the action may take effect at any time. */
  readonly ended: number;
  readonly type: 'ok' | 'fail' | 'info';
  readonly error: string;
  readonly outcome: Outcome | null;
  readonly mount: number;
}

export type Of<F extends Action['f']> = Operation<Extract<Action, { f: F }>>;

export interface History {
  /** Lines of the section `quorum` that let less than a majority go on. */
  readonly rules?: readonly string[];
  /** The place of each guest at the start. */
  readonly placed: Readonly<Record<string, GuestLocation>>;
  readonly operations: readonly Operation[];
  readonly network: readonly NetworkEvent[];
  readonly faults: readonly FaultEvent[];
  /** The state of each node after everything was healed. */
  readonly finals: readonly Final[];
}

export interface Final {
  readonly node: string;
  /** By name; null for a missing file. */
  readonly registers: Readonly<Record<string, Read | null>>;
  readonly logs: Readonly<Record<string, Records>>;
  /** The contents of exclusively created files, by name. */
  readonly created: Readonly<Record<string, string>>;
  readonly guests: Readonly<Record<string, readonly GuestLocation[]>>;
  /** A digest of each file of the tree, and a mark for each folder, by path. */
  readonly tree: Readonly<Record<string, string>>;
}

/** Pairs invocations with their completions; one without a completion counts as `info`. */
export function operationsOf(events: readonly Event[]): Operation[] {
  const open = new Map<string, Invoked>();
  const operations: Operation[] = [];
  const add = ({ time, process, node, action }: Invoked, completed: Completed | null): void => {
    const type = completed?.type ?? 'info';
    operations.push({
      process,
      node,
      action,
      type,
      begun: time,
      ended: completed === null || type === 'info' ? Infinity : completed.time,
      error: completed?.error ?? (completed === null ? 'no answer' : ''),
      outcome: completed?.outcome ?? null,
      mount: completed?.mount ?? -1,
    });
  };
  for (const event of events) {
    if (event.type === 'invoke') open.set(event.process, event);
    else if (event.type === 'ok' || event.type === 'fail' || event.type === 'info') {
      const begun = open.get(event.process);
      if (begun === undefined) continue;
      open.delete(event.process);
      add(begun, event);
    }
  }
  for (const begun of open.values()) add(begun, null);
  return operations.sort((left, right) => left.begun - right.begun);
}

/** The operations of one kind. */
export function only<F extends Action['f']>(operations: readonly Operation[], ...kinds: readonly F[]): Of<F>[] {
  return operations.filter((each): each is Of<F> => kinds.some((kind) => kind === each.action.f));
}

export function grouped<T>(items: readonly T[], key: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const name = key(item);
    const group = groups.get(name);
    if (group === undefined) groups.set(name, [item]);
    else group.push(item);
  }
  return groups;
}

/** Describes an action in one line. */
export function told(operation: Operation): string {
  const { process, action, type, error, begun, ended, outcome } = operation;
  const time = `${begun.toFixed(1)}-${ended === Infinity ? '?' : ended.toFixed(1)}`;
  const gave = outcome === null ? '' : ` ${JSON.stringify(outcome).slice(0, 200)}`;
  return `${time} ${process} ${JSON.stringify(action)} ${type}${error === '' ? '' : ` ${error}`}${gave}`;
}
