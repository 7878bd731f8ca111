/**
 * Status that the nodes share and keep only in memory: key-value data of each node, and the cluster's log. Pure: `set`,
 * `note` and `view` return the message to multicast.
 */
import * as z from 'zod/mini';
import { logEntry, MAX_MESSAGE_LENGTH, clusterLogFile, type LogEntry } from './formats.ts';

/** The newest entries that are kept; pmxcfs limits its log too. */
const LOG_ENTRIES = 500;
const MAX_KEYS = 64;

const message = z.object({
  node: z.string().check(z.minLength(1), z.maxLength(255)),
  /** All data of the sender: by key, version and value. */
  values: z.record(
    z.string().check(z.maxLength(255)),
    z.tuple([z.int().check(z.nonnegative()), z.string().check(z.maxLength(65_536))]),
  ),
  log: z.array(logEntry).check(z.maxLength(LOG_ENTRIES)),
});
type Message = z.infer<typeof message>;

interface NodeValues {
  readonly node: string;
  readonly values: ReadonlyMap<string, readonly [version: number, value: string]>;
}

/** Newest first; entries of one node in the same second by their number. */
const newestFirst = (left: LogEntry, right: LogEntry): number =>
  right.time - left.time || (left.node === right.node ? right.uid - left.uid : left.node < right.node ? -1 : 1);

export class SharedStatus {
  readonly #node: string;
  readonly #self: number;
  /** By node id. */
  readonly #nodes = new Map<number, NodeValues>();
  readonly #own = new Map<string, readonly [number, string]>();
  readonly #log: LogEntry[] = [];
  readonly #known = new Set<string>();
  #lastUid = 0;
  /** Grows with each new entry of the log. */
  logChanges = 0;

  constructor(node: string, self: number) {
    this.#node = node;
    this.#self = self;
    this.#nodes.set(self, { node, values: this.#own });
  }

  /** Sets a value of this node. Returns the message to multicast. */
  set(key: string, value: string): string {
    if (this.#own.size >= MAX_KEYS && !this.#own.has(key))
      throw new Error(`a node can publish at most ${MAX_KEYS} values`);
    this.#own.set(key, [(this.#own.get(key)?.[0] ?? 0) + 1, value]);
    return this.#message([]);
  }

  /** Adds an entry of this node to the log. Returns the message to multicast. */
  note(entry: Omit<LogEntry, 'uid' | 'node'>): string {
    this.#lastUid += 1;
    const whole = { ...entry, msg: entry.msg.slice(0, MAX_MESSAGE_LENGTH), uid: this.#lastUid, node: this.#node };
    this.#add([whole]);
    return this.#message([whole]);
  }

  /** The members changed: drops the data of nodes that left. Returns the message to multicast, or null. */
  view(members: readonly number[], joined: readonly number[]): string | null {
    for (const node of this.#nodes.keys()) if (node !== this.#self && !members.includes(node)) this.#nodes.delete(node);
    if (!joined.some((node) => node !== this.#self) && !joined.includes(this.#self)) return null;
    // Those who were members before have the same log, so that one of them sends it for all.
    const tellsLog =
      joined.includes(this.#self) || Math.min(...members.filter((node) => !joined.includes(node))) === this.#self;
    return this.#message(tellsLog ? this.#log : []);
  }

  /** A message of another node. False when it is this node's own or cannot be read. */
  take(sender: number, payload: string): boolean {
    if (sender === this.#self) return false;
    const parsed = decode(payload);
    if (parsed === null) return false;
    const { node, values, log } = parsed;
    this.#nodes.set(sender, { node, values: new Map(Object.entries(values)) });
    this.#add(log);
    return true;
  }

  get logText(): string {
    return clusterLogFile(this.#log);
  }
  /** By node and key, how often the value was set. `hidden`: keys to leave out. */
  versions(hidden: readonly string[] = []): Record<string, Record<string, number>> {
    const found: Record<string, Record<string, number>> = {};
    for (const { node, values } of this.#inOrder())
      found[node] = Object.fromEntries(
        [...values].flatMap(([key, [version]]) => (hidden.includes(key) ? [] : [[key, version]])),
      );
    return found;
  }
  /** The values under one key, in order of node id. */
  values(key: string): { readonly nodeId: number; readonly node: string; readonly value: string }[] {
    return this.#inOrder().flatMap(({ node, nodeId, values }) => {
      const value = values.get(key)?.[1];
      return value === undefined ? [] : [{ nodeId, node, value }];
    });
  }

  #inOrder(): (NodeValues & { readonly nodeId: number })[] {
    return [...this.#nodes].sort(([left], [right]) => left - right).map(([nodeId, values]) => ({ ...values, nodeId }));
  }

  #message(log: readonly LogEntry[]): string {
    const values = Object.fromEntries([...this.#own].map(([key, [version, value]]) => [key, [version, value]]));
    return JSON.stringify({ node: this.#node, values, log });
  }

  #add(entries: readonly LogEntry[]): void {
    const before = this.#log.length;
    for (const entry of entries) {
      if (this.#known.has(keyOf(entry))) continue;
      this.#known.add(keyOf(entry));
      this.#log.push(entry);
    }
    if (this.#log.length === before) return;
    this.logChanges += 1;
    for (const old of this.#log.sort(newestFirst).splice(LOG_ENTRIES)) this.#known.delete(keyOf(old));
  }
}

const keyOf = ({ node, pid, uid, time }: LogEntry): string => `${node}\0${pid}\0${uid}\0${time}`;

function decode(payload: string): Message | null {
  try {
    const parsed = message.safeParse(JSON.parse(payload));
    return parsed.success ? parsed.data : null;
  } catch {
    return null;
  }
}
