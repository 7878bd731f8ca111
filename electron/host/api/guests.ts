/** Types for virtual machines, containers and their storages on the page. */
import type {
  AvailableImage,
  GuestDetails,
  GuestMaterial,
  GuestReport,
  SharedProof,
  StorageReport,
  StorageRequest,
  StoredVolume,
} from '../../../agent/rpc/api.ts';
import type { TerminalSize } from './consoles.ts';

export type { FoundStorage, FoundVolume, GuestDetails, GuestMaterial } from '../../../agent/rpc/api.ts';

export interface GuestView extends GuestReport {
  /**
   * The state of the guest in HA, in the words of Proxmox VE: started, stopped, error. Pacemaker adds `storage-away`, and `unknown`
   * while it does not answer. Missing when HA does not control the guest.
   */
  readonly haState?: string;
  /** A sentence about an error or a storage that is away. */
  readonly haNote?: string;
}

export interface ClusterGuests {
  /** Sorted by number. */
  readonly guests: readonly GuestView[];
  /** A sentence for each node that could not be asked, and for a cluster whose guests are not seen here. */
  readonly missing: readonly string[];
  /** The sentence of `missing` for each node whose guests are not listed because of it. */
  readonly missingOn?: Readonly<Record<string, string>>;
}

/** `vmids`: several guests change one after the other, and those of different nodes at the same time. */
export type GuestsRequest =
  | { readonly kind: 'start' | 'shut-down' | 'stop' | 'reboot' | 'resume'; readonly vmids: readonly number[] }
  /** `withSnapshots`: the guests whose snapshots the person has agreed to lose. Any other machine with a snapshot is refused. */
  | {
      readonly kind: 'destroy';
      readonly vmids: readonly number[];
      readonly withSnapshots?: readonly number[] | undefined;
    }
  /** `target`: the name of a node. */
  | { readonly kind: 'move'; readonly vmids: readonly number[]; readonly target: string }
  /** Migrates each guest to the node that is given for it. */
  | { readonly kind: 'spread'; readonly moves: readonly { readonly vmid: number; readonly target: string }[] }
  /** `to`: the id of a storage. */
  | {
      readonly kind: 'back-up';
      readonly vmids: readonly number[];
      readonly to: string;
      readonly mode: 'snapshot' | 'suspend' | 'stop';
    }
  /** Options as Proxmox VE names them. */
  | {
      readonly kind: 'change';
      readonly vmid: number;
      readonly set: Readonly<Record<string, string>>;
      readonly remove: readonly string[];
      /** The change is refused unless these options still have these values. Null: the slot is free. */
      readonly expected?: Readonly<Record<string, string | null>> | undefined;
    }
  | {
      readonly kind: 'create';
      readonly node: string;
      readonly guest: 'vm' | 'container';
      readonly name: string;
      readonly options: Readonly<Record<string, string>>;
      /** For the user of cloud-init, or for root of a container. It stands apart, because options are trimmed and quoted in errors. */
      readonly password?: string | undefined;
      readonly storage: string | null;
      readonly start: boolean;
    }
  | { readonly kind: 'template'; readonly vmid: number }
  /** `size`: as `qm resize` takes it, 40G or +8G. */
  | { readonly kind: 'resize'; readonly vmid: number; readonly slot: string; readonly size: string }
  | {
      readonly kind: 'snapshot';
      readonly vmid: number;
      readonly name: string;
      readonly description: string;
      readonly withMemory: boolean;
    }
  | { readonly kind: 'rollback'; readonly vmid: number; readonly name: string; readonly start: boolean }
  | { readonly kind: 'delete-snapshot'; readonly vmid: number; readonly name: string }
  /** `vmid` and `node` name the source. The clone gets the options of `set` and the larger disk before it starts. */
  | {
      readonly kind: 'clone';
      readonly vmid: number;
      readonly node: string;
      readonly target: string;
      readonly name: string;
      readonly full: boolean;
      readonly password?: string | undefined;
      readonly set: Readonly<Record<string, string>>;
      readonly resize: { readonly slot: string; readonly size: string } | null;
      readonly start: boolean;
    }
  /** `archive`: a volume. `unique`: the guest in the backup still exists, so the new one needs its own addresses. */
  | {
      readonly kind: 'restore';
      readonly node: string;
      readonly archive: string;
      readonly storage: string | null;
      readonly start: boolean;
      readonly unique: boolean;
    };

export type NamedGuest = Pick<GuestView, 'kind' | 'node' | 'vmid'>;

export interface GuestBackup {
  readonly volume: string;
  /** Bytes. */
  readonly size: number;
  /** Milliseconds since 1970. */
  readonly madeMs: number;
  /** A node that has it. */
  readonly node: string;
}

export interface GuestBackups {
  readonly backups: readonly GuestBackup[];
  /** A sentence for each node and each storage that could not be read. */
  readonly missing: readonly string[];
}

