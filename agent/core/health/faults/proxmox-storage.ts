/** The faults of the shared storages of a Proxmox VE node, and of the daemon that reports them. Pure. */
import { listed } from '../../conf/named-node.ts';
import { quote } from '../../shell-word.ts';
import type { Facts } from '../cluster/facts.ts';
import { listReplicating } from '../cluster/guest-owners.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { isBooting } from '../cluster/proxmox-node.ts';
import type { Remedy } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import { STATUS_SILENT_S } from '../observation/proxmox-status.ts';
import type { Fault } from './fault.ts';

const GAP = {
  check: 'management',
  needs: [],
  severity: 'warning',
  impact: 'redundancy',
  during: ['membership', 'restart', 'host', 'update'],
} as const;

const listStatuses = (facts: Facts) =>
  listReplicating(facts).flatMap(({ name, observation }) => {
    const status = valueOf(observation.nodeStatus);
    return status === null || isBooting(observation) ? [] : { name, ...status };
  });

/** A partial capture has the storages from "pvesm status". */
const listStorages = (facts: Facts) =>
  facts.cluster.isPartial
    ? listLiveNodes(facts).map(({ name, observation }) => ({
        name,
        storages: valueOf(observation.partial)?.storages ?? [],
      }))
    : listStatuses(facts);

const mountStorage = (nodes: readonly string[], point: string): Remedy => ({
  text: `${point} is in /etc/fstab, but is not mounted. If the mount fails, check the connection to the storage.`,
  steps: nodes.map((node) => ({ node, title: `Mount ${point}`, command: `mount ${quote(point)}` })),
  confirmation: `No guest on ${listed(nodes)} uses files below ${point}, which the mount would hide.`,
});

const STORAGE_INACTIVE: Fault = {
  ...GAP,
  id: 'storage-inactive',
  explains: ['no-recovery'],
  explanation:
    'A shared storage for guest disks is enabled on a Proxmox VE node, but is not active or not mounted there.',
  fixSummary:
    '*Repair* mounts a directory that is in `/etc/fstab`. Otherwise `pvesm status` on that node prints the cause. If the node is not meant to have the storage, restrict the storage to the other nodes.',
  find(_hosts, facts) {
    const inactive = listStorages(facts).flatMap(({ name, storages }) =>
      storages.flatMap((storage) => (storage.hasSharedDisks && storage.isActive === false ? { name, ...storage } : [])),
    );
    return [...Map.groupBy(inactive, ({ id, unmounted }) => `${id} ${unmounted}`).values()].flatMap((same) => {
      if (same[0] === undefined) return [];
      const { id, unmounted } = same[0];
      const nodes = same.map(({ name }) => name);
      const state = unmounted === undefined ? 'active' : 'mounted';
      const text = facts.cluster.isPartial
        ? `"pvesm status" lists ${id} as inactive.`
        : unmounted === undefined
          ? `pvestatd does not report ${id} in /etc/pve/.rrd.`
          : `/proc/mounts lacks ${unmounted}.`;
      return {
        message: `The shared storage ${id} is not ${state} on ${listed(nodes)}, so its guests cannot start or migrate there.`,
        summary: `Storage ${id} is not ${state}`,
        nodes,
        evidence: nodes.map((node) => ({ node, text })),
        remedy:
          unmounted === undefined
            ? {
                text: `Restore the connection to the storage. The command prints the cause on ${listed(nodes)}. If a node is not meant to have ${id}, restrict the storage to the other nodes.`,
                command: `pvesm status --storage ${quote(id)}`,
              }
            : mountStorage(nodes, unmounted),
      };
    });
  },
};

const STATUS_HUNG: Fault = {
  ...GAP,
  id: 'pvestatd-hung',
  explanation:
    'pvestatd is running on a Proxmox VE node, but has stopped reporting. The usual cause is a storage that hangs.',
  fixSummary: 'Restore a storage that hangs first. *Repair* then restarts `pvestatd`. Running guests are not affected.',
  find: (_hosts, facts) =>
    listStatuses(facts)
      .filter(({ silentS }) => (silentS ?? 0) > STATUS_SILENT_S)
      .map(({ name: node }) => ({
        message: `pvestatd is not responding on ${node}, so the state of its storages is unknown.`,
        nodes: [node],
        evidence: [{ node, text: `Its last report in /etc/pve/.rrd is more than ${STATUS_SILENT_S} s old.` }],
        remedy: {
          text: `The usual cause is a storage that hangs. If "pvesm status" hangs on ${node} too, restore that storage first. Running guests are not affected by the restart.`,
          steps: [{ node, title: 'Restart pvestatd', command: 'systemctl restart pvestatd' }],
        },
      })),
};

export const PROXMOX_STORAGE_FAULTS: readonly Fault[] = [STORAGE_INACTIVE, STATUS_HUNG];
