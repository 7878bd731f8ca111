/** What a guest of Proxmox VE needs on a node in order to start, and what a node has of that. */

export interface StorageNeed {
  readonly id: string;
  /** The nodes on which it is enabled; empty for all. */
  readonly nodes: readonly string[];
  /** No node can use it for the guest. */
  readonly fault?: 'undefined' | 'disabled' | 'content';
  /** With the fault `content`: the content type that it does not allow. */
  readonly content?: string;
}

export interface StartNeeds {
  readonly storages: readonly StorageNeed[];
  readonly bridges: readonly string[];
  /** The volumes that are plain files or replicas, and the paths outside of any storage. */
  readonly files: readonly { readonly slot: string; readonly name: string }[];
  /** One entry for each device, such as `pci:gpu`, `usb:dongle` or `directory:media`. */
  readonly mappings: readonly string[];
  /** In bytes. `most` is allocated at the start, and ballooning leaves it `least`. For a container, `least` is what it uses now. */
  readonly memory: { readonly least: number; readonly most: number };
  readonly processors: number;
  /** A CPU type that not every processor offers. QEMU refuses to start without one of its features. */
  readonly cpu?: string;
  /** The keys of the lines that may depend on the node in another way. */
  readonly unchecked: readonly string[];
}

/** What a node has for guests. A missing field or entry is unknown. */
export interface NodeMeans {
  /** Whether each storage is active. */
  readonly storages?: Readonly<Record<string, boolean>>;
  readonly readOnlyStorages?: readonly string[];
  readonly bridges?: readonly string[];
  /** Whether each file exists. */
  readonly files?: Readonly<Record<string, boolean>>;
  /** The snippets that exist, and are not executable. */
  readonly notExecutable?: readonly string[];
  /** The number of free devices of each mapping. */
  readonly mappings?: Readonly<Record<string, number>>;
  /** Memory and swap, in bytes. */
  readonly allMemory?: number;
  readonly processors?: number;
  readonly hasKvm?: true;
  /** The flags of its processor. */
  readonly cpuFlags?: readonly string[];
  /** The physical volumes of each shared LVM storage. */
  readonly physicalVolumes?: Readonly<Record<string, readonly string[]>>;
}

export const storageOf = (volume: string): string => volume.slice(0, volume.indexOf(':'));
