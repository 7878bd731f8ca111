/** Refuses what the programs of a cluster without our agent cannot take. */
import { quote } from '../../shell-word.ts';
import { isKeyOf } from '../difference.ts';
import { model } from '../model.ts';
import { proxmoxName } from '../named-node.ts';
import type { RefusalRule } from './refusal.ts';

export const couldNotReturn = (names: string, count: number): string =>
  `${names} ${count === 1 ? 'is' : 'are'} not in the ring, and could not return after this change: Corosync ends where its corosync.conf is older than that of the others. Start ${count === 1 ? 'it' : 'them'} first, or remove what never comes back from the cluster.`;

/** Corosync ends on a node whose file is older than that of the others (seen with 3.1.7). */
export const locksAbsentNodeOut: RefusalRule = ({ facts: { proxmox, ring } }) => {
  const away = ring?.members.filter(({ state }) => state === 'absent') ?? [];
  const names = away.map(({ name, nodeId }) => name ?? `node ${nodeId}`).join(', ');
  return proxmox === true && away.length > 0
    ? { rule: 'proxmox-node-away', reason: couldNotReturn(names, away.length), causes: [] }
    : null;
};

/** `qdevice setup` and `qdevice remove` of Proxmox VE do more than change the file (PVE/CLI/pvecm.pm). */
export const changesProxmoxWitness: RefusalRule = ({ before, after, changes, facts }) => {
  const old = model(before).quorum.device?.host;
  const next = model(after).quorum.device?.host;
  if (facts.proxmox !== true || old === next) return null;
  return {
    rule: 'proxmox-qdevice',
    reason: `Proxmox VE sets up and removes a QDevice with pvecm, which also takes care of its certificates and its service: run "pvecm qdevice setup ${quote(next ?? old ?? '')}" or "pvecm qdevice remove" on any node.`,
    causes: changes.filter(
      (one) => isKeyOf(one, 'quorum.device.net', 'host') || isKeyOf(one, 'quorum.device', 'model'),
    ),
  };
};

export const renamesProxmoxNode: RefusalRule = ({ before, after, changes, facts }) => {
  if (facts.proxmox !== true) return null;
  const names = new Map(model(before).nodelist.map((node) => [node.nodeId, proxmoxName(node)]));
  const renamed = model(after).nodelist.find(
    (node) => names.has(node.nodeId) && names.get(node.nodeId) !== proxmoxName(node),
  );
  if (renamed === undefined) return null;
  return {
    rule: 'proxmox-rename',
    reason: `${names.get(renamed.nodeId) ?? renamed.nodeId} cannot get another name here: Proxmox VE looks for each node by the name of its host.`,
    causes: changes.filter((change) => 'node' in change && change.node.nodeId === renamed.nodeId),
  };
};
