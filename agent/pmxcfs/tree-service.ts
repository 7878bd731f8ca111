/**
 * Runs the replica: connects its state machine to the disk, the engine's group, the mount and the control socket. Makes
 * no decisions; carries out the effects in their order.
 */
import { performance } from 'node:perf_hooks';
import { hash } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { BUNDLED } from '../core/conf/engines.ts';
import { BriefMap } from '../core/totem/brief-map.ts';
import type { EngineStatus, Group, GroupEngine } from '../core/engine/engine.ts';
import { openAlarm } from '../os/poll-loop.ts';
import type {
  Compression,
  Quorum,
  ReplicaEffect,
  ReplicaImage,
  ReplicaInput,
  ReplicaStatus,
} from '../core/replica/types.ts';
import { treeVotes } from '../core/quorum/tree-votes.ts';
import type { CopyReport } from '../core/replica/copy-report.ts';
import { Replica } from '../core/replica/replica.ts';
import type { Result } from '../core/result.ts';
import { sameRing, type NodeId, type RingId } from '../core/totem/ids.ts';
import type { Tree } from '../core/tree/tree.ts';
import type { AnyOperation, Change, Errno } from '../core/tree/types.ts';
import { readVotes } from './conf-votes.ts';
import { EarlyHashes } from './early-hashes.ts';
import { DiskRefuses, StoreDamaged } from './store/store.ts';
import type { StoreDone, StoreJob, StoreThread } from './store/store-thread.ts';
import type { WriteFailure } from './store-problems.ts';
import { DISK_MS, OPERATION_MS } from './timeouts.ts';

const GROUP = 'pmxcfs';

/** Records that no acknowledgement waits for are collected for this time, or up to so many records or bytes. */
const GATHER_MS = 500;
const MAX_RECORDS = 64;
const MAX_GATHERED = 1024 * 1024;
/** Most bytes that may wait for the disk: the group does not wait for a slow disk of this node. */
const MAX_UNSTORED = 128 * 1024 * 1024;
/** How long close() waits for a disk that hangs. */
const CLOSE_MS = 5_000;
const WAY_FORWARD = 'Run "pmxcfs check" for details, and "pmxcfs restore --list" to list the backups.';
/** How often the nodes compare their trees. */
const COMPARE_MS = 300_000;
const SPACE_POLL_MS = 2_000;

/** For states sent to joining nodes. The fastest level: what it leaves uncompressed is sent in milliseconds. */
export const DEFLATE: Compression = {
  compress: (bytes) => deflateRawSync(bytes, { level: 1 }),
  decompress: (bytes, most) => {
    try {
      return inflateRawSync(bytes, { maxOutputLength: most });
    } catch {
      return null;
    }
  },
};

const sha256 = (bytes: Uint8Array): Uint8Array => hash('sha256', bytes, 'buffer');

interface TreeEvents {
  /** Called before the operation is answered. `writer`: the node that submitted it. */
  changed(change: Change, writer: NodeId): void;
  /** The whole tree was replaced. */
  replaced(tree: Tree): void;
  /** The database has been copied to `file`, because it had writes that the new state lacks. See ReplicaEffect. */
  setAside?(file: string, hasAcknowledged: boolean): void;
  status(status: ReplicaStatus): void;
  log(severity: 'info' | 'notice' | 'warning' | 'error', message: string): void;
  /** The replica has failed: this process must end. */
  fault(reason: string): void;
}

/** The caller does not wait for the operation any more. */
export type Withdraw = () => void;

export interface TreeServiceOptions {
  readonly store: Pick<StoreThread, 'run' | 'hasSpace'>;
  /** The contents of the store. */
  readonly image: ReplicaImage;
  readonly self: NodeId;
  /** Null in local mode. */
  readonly engine: GroupEngine | null;
  readonly events: TreeEvents;
}

