/** Types for the files in /etc/pve, their history, and the changes that were discarded when two partitions merged. */
import type { TreeEntry } from '../../../agent/core/pmxcfs/control.ts';
import type {
  FileHistory as StoredHistory,
  FileOutcome,
  Page,
  PageQuery,
  SeenFile,
  SetAsideChanges,
  StoredVersion,
} from '../../../agent/rpc/api.ts';

export interface FileHistory extends Omit<StoredHistory, 'rule'> {
  /** `proxmox`: Proxmox VE keeps no history of files. */
  readonly rule: StoredHistory['rule'] | 'proxmox';
}

export interface FileCalls {
  /**
   * Some entries of a folder of /etc/pve, in the order in which people read them. On Proxmox VE, which has no agent, files are reached
   * over SSH and no change of them is announced.
   */
  listPage(hostId: string, path: string, query: PageQuery): Promise<Page<TreeEntry>>;
  /** Contents in base64. */
  readFile(hostId: string, path: string): Promise<string>;
  /**
   * Changes of files, with the outcome of a change that was not made. `seen`: the digest of the file that is replaced or
   * removed; null when there is none.
   */
  writeFile(hostId: string, path: string, contents: string, seen: SeenFile): Promise<FileOutcome>;
  /** Removes a file; with null, an empty folder. */
  removeFile(hostId: string, path: string, seen: SeenFile): Promise<FileOutcome>;
  /** Renames a file or a folder. Never replaces anything. */
  renameFile(hostId: string, from: string, to: string): Promise<FileOutcome>;
  makeFolder(hostId: string, path: string): Promise<FileOutcome>;
  /** The former versions of a file that the reachable nodes of the host's cluster have kept. */
  fileHistory(hostId: string, path: string): Promise<FileHistory>;
  /** A former version with its contents. Rejects when no reachable node has it. */
  fileVersion(hostId: string, id: string): Promise<StoredVersion>;
  /** The changes to /etc/pve that merges have discarded, the newest first. Empty when no reachable agent keeps them. */
  setAsideChanges(clusterId: string): Promise<SetAsideChanges[]>;
  /** The discarded contents in base64. Rejects when no reachable node has them. */
  setAsideFile(clusterId: string, id: string, path: string): Promise<string>;
  /** Dismisses the finding about discarded changes on all nodes. The saved files are kept. */
  dismissSetAside(clusterId: string, id: string): Promise<void>;
}
