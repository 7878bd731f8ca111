/** The input of the repair planner: what each reachable host reports about itself. It holds no key, only digests. */
import type { Dialect } from '../conf/index.ts';
import type { StrayRole } from '../health/cluster/identify.ts';
import type { EmptiedTree, PacemakerStatus } from '../health/observation/observation.ts';
import type { InterfaceAddress } from '../health/readers/machine-questions.ts';
import type { HaManager } from '../health/readers/proxmox-ha.ts';
import type { CopyReport } from '../replica/copy-report.ts';
import type { NetworkEvidence } from './network/evidence.ts';

/** `plain` is Corosync without Pacemaker. */
export type ClusterKind = 'agent' | 'proxmox' | 'pacemaker' | 'plain';

/** `corosync` also stands for the bundled engine, and `pmxcfs` for pve-cluster. */
export type ServiceName = 'corosync' | 'pmxcfs' | 'qdevice' | 'pacemaker' | 'sbd' | 'ha-crm' | 'ha-lrm';

export interface ServiceEvidence {
  readonly isRunning: boolean;
  /** Null without systemd, and where our agent decides what starts at boot. */
  readonly boot: 'enabled' | 'disabled' | 'masked' | null;
  readonly hasFailed?: boolean;
}

/** The membership as one node sees it. */
export interface RingEvidence {
  readonly nodeId: number;
  /** In ascending order. */
  readonly members: readonly number[];
  readonly isQuorate: boolean;
  readonly totalVotes: number;
  readonly expectedVotes: number;
  readonly hasQDeviceVote: boolean;
  /** The links on which knet reaches a node. It need not be a member. */
  readonly connectedLinks: readonly { readonly peer: number; readonly link: number }[];
  /** The addresses that this node's entry resolved to when Corosync started. */
  readonly boundAddresses: readonly string[];
  /** Null when the file has no config_version. */
  readonly version: number | null;
  /** Null for the bundled engine. */
  readonly cmap: ReadonlyMap<string, string> | null;
}

interface KeyEvidence {
  readonly digest: string;
  readonly bytes: number;
  /** Seconds since 1970. */
  readonly changedAt: number;
  /** The running Corosync may still use the previous key. */
  readonly isNewerThanProcess: boolean;
}

export interface StoreEntry {
  /** Equal for equal contents. */
  readonly stamp: string;
  /** Seconds since 1970; null in a CIB. */
  readonly changedAt: number | null;
}

/** config.db of Proxmox VE, or the CIB. */
export interface StoreEvidence {
  /** The admin_epoch of a CIB; 0 for config.db. */
  readonly generation: number;
  /** The write counter of config.db, or the epoch of a CIB. */
  readonly counter: number;
  /** By the path below /etc/pve, or by a name such as `resource web`. */
  readonly entries: ReadonlyMap<string, StoreEntry>;
}

export interface HaEvidence {
  /** `nodes`: where Pacemaker runs the resource now, or the node to which Proxmox VE has assigned it. */
  readonly resources: readonly { readonly id: string; readonly nodes: readonly string[] }[];
  readonly hasFencing: boolean;
  /** The HA of Proxmox VE resets this node 60 s after it has lost quorum. */
  readonly isWatchdogArmed: boolean;
  /** The cluster property stop-all-resources of Pacemaker is set. */
  readonly stopsAll?: boolean;
}

export interface HostLogin {
  readonly hostId: string;
  /** The arguments with which ssh(1) reaches the host. */
  readonly sshArguments: readonly string[];
  readonly needsSudo: boolean;
  readonly hasSystemd: boolean;
}

