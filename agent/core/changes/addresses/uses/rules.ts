/** The kinds of use of an old address, and whether each follows the change, needs a confirmation, or blocks it. Pure. */

export type Rule = { readonly id: string; readonly title: string; readonly advice: string } & (
  | { readonly verdict: 'follows' | 'refuses' }
  | {
      readonly verdict: 'warns';
      /** The label of the check box. The subjects of the uses follow it. */
      readonly confirmation: string;
      /** What is left to do after the change, also followed by the subjects. */
      readonly followUp: string | null;
    }
);

export interface Use {
  readonly rule: Rule;
  /** Names it in the confirmation. It must not have a detail that changes by itself, such as a client's port. */
  readonly subject: string;
  readonly node: string;
  /** The clause for the plan. Uses with the same clause are listed once, with all their nodes. */
  readonly describe: (nodes: string) => string;
}

const refuse = (id: string, title: string, advice: string): Rule => ({ id, title, verdict: 'refuses', advice });

const confirm = (id: string, title: string, advice: string, confirmation: string, followUp: string | null): Rule => ({
  id,
  title,
  verdict: 'warns',
  advice,
  confirmation,
  followUp,
});

export const RECONNECTS: Rule = {
  id: 'connections',
  title: 'Connections',
  verdict: 'follows',
  advice: 'Open terminals and browser sessions again at the new address. The others reconnect by themselves.',
};

export const SEARCH = refuse('search', 'Search', 'The uses of the old addresses are unknown. Try again.');
export const CEPH = refuse(
  'ceph',
  'Ceph',
  'Ceph keeps addresses in its monitor map. Move Ceph to another network first.',
);
export const SDN = refuse(
  'sdn',
  'SDN',
  'The peers would lose each other. Remove the address from the SDN configuration first.',
);
export const SSH = refuse(
  'sshd',
  'SSH server',
  'SSH would not accept logins at the new address. Let it listen on all addresses first.',
);
export const STORAGE = refuse(
  'storage',
  'Storage',
  'Disks and mounts would hang when the address goes, also if they use its host name. Move them to another address first, or disable and unmount them for the change.',
);
export const REPLICATED_STORAGE = refuse(
  'replicated-storage',
  'Replicated storage',
  'Its nodes would lose each other, and disks would hang or diverge. Move it to another network first, with its own tools.',
);
export const DLM = refuse(
  'dlm',
  'DLM',
  'DLM keeps the addresses that it started with, so the locks of GFS2 and shared LVM would hang. Stop DLM and all that uses it for the change.',
);
export const REMOTE = refuse(
  'pacemaker-remote',
  'Pacemaker Remote',
  'Pacemaker fences a remote or guest node when its connection breaks. Move the connection resource to a node that keeps its address, or disable it for the change.',
);
export const RESOURCE = refuse('resources', 'Pacemaker resources', 'Change or disable the resource first.');
export const FENCE = refuse(
  'fencing',
  'Fence devices',
  'Fencing would fail when the address goes. Give the device another address first.',
);
export const QDEVICE = refuse('qdevice', 'QDevice', 'Remove the QDevice first, and add it again afterwards.');
export const OLD_QDEVICE_CLIENT = refuse(
  'qdevice-client',
  'QDevice client',
  'Before version 3.0.1 it ignores nodes without ring0_addr, and this change removes link 0 for a moment. Upgrade it, or remove the QDevice for the change.',
);
export const NO_ROUTE = refuse(
  'no-route',
  'Unreachable servers',
  'The nodes have no gateway that could lead there. Give the server an address in a network that the nodes keep, or disable what uses it for the change.',
);
export const STRANDED = refuse(
  'floating-stranded',
  'Floating addresses',
  'Set these parameters or disable the resource first. After the change, give it an address in the new subnet.',
);
export const LOST_NETWORK = refuse(
  'migration-subnet',
  'Migration and replication',
  'Make that change in /etc/pve/datacenter.cfg first. Guest data cannot be transferred until the nodes have their new addresses.',
);

