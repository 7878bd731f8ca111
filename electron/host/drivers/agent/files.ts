/**
 * Reads and changes the files of /etc/pve on one host: through its agent, or over SSH on Proxmox VE, which has no agent.
 */
import { messageOf } from '../../../../agent/result.ts';
import { inOrder, pageOf } from '../../../../agent/tree/folder-order.ts';
import type { AgentClient } from '../../agent/client.ts';
import { lockOf } from '../adopted/proxmox/file-locks.ts';
import * as proxmox from '../adopted/proxmox/files.ts';
import type { FileHistory } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { agentOn } from './cluster-operations.ts';
import { fileHistory } from './file-history.ts';

type Files = Pick<AgentClient, 'listPage' | 'read' | 'writeFile' | 'removeFile' | 'renameFile' | 'makeFolder'> & {
  fileHistory(path: string): Promise<FileHistory>;
};

/** Throws an Error for the user when the host cannot be reached. */
export function filesOn(fleet: Fleet, hostId: string): Files {
  const node = proxmoxNode(fleet.host(hostId));
  if (node !== null) {
    const locking = (path: string): proxmox.ProxmoxNode => nodeOfGuest(fleet, hostId, path) ?? node;
    return {
      listPage: async (path, query) => pageOf((await proxmox.listFiles(node, path)).sort(inOrder), query),
      read: (path) => proxmox.readFile(node, path),
      writeFile: (path, contents, seen) => proxmox.writeFile(locking(path), path, contents, seen),
      removeFile: (path, seen) => proxmox.removeFile(locking(path), path, seen),
      renameFile: (from, to) => proxmox.renameFile(locking(from), from, to),
      makeFolder: (path) => proxmox.makeFolder(node, path),
      fileHistory: async () => ({ rule: 'proxmox', versions: [] }),
    };
  }
  const agent = agentOn(fleet, hostId);
  return {
    listPage: async (path, query) => {
      try {
        return await agent.listPage(path, query);
      } catch (error) {
        // The host still has an older agent.
        if (!messageOf(error).includes('"listPage" not found')) throw error;
        return pageOf((await agent.list(path)).sort(inOrder), query);
      }
    },
    read: (path) => agent.read(path),
    writeFile: (path, contents, seen) => agent.writeFile(path, contents, seen),
    removeFile: (path, seen) => agent.removeFile(path, seen),
    renameFile: (from, to) => agent.renameFile(from, to),
    makeFolder: (path) => agent.makeFolder(path),
    fileHistory: (path) => fileHistory(fleet, hostId, path),
  };
}

/** The lock of a guest's file holds only on the guest's node. Null for other files, and where that node cannot write. */
function nodeOfGuest(fleet: Fleet, hostId: string, path: string): proxmox.ProxmoxNode | null {
  const lock = lockOf(path);
  const clusterId = fleet.hosts().find(({ id }) => id === hostId)?.clusterId ?? null;
  if (lock.kind !== 'node' || clusterId === null) return null;
  const owner = fleet.cluster(clusterId).members.find(({ name, state }) => name === lock.node && state === 'member');
  const host = fleet.adoptedMembers(clusterId).find(({ id }) => id === owner?.hostId);
  return host === undefined || host.adopted?.treeConf === null ? null : proxmoxNode(host);
}

function proxmoxNode({ client, ssh, entry, adopted, foreign }: RemoteHost): proxmox.ProxmoxNode | null {
  const isProxmox = adopted?.manager === 'proxmox' || (foreign?.owner === 'Proxmox VE' && !foreign.remainsOnly);
  return client === null && ssh !== null && isProxmox ? { name: entry.name, ssh } : null;
}
