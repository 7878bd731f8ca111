/** The files of /etc/pve on a host of Proxmox VE, over SSH. */
import { refuseLocked } from '../../../../agent/core/changes/edit-files/locked-guests.ts';
import { errnoOf } from '../../../../agent/core/tree/file-calls.ts';
import { inOrder, pageOf } from '../../../../agent/core/tree/folder-order.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { notConnected, type RemoteHost } from '../../fleet/remote-host.ts';
import type { HostFiles } from '../driver.ts';
import { lockOf } from './file-locks.ts';
import * as proxmox from './files.ts';

/** Throws an Error for the user when the host is not connected. */
export function proxmoxFiles(fleet: Fleet, hostId: string): HostFiles {
  const host = fleet.host(hostId);
  const node = proxmoxNode(host);
  if (node === null) throw new Error(notConnected(host.entry.name));
  const locking = (path: string): proxmox.ProxmoxNode => nodeOfGuest(fleet, hostId, path) ?? node;
  const tree = {
    list: (path: string) => proxmox.listFiles(node, path),
    read: (path: string) => proxmox.readFile(node, path),
  };
  const unlocked = async (path: string): Promise<proxmox.ProxmoxNode> => {
    await refuseLocked(tree, node.name, path);
    return locking(path);
  };
  return {
    listPage: async (path, query) => pageOf((await proxmox.listFiles(node, path)).sort(inOrder), query),
    read: (path) => proxmox.readFile(node, path),
    writeFile: async (path, contents, seen) => proxmox.writeFile(await unlocked(path), path, contents, seen),
    removeFile: async (path, seen) => proxmox.removeFile(await unlocked(path), path, seen),
    renameFile: async (from, to) => proxmox.renameFile(await unlocked(from), from, to),
    makeFolder: (path) => proxmox.makeFolder(node, path),
    fileHistory: async () => ({ rule: 'proxmox', versions: [] }),
  };
}

/** The lock of a guest's file holds only on the guest's node. Null for other files, and where that node cannot write. */
function nodeOfGuest(fleet: Fleet, hostId: string, path: string): proxmox.ProxmoxNode | null {
  const lock = lockOf(path);
  const clusterId = fleet.hosts().find(({ id }) => id === hostId)?.clusterId ?? null;
  if (lock.kind !== 'node' || clusterId === null) return null;
  const owner = fleet.cluster(clusterId).members.find(({ name, state }) => name === lock.node && state === 'member');
  const host = fleet.adoptedMembers(clusterId).find(({ id }) => id === owner?.hostId);
  return host === undefined || host.adopted?.observation.sharedConf.state !== 'known' ? null : proxmoxNode(host);
}

const proxmoxNode = ({ entry, filesOverSsh, ssh }: RemoteHost): proxmox.ProxmoxNode | null =>
  filesOverSsh && ssh !== null ? { name: entry.name, ssh } : null;

const unlessMissing = <T>(reading: Promise<T>, otherwise: T): Promise<T> =>
  reading.catch((error: unknown) => {
    if (errnoOf(error) === 'ENOENT') return otherwise;
    throw error;
  });

/** '' where there is no such file. */
export const readText = async (fleet: Fleet, hostId: string, path: string): Promise<string> =>
  Buffer.from(await unlessMissing(proxmoxFiles(fleet, hostId).read(path), ''), 'base64').toString();

/** None where there is no such folder. */
export async function namesIn(fleet: Fleet, hostId: string, path: string): Promise<string[]> {
  const host = fleet.host(hostId);
  const node = proxmoxNode(host);
  if (node === null) throw new Error(notConnected(host.entry.name));
  return (await unlessMissing(proxmox.listFiles(node, path), [])).map(({ name }) => name);
}
