/** Refuses what the programs of a cluster without our agent cannot take. */
import { quote } from '../../shell-word.ts';
import { isKeyOf } from '../difference.ts';
import { model } from '../model.ts';
import { proxmoxName } from '../named-node.ts';
import { CHANGE_ADDRESS_ON_PROXMOX, USE_REPAIR } from '../repair-advice.ts';
import type { Proposal, RefusalRule } from './refusal.ts';

const cannotReturn = (names: string, count: number): string =>
  `${names} ${count === 1 ? 'is' : 'are'} offline and could not rejoin after this change: Corosync exits when its corosync.conf is older than the cluster's.`;

const WAYS_BACK = `If a node is powered off, follow its finding under Health, or remove it from the cluster. If a node is running but cannot join, use the repair in the Health panel of the app.`;

export const couldNotReturn = (names: string, count: number): string => `${cannotReturn(names, count)} ${WAYS_BACK}`;

/** Corosync exits on a node whose file is older than that of the others (seen with 3.1.7). */
export const locksAbsentNodeOut: RefusalRule = ({ before, after, facts: { proxmox, ring } }) => {
  const away = ring?.members.filter(({ isOff, state }) => state === 'absent' && isOff !== true) ?? [];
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
  const objection =
    moved.length === 0
      ? {
          problem: cannotReturn(listNames(away), away.length),
          advice: `${WAYS_BACK} If a node is off on purpose, mark it so in its menu: the app then allows the changes that it can finish later.`,
        }
      : {
          problem: `Applying a file cannot change the address of an offline node (${listNames(moved)}): the node would not receive the new file.`,
          advice: `${USE_REPAIR} By hand: ${CHANGE_ADDRESS_ON_PROXMOX}`,
        };
  return { rule: 'proxmox-node-away', ...objection, causes: [] };
};

/** `qdevice setup` and `qdevice remove` of Proxmox VE do more than change the file (PVE/CLI/pvecm.pm). */
export function describeProxmoxQDevice({ before, after, changes, facts }: Proposal) {
  const old = model(before).quorum.device?.host;
  const next = model(after).quorum.device?.host;
  if (facts.proxmox !== true || old === next) return null;
  return {
    remedy: `Use the QDevice action in the app, or run "pvecm qdevice setup ${quote(next ?? old ?? '')}" or "pvecm qdevice remove" on any node.`,
    causes: changes.filter(
      (one) => isKeyOf(one, 'quorum.device.net', 'host') || isKeyOf(one, 'quorum.device', 'model'),
    ),
  };
}

export const changesProxmoxQDevice: RefusalRule = (proposal) => {
  const change = proposal.facts.ring === undefined ? null : describeProxmoxQDevice(proposal);
  return (
    change && {
      rule: 'proxmox-qdevice',
      problem:
        'A QDevice cannot be set up or removed by editing corosync.conf, because its certificates and its service must change too.',
      advice: change.remedy,
      causes: change.causes,
    }
  );
};

export const renamesProxmoxNode: RefusalRule = ({ before, after, changes, facts }) => {
  if (facts.proxmox !== true || facts.isDesign === true) return null;
  const names = new Map(model(before).nodelist.map((node) => [node.nodeId, proxmoxName(node)]));
  const renamed = model(after).nodelist.find(
    (node) => names.has(node.nodeId) && names.get(node.nodeId) !== proxmoxName(node),
  );
  if (renamed === undefined) return null;
  return {
    rule: 'proxmox-rename',
    problem: `${names.get(renamed.nodeId) ?? renamed.nodeId} cannot be renamed here.`,
    advice: PROXMOX_RENAME,
    causes: changes.filter((change) => 'node' in change && change.node.nodeId === renamed.nodeId),
  };
};

export const PROXMOX_RENAME =
  'Proxmox VE identifies a node by its host name. Choose "Rename…" in the menu of the node on the running cluster.';
export const PCS_WITH_RENAME = 'pcs 0.12.3 or later (0.11.12 in the 0.11 series)';
export const PACEMAKER_RENAME = `Pacemaker would treat the renamed node as a new node, and existing constraints and fence devices would not apply to it. With ${PCS_WITH_RENAME}, choose "Rename…" in the menu of the node. Otherwise, remove the node, rename the host, and join it again.`;

export const renamesPacemakerNode: RefusalRule = ({ changes, facts }) => {
  const cause = changes.find((change) => change.kind === 'node-renamed' && change.before.name !== null);
  if (facts.pacemaker !== true || cause?.kind !== 'node-renamed') return null;
  return {
    rule: 'pacemaker-rename',
    problem: `${cause.before.name} cannot be renamed here.`,
    advice: PACEMAKER_RENAME,
    causes: [cause],
  };
};
