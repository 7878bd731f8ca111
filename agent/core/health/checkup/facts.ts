/** The facts that a check-up adds to those of the live view. agent/inspect/checkup collects them with a shell on each node. */
import type { MigrationSetting } from '../../conf/datacenter.ts';
import type { ArmedWatchdog } from '../../conf/facts.ts';
import type { Result } from '../../result.ts';
import type { ClusterFacts } from '../cluster/facts.ts';
import type { LinkEnd } from '../cluster/flaps.ts';
import type { RetransmitCount } from '../cluster/retransmits.ts';
import type { Finding, Rule } from '../finding.ts';
import type { DiskFacts } from '../node/facts.ts';
import type { Observation } from '../observation/observation.ts';
import type { InterfaceAddress } from '../readers/machine-questions.ts';
import type { Pause } from '../readers/read-cmap.ts';
import type { VmNeeds, VmSupport } from '../readers/vm-support.ts';

/** Null stands for a program that is not installed, or did not answer. */
export type Versions = Readonly<
  Record<'kernel' | 'system' | 'corosync' | 'qemu' | 'pacemaker' | 'proxmox', string | null>
>;

/** A flag `noout` of Ceph that is set although its OSDs are up. */
export interface LeftFlag {
  /** A bucket, a device class or an OSD; null for the whole cluster. */
  readonly target: string | null;
  /** The node for whose maintenance a run of ours has set it; null when somebody else has. */
  readonly setFor: string | null;
}

export interface NetworkInterface {
  readonly name: string;
  readonly mtu: number | null;
  /** The cards below a bridge, bond or VLAN; otherwise the interface itself. */
  readonly cards: readonly string[];
  readonly addresses: readonly InterfaceAddress[];
  /** Its open connections for storage: `NFS with 10.0.0.5`. */
  readonly storage: readonly string[];
}

/** The result of pings to another node: small ones, and ones as large as the interface allows. */
export interface PingedPath {
  /** As corosync.conf has it. */
  readonly address: string;
  readonly bytes: number;
  readonly passes: 'all' | 'small' | 'none';
}

export interface PacemakerFacts {
  readonly resources: number;
  readonly isFencingEnabled: boolean;
  /** The name under which the CIB enables fencing. */
  readonly enabledProperty: string;
  readonly usesWatchdog: boolean;
  /** It has quorum and is not in maintenance mode, so it would have started its fence devices. */
  readonly isActing: boolean;
  /** `targets` is empty when only the device itself knows them. */
  readonly devices: readonly { readonly id: string; readonly targets: readonly string[]; readonly runs: boolean }[];
  readonly nodes: readonly string[];
  /** The nodes whose last fencing failed. */
  readonly unfenced: readonly string[];
}

export interface ProxmoxFacts {
  readonly haResources: number;
  /** The servers and networks of storage.cfg and ceph.conf. */
  readonly storages: readonly { readonly name: string; readonly address: string }[];
}

/** How a task of vzdump on Proxmox VE ended for one guest. */
export interface BackupOutcome {
  readonly upid: string;
  /** Null for the job as a whole. */
  readonly vmid: number | null;
  /** No guest has that number now. */
  readonly isGone: boolean;
  readonly storage: string | null;
  readonly endMs: number;
  /** Null when the backup was made. */
  readonly error: string | null;
}

/** A replication job of Proxmox VE whose last run has failed. */
export interface FailedReplication {
  readonly id: string;
  readonly vmid: number;
  readonly target: string;
  /** The runs that have failed in a row. */
  readonly failures: number;
  readonly error: string;
  /** Null when no run has ever succeeded. */
  readonly lastSyncMs: number | null;
}

export interface Watchdog {
  readonly by: ArmedWatchdog['by'];
  readonly timeoutS: number;
  /** The ring may stand still for this long. */
  readonly mostRingS: number;
}

export interface ExaminedVm {
  readonly vmid: number;
  readonly needs: VmNeeds;
  readonly isQ35: boolean;
  readonly isWindows: boolean;
}

export interface Unchecked {
  /** The subject of the check: `disks`. */
  readonly check: string;
  readonly node: string;
  /** A clause. */
  readonly reason: string;
}

