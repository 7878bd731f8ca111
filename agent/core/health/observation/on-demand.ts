/** The facts that cost too much to observe all the time. A health check adds them to the observation. */
import type { CorosyncBuild } from '../../conf/builds.ts';
import type { MigrationSetting } from '../../conf/datacenter.ts';
import type { Result } from '../../result.ts';
import type { RetransmitCount } from '../cluster/retransmits.ts';
import type { NetworkEvidence } from '../link-causes/evidence.ts';
import type { DiskFacts } from '../node/facts.ts';
import type { Pause } from '../../tool-output/read-cmap.ts';
import type { VmNeeds, VmSupport } from '../../tool-output/vm-support.ts';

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

export interface VmFacts {
  readonly vmid: number;
  readonly needs: VmNeeds;
  readonly isQ35: boolean;
  readonly isWindows: boolean;
}

/** The values of these facts. A node is asked only for those that its type has. */
export interface OnDemandValues {
  /** Its clock minus that of the asker lies between these, in milliseconds. */
  readonly clockOffset: { readonly leastMs: number; readonly mostMs: number };
  /** The names of the nodelist. One that does not resolve has no addresses. */
  readonly lookups: readonly { readonly name: string; readonly addresses: readonly string[] }[];
  /** Those that have an address. */
  readonly interfaces: readonly NetworkInterface[];
  /** Read only while a link may be down. */
  readonly network: NetworkEvidence;
  readonly pings: readonly PingedPath[];
  /** Readings of Corosync's counter, a second apart: three, or fewer where these rule out a lasting loss. */
  readonly retransmits: readonly RetransmitCount[];
  /** The pauses in the log of the bundled engine, also those before its start `ageS` seconds ago. */
  readonly engineLog: { readonly pauses: readonly Pause[]; readonly ageS: number | null };
  /** A clause for each setting that runs with another value than the file has. Absent on Corosync 3, which is compared live. */
  readonly unloadedSettings: readonly string[];
  readonly disks: readonly (DiskFacts & { readonly totalBytes: number })[];
  /** How long the disk of the cluster's data takes for a write, and a sentence on how that was measured. */
  readonly diskWait: { readonly folder: string; readonly ms: number; readonly how: string };
  readonly programs: Pick<Versions, 'kernel' | 'qemu' | 'system'>;
  /** The update that the package lists offer. Asked only where corosync.conf is not ready for Corosync 3.2. */
  readonly pendingCorosync: CorosyncBuild;
  /** A sentence on how a hanging /etc/pve showed. Absent when it answers. */
  readonly treeHang: string;
  readonly treeSettings: {
    /** Of the whole cluster. */
    readonly guests: number;
    /** The migration setting in datacenter.cfg, or the reason why it is invalid. */
    readonly migration: Result<MigrationSetting, string>;
    /** The servers and networks of storage.cfg and ceph.conf. */
    readonly storages: readonly { readonly name: string; readonly address: string }[];
  };
  /** The files of /etc/pve that the services on this node read: those with errors, as clauses, and the VMs of our agent. */
  readonly treeFiles: {
    readonly faulty: readonly { readonly path: string; readonly faults: readonly string[] }[];
    readonly vms: readonly VmFacts[];
  };
  readonly vmSupport: VmSupport;
  /** The line of sshd_config that forbids the forwarding which a live migration needs. */
  readonly forwardingBan: string;
  readonly backups: readonly BackupOutcome[];
  readonly failedReplication: readonly FailedReplication[];
  /** Each node with daemons of Ceph tells those of the whole cluster. */
  readonly cephFlags: readonly LeftFlag[];
}
