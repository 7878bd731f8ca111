/**
 * The disk of a simulated node. Records are written in order; those that arrive during a commit share the next commit, as
 * in production. After a kill, the commit in progress is either complete or missing.
 */
import { FRESH_IMAGE, type ReplicaImage, type SessionRow, type StoreRecord } from '../../agent/core/replica/types.ts';
import type { NodeId } from '../../agent/core/totem/ids.ts';
import type { TreeNode } from '../../agent/core/tree/types.ts';

export interface Stored {
  readonly ticket: number;
  readonly record: StoreRecord;
}

export class SimulatedDisk {
  private nodes = new Map<number, TreeNode>();
  private sessions = new Map<NodeId, SessionRow>();
  private rest: Omit<ReplicaImage, 'nodes' | 'sessions'> = FRESH_IMAGE;
  private waiting: Stored[] = [];
  private committing: Stored[] | null = null;
  /** Names of the stored files in the root directory. */
  readonly names = new Set<string>();

  constructor(image: ReplicaImage = FRESH_IMAGE) {
    const { nodes, sessions, ...rest } = image;
    this.nodes = new Map(nodes.map((node) => [node.inode, node]));
    this.sessions = new Map(sessions.map((row) => [row.node, row]));
    this.rest = rest;
  }

  /** Records that are not stored yet. */
  get backlog(): number {
    return this.waiting.length + (this.committing?.length ?? 0);
  }

  /** True if the disk is idle: then the caller must call `begin`. */
  add(stored: Stored): boolean {
    this.waiting.push(stored);
    return this.committing === null;
  }

  /** Starts a commit of all waiting records. */
  begin(): void {
    this.committing = this.waiting;
    this.waiting = [];
  }

  /** The commit is on stable storage. Returns its last ticket. */
  end(): number {
    let ticket = 0;
    for (const each of this.committing ?? []) {
      this.apply(each.record);
      ticket = each.ticket;
    }
    this.committing = null;
    return ticket;
  }
  get hasWaiting(): boolean {
    return this.waiting.length > 0;
  }

  /** The process was killed, or the power failed. */
  cut(commitWasDone: boolean): void {
    if (commitWasDone) this.end();
    this.committing = null;
    this.waiting = [];
  }

  image(): ReplicaImage {
    return { ...this.rest, nodes: [...this.nodes.values()], sessions: [...this.sessions.values()] };
  }

  private apply(record: StoreRecord): void {
    switch (record.kind) {
      case 'promise':
        this.rest = { ...this.rest, promised: record.promised };
        return;
      case 'local':
        this.rest = { ...this.rest, localFrom: record.from };
        return;
      case 'provenance':
        this.rest = { ...this.rest, provenance: record.provenance };
        return;
      case 'epoch': {
        const { branch, lineage, provenance, version } = record;
        const { mayHaveLostWrites: _, ...rest } = this.rest;
        this.rest = { ...rest, branch, lineage, version, localFrom: null, ...(provenance && { provenance }) };
        return;
      }
      case 'adopt': {
        const { sessions, ...rest } = record.rest;
        for (const inode of record.removed) this.nodes.delete(inode);
        for (const node of record.put) this.nodes.set(node.inode, node);
        this.sessions = new Map(sessions.map((row) => [row.node, row]));
        this.rest = rest;
        this.names.clear();
        for (const { name } of this.nodes.values()) this.names.add(name);
        return;
      }
      case 'operation': {
        for (const inode of record.change.removed) {
          this.names.delete(this.nodes.get(inode)?.name ?? '');
          this.nodes.delete(inode);
        }
        for (const { node } of record.change.put) {
          this.nodes.set(node.inode, node);
          this.names.add(node.name);
        }
        this.sessions.set(record.session.node, record.session);
        this.rest = { ...this.rest, nextInode: record.nextInode, version: record.version };
        return;
      }
    }
  }
}