export interface NodeEvidence extends HostLogin {
  readonly hostname: string;
  /** The prefix of all paths. Empty except on a lab node without root. */
  readonly root: string;
  /** /etc/corosync/corosync.conf; null when it does not exist. */
  readonly diskConf: string | null;
  readonly diskDigest: string | null;
  /** /etc/pve/corosync.conf, read from config.db when /etc/pve is not mounted; null when it does not exist. */
  readonly sharedConf: string | null;
  /** /etc/corosync/corosync.conf.bak. */
  readonly backupConf: string | null;
  /** A file drafted from the CIB; null unless the file on disk is empty or missing. */
  readonly draftedConf: string | null;
  /** The file that an interrupted repair has uploaded and not installed. */
  readonly stagedConf: string | null;
  /** Our agent has a repaired file on disk, which is not in /etc/pve yet. */
  readonly hasRepairedConf?: boolean;
  /** The node's agent lacks "pvecm conf install". */
  readonly hasOlderAgent?: boolean;
  /** The result of `corosync -t`; null when it did not run. */
  readonly startCheck: { readonly isAccepted: boolean; readonly message: string } | null;
  /** The version of the package corosync; null when it is not known. */
  readonly corosyncPackage: string | null;
  /** Null while Corosync is not running. */
  readonly ring: RingEvidence | null;
  /** `isFloating`: a secondary address or a host route, such as that of a service. `isMissing`: only the network configuration has it. */
  readonly addresses: readonly (InterfaceAddress & { readonly isFloating: boolean; readonly isMissing?: boolean })[];
  /** The network settings. Null when all links work, so that they were not read, or when reading them failed. */
  readonly network: NetworkEvidence | null;
  /** The host names of the nodelist that resolve on this node. */
  readonly resolved: ReadonlyMap<string, string>;
  readonly hostsFile: string;
  /** Null when the file does not exist. */
  readonly key: KeyEvidence | null;
  /** The digest of totem.key in the file on disk; null when it has none. */
  readonly inlineKeyDigest: string | null;
  /** A service that is not installed is missing. */
  readonly services: Readonly<Partial<Record<ServiceName, ServiceEvidence>>>;
  /** pmxcfs runs without a cluster, as after `pmxcfs -l`. */
  readonly isLocalMode: boolean;
  /** On Proxmox VE: what was written into /etc/pve while it was not mounted. pmxcfs does not start over it. */
  readonly mountPointFiles?: readonly string[];
  readonly hasDlm: boolean;
  /** Set when the host has pcs 0.10.8 or later. `in-use` means that pcs is also authenticated to other nodes. */
  readonly pcs?: 'installed' | 'in-use';
  /** The Corosync process is running, but does not answer queries. */
  readonly isCorosyncSilent: boolean;
  /** The units whose processes are stopped by a signal. */
  readonly pausedUnits: readonly string[];
  /** The QDevice client's certificates, with the digest of their CA. Null if it has none, and missing if they could not be read. */
  readonly certificates?: { readonly ca: string | null; readonly isValid: boolean } | null;
  /** The TCP port of the QDevice server accepts connections from this node; null when that is not known. */
  readonly reachesQnetd: boolean | null;
  /** The addresses of unreachable nodes that respond to this node. */
  readonly respondingAddresses: readonly string[];
  readonly store: StoreEvidence | null;
  /** Our agent's copy of /etc/pve; missing if it could not be read. */
  readonly copy?: CopyReport;
  /** Why pmxcfs of our agent refuses its config.db. */
  readonly databaseDamage?: string;
  /** Set while /etc/pve of our agent has lost its files. `clockMs`: the time on the node. */
  readonly emptied?: EmptiedTree & { readonly clockMs: number };
  readonly ha: HaEvidence | null;
  /** What Pacemaker, or the HA manager of Proxmox VE, reports there now. */
  readonly pacemaker: PacemakerStatus | null;
  readonly haManager: HaManager | null;
  /** The guests of Proxmox VE that run there: `vm:100`. */
  readonly guests: readonly string[];
  /** Those of them that are being migrated to another node. */
  readonly leavingGuests?: readonly string[];
  /** The host has not answered, so an empty `guests` proves nothing. */
  readonly areGuestsUnknown?: boolean;
  readonly log: readonly string[];
  /** The facts that could not be read. Nothing is planned while there are any. */
  readonly gaps: readonly string[];
  /** Set by the planner for a stray that the repair brings back. */
  readonly isCleared?: boolean;
}

interface QnetdEvidence extends HostLogin {
  readonly hostname: string;
  readonly service: ServiceEvidence;
  /** The ids of this cluster's nodes that are connected to it. */
  readonly clients: readonly number[];
  /** The digest of its CA; null when it could not be read. */
  readonly ca: string | null;
}

export interface ClusterEvidence {
  readonly kind: ClusterKind;
  readonly name: string;
  readonly dialect: Dialect;
  /** The path of our agent's program on the nodes. */
  readonly agentProgram: string;
  readonly nodes: readonly NodeEvidence[];
  /** The ids of nodes whose host responds to the app, although the app cannot log in. */
  readonly respondingNodes: readonly number[];
  /** The listed nodes whose host is reachable, but is no node of this cluster any more. */
  readonly strays: readonly { readonly nodeId: number; readonly hostId: string; readonly role: StrayRole }[];
  /** The QDevice server, if it is in the host list. */
  readonly qnetd: QnetdEvidence | null;
  /** How HA is disarmed; null except on Proxmox VE. `isPerNode`: the commands run on every node, and not once. */
  readonly disarming: {
    readonly isPerNode: boolean;
    readonly disarm: string;
    readonly arm: string;
    /** Says what happens to the guests of a node that fails meanwhile. */
    readonly warning: string;
  } | null;
  /** A change of corosync.conf waits for its confirmation, or is being rolled back. */
  readonly hasOpenTrial: boolean;
  /** It was read from a capture, which has no secrets and may be old. */
  readonly isCaptured?: true;
}

export const hasSharedConf = ({ kind }: Pick<ClusterEvidence, 'kind'>): boolean =>
  kind === 'proxmox' || kind === 'agent';

export const isRunning = (node: NodeEvidence, service: ServiceName): boolean =>
  node.services[service]?.isRunning === true;
