/**
 * Explains how to bring back a node that was off while config_version was raised. Its Corosync joins and exits at once, which
 * can leave a ghost CPG member on the running nodes (Corosync commit 2ab885ab). Pure.
 */
import { model, parse } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { reportFault, type Fault } from '../faults/fault.ts';
import type { Finding } from '../finding.ts';

/** Only the app remembers the version that an offline node has had, so this entry has no `find`. */
export const MISSED_CHANGE: Fault = {
  id: 'missed-change',
  check: 'reboot',
  needs: [],
  severity: 'warning',
  impact: 'advice',
  isLasting: true,
  explanation:
    'A node was offline during a change of corosync.conf. Its start with the old file can hang the other nodes.',
  fixSummary:
    'Copy the current file to the node before its Corosync starts. See [Nodes that miss a change](existing-clusters.md#nodes-that-miss-a-change).',
};

export interface RunningCluster {
  readonly isProxmox: boolean;
  /** The new corosync.conf. */
  readonly conf: string;
  /** The online nodes, with the version of their package corosync; null when it is unknown. */
  readonly online: readonly { readonly nodeId: number; readonly corosyncPackage: string | null }[];
}

const FIRST_FIXED = [3, 1, 10, 3];

/** Only Proxmox's packages have the fix, since 3.1.10-pve3. */
export function hasGhostMemberBug(corosyncPackage: string | null): boolean {
  const parts = /^(\d+)\.(\d+)\.(\d+)-pve(\d+)/.exec(corosyncPackage ?? '')?.slice(1);
  if (parts === undefined) return true;
  const difference = parts.map((part, index) => Number(part) - (FIRST_FIXED[index] ?? 0)).find((value) => value !== 0);
  return difference !== undefined && difference < 0;
}

/** Null where the running nodes are not affected. */
function describeSafeReturn({ conf, isProxmox, online }: RunningCluster): string | null {
  if (!online.some(({ corosyncPackage }) => hasGhostMemberBug(corosyncPackage))) return null;
  const source = model(parse(conf)).nodelist.find((entry) => online.some(({ nodeId }) => nodeId === entry.nodeId));
  const address = source?.addresses[0]?.address ?? source?.name ?? 'ONLINE-NODE';
  const remote = `root@${address.includes(':') ? `[${address}]` : address}`;
  const harm = isProxmox
    ? 'can hang /etc/pve on all nodes, and HA then fences them'
    : 'can hang Pacemaker, DLM and other Corosync clients on the running nodes';
  return `Starting Corosync with the old file ${harm}. Boot the node once with "systemd.mask=corosync.service" added to its kernel command line. Run "scp ${remote}:/etc/${isProxmox ? 'pve' : 'corosync'}/corosync.conf /etc/corosync/corosync.conf" there, then "reboot".`;
}

/** For a plan that raises config_version from `fromVersion`. Corosync does not check a file that has no version. */
export function warnOfOfflineNodes(names: readonly string[], fromVersion: number, cluster: RunningCluster): string[] {
  const advice = names.length === 0 || fromVersion === 0 ? null : describeSafeReturn(cluster);
  return advice === null ? [] : [`${listed(names)} ${isOrAre(names)} offline and will miss this change. ${advice}`];
}

/** `lastVersion`: the highest config_version that the offline node is known to have had. */
export function findMissedChange(name: string, lastVersion: number, cluster: RunningCluster): Finding[] {
  const version = model(parse(cluster.conf)).totem.configVersion ?? 0;
  const remedy = lastVersion === 0 || lastVersion >= version ? null : describeSafeReturn(cluster);
  if (remedy === null) return [];
  const message = `${name} was offline while corosync.conf changed from version ${lastVersion} to ${version}.`;
  const detail = 'Update its file before Corosync starts there.';
  return [reportFault(MISSED_CHANGE, { message, detail, nodes: [name], remedy })];
}
