/** `pacemaker` has neither pcs nor crmsh. `corosync` has no Pacemaker either. */
export type ClusterType = 'agent' | 'demo' | 'proxmox' | 'pcs' | 'crm' | 'pacemaker' | 'corosync';

/** The rows of the table in drivers/procedures.ts. Most are an optional feature of a driver, by the same name. */
export type ProcedureId =
  | 'editConf'
  | 'networkTest'
  | 'files'
  | 'creation'
  | 'join'
  | 'removal'
  | 'separation'
  | 'rename'
  | 'leftovers'
  | 'qdevice'
  | 'qdeviceRemoval'
  | 'dissolution'
  | 'liveChange'
  | 'addressChange'
  | 'repair'
  | 'engine'
  | 'agentUpgrade'
  | 'rolling'
  | 'shutdown'
  | 'firewall'
  | 'drill'
  | 'bridges'
  | 'guests'
  | 'guestConsoles'
  | 'guestEditing'
  | 'backupJobs'
  | 'storage'
  | 'storageEditing'
  | 'haControl'
  | 'haSetup'
  | 'fencing';

export interface Unavailable {
  /** One or more sentences. */
  readonly reason: string;
  /** The native command that does it instead. Words in capitals are placeholders. */
  readonly command?: string;
  /** The procedure has no purpose on this type of cluster, so the page does not mention it. */
  readonly isNeedless?: true;
}

export interface Procedure {
  /** An imperative, such as "Remove nodes". */
  readonly title: string;
  /** Missing when the app can do it. */
  readonly unavailable?: Unavailable;
}

/** The facts that a driver states about its clusters, because they do not follow from its features. */
export interface DriverTraits {
  /** HA, consoles, the screens of guests, new bridges and new images need real machines. Those of the demo are simulated. */
  readonly realMachines: boolean;
  /** The nodes cannot run the scripts of a support bundle. */
  readonly lacksSupportBundle?: true;
  /** The votes of a QDevice are adjusted whenever a node joins or leaves. */
  readonly adjustsQDeviceVotes: boolean;
  /** A join removes the QDevice, and sets it up again if the number of nodes is even. */
  readonly renewsQDevice: boolean;
  /** Hosts of Proxmox VE, which never get our agent, can join. */
  readonly joinProxmoxHosts: boolean;
  /** When a running node is removed, it leaves in order, the app stops its Corosync, or the user switches it off first. */
  readonly removal: 'leaves' | 'stops-corosync' | 'must-be-off';
  /** The nodes keep a log of tasks. Otherwise the app records what it does with them. */
  readonly keepTaskLog: boolean;
  /** The nodes share /etc/pve, which is read-only without quorum. */
  readonly shareFiles: boolean;
  /** A write to /etc/pve waits for a majority of the votes, whatever else the engine counts as quorum. */
  readonly ackByMajority: boolean;
  /** corosync.conf must also follow the rules of Proxmox VE. */
  readonly proxmoxConfRules: boolean;
  /** corosync.conf must also follow the rules of Pacemaker. */
  readonly pacemakerConfRules: boolean;
  /** The nodes run guests or resources. Plain Corosync runs neither. */
  readonly runsWorkloads: boolean;
  /** The nodes report whether /etc/pve is writable. Otherwise the quorum decides. */
  readonly reportsWritability: boolean;
  /** A trial can be rolled back without quorum, because its timers are told over SSH. */
  readonly rollBackWithoutQuorum: boolean;
  /** The nodes report the link statistics of Corosync itself. */
  readonly corosyncStatistics: boolean;
  /** HA is paused by disarming it, and not by a maintenance mode. */
  readonly disarmsHa: boolean;
  /** HA keeps each failure until it is cleared. Otherwise it has an error only after it has given up, and clearing disables the guest. */
  readonly keepsHaFailures: boolean;
  /** Most changes of HA also change the snapshot, so the page of HA needs to poll less often. */
  readonly signalsHaChanges: boolean;
  /** Each node lists its own guests, at little cost. Otherwise one node gives the whole list or none. */
  readonly listGuestsByNode: boolean;
  /** The name of the software that empties a node in standby; null when that is not known beforehand. */
  readonly standbyBy: string | null;
}

/** The page decides by these, and never by the type of the cluster. drivers/capabilities.ts derives them from a driver. */
export interface Capabilities extends DriverTraits {
  /** The nodes can be asked and changed. False for a capture, which has only what was recorded. */
  readonly isLive: boolean;
  /** A monitoring key reads a new capture of the nodes every 30 seconds. `isLive` is false then. */
  readonly isMonitored?: true;
  readonly procedures: Readonly<Record<ProcedureId, Procedure>>;
  /** Addresses, links and names change while the cluster runs, without an edit of corosync.conf. */
  readonly changeLive: boolean;
  /** The engine can be exchanged, and restarted on one node. */
  readonly changeEngine: boolean;
  /** A QDevice can be added and removed. */
  readonly changeQDevice: boolean;
  readonly dissolve: boolean;
  readonly upgradeAgents: boolean;
  /** Several hosts join with one order. */
  readonly joinSeveral: boolean;
  /** The program that carries out the firewall's files; null when there is none. */
  readonly firewall: 'agent' | 'pve-firewall' | null;
  /** Guests can be listed, started, stopped and migrated. */
  readonly listGuests: boolean;
  /** Guests can be created, changed, backed up, restored and destroyed. */
  readonly editGuests: boolean;
  readonly listStorages: boolean;
  /** Storages can be added, changed and removed, and images put on them. */
  readonly editStorages: boolean;
  /** The leader of a rolling update or reboot. It is null where nothing tells what runs on a node. */
  readonly rollingBy: 'nodes' | 'app' | null;
}