/** Null, here and below, stands for what the node did not tell. */
export interface Examination extends Pick<LinkEnd, 'name' | 'nodeId' | 'runsForS'> {
  readonly hasAgent: boolean;
  /** With our agent it has only the facts that the check-up has asked for. */
  readonly observation: Observation;
  /** Its clock minus that of the asker lies between these, in milliseconds. */
  readonly clock: { readonly leastMs: number; readonly mostMs: number } | null;
  /** By its clock, in milliseconds since 1970. */
  readonly nowMs: number;
  /** Both without a key that they hold. */
  readonly conf: string | null;
  readonly treeConf: string | null;
  readonly keyDigest: string | null;
  /** A clause for each setting that runs with another value than the file has. */
  readonly notRunning: readonly string[];
  /** The timeouts that the engine runs with, in milliseconds. */
  readonly timers: { readonly token: number; readonly consensus: number };
  /** The addresses of each name; empty for a name that does not resolve. */
  readonly resolved: ReadonlyMap<string, readonly string[]>;
  readonly interfaces: readonly NetworkInterface[];
  readonly paths: readonly PingedPath[];
  /** `mtu`: the size of packets that the engine has found. */
  readonly links: readonly (LinkEnd['links'][number] & { readonly connected: boolean; readonly mtu: number | null })[];
  readonly retransmits: readonly RetransmitCount[];
  readonly pauses: readonly Pause[];
  readonly disks: readonly (DiskFacts & { readonly totalBytes: number })[];
  /** How long the disk of the cluster's data takes for a write, and a sentence on how that was measured. */
  readonly diskWait: { readonly folder: string; readonly ms: number; readonly how: string } | null;
  /** A sentence on how a hanging /etc/pve showed; null when it answers. */
  readonly treeHang: string | null;
  /** Of the whole cluster. */
  readonly guests: number;
  /** The files of /etc/pve in which our services on it find a fault. `faults` are clauses. */
  readonly unreadable: readonly { readonly path: string; readonly faults: readonly string[] }[];
  /** The virtual machines of this node, and what it offers them. Only a node with our agent is asked. */
  readonly vms: readonly ExaminedVm[];
  readonly vmSupport: VmSupport | null;
  /** What datacenter.cfg says of migrations, or why that is wrong. */
  readonly migration: Result<MigrationSetting, string>;
  /** The line of sshd_config that forbids the forwarding which a live migration needs. */
  readonly noForwarding: string | null;
  readonly proxmox: ProxmoxFacts | null;
  /** Both are empty on other systems than Proxmox VE. */
  readonly backups: readonly BackupOutcome[];
  readonly failedReplication: readonly FailedReplication[];
  /** Each node with daemons of Ceph tells those of the whole cluster. */
  readonly cephFlags: readonly LeftFlag[];
  readonly pacemaker: PacemakerFacts | null;
  readonly runsSbd: boolean;
  readonly watchdog: Watchdog | null;
  /** Corosync counts only where it is the engine. */
  readonly versions: Pick<Versions, 'corosync' | 'kernel' | 'qemu'>;
  readonly unchecked: readonly Unchecked[];
}

export interface SilentNode {
  readonly name: string;
  readonly reason: string;
}

export interface ListedNode {
  readonly nodeId: number;
  readonly name: string;
  readonly addresses: readonly { readonly link: number; readonly address: string }[];
}

export interface CheckupFacts {
  readonly cluster: ClusterFacts;
  readonly members: readonly ListedNode[];
  readonly witness: {
    readonly host: string;
    readonly votes: number;
    readonly members: readonly { readonly nodeId: number; readonly client: string; readonly votes: boolean }[];
  } | null;
  /** The findings of the live view's rules. */
  readonly live: readonly Finding[];
  readonly examined: readonly Examination[];
  readonly silent: readonly SilentNode[];
}

export type CheckupRule = Rule<CheckupFacts>;

/** The live view has said this of the node already. */
export const isKnown = ({ live }: CheckupFacts, name: string, ...ids: readonly string[]): boolean =>
  live.some(({ id, nodes }) => ids.includes(id) && nodes.includes(name));

export const nameIn = ({ members }: CheckupFacts, id: number): string =>
  members.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;

/** `has` for one name, `have` for several. */
export const verbFor = (names: readonly unknown[], one: string, many: string): string =>
  names.length === 1 ? one : many;

export const seconds = (ms: number): string => `${Number((ms / 1000).toFixed(1))} s`;