export class TreeService {
  readonly #options: TreeServiceOptions;
  readonly #replica: Replica;
  readonly #asked = new BriefMap<number, (result: Result<null, Errno>) => void>();
  #waiting: { readonly ids: Set<number>; readonly then: () => void }[] = [];
  #lastId = 0;
  #group: Group | null = null;
  #ring: RingId | null = null;
  #preferredRing: RingId | null = null;
  /** The ring in which the engine was told last that this node's tree is in sync. */
  #syncedRing: RingId | null = null;
  #jobs: StoreJob[] = [];
  /** `hasAcknowledged` of each copy that the store has yet to make. */
  readonly #pendingCopies: boolean[] = [];
  #unstored = 0;
  #ticket = 0;
  #isCommitting = false;
  /** `close` waits by it for the present commit. */
  #afterCommit: (() => void) | null = null;
  /** Runs during commits and counts the seconds of the present one. */
  #diskWatch: NodeJS.Timeout | null = null;
  #diskSeconds = 0;
  /** An acknowledgement waits for one of the jobs. */
  #isAwaited = false;
  #gathering: NodeJS.Timeout | null = null;
  /** Why this node has stopped writing until pmxcfs is restarted. */
  #diskFault: string | null = null;
  /** The cause of that. */
  writeFailure: WriteFailure | null = null;
  /** The nodes whose pmxcfs is in the group; null while this one is not. */
  replicas: readonly NodeId[] | null = null;
  #looking: NodeJS.Timeout | null = null;
  readonly #hashes = new EarlyHashes(sha256);
  #comparing: NodeJS.Timeout | null = null;
  readonly #alarm = openAlarm(() => this.#step({ kind: 'timer' }));
  #quorumText = '';
  #closed = false;

  /** Throws StoreDamaged when the image is not a valid tree. */
  constructor(options: TreeServiceOptions) {
    this.#options = options;
    const { image, self, engine } = options;
    const replica = Replica.open({
      self,
      mode: engine === null ? 'local' : 'cluster',
      session: Date.now(),
      hash: sha256,
      compression: DEFLATE,
      readVotes,
      agreementTimeoutMs: OPERATION_MS,
      image,
    });
    if (!replica.ok) throw new StoreDamaged(`the database is inconsistent: ${replica.error}. ${WAY_FORWARD}`);
    this.#replica = replica.value;
  }