export const UNKNOWN = confirm(
  'unknown',
  'Not checked',
  'The app cannot tell whether these use the old addresses.',
  'These do not depend on the old addresses',
  'Check that these still work',
);
export const TAKEN = confirm(
  'address-named',
  'New address in use',
  'If that is another machine which is off now, the two would have the same address.',
  'These are meant to use the node, and no other machine',
  null,
);
export const UNKNOWN_QDEVICE_CLIENT = confirm(
  'qdevice-client-unknown',
  'QDevice client',
  'Before version 3.0.1 it ignores nodes without ring0_addr, and this change removes link 0 for a moment.',
  'These nodes have corosync-qdevice 3.0.1 or later',
  null,
);
export const CONNECTION = confirm(
  'other-connections',
  'Other connections',
  'These break when the old address goes, and the app does not know whether their programs reconnect.',
  'These connections may break',
  'Check that these connections are open again',
);
export const LISTENER = confirm(
  'listeners',
  'Services',
  'These do not answer at the new address until you restart or reconfigure them.',
  'These services may be unreachable until they are reconfigured',
  'Restart or reconfigure these services',
);
export const STORAGE_SERVICE = confirm(
  'storage-services',
  'Storage services',
  'A client that uses the old address or its host name would hang, even if it has no connection now.',
  'No client uses these services at the old address',
  'Give the new address to the clients of these services',
);
export const STORAGE_CLIENT = confirm(
  'storage-clients',
  'Storage connections',
  'These connections break and are opened again from the new address. Allow that address on the server first, or disk I/O will hang.',
  'These accept connections from the new addresses',
  'Remove the old addresses from the access lists of these',
);
export const LEFT_BEHIND = confirm(
  'left-behind',
  'Servers in the old subnet',
  'The nodes can then reach these only through a router. Without one, whatever depends on them hangs or fails until the change has been rolled back.',
  'These are reachable from the new subnet, and accept the new addresses',
  'These still depend on a route to the old subnet',
);
export const OTHER_RESOURCE = confirm(
  'resource-parameters',
  'Resource parameters',
  'The app does not change these. A resource or fence device that cannot reach such a host fails.',
  'These keep working after the change',
  'Check these parameters',
);
export const DISABLED = confirm(
  'disabled',
  'Disabled storage and resources',
  'The app does not change or test these.',
  'These stay disabled until they are updated',
  'Update these before you enable them',
);
export const FLOATING = confirm(
  'floating',
  'Other addresses in the old subnet',
  'These do not change. Clients outside the old subnet may no longer reach them, and a floating address may fail to start.',
  'These may stay in the old subnet',
  'Move these to the new subnet',
);
export const RELOAD = confirm(
  'floating-reload',
  'Floating addresses',
  'Pacemaker then restarts the resource, and all that depends on it. To choose the moment, move it off each node before you run the commands there.',
  'These may be interrupted by the commands of the last step',
  null,
);
export const TWO_ADDRESSES = confirm(
  'migration',
  'Migration and replication',
  'Proxmox VE transfers no guest data to a node that has two addresses in that network, as it has during the change.',
  'No migration or replication needs these during the change',
  null,
);
export const NAME_SERVER = confirm(
  'name-servers',
  'Name servers',
  'The app does not change these. If they are not reachable from the new addresses, replace them after the change.',
  'Name lookups may fail until these servers are replaced',
  'Check or replace these name servers',
);
export const FIREWALL = confirm(
  'firewall',
  'Firewall rules',
  'Add the new addresses there first. If a rule blocks the cluster or this app, the change is rolled back.',
  'These files allow the new addresses',
  'Remove the old addresses from these files',
);
export const EXPORTS = confirm(
  'exports',
  'NFS exports',
  'Add the new addresses there first, and run "exportfs -r" after the change.',
  'These files allow the new addresses',
  'Remove the old addresses from these files, and run "exportfs -r"',
);
export const PVEPROXY = confirm(
  'pveproxy',
  'Web interface',
  'Update LISTEN_IP and ALLOW_FROM after the change, and restart pveproxy.',
  'The web interface may be unreachable until this file is updated',
  'Update LISTEN_IP and ALLOW_FROM in this file, and restart pveproxy',
);
export const GUESTS = confirm(
  'guests',
  'Guests',
  'The app does not change the network settings of guests.',
  'These guests may keep their network settings',
  'Check the network settings of these guests',
);
export const OTHER_FILE = confirm(
  'files',
  'Other files',
  'The app does not edit these. Update them after the change.',
  'These files can be updated after the change',
  'Update these files',
);
