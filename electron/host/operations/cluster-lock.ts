/** The one lock of a cluster. The records decide among the processes that share a settings directory, and the marks among computers. */
import {
  ADMITS_REPAIR_AFTER_MINUTES,
  whyOperationRefuses,
  type OperationMark,
} from '../../../agent/core/health/observation/operation-mark.ts';
import { KINDS } from './kinds.ts';
import type { NodeMarks } from './node-marks.ts';
import { isOwnerAlive } from './owner.ts';
import { isActing, isOpen, type OperationRecord } from './record.ts';
import type { OperationStore } from './store.ts';

const RENEW_MS = 5000;

/** The fields of a mark that depend on the progress of an operation. Null means that it does not hold the lock now. */
export type Announcement = Partial<Pick<OperationMark, 'admitsRepair' | 'expects' | 'nodes'>> | null;

type Asker = Partial<Pick<OperationRecord, 'id' | 'kind'>>;

const isEmergency = ({ kind }: Asker): boolean => kind !== undefined && KINDS[kind].isEmergency === true;

export function toMark(record: OperationRecord, announcement: Announcement = {}): OperationMark {
  const { author, id, kind, nodes, startedMs, title } = record;
  const isOld = Date.now() - startedMs > ADMITS_REPAIR_AFTER_MINUTES * 60_000;
  const effects = KINDS[kind].effects ?? [];
  return { id, kind, title, author, effects, nodes, ...(isOld && { admitsRepair: true }), ...announcement };
}

export class ClusterLock {
  readonly #store: OperationStore;
  readonly #nodes: NodeMarks;
  readonly #announce: (record: OperationRecord) => Announcement | undefined;
  /** The last attempt to put each mark on the nodes. It resolves to the mark that was in the way. */
  readonly #attempts = new Map<string, { text: string; atMs: number; other: Promise<OperationMark | null> }>();
  readonly #releases = new Map<string, Promise<unknown>>();

  /** `announce` returns undefined for an operation that holds the lock only while its steps run. */
  constructor(
    store: OperationStore,
    nodes: NodeMarks,
    announce: (record: OperationRecord) => Announcement | undefined,
  ) {
    this.#store = store;
    this.#nodes = nodes;
    this.#announce = announce;
  }

  /** Returns null unless the operation holds the lock now. Steps hold it only while their process lives. */
  markOf(record: OperationRecord | undefined): OperationMark | null {
    if (record?.isExclusive !== true || !isOpen(record)) return null;
    if (record.state === 'running' && !isOwnerAlive(record.owner)) return null;
    const announced = this.#announce(record);
    if (announced === undefined) return isActing(record) ? toMark(record) : null;
    return announced && toMark(record, announced);
  }

  /** The operations that hold the lock of this cluster according to the records, the newest first. */
  listHolders(clusterId: string): OperationMark[] {
    return this.#store.all.flatMap((record) => (record.clusterId === clusterId && this.markOf(record)) || []).reverse();
  }

  /** Asks only the records. */
  whyHeld(clusterId: string, asker: Asker = {}): string | null {
    return whyRefused(this.listHolders(clusterId), asker);
  }

  /** Asks the nodes too. */
  async findRefusal(clusterId: string, asker: Asker = {}): Promise<string | null> {
    const held = this.whyHeld(clusterId, asker);
    if (held !== null) return held;
    const marks = await this.#nodes.read(clusterId);
    return whyRefused(
      marks.filter((mark) => !this.#isLeftOver(mark)),
      asker,
    );
  }

  /** Resolves to null when the operation has its mark on the nodes, or else to the reason why it must wait. */
  async take(id: string): Promise<string | null> {
    const record = this.#store.get(id);
    if (record === undefined) return null;
    const other = await this.renew(record);
    if (other === null) return null;
    await this.release(id);
    return whyRefused([other], record);
  }

  /** Sends the mark if it has changed or is due, and removes it if the operation no longer holds the lock. Never rejects. */
  async renew(record: OperationRecord): Promise<OperationMark | null> {
    const { clusterId, id } = record;
    const mark = this.markOf(record);
    if (mark === null || clusterId === null || this.#releases.has(id)) return this.release(id).then(() => null);
    const text = JSON.stringify(mark);
    const last = this.#attempts.get(id);
    if (last?.text === text && performance.now() - last.atMs < RENEW_MS) return last.other;
    const mayReplace = (other: OperationMark): boolean =>
      this.#isLeftOver(other) || whyRefused([other], record) === null;
    const other = this.#nodes.take(clusterId, mark, mayReplace);
    this.#attempts.set(id, { text, atMs: performance.now(), other });
    return other;
  }

  async release(id: string): Promise<void> {
    if (this.#attempts.delete(id))
      this.#releases.set(
        id,
        this.#nodes.release(id).then(() => this.#releases.delete(id)),
      );
    await this.#releases.get(id);
  }

  /** Removes the marks of the operations that another process has ended or removed. */
  releaseEnded(): void {
    for (const id of this.#attempts.keys()) if (this.markOf(this.#store.get(id)) === null) void this.release(id);
  }

  /** The record shows that the owner of this mark has let go of the lock or has died, so nobody need wait for the lease. */
  #isLeftOver({ id }: OperationMark): boolean {
    const record = this.#store.get(id);
    return record !== undefined && this.markOf(record) === null;
  }
}

const whyRefused = (marks: readonly OperationMark[], asker: Asker): string | null =>
  marks.flatMap((mark) => (mark.id !== asker.id && whyOperationRefuses(mark, isEmergency(asker))) || [])[0] ?? null;