  get tree(): Tree {
    return this.#replica.tree;
  }
  get header(): Replica['header'] {
    return this.#replica.header;
  }
  status(): ReplicaStatus {
    const status = this.#replica.status();
    if (this.#diskFault === null) return status;
    const writability = { kind: 'read-only', reason: this.#diskFault } as const;
    return { ...status, writability, accepting: false, synced: false };
  }

  /** Joins the engine's group. */
  async start(): Promise<void> {
    const { engine } = this.#options;
    if (engine === null) return;
    this.#comparing = setInterval(() => {
      if (this.#diskFault === null) this.#step({ kind: 'compare' });
    }, COMPARE_MS);
    engine.onStatus((status) => this.#quorumChanged(status));
    // Hashes each file once. With a full tree that takes half a second, for which the ring would have to wait later.
    this.#replica.report();
    const group = await engine.group(GROUP, { withDirect: true });
    this.#group = group;
    group.onUnreached?.((members) => {
      if (this.#diskFault === null) this.#step({ kind: 'unreached', members });
    });
    group.onView(({ ringId, members }) => {
      if (this.#diskFault !== null) return;
      this.#ring = ringId;
      this.replicas = members;
      const quorum = quorumOf(engine.status(), ringId);
      this.#quorumText = textOf(quorum);
      this.#step({ kind: 'view', ring: ringId, members, quorum });
    });
    group.onDeliver(({ sender, payload, place }) => {
      if (this.#diskFault !== null) return;
      if (place === 'direct') this.#step({ kind: 'direct', sender, payload });
      else this.#step({ kind: 'deliver', sender, payload, isRemainder: place === 'remainder' });
    });
    group.onConnection((connected) => {
      if (connected || this.#diskFault !== null) return;
      this.#ring = null;
      this.replicas = null;
      this.#syncedRing = null;
      this.#step({ kind: 'disconnected' });
    });
  }

  /**
   * `done` gets null when the operation is done. The returned function is for a caller that stops waiting and counts
   * the outcome as unknown: an operation that was not sent yet is then never done, and none is sent again.
   */
  submit(operation: AnyOperation, done: (errno: Errno | null) => void): Withdraw {
    if (this.#diskFault !== null) {
      done('EACCES');
      return () => undefined;
    }
    this.#lastId += 1;
    const id = this.#lastId;
    this.#asked.set(id, (result) => done(result.ok ? null : result.error));
    this.#step({ kind: 'submit', id, operation, mtimeS: Math.floor(Date.now() / 1000) });
    return () => {
      if (this.#asked.has(id)) this.#step({ kind: 'withdraw', id });
    };
  }

  reportCopy(): CopyReport {
    return this.#replica.report();
  }

  /** Lets this copy win the next merge. Resolves when that is stored. */
  async preferCopy(choice: number): Promise<void> {
    const ring = this.#ring;
    const result = await new Promise<Result<null, Errno> | null>((resolve) => {
      if (this.#diskFault !== null) return resolve(null);
      this.#lastId += 1;
      this.#asked.set(this.#lastId, resolve);
      this.#step({ kind: 'prefer', id: this.#lastId, choice });
    });
    if (result?.ok !== true) throw new Error(`EIO: ${this.#diskFault}`);
    this.#preferredRing = ring;
    this.#options.events.status(this.status());
  }

  /** In a later membership, the absent nodes may have learned the choice, and then it no longer decides against them. */
  get isPreferred(): boolean {
    return this.#ring !== null && this.#preferredRing !== null && sameRing(this.#ring, this.#preferredRing);
  }

  /**
   * Calls `then` when all present operations are answered. A new node in corosync.conf may raise the votes that an
   * acknowledgement needs: such a change must not take effect before its own operation is answered.
   */
  whenAnswered(then: () => void): void {
    if (this.#asked.size === 0) return then();
    this.#waiting.push({ ids: new Set(this.#asked.all.keys()), then });
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#alarm.close();
    clearInterval(this.#comparing ?? undefined);
    clearInterval(this.#looking ?? undefined);
    clearTimeout(this.#gathering ?? undefined);
    clearInterval(this.#diskWatch ?? undefined);
    if (this.#isCommitting)
      await new Promise<void>((resolve) => {
        this.#afterCommit = resolve;
        setTimeout(resolve, CLOSE_MS).unref();
      });
    // Later records are not acknowledged any more, but stored, so that they need not be fetched again.
    if (this.#diskFault === null && this.#jobs.length > 0)
      await new Promise((resolve) => this.#options.store.run(this.#jobs, resolve));
    await this.#group?.leave().catch(() => undefined);
  }

  #quorumChanged(status: EngineStatus): void {
    // The quorum of the next ring arrives with its view event.
    if (
      this.#diskFault !== null ||
      this.#ring === null ||
      status.ringId === null ||
      !sameRing(status.ringId, this.#ring)
    )
      return;
    const quorum = quorumOf(status, this.#ring);
    const text = textOf(quorum);
    if (text === this.#quorumText) return;
    this.#quorumText = text;
    this.#step({ kind: 'quorum', quorum });
    this.#tellAwaited();
  }

  #tellAwaited(): void {
    const members = this.#replica.awaitedMembers();
    if (members !== null) this.#options.engine?.awaits?.(members);
  }

  #step(input: ReplicaInput): void {
    const effects = this.#replica.step(input, performance.now());
    // The disk first: it writes while the mount is notified.
    for (const effect of effects) if (isForDisk(effect)) this.#toDisk(effect);
    this.#commitSoon();
    for (const effect of effects) if (!isForDisk(effect)) this.#carryOut(effect);
    if (!this.#closed) this.#alarm.set(this.#replica.deadline());
  }

  #toDisk(effect: ForDisk): void {
    if (effect.kind !== 'store' || effect.urgent) this.#isAwaited = true;
    if (effect.kind === 'flush') return;
    if (effect.kind === 'setAside') {
      this.#pendingCopies.push(effect.hasAcknowledged);
      return this.#enqueue({ kind: 'set-aside' });
    }
    this.#ticket = effect.ticket;
    this.#enqueue({ kind: 'record', record: effect.record });
  }

  #carryOut(effect: Exclude<ReplicaEffect, ForDisk>): void {
    const { events } = this.#options;
    switch (effect.kind) {
      case 'multicast':
        // A lost engine is reported by onConnection, and unsent messages are requested again in the next view.
        this.#group?.multicast(effect.payload).catch(() => undefined);
        return;
      case 'direct':
        return this.#group?.direct(effect.to, effect.payload);
      case 'answer': {
        const done = this.#asked.get(effect.id);
        this.#asked.delete(effect.id);
        done?.(effect.result);
        return this.#answered(effect.id);
      }
      case 'changed':
        this.#hashes.changed(effect.change);
        return events.changed(effect.change, effect.writer);
      case 'differs': {
        const { epoch, index } = effect.version;
        const reason = `/etc/pve on node ${effect.node} differs from this node's copy at version ${epoch}.${index}`;
        return events.log(
          'error',
          `${reason}. Compare the two copies, and restart pmxcfs on the node with the wrong one.`,
        );
      }
      case 'replaced':
        return events.replaced(this.#replica.tree);
      case 'status':
        this.#tellSync();
        this.#tellAwaited();
        return events.status(this.status());
      case 'fault':
        return events.fault(effect.reason);
    }
  }

  #answered(id: number): void {
    if (this.#waiting.length === 0) return;
    for (const waiting of this.#waiting) waiting.ids.delete(id);
    const due = this.#waiting.filter(({ ids }) => ids.size === 0);
    this.#waiting = this.#waiting.filter(({ ids }) => ids.size > 0);
    for (const { then } of due) then();
  }

  // --- the disk ---

  #enqueue(job: StoreJob): void {
    if (this.#diskFault !== null) return;
    this.#jobs.push(job);
    this.#unstored += sizeOf(job);
    if (this.#unstored > MAX_UNSTORED)
      return this.#withoutDisk("its disk cannot keep up with the cluster's writes", false);
  }

  /**
   * All records that come while the disk is busy share one transaction and one sync. So do, for a moment, records that
   * no acknowledgement waits for: in a 3-node cluster the third acknowledgement is not needed.
   */
  #commitSoon(): void {
    if (this.#jobs.length === 0 || this.#isCommitting || this.#closed) return;
    if (this.#isAwaited || this.#jobs.length >= MAX_RECORDS || this.#unstored > MAX_GATHERED) return this.#flush();
    this.#gathering ??= setTimeout(() => {
      this.#isAwaited = true;
      this.#commitSoon();
    }, GATHER_MS);
  }

  #flush(): void {
    clearTimeout(this.#gathering ?? undefined);
    this.#gathering = null;
    const jobs = this.#jobs;
    const ticket = this.#ticket;
    this.#jobs = [];
    this.#unstored = 0;
    this.#isAwaited = false;
    this.#isCommitting = true;
    this.#watchDisk();
    this.#options.store.run(jobs, (stored) => this.#committed(stored, ticket));
  }

  /** Tells the engine when this node and enough others have stored all that was written before this ring (GroupEngine.treeInSync). */
  #tellSync(): void {
    const ring = this.#ring;
    if (ring === null || !this.#replica.status().kept) return;
    if (this.#syncedRing !== null && sameRing(ring, this.#syncedRing)) return;
    this.#syncedRing = ring;
    this.#options.engine?.treeInSync(ring);
  }

  #committed(stored: Result<StoreDone, Error>, ticket: number): void {
    this.#isCommitting = false;
    this.#afterCommit?.();
    if (!stored.ok)
      return this.#withoutDisk(stored.error.message, stored.error instanceof DiskRefuses && stored.error.full);
    if (this.#diskFault !== null) return this.#options.events.fault('the disk is responding again');
    for (const file of stored.value.aside) {
      const reason = "this node's local changes were replaced by the cluster's state";
      this.#options.events.log('warning', `${reason}; the local changes are backed up in ${file}`);
      this.#options.events.setAside?.(file, this.#pendingCopies.shift() ?? true);
    }
    if (!this.#closed) this.#step({ kind: 'stored', ticket });
  }

  /** Counts timer ticks, not time: when this process was paused itself, the disk is not at fault. */
  #watchDisk(): void {
    this.#diskSeconds = 0;
    this.#diskWatch ??= setInterval(() => {
      if (!this.#isCommitting) {
        clearInterval(this.#diskWatch ?? undefined);
        this.#diskWatch = null;
        return;
      }
      this.#diskSeconds += 1;
      if (this.#diskSeconds * 1000 === DISK_MS)
        this.#withoutDisk(`its disk has not responded for ${this.#diskSeconds} s`, false);
    }, 1_000);
  }

  /**
   * Stops writing. Records that are not on disk must not be acknowledged, and the state in memory is now ahead of the
   * disk for good: a failed write is not repeated, because the kernel may count its pages as clean. This node leaves
   * the group, so that no other waits for its acknowledgements, and serves its tree for reading.
   */
  #withoutDisk(reason: string, full: boolean): void {
    if (this.#diskFault !== null || this.#closed) return;
    const then = full
      ? 'Writing resumes automatically when space is available.'
      : 'Fix the disk, run "pmxcfs check", and restart pmxcfs.';
    this.#diskFault = `This node has stopped writing: ${reason}. ${then}`;
    const { events, store } = this.#options;
    events.log('error', this.#diskFault);
    this.writeFailure = { reason, isFull: full };
    this.#jobs = [];
    this.#ring = null;
    this.replicas = null;
    void this.#group?.leave().catch(() => undefined);
    this.#step({ kind: 'disconnected' });
    for (const [id, done] of [...this.#asked.all]) {
      this.#asked.delete(id);
      done({ ok: false, error: 'EIO' });
      this.#answered(id);
    }
    events.status(this.status());
    if (!full) return;
    this.#looking = setInterval(() => {
      void store.hasSpace().then((has) => {
        if (has && !this.#closed) events.fault('disk space is available again: pmxcfs is restarting');
      });
    }, SPACE_POLL_MS);
  }
}

type ForDisk = Extract<ReplicaEffect, { kind: 'store' | 'setAside' | 'flush' }>;
const isForDisk = (effect: ReplicaEffect): effect is ForDisk =>
  effect.kind === 'store' || effect.kind === 'setAside' || effect.kind === 'flush';

/** The approximate size of a job. */
const sizeOf = (job: StoreJob): number =>
  job.kind === 'record' && job.record.kind === 'operation'
    ? job.record.change.put.reduce((sum, { node }) => sum + node.data.length, 256)
    : 256;

/** The engine updates its status before the view event of a ring. A status of another ring does not apply. */
function quorumOf(status: EngineStatus, ring: RingId): Quorum {
  const current = status.ringId !== null && sameRing(status.ringId, ring);
  // The bundled engine may tell a view when it is already in the next ring. No epoch can begin in that view, because this node's hello
  // comes after the next one. Writers are to wait for that, and not be refused by a cluster that has quorum.
  const isOvertaken = status.engine === BUNDLED && status.ringId !== null && status.ringId.sequence > ring.sequence;
  const counted = treeVotes(status.engine, status.quorum, status.members);
  return {
    ...counted,
    ...(status.quorum.predecessors && { predecessors: status.quorum.predecessors }),
    quorate: (current || isOvertaken) && counted.quorate,
    expected: status.quorum.expectedVotes,
    votes: new Map(status.members.map((member) => [member.nodeId, member.votes])),
  };
}

const textOf = (quorum: Quorum): string => JSON.stringify({ ...quorum, votes: [...quorum.votes] });