export interface BackupJobView {
  readonly id: string;
  /** Its options as jobs.cfg has them. */
  readonly options: Readonly<Record<string, string>>;
  /** Why it cannot run; null when it can. */
  readonly fault: string | null;
  /** Its options that have no effect here. */
  readonly ignored: readonly string[];
}

export interface BackupJobs {
  readonly jobs: readonly BackupJobView[];
  /** A sentence about the lines of jobs.cfg that cannot be read; null without any. */
  readonly unread: string | null;
}

export interface BackupJobChange {
  readonly id: string;
  /** The options that the person has seen; null for a new job. The change is refused when the job has others by now. */
  readonly seen: BackupJobView['options'] | null;
  /** The options that change, of which null removes one. Null removes the job. */
  readonly options: Readonly<Record<string, string | null>> | null;
}

export interface PublicKey {
  /** id_ed25519.pub */
  readonly file: string;
  /** A line for authorized_keys. */
  readonly key: string;
}

/** These and the other calls about guests take, in place of a cluster's id, that of a host which is in no cluster. */
export interface GuestPageCalls {
  /** `triesSsh`: its node also connects to the guest's SSH port. */
  guestDetails(clusterId: string, guest: NamedGuest, triesSsh: boolean): Promise<GuestDetails>;
  guestBackups(clusterId: string, guest: NamedGuest): Promise<GuestBackups>;
  backupJobs(clusterId: string): Promise<BackupJobs>;
  /** Adds, changes or removes one job of jobs.cfg, and leaves every other line as it is. */
  changeBackupJob(clusterId: string, change: BackupJobChange): Promise<void>;
  /** The public SSH keys of the person who runs the app. */
  publicKeys(): Promise<readonly PublicKey[]>;
}

export interface HostGuestsRequest {
  readonly kind: 'start' | 'shut-down' | 'stop';
  readonly vmids: readonly number[];
}

/** The screen of a guest that was opened. */
interface GuestScreen {
  readonly id: string;
  /** The password for the VNC server; null when it asks for none. */
  readonly password: string | null;
}

export interface ScreenOutput {
  /** Bytes in base64. */
  readonly data: string;
  /** Why nothing will follow; null while it is open. */
  readonly ended: string | null;
}

export interface ImageUpload {
  /** The id of a storage. */
  readonly storage: string;
  readonly name: string;
  readonly size: number;
  /** `iso` when not given. */
  readonly content?: 'import' | 'iso' | 'vztmpl' | undefined;
}

// The storages of a cluster, as the page sees them.

export type { AvailableImage, SharedProof, StorageReport, StorageRequest, StoredVolume };

export interface ClusterStorages {
  /** The nodes that have answered. */
  readonly nodes: readonly { readonly node: string; readonly storages: readonly StorageReport[] }[];
  readonly available: readonly AvailableImage[];
  /** Sentences about nodes that have not answered, and about lines of storage.cfg. */
  readonly notes: readonly string[];
}

export interface StorageCalls {
  storages(clusterId: string): Promise<ClusterStorages>;
  storageContent(clusterId: string, node: string, storage: string): Promise<readonly StoredVolume[]>;
  /** The node writes a file to the storage, and the other nodes look for it. */
  proveShared(clusterId: string, node: string, storage: string): Promise<SharedProof>;
  /** `node` carries the request out. A download goes to its own storage. */
  changeStorage(clusterId: string, node: string, request: StorageRequest): Promise<{ operation: string }>;
}

export interface GuestCalls {
  /** The guests of a cluster, as they are now. */
  guests(clusterId: string): Promise<ClusterGuests>;
  /** The guests of a host that is in no cluster. */
  hostGuests(hostId: string): Promise<ClusterGuests>;
  changeHostGuests(hostId: string, request: HostGuestsRequest): Promise<{ operation: string }>;
  /** The storages, images and bridges of a node. */
  guestMaterial(clusterId: string, node: string): Promise<GuestMaterial>;
  changeGuests(clusterId: string, request: GuestsRequest): Promise<{ operation: string }>;
  /** Opens the serial port of a virtual machine, or a shell in a container, as a console. */
  openGuestConsole(clusterId: string, vmid: number, size: TerminalSize): Promise<string>;
  /** Opens the screen of a virtual machine: a VNC connection, whose bytes the next calls carry. */
  openGuestScreen(clusterId: string, vmid: number): Promise<GuestScreen>;
  /** Waits for new data from the screen. Resolves without data after a timeout. */
  readScreen(id: string): Promise<ScreenOutput>;
  /** Bytes in base64. */
  writeScreen(id: string, data: string): Promise<void>;
  closeScreen(id: string): Promise<void>;
  /** Begins to store an image of `size` bytes. Resolves to the id of the upload. */
  beginUpload(clusterId: string, node: string, image: ImageUpload): Promise<string>;
  /** The next part, in base64. Resolves when the host has room for more. */
  sendUpload(id: string, data: string): Promise<void>;
  /** Resolves to the volume. An upload that is not complete is removed, and then this resolves to null. */
  endUpload(id: string): Promise<string | null>;
}
