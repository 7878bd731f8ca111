/**
 * The procedures of the app, and for each the reason and the native command on the types of cluster whose driver omits it.
 * The errors of calls, the page and the table in the manual all come from here. Pure.
 */
import { PCS_WITH_RENAME } from '../../../agent/core/conf/refusals/adopted.ts';
import type { ClusterType, ProcedureId, Unavailable } from '../api.ts';

interface Row {
  readonly title: string;
  /** The reason on every type that has none in `reasons`. A procedure that every driver has needs none. */
  readonly reason?: string;
  readonly reasons?: Partial<Record<ClusterType, string>>;
  readonly commands?: Partial<Record<ClusterType, string>>;
  /** The types on which the procedure has no purpose. */
  readonly needless?: readonly ClusterType[];
}

const AGENT = ['agent', 'demo'] as const;
const PACEMAKER_OR_COROSYNC = ['pcs', 'crm', 'pacemaker', 'corosync'] as const;
const ADOPTED = ['proxmox', ...PACEMAKER_OR_COROSYNC] as const;

const onEach = (types: readonly ClusterType[], text: string): Partial<Record<ClusterType, string>> =>
  Object.fromEntries(types.map((type) => [type, text]));

const SIMULATED = 'The cluster is simulated. This feature requires real machines.';
const NO_GUESTS = 'The app can manage guests only on Proxmox VE or with the Ringmaster agent.';
const NO_STORAGE = 'Only Proxmox VE and the Ringmaster agent define storages for a whole cluster.';
const NO_HA = 'Corosync runs without Pacemaker here, so there is no HA.';

