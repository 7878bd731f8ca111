/** The input and the result of unpacking a backup, for virtual machines and containers. Types only. */
import type { Restored } from '../../core/guests/conf/unused-disks.ts';
import type { GuestPorts } from '../guest-ports.ts';
import type { Say } from '../../core/procedure.ts';
import type { Node } from '../../node/node.ts';
import type { DiskPlace } from '../disks/new-disks.ts';

export interface RestoreRequest {
  /** A volume like `local:backup/vzdump-qemu-100-2026_12_24-18_30_00.vma.zst`, or the path of the file. */
  readonly archive: string;
  /** Null for the next free number. */
  readonly vmid: number | null;
  /** For the disks; null for the storages that the backup names, or local. */
  readonly storage?: string | null;
  /** Replace the guest that has this number on this node. It must be off. */
  readonly force?: boolean;
  /** Give the guest new network addresses and a new id, because the guest in the backup still exists. */
  readonly unique?: boolean;
  readonly start?: boolean;
  /** Options that replace those of the backup. */
  readonly options?: Readonly<Record<string, string>>;
  readonly by?: string | undefined;
}

export interface Unpacking {
  readonly self: Node;
  readonly ports: GuestPorts;
  readonly request: RestoreRequest;
  /** The path of the archive. */
  readonly path: string;
  readonly place: DiskPlace;
  /** The file of the guest that is replaced; null without one. */
  readonly former: string | null;
  readonly say: Say;
}

export interface Unpacked extends Restored {
  /** The guest's firewall file; empty when it had none. */
  readonly firewall: string;
  readonly notes: readonly string[];
}
