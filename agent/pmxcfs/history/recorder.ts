/**
 * Keeps the former versions of files. Each node does so for itself, outside of the replicated state, and after the writer
 * has its answer: a write only adds the change to lists in memory. What a killed process had not written yet is missing on
 * this node only.
 */
import { createHash } from 'node:crypto';
import { withinOr } from '../../os/wait.ts';
import { messageOf } from '../../core/result.ts';
import { historyRule } from '../../core/tree/history-rule.ts';
import type { Tree } from '../../core/tree/tree.ts';
import { ROOT_INODE, type Change, type TreeNode } from '../../core/tree/types.ts';
import type { FormerVersion, StoredVersion } from './version.ts';

/** Changes are gathered for this time, in milliseconds. */
const GATHER_MS = 200;
/** The most work of one step: operations of the tree wait no longer than that. */
const STEP = { changes: 100, versions: 100, bytes: 1024 * 1024, files: 500 };
/**
 * The recorder handles its queue at once when it has this many changes. V8 moves objects that wait longer to its old generation, and
 * collecting them there took a tenth of the processor time with 32 writers (measured).
 */
const FOLLOW_AFTER = 16;
const CLOSE_MS = 1_000;
const TEMPORARY_MS = 10_000;
/** Bytes that may wait for the disk. */
const MAX_WAITING = 32 * 1024 * 1024;

const MAX_RATES = 10_000;

/** A file may change this often at once, and then once in `REFILL_MS` on average. Other versions are left out. */
export const BURST = 20;
export const REFILL_MS = 30 * 60_000;

export interface RecorderPort {
  append(versions: readonly StoredVersion[], nowMs: number): Promise<void>;
  nameOf(node: number): string;
  /** Milliseconds since 1970. */
  now(): number;
  warn(text: string): void;
}

interface Changed {
  readonly change: Change;
  readonly writer: number;
  readonly atMs: number;
}
/** This node took the whole state of others. */
interface Replaced {
  readonly nodes: readonly TreeNode[];
  readonly atMs: number;
}

interface Ended extends Pick<FormerVersion, 'end' | 'endedMs' | 'renamedTo'> {
  /** The id of the node that changed the file. Null when the whole tree was replaced, because then nobody knows. */
  readonly by: number | null;
}
interface Waiting {
  readonly path: string;
  readonly node: TreeNode;
  readonly ended: Ended;
  readonly leftOut: number;
}

export class HistoryRecorder {
  readonly #port: RecorderPort;
  /** The present version of each file with a history. */
  #present: Map<string, TreeNode>;
  readonly #changes: (Changed | Replaced)[] = [];
  readonly #waiting: Waiting[] = [];
  #waitingBytes = 0;
  readonly #rates = new Map<string, { left: number; atMs: number; leftOut: number }>();
  #timer: NodeJS.Timeout | null = null;
  #recording: Promise<void> | null = null;
  #hasWarned = false;

  constructor(tree: Tree, port: RecorderPort) {
    this.#port = port;
    this.#present = new Map(filesAmong([...tree.all()]));
  }

  changed(change: Change, writer: number): void {
    this.#changes.push({ change, writer, atMs: this.#port.now() });
    const isDiskBehind = this.#waiting.length >= STEP.versions || this.#waitingBytes >= STEP.bytes;
    if (this.#changes.length >= FOLLOW_AFTER && !isDiskBehind) this.#follow();
    this.#timer ??= setTimeout(() => this.#begin(), GATHER_MS);
  }

  /** This node took the whole state of others. */
  replaced(tree: Tree): void {
    this.#changes.push({ nodes: [...tree.all()], atMs: this.#port.now() });
    this.#timer ??= setTimeout(() => this.#begin(), GATHER_MS);
  }

  /** Resolves when everything is written, or after a moment: the disk may hang. */
  async close(): Promise<void> {
    this.#begin();
    if (this.#recording !== null) await withinOr(this.#recording, CLOSE_MS, undefined);
  }

  #begin(): void {
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
    this.#recording ??= this.#record().finally(() => (this.#recording = null));
  }

  async #record(): Promise<void> {
    while (this.#changes.length > 0 || this.#waiting.length > 0) {
      this.#follow();
      const [next] = this.#changes;
      if (next !== undefined && 'nodes' in next) {
        await this.#replace(next);
        // Only now, so that `#follow` does not pass it meanwhile.
        this.#changes.shift();
      }
      if (this.#waiting.length > 0) await this.#write();
      else await turn();
    }
  }

  async #replace({ nodes, atMs }: Replaced): Promise<void> {
    const present = new Map<string, TreeNode>();
    for (const [path, node] of filesAmong(nodes)) {
      present.set(path, node);
      if (present.size % STEP.files === 0) await turn();
    }
    const former = this.#present;
    this.#present = present;
    const ended: Ended = { end: 'replaced', endedMs: atMs, by: null, renamedTo: null };
    let compared = 0;
    for (const [path, node] of former) {
      this.#keep(path, node, present.get(path) ?? null, ended);
      compared += 1;
      if (compared % STEP.files === 0) await turn();
    }
  }

