/**
 * A lock of the whole cluster, for long changes that are no rollouts: HA, the bridge, an upgrade. It is a file in the tree, which its
 * holder renews. The locks below priv/lock would name no holder, and would outlive a killed one by two minutes.
 */
import { randomUUID } from 'node:crypto';
import * as z from 'zod/mini';
import type { Node } from '../node/node.ts';
import { makeFolder, readOrNull, toBase64 } from '../node/tree/tree-files.ts';
import { errnoOf, FOLDER } from '../core/tree/file-calls.ts';

const LOCK_FILE = `${FOLDER}/lock.json`;
const RENEW_MS = 5_000;
/** The holder has ended when the file stays the same for this long, by the clock of the waiting node. */
export const EXPIRES_MS = 30_000;
/** A release fails while the ring changes. */
const RELEASE_TRIES = 5;
const RETRY_MS = 500;

const holder = z.object({ id: z.string(), what: z.string(), author: z.string(), node: z.string() });
export type LockHolder = z.infer<typeof holder>;

export const holderWords = ({ author, node, what }: LockHolder): string => `${author} is running "${what}" on ${node}`;

function holderIn(text: string | null): LockHolder | null {
  try {
    return holder.parse(JSON.parse(text ?? ''));
  } catch {
    return null;
  }
}

/** One caller's view of the lock. */
export class ClusterLock {
  readonly #node: Pick<Node, 'clock' | 'hostname' | 'tree'>;
  readonly #id = randomUUID();
  #seen: { readonly text: string | null; readonly sinceMs: number } = { text: null, sinceMs: 0 };
  #renewal: { readonly end: AbortController; readonly ended: Promise<void> } | null = null;

  constructor(node: Pick<Node, 'clock' | 'hostname' | 'tree'>) {
    this.#node = node;
  }

  /** Returns the other caller that holds the lock, or null when the lock is free or has expired. */
  async holder(): Promise<LockHolder | null> {
    const { clock, tree } = this.#node;
    const text = await readOrNull(tree, LOCK_FILE);
    if (text !== this.#seen.text) this.#seen = { text, sinceMs: clock.monotonic() };
    const found = holderIn(text);
    return found?.id === this.#id || clock.monotonic() - this.#seen.sinceMs >= EXPIRES_MS ? null : found;
  }

  /** Call it after `holder` has found none. False when somebody else was quicker. */
  async take(what: string, author: string): Promise<boolean> {
    const { hostname: node, tree } = this.#node;
    const own = { id: this.#id, what, author, node };
    const isTaken = await makeFolder(tree, FOLDER)
      .then(() => this.#replace(this.#seen.text, JSON.stringify(own)))
      .catch((error: unknown) => {
        // The ring changed before the answer came: the next look at the file tells.
        if (errnoOf(error) === 'EIO') return false;
        throw error;
      });
    if (!isTaken) return false;
    const end = new AbortController();
    this.#renewal = { end, ended: this.#renew(own, end.signal) };
    return true;
  }

  /** Never rejects: a lock that stays behind expires. */
  async release(): Promise<void> {
    if (this.#renewal === null) return;
    this.#renewal.end.abort();
    await this.#renewal.ended;
    this.#renewal = null;
    for (let tries = 0; tries < RELEASE_TRIES && !(await this.#replaceOwn(null)); tries++)
      await this.#node.clock.sleep(RETRY_MS);
  }

  async #renew(own: LockHolder, signal: AbortSignal): Promise<void> {
    for (let renewals = 1; ; renewals++) {
      await this.#node.clock.sleep(RENEW_MS, signal);
      if (signal.aborted) return;
      await this.#replaceOwn(JSON.stringify({ ...own, renewals }));
    }
  }

  /** Leaves the lock of another caller alone. False when the tree has not taken the change. */
  async #replaceOwn(text: string | null): Promise<boolean> {
    try {
      const present = await readOrNull(this.#node.tree, LOCK_FILE);
      return holderIn(present)?.id !== this.#id || (await this.#replace(present, text));
    } catch {
      return false;
    }
  }

  #replace(before: string | null, after: string | null): Promise<boolean> {
    const file = (text: string | null) => ({ path: LOCK_FILE, contents: text === null ? null : toBase64(text) });
    return this.#node.tree.changeIf([file(before)], file(after));
  }
}
