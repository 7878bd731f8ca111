/**
 * The kinds of storage in storage.cfg, and what each can do. Code asks this table, and lint keeps it from comparing the name of a kind.
 * The kinds are the plugins in src/PVE/Storage of pve-storage.
 */

export interface Abilities {
  /** The guests of our agent can use it. Any other kind stays in the file as it is. */
  readonly isUsable: boolean;
  /** All nodes see the same volumes even when the file does not say `shared` (SHARED_STORAGE in Plugin.pm). */
  readonly isAlwaysShared: boolean;
  /** The agent mounts it from `server` and `export`, at /mnt/pve/ID unless it has a path. */
  readonly mountsExport: boolean;
  /** It is a folder that is shared only if the administrator mounts it on each node. libvirt cannot see that it is. */
  readonly isSharedByHand: boolean;
  /** No running guest depends on it. */
  readonly isForBackupsOnly: boolean;
  /** A migration on Proxmox VE copies its local volumes (scan_local_volumes in QemuMigrate.pm). */
  readonly isCopiedByProxmox: boolean;
  /** Proxmox VE sends its volumes with their snapshots, so it can replicate them too. */
  readonly sendsSnapshots: boolean;
  /** The options of `pvesm` that no other usable kind takes. */
  readonly ownOptions: readonly string[];
}

/** The careful answers, for a kind that is not in the table: it may hold disks, no other node has them, and nothing can move them. */
const UNKNOWN = {
  isUsable: false,
  isAlwaysShared: false,
  mountsExport: false,
  isSharedByHand: false,
  isForBackupsOnly: false,
  isCopiedByProxmox: false,
  sendsSnapshots: false,
  ownOptions: [],
} as const satisfies Abilities;

const LOCAL = { ...UNKNOWN, isCopiedByProxmox: true } as const;
const SHARED = { ...UNKNOWN, isAlwaysShared: true } as const;

const KINDS = {
  dir: { ...LOCAL, isUsable: true, isSharedByHand: true, ownOptions: ['shared', 'is_mountpoint'] },
  nfs: { ...SHARED, isUsable: true, mountsExport: true, ownOptions: ['server', 'export', 'options'] },
  lvm: LOCAL,
  lvmthin: LOCAL,
  btrfs: { ...LOCAL, sendsSnapshots: true },
  zfspool: { ...LOCAL, sendsSnapshots: true },
  cephfs: SHARED,
  cifs: SHARED,
  glusterfs: SHARED,
  iscsi: SHARED,
  iscsidirect: SHARED,
  rbd: SHARED,
  zfs: SHARED,
  pbs: { ...SHARED, isForBackupsOnly: true },
  // Machines are imported from it.
  esxi: UNKNOWN,
} as const satisfies Readonly<Record<string, Abilities>>;

export type StorageKind = keyof typeof KINDS;
export type UsableKind = {
  [Kind in StorageKind]: (typeof KINDS)[Kind]['isUsable'] extends true ? Kind : never;
}[StorageKind];

export const STORAGE_KINDS = Object.keys(KINDS) as readonly StorageKind[];
export const USABLE_KINDS = STORAGE_KINDS.filter((kind): kind is UsableKind => KINDS[kind].isUsable);

/** Null for the plugin of somebody else, and for a kind that is newer than this table. */
export const storageKindOf = (type: string): StorageKind | null => STORAGE_KINDS.find((kind) => kind === type) ?? null;

export function abilitiesOf(type: string): Abilities {
  const kind = storageKindOf(type);
  if (kind !== null) return KINDS[kind];
  // LINSTOR's plugin has this type, which Proxmox VE lists in SHARED_STORAGE although it has no such plugin itself.
  return type === 'drbd' ? SHARED : UNKNOWN;
}