  /** Takes changes from the queue, and keeps the versions that they ended. Stops at an entry that replaces the whole tree. */
  #follow(): void {
    for (let count = 0; count < STEP.changes; count += 1) {
      const next = this.#changes[0];
      if (next === undefined || 'nodes' in next) return;
      this.#changes.shift();
      const { change, writer, atMs } = next;
      const { put, paths } = change;
      const file = put.find(({ node }) => node.kind === 'file')?.node ?? null;
      const last = paths.at(-1) ?? null;
      // A rename has both paths, the new one last.
      for (const path of paths) {
        const former = this.#present.get(path);
        if (former === undefined && historyRule(path) !== 'kept') continue;
        const now = path === last ? file : null;
        if (now === null) this.#present.delete(path);
        else this.#present.set(path, now);
        if (former === undefined) continue;
        const end = now !== null ? 'changed' : file === null ? 'removed' : 'renamed';
        const renamedTo = end === 'renamed' ? last : null;
        this.#keep(path, former, now, { end, endedMs: atMs, by: writer, renamedTo });
      }
    }
  }

  #keep(path: string, node: TreeNode, next: TreeNode | null, ended: Ended): void {
    // An empty file has nothing that could be brought back. Programs create files empty before they write to them.
    if (
      node.data.length === 0 ||
      (next?.data.length === node.data.length && Buffer.compare(node.data, next.data) === 0)
    )
      return;
    // sed(1) and editors write a file under another name first: it goes on under its own.
    if (ended.end === 'renamed' && Math.abs(ended.endedMs - node.mtimeS * 1000) < TEMPORARY_MS) return;
    const leftOut = this.#allowance(path, ended.endedMs);
    if (leftOut === null) return;
    this.#waiting.push({ path, node, ended, leftOut });
    this.#waitingBytes += node.data.length;
  }

  /** How many versions were left out before this one; null when this one is left out too. */
  #allowance(path: string, nowMs: number): number | null {
    const { left, atMs, leftOut } = this.#rates.get(path) ?? { left: BURST, atMs: nowMs, leftOut: 0 };
    const refilled = Math.min(BURST, left + Math.max(0, nowMs - atMs) / REFILL_MS);
    const isKept = refilled >= 1 && this.#waitingBytes < MAX_WAITING;
    this.#rates.set(path, {
      left: isKept ? refilled - 1 : refilled,
      atMs: nowMs,
      leftOut: isKept ? 0 : leftOut + 1,
    });
    // Most of them have their full allowance again.
    if (this.#rates.size > MAX_RATES) this.#rates.clear();
    return isKept ? leftOut : null;
  }

  async #write(): Promise<void> {
    const step: Waiting[] = [];
    let bytes = 0;
    while (step.length < STEP.versions && bytes < STEP.bytes) {
      const next = this.#waiting[step.length];
      if (next === undefined) break;
      step.push(next);
      bytes += next.node.data.length;
    }
    this.#waiting.splice(0, step.length);
    this.#waitingBytes -= bytes;
    try {
      const versions = step.map((one) => this.#versionOf(one));
      await this.#port.append(versions, this.#port.now());
      this.#hasWarned = false;
    } catch (error) {
      if (!this.#hasWarned) this.#port.warn(`the file history cannot be saved: ${messageOf(error)}`);
      this.#hasWarned = true;
    }
  }

  #versionOf({ path, node, ended: { by, ...ended }, leftOut }: Waiting): StoredVersion {
    const { data, mtimeS, version, writer } = node;
    const endedBy = by === null ? null : this.#port.nameOf(by);
    const id = createHash('sha256').update(`${path}\0${version.epoch}.${version.index}\0`).update(data).digest('hex');
    return {
      id: id.slice(0, 10),
      path,
      bytes: data.length,
      writtenMs: mtimeS * 1000,
      writer: this.#port.nameOf(writer),
      ...ended,
      endedBy,
      leftOut,
      contents: Buffer.from(data.buffer, data.byteOffset, data.length).toString('base64'),
    };
  }
}

/** Lets operations of the tree have their turn. */
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** The files with a history among all entries of a tree, each with its path. */
function* filesAmong(nodes: readonly TreeNode[]): Generator<[string, TreeNode], void> {
  const directories = new Map(nodes.filter(({ kind }) => kind === 'directory').map((node) => [node.inode, node]));
  const prefixes = new Map([[ROOT_INODE, '']]);
  const prefixOf = (inode: number): string => {
    const known = prefixes.get(inode);
    if (known !== undefined) return known;
    const { parent, name } = directories.get(inode) ?? { parent: ROOT_INODE, name: '' };
    const prefix = `${prefixOf(parent)}${name}/`;
    prefixes.set(inode, prefix);
    return prefix;
  };
  for (const node of nodes) {
    if (node.kind === 'directory') continue;
    const path = `${prefixOf(node.parent)}${node.name}`;
    if (historyRule(path) === 'kept') yield [path, node];
  }
}