const ROWS: Readonly<Record<ProcedureId, Row>> = {
  editConf: { title: 'Edit corosync.conf with automatic rollback' },
  networkTest: { title: 'Test the network' },
  creation: {
    title: 'Build a cluster',
    reason: 'The app builds clusters only with pvecm, pcs or the Ringmaster agent.',
    commands: { crm: 'crm cluster init' },
  },
  join: { title: 'Join hosts' },
  removal: { title: 'Remove nodes' },
  separation: {
    title: 'Separate a node without reinstalling',
    reason: 'Remove the node instead. A removed node becomes standalone.',
    needless: [...AGENT, ...PACEMAKER_OR_COROSYNC],
  },
  rename: {
    title: 'Rename a node',
    reason: `The app can rename a Pacemaker node only in a cluster that is managed with ${PCS_WITH_RENAME}. Remove the node, rename the host, and join it again.`,
    reasons: {
      corosync: 'Corosync does not depend on the name. Change it in corosync.conf under Configuration.',
    },
  },
  leftovers: {
    title: 'Clean up after removed nodes',
    reason: 'Only Proxmox VE needs a separate cleanup after a removal.',
    needless: [...AGENT, ...PACEMAKER_OR_COROSYNC],
  },
  qdevice: {
    title: 'Add a QDevice',
    reason: 'The app needs pcs or pvecm to set up the certificates of a QDevice.',
    reasons: { crm: 'The app does not support QDevice setup with crmsh.' },
    commands: {
      proxmox: 'pvecm qdevice setup ADDRESS',
      pcs: 'pcs quorum device add model net host=HOST algorithm=ffsplit',
      crm: 'crm cluster init qdevice --qnetd-hostname HOST',
      ...onEach(['pacemaker', 'corosync'], 'corosync-qdevice-net-certutil -Q -n CLUSTER HOST NODE…'),
    },
  },
  qdeviceRemoval: {
    title: 'Remove the QDevice',
    reason:
      'The app needs pcs or pvecm to remove a QDevice. Remove the device section from corosync.conf, and stop the QDevice client on every node.',
    reasons: { crm: 'The app does not support QDevice removal with crmsh.' },
    commands: {
      proxmox: 'pvecm qdevice remove',
      pcs: 'pcs quorum device remove',
      crm: 'crm cluster remove --qdevice',
      ...onEach(['pacemaker', 'corosync'], 'systemctl disable --now corosync-qdevice'),
    },
  },
  dissolution: {
    title: 'Dissolve the cluster',
    reason: 'The app does not delete the configuration of a cluster that other software manages.',
    reasons: {
      proxmox: 'Proxmox VE has no command to dissolve a cluster. Separate or remove the nodes one at a time.',
    },
    commands: {
      pcs: 'pcs cluster destroy --all',
      crm: 'crm cluster remove NODE',
      pacemaker: 'systemctl disable --now pacemaker corosync',
      corosync: 'systemctl disable --now corosync',
    },
  },
  liveChange: {
    title: 'Change addresses and names in guided steps',
    reason: 'The guided steps need the Ringmaster agent. Edit corosync.conf under Configuration instead.',
    commands: { pcs: 'pcs cluster link update LINK NODE=ADDRESS', crm: 'crm corosync edit' },
  },
  addressChange: {
    title: 'Change the address of a network interface',
    reason:
      'The app does not change network interfaces on this type of cluster. Add the new address on the node, and move the link under Configuration.',
  },
  repair: { title: 'Repair a broken cluster' },
  engine: {
    title: 'Restart or replace the cluster engine',
    reason: 'The app controls the Corosync service only through the Ringmaster agent.',
    commands: {
      ...onEach(['proxmox', 'pacemaker', 'corosync'], 'systemctl restart corosync'),
      pcs: 'pcs cluster stop NODE && pcs cluster start NODE',
      crm: 'crm cluster restart',
    },
  },
  agentUpgrade: { title: 'Upgrade the agents', reason: 'The nodes have no Ringmaster agent.', needless: ADOPTED },
  rolling: {
    title: 'Update or reboot the nodes one at a time',
    reason:
      'Without Pacemaker or Proxmox VE, the app cannot determine what is running on a node and cannot drain the node.',
  },
  shutdown: {
    title: 'Shut down and start the whole cluster',
    reason: 'Without Pacemaker or Proxmox VE, the app cannot determine what is running on the nodes.',
  },
  firewall: {
    title: 'Edit the firewall',
    reason: 'The app can edit the firewall only on Proxmox VE or with the Ringmaster agent.',
    commands: onEach(['pcs', 'crm'], 'firewall-cmd'),
  },
  drill: {
    title: 'Run a failure drill',
    reason: 'Failure drills have not been tested on this type of cluster.',
    reasons: { corosync: NO_HA },
    commands: { crm: 'crm cluster crash_test' },
  },
  bridges: {
    title: 'Create a bridge for guests',
    reason: 'The app changes network interfaces only through the Ringmaster agent.',
    reasons: { proxmox: 'Manage network interfaces in Proxmox VE, or through its API at /nodes/NODE/network.' },
    commands: { proxmox: 'pvesh' },
    needless: PACEMAKER_OR_COROSYNC,
  },
  guests: {
    title: 'List, start, stop or migrate guests',
    reason: NO_GUESTS,
    commands: { pcs: 'pcs resource', crm: 'crm resource', pacemaker: 'crm_resource' },
  },
  guestConsoles: { title: 'Open the console of a guest', reason: NO_GUESTS, needless: PACEMAKER_OR_COROSYNC },
  guestEditing: {
    title: 'Create, edit or back up guests',
    reason: NO_GUESTS,
    reasons: { proxmox: 'Configure guests in Proxmox VE.' },
    commands: { proxmox: 'qm, pct, vzdump' },
    needless: PACEMAKER_OR_COROSYNC,
  },
  backupJobs: {
    title: 'Edit backup jobs',
    reason: NO_GUESTS,
    reasons: { proxmox: 'Manage backup jobs in Proxmox VE, or through its API at /cluster/backup.' },
    commands: { proxmox: 'pvesh' },
    needless: PACEMAKER_OR_COROSYNC,
  },
  files: {
    title: 'Edit files in /etc/pve',
    reason: 'This cluster has no cluster file system.',
    needless: PACEMAKER_OR_COROSYNC,
  },
  storage: { title: 'List storages', reason: NO_STORAGE, needless: PACEMAKER_OR_COROSYNC },
  storageEditing: {
    title: 'Add, edit or remove storages',
    reason: NO_STORAGE,
    reasons: { proxmox: 'Configure storage in Proxmox VE.' },
    commands: { proxmox: 'pvesm' },
    needless: PACEMAKER_OR_COROSYNC,
  },
  haControl: { title: 'Pause HA or clear HA errors', reason: NO_HA, needless: ['corosync'] },
  haSetup: {
    title: 'Configure HA resources',
    reason: 'The app does not edit resources that other software manages.',
    reasons: { corosync: NO_HA },
    commands: {
      proxmox: 'ha-manager',
      pcs: 'pcs resource',
      crm: 'crm configure',
      pacemaker: 'cibadmin',
    },
    needless: ['corosync'],
  },
  fencing: {
    title: 'Set up fencing',
    reason: 'Proxmox VE fences a node with its watchdog, which needs no setup.',
    reasons: { corosync: NO_HA },
    needless: ['proxmox', 'corosync'],
  },
};

export const PROCEDURE_IDS = Object.keys(ROWS) as readonly ProcedureId[];

export const procedureTitle = (id: ProcedureId): string => ROWS[id].title;

/** Meaningful only for a procedure that the driver of that type omits. */
export function whyUnavailable(id: ProcedureId, type: ClusterType): Unavailable {
  const {
    commands,
    needless,
    reason = 'The app does not support this operation on this type of cluster.',
    reasons,
  } = ROWS[id];
  const isNeedless = needless?.includes(type) === true;
  if (type === 'demo' && !isNeedless) return { reason: SIMULATED };
  const command = commands?.[type];
  return {
    reason: reasons?.[type] ?? reason,
    ...(command !== undefined && { command }),
    ...(isNeedless && { isNeedless }),
  };
}
