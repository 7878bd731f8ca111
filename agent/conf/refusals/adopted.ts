/** Refuses what the programs of a cluster without our agent cannot take. */
import { quote } from '../../shell-word.ts';
import { isKeyOf } from '../difference.ts';
import { model } from '../model.ts';
import { proxmoxName } from '../named-node.ts';
import { CHANGE_ADDRESS_ON_PROXMOX, USE_REPAIR } from '../repair-advice.ts';
import type { RefusalRule } from './refusal.ts';

export const couldNotReturn = (names: string, count: number): string =>
  `${names} ${count === 1 ? 'is' : 'are'} not in the ring, and could not return after this change: Corosync ends where its corosync.conf is older than that of the others. Power on a node that is off, or remove it from the cluster. For a node that is running but cannot join, choose "Repair…" in the app.`;

/** Corosync ends on a node whose file is older than that of the others (seen with 3.1.7). */
export const locksAbsentNodeOut: RefusalRule = ({ before, after, facts: { proxmox, ring } }) => {
  const away = ring?.members.filter(({ state }) => state === 'absent') ?? [];
  if (proxmox !== true || away.length === 0) return null;
  const findAddresses = (conf: typeof before, id: number) =>
    model(conf).nodelist.find(({ nodeId }) => nodeId === id)?.addresses ?? [];
  const moved = away.filter(({ nodeId }) =>
    findAddresses(before, nodeId).some((old) =>
      findAddresses(after, nodeId).some(({ link, address }) => link === old.link && address !== old.address),
    ),
  );
  const listNames = (nodes: typeof away): string =>
    nodes.map(({ name, nodeId }) => name ?? `node ${nodeId}`).join(', ');
  const reason =
    moved.length === 0
      ? couldNotReturn(listNames(away), away.length)
      : `An apply cannot change the address of an offline node (${listNames(moved)}): the new file would not reach it. ${USE_REPAIR} By hand: ${CHANGE_ADDRESS_ON_PROXMOX}`;
  return { rule: 'proxmox-node-away', reason, causes: [] };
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
