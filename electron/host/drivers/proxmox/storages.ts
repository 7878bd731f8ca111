/** Reads the storages of a cluster of Proxmox VE through its own API. Nothing here changes them. */
import * as z from 'zod';
import { quote } from '../../../../agent/core/shell-word.ts';
import { sanitized } from '../../agent/received.ts';
import type { ClusterStorages, StorageReport, StoredVolume } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { askMembers } from '../../read-host/ask-members.ts';
import { membersOf, silentNodes } from '../adopted/members.ts';

/** GET /cluster/resources: extract_storage_stats in PVE/API2Tools.pm of pve-manager. */
const resource = z.looseObject({
  storage: z.string(),
  node: z.string(),
  plugintype: z.string().default(''),
  status: z.string().optional(),
  shared: z.coerce.number().default(0),
  content: z.string().default(''),
  maxdisk: z.coerce.number().default(0),
  disk: z.coerce.number().default(0),
});

/** GET /nodes/NODE/storage/STORAGE/content: src/PVE/API2/Storage/Content.pm of pve-storage. */
const volume = z.looseObject({
  volid: z.string(),
  content: z.string().default(''),
  format: z.string().default(''),
  size: z.coerce.number().default(0),
  ctime: z.coerce.number().default(0),
  vmid: z.coerce.number().nullish(),
});

/** `silent`: the nodes that do not answer. The list repeats their last report for some minutes. */
export function readStorageResources(text: string, silent: ReadonlySet<string>): ClusterStorages {
  const byNode = Map.groupBy(z.array(resource).parse(sanitized(JSON.parse(text))), ({ node }) => node);
  const nodes = [...byNode].map(([node, found]) => ({
    node,
    storages: found.map(({ content, disk, maxdisk, plugintype, shared, status, storage }): StorageReport => {
      const isActive = status === 'available' && !silent.has(node);
      return {
        id: storage,
        type: plugintype,
        state: isActive ? 'active' : 'inactive',
        why: isActive ? null : `Proxmox VE reports no status for this storage on ${node}`,
        isShared: shared !== 0,
        content: content.split(',').filter((one) => one !== ''),
        options: {},
        total: maxdisk,
        used: disk,
        free: Math.max(0, maxdisk - disk),
      };
    }),
  }));
  return { nodes: nodes.sort((a, b) => a.node.localeCompare(b.node)), available: [], notes: [] };
}

export const readStorageContent = (text: string): StoredVolume[] =>
  z
    .array(volume)
    .parse(sanitized(JSON.parse(text)))
    .map(({ content, ctime, format, size, vmid, volid }) => ({
      volume: volid,
      content,
      format,
      size,
      changedMs: ctime * 1000,
      vmid: vmid ?? null,
    }));

const get = (what: string): string => `limited 20 pvesh get ${what} --output-format json`;

export const storagesOnProxmox = (fleet: Fleet, clusterId: string): Promise<ClusterStorages> =>
  askMembers(membersOf(fleet, clusterId), get('/cluster/resources --type storage'), (printed) =>
    readStorageResources(printed, silentNodes(fleet.cluster(clusterId))),
  );

/** One member is asked, because the next one would wait for the same storage again. */
export function contentOnProxmox(fleet: Fleet, clusterId: string, node: string, id: string): Promise<StoredVolume[]> {
  const silent = silentNodes(fleet.cluster(clusterId));
  const members = membersOf(fleet, clusterId).filter(({ name }) => !silent.has(name));
  const own = members.filter(({ name }) => name === node);
  const path = quote(`/nodes/${encodeURIComponent(node)}/storage/${encodeURIComponent(id)}/content`);
  return askMembers([...own, ...members].slice(0, 1), get(path), readStorageContent);
}
