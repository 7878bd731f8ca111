/** The storages, bridges and memory of a Proxmox VE node. */

export interface StorageStatus {
  readonly id: string;
  /** Missing while pvestatd has not told. */
  readonly isActive?: boolean;
  /** It is shared, and may have the disks of guests. */
  readonly hasSharedDisks: boolean;
  /** Its directory is mounted read-only. */
  readonly isReadOnly?: true;
  /** The mount point of /etc/fstab that should hold its directory, but is not mounted. */
  readonly unmounted?: string;
  /** For a shared LVM storage: the IDs of the physical volumes, where LVM has listed them. */
  readonly physicalVolumes?: readonly string[];
}

export interface NodeStatus {
  /** The time for which pvestatd has been running without a report. Null if it is stopped, or its reports cannot be read. */
  readonly silentS: number | null;
  /** Those that are enabled on this node. */
  readonly storages: readonly StorageStatus[];
  readonly bridges: readonly string[];
  /** In bytes. `available` includes the cache of ZFS, which shrinks on demand. `all` includes the swap space. */
  readonly memory: { readonly available: number; readonly all: number };
  readonly processors: number;
  readonly hasKvm?: true;
  /** Missing in older recordings, and on other architectures than x86. */
  readonly cpuFlags?: readonly string[];
}

/** pvestatd reports every 10 s. A storage that does not answer slows each round by some seconds. */
export const STATUS_SILENT_S = 45;
