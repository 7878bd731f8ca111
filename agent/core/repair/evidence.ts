/** The input of the repair planner: the assessment, and the few facts that only a repair collects. It holds no key, only digests. */
import type { Dialect } from '../conf/index.ts';
import type { Assessment } from '../health/cluster/assess.ts';
import type { ObservedHost } from '../health/cluster/identify.ts';
import type { InterfaceAddress } from '../tool-output/machine-questions.ts';
import type { CopyReport } from '../replica/copy-report.ts';
import type { NetworkEvidence } from '../health/link-causes/evidence.ts';

/** `plain` is Corosync without Pacemaker. */
export type ClusterKind = 'agent' | 'proxmox' | 'pacemaker' | 'plain';

/** `corosync` also stands for the bundled engine, and `pmxcfs` for pve-cluster. */
export type ServiceName = 'corosync' | 'pmxcfs' | 'qdevice' | 'pacemaker' | 'sbd' | 'ha-crm' | 'ha-lrm';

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

/** HA as config.db or the CIB configures it. It is also known while no daemon runs. */
export interface StoredHa {
  /** `nodes`: the node to which Proxmox VE has assigned the resource. */
  readonly resources: readonly { readonly id: string; readonly nodes: readonly string[] }[];
  readonly hasFencing: boolean;
}

export interface HostLogin {
  readonly id: string;
  /** The arguments with which ssh(1) reaches the host. */
  readonly sshArguments: readonly string[];
  readonly needsSudo: boolean;
}

/** Additional facts that a repair reads on a host with our agent. */
interface AgentDetails {
  /** The services that its supervisor has, and whether each runs. */
  readonly services: Readonly<Partial<Record<ServiceName, boolean>>>;
  /** It has a repaired file on disk, which is not in /etc/pve yet. */
  readonly hasRepairedConf: boolean;
  /** Its copy of /etc/pve; null if it could not be read. */
  readonly copy: CopyReport | null;
  /** Why the database of its stopped pmxcfs cannot be opened. The agent itself reports that only after a failed start. */
  readonly damage?: string | undefined;
}

/** The facts that no observation has. */
export interface RepairFacts {
  /** The prefix of all paths. Empty except on a lab node without root. */
  readonly root: string;
  /** The checksum of corosync.conf with its inline key; null when the file does not exist. */
  readonly diskDigest: string | null;
  /** When corosync.conf was last written, in seconds since 1970; 0 when that is not known. */
  readonly diskChangedAt: number;
  /** corosync.conf in config.db of Proxmox VE, which can also be read while /etc/pve is not mounted. */
  readonly storedConf: string | null;
  /** /etc/corosync/corosync.conf.bak. */
  readonly backupConf: string | null;
  /** The file that an interrupted repair has uploaded and not installed. */
  readonly stagedConf: string | null;
  /** The result of `corosync -t`; null when it did not run. */
  readonly startCheck: { readonly isAccepted: boolean; readonly message: string } | null;
  /** The key file that the cluster's corosync.conf names, which the host's own may not. `changedAt`: seconds since 1970. */
  readonly key: { readonly digest: string; readonly bytes: number; readonly changedAt: number } | null;
  /** The addresses on interfaces that are down. `isMissing`: only the network configuration has it. */
  readonly unusedAddresses: readonly (InterfaceAddress & { readonly isMissing?: boolean })[];
  /** The network settings. Null when all links work, so that they were not read, or when reading them failed. */
  readonly network: NetworkEvidence | null;
  /** The host names of the nodelist that resolve on this node. */
  readonly resolved: ReadonlyMap<string, string>;
  readonly hostsFile: string;
  /** pmxcfs runs without a cluster, as after `pmxcfs -l`. */
  readonly isLocalMode: boolean;
  /** On Proxmox VE: what was written into /etc/pve while it was not mounted. pmxcfs does not start over it. */
  readonly mountPointFiles: readonly string[];
  /** The units whose processes are stopped by a signal. */
  readonly pausedUnits: readonly string[];
  /** The QDevice client's certificates, with the digest of their CA. Null if it has none, and missing if they could not be read. */
  readonly certificates?: { readonly ca: string | null; readonly isValid: boolean } | null;
  /** The TCP port of the QDevice server accepts connections from this node; null when that is not known. */
  readonly reachesQnetd: boolean | null;
  /** The addresses of unreachable nodes that respond to this node. */
  readonly respondingAddresses: readonly string[];
  readonly store: StoreEvidence | null;
  readonly ha: StoredHa | null;
  readonly agent: AgentDetails | null;
  readonly log: readonly string[];
  /** A sentence for each of these facts that could not be read. */
  readonly unread: readonly string[];
}

/** A reachable host. host.ts answers the questions about its observation. */
export interface RepairHost extends ObservedHost, HostLogin, RepairFacts {
  /** Set by the planner for a stray that the repair brings back: the services that it stops there. */
  readonly cleared?: readonly ServiceName[];
}

interface QnetdHost extends ObservedHost, HostLogin {
  readonly name: string;
  /** The ids of this cluster's nodes that are connected to it. */
  readonly clients: readonly number[];
  /** The digest of its CA; null when it could not be read. */
  readonly ca: string | null;
}

export interface ClusterEvidence {
  /** It is made of the observations of `hosts`, and of the last ones of the hosts that are unreachable. */
  readonly assessment: Assessment;
  readonly hosts: readonly RepairHost[];
  readonly kind: ClusterKind;
  readonly name: string;
  readonly dialect: Dialect;
  /** The path of our agent's program on the nodes. */
  readonly agentProgram: string;
  /** The ids of nodes whose host responds to the app, although the app cannot log in. */
  readonly respondingNodes: readonly number[];
  /** The QDevice server, if it is in the host list. */
  readonly qnetd: QnetdHost | null;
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

/** The assessment has found that the host is listed as a node, and no longer configured as one. */
export const isStray = ({ id }: RepairHost, { assessment }: ClusterEvidence): boolean =>
  assessment.nodes.some(({ stray }) => stray?.id === id);
