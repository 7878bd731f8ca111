/** Types for hosts on the page: connection, agent, and clusters that run without our agent. */
import type { UpgradePlan } from '../../../agent/core/agent-upgrade/plan.ts';
import type { DependentAnswer } from '../../../agent/core/changes/dependents/change.ts';
import type { VersionGap } from '../../../agent/core/agent-version.ts';
import type { StrayRole } from '../../../agent/core/health/cluster/identify.ts';
import type { BridgePlan, BridgeRequest, NodeReport } from '../../../agent/rpc/api.ts';
import type { ForeignSoftware } from '../../../agent/os/foreign-software.ts';
import type { AdoptedManager } from '../../../agent/core/health/observation/versions.ts';
import type { ClusterTool } from './membership.ts';

export interface KnownKey {
  readonly keyType: string;
  readonly fingerprint: string;
}

/** How to reach a host. Stored in the settings file, so it never holds a secret. */
export interface HostAddress {
  /** The name that the user typed; empty when the host goes by the name of its node. A HostView has the name to show. */
  readonly name: string;
  readonly address: string;
  readonly port: number;
  readonly user: string;
  /** Path of a private key, or null for the SSH agent and the default keys. */
  readonly identityFile: string | null;
  /** Jump hosts, the nearest first: `[user@]host[:port]`, separated by commas. Without it ~/.ssh/config decides. */
  readonly jump?: string | undefined;
}

/** A host that ~/.ssh/config names. */
export interface ConfiguredHost extends HostAddress {
  /** The account, the address and the way there, or why the app cannot reach it. */
  readonly leadsTo: string;
}

/** A secret that works again at the next login. */
export interface LastingQuestion {
  /** To log in, to unlock a private key, or to become root by sudo. */
  readonly kind: 'password' | 'passphrase' | 'sudo';
  /** The account, `admin@10.0.0.5` (`admin@[10.0.0.5]:2222` on another port), or the path of the key. */
  readonly target: string;
}

/** The secret that is needed. A jump host and the host behind it ask separately. */
export type SecretQuestion =
  | LastingQuestion
  /** A question in the server's own words, mostly for a one-time code. `echo`: the answer may be shown while it is typed. */
  | { readonly kind: 'code'; readonly target: string; readonly prompt: string; readonly echo: boolean };

/** A login that is under way, or waits for the user. */
export type LoginState =
  /** `hardwareKey`: the name of the key that waits for a touch. */
  | { readonly kind: 'connecting'; readonly hardwareKey?: string }
  /** A secret is missing or wrong. */
  | { readonly kind: 'needs-credentials'; readonly question: SecretQuestion; readonly reason: string };

/** The reason why sudo does not work for an account that can log in. */
export type SudoRefusal = 'no-sudo' | 'not-allowed' | 'needs-terminal' | 'failed';

export type ConnectionState =
  | LoginState
  /** `sudo`: commands run as root through sudo. `isMonitoring`: the login has a monitoring key, and runs no commands. */
  | { readonly kind: 'connected'; readonly sudo?: boolean; readonly isMonitoring?: true }
  /** No answer, or not from an SSH server. */
  | {
      readonly kind: 'unreachable';
      readonly reason: string;
      readonly sinceMs: number;
      /** The host is up, but its SSH server does not run. */
      readonly refused?: true;
    }
  /** First connection: the user must verify this key. `server` is the host that presents it, which may be a jump host. */
  | {
      readonly kind: 'unknown-key';
      readonly server: string;
      readonly keyType: string;
      readonly fingerprint: string;
      /** Why a host certificate or an SSH setting has not made the key trusted. */
      readonly note?: string;
    }
  /** known_hosts has another key. */
  | {
      readonly kind: 'changed-key';
      readonly server: string;
      readonly keyType: string;
      readonly fingerprint: string;
      readonly knownHostsLine: string;
      /** The key on that line. Missing when the presented key is revoked, and so cannot be trusted. */
      readonly knownKey?: KnownKey;
      readonly note?: string;
    }
  /**
   * The server accepts none of the offered keys, and no passwords. `attended`: the account, when its login needs the user and is
   * therefore not repeated unasked.
   */
  | { readonly kind: 'login-refused'; readonly reason: string; readonly attended?: string }
  /** The user can log in but cannot become root. */
  | { readonly kind: 'sudo-refused'; readonly why: SudoRefusal; readonly reason: string };

export type AgentState =
  | { readonly kind: 'unknown' }
  | { readonly kind: 'absent' }
  /** `fraction` is from 0 to 1. */
  | { readonly kind: 'installing'; readonly doing: string; readonly fraction: number }
  /** `upgrade`: the version that this app would install in its place; missing when there is none. `gap`: it is of another release. */
  | { readonly kind: 'running'; readonly version: string; readonly upgrade?: string; readonly gap?: VersionGap }
  | { readonly kind: 'failed'; readonly reason: string }
  /** The app ignores the agent's reports, because they are larger than any real cluster's. */
  | { readonly kind: 'refused'; readonly reason: string };

export interface AgentUpgradePlan extends Pick<UpgradePlan, 'needsConsent' | 'sentences'> {
  /** Empty when no agent can be asked. */
  readonly dependents: readonly DependentAnswer[];
}

export type { AdoptedManager };

/** A link between two nodes as Corosync on one of them measures it. */
interface AdoptedLink {
  readonly link: number;
  readonly peer: number;
  readonly connected: boolean;
  /** Microseconds; null before the first measurement. */
  readonly latencyUs: number | null;
  readonly latencyMaxUs: number | null;
  /** Payload bytes per packet; null while unknown. */
  readonly mtu: number | null;
  /** How often it went down since Corosync started on the node. */
  readonly downs: number;
  readonly sendErrors?: number;
}

/** A host with Corosync but without our agent, read over SSH. */
export interface AdoptedNode {
  readonly manager: AdoptedManager;
  /** Version of Corosync; null when unknown. */
  readonly corosync: string | null;
  /** Installed software such as Proxmox VE and Pacemaker, with versions. */
  readonly programs: readonly { readonly name: string; readonly version: string }[];
  readonly running: boolean;
  readonly links: readonly AdoptedLink[];
  readonly statistics: {
    readonly tokenLost: number;
    readonly messagesSent: number;
    readonly messagesReceived: number;
    readonly retransmits: number;
    readonly ringsFormed: number;
  } | null;
  /** One sentence for each fact that could not be read. */
  readonly gaps: readonly string[];
}

/** A cluster without our agent. */
export interface AdoptedCluster {
  readonly manager: AdoptedManager;
  /** The tool that manages its membership. Missing or null when it has none. */
  readonly tool?: ClusterTool | null;
  /** `Corosync 3.1.7`, or with mixed versions the lowest and the highest. */
  readonly versions: string;
  /** The dialect of its corosync.conf. */
  readonly dialect: 'corosync3' | 'corosync2';
  /** Changes with the content of corosync.conf on any node. pcs and crmsh edit the file without a config_version. */
  readonly confDigest?: string;
  /** Changes when a guest of Proxmox VE starts or stops on a connected node. */
  readonly guestsDigest?: string;
  /** Why the app changes nothing on this cluster, and what to use instead. Missing when it can be changed. */
  readonly readOnly?: string;
  /**
   * Nodes of the cluster that are not in the host list. The user can add them; they are never connected to
   * automatically.
   */
  readonly offers: readonly { readonly nodeId: number; readonly name: string; readonly address: string }[];
}

/** A node's report without what it says of its whole cluster, as each of its nodes does: that is in ClusterView, once. */
export type ShownReport = Omit<NodeReport, 'engine' | 'findings' | 'guests'>;

export interface HostView {
  readonly id: string;
  readonly host: HostAddress;
  /** The name that the user typed for it; missing when it goes by its node's name. */
  readonly typedName?: string;
  readonly connection: ConnectionState;
  /** A second login that needs the user, beside the open connection: it confirms new firewall rules. */
  readonly newLogin?: LoginState;
  readonly agent: AgentState;
  /** The agent's last report. It stays here when the connection is lost. */
  readonly report: ShownReport | null;
  readonly clusterId: string | null;
  /** The cluster has removed it from its nodelist, but the host still has its old configuration. */
  readonly leftCluster: boolean;
  /** It has the name and the cluster files of this node, which runs on another host. */
  readonly cloneOf?: string;
  /** A cluster without our agent lists it as a node, although it is wiped, standalone or in another cluster. */
  readonly listedIn?: { readonly clusterId: string; readonly role: StrayRole };
  /** Set when Corosync is installed there without our agent. */
  readonly adopted: AdoptedNode | null;
  /** corosync-qnetd is installed there. Only a host without our agent tells. */
  readonly hasQnetd?: true;
  /** Software that manages the host, such as Proxmox VE. Our agent is never installed beside it. */
  readonly foreign: ForeignSoftware | null;
  /** Its /etc/pve is reached over SSH: nobody tells of changes there, and no history is kept. */
  readonly filesOverSsh?: boolean;
  /** It is a node of the lab on this machine. */
  readonly lab: boolean;
  /** It is a node of the demo, which counts as a lab. */
  readonly simulated?: true;
  /** The system's keychain holds secrets of this host. */
  readonly remembers?: boolean;
}

// Types for the nodes of a cluster that are not in the list of hosts.

/** The host key that a node presents, held against the keys that its cluster knows. */
export type OfferedKey =
  /** `source`: the file on the first node, with the line. */
  | { readonly kind: 'confirmed'; readonly fingerprint: string; readonly source: string }
  /** The cluster knows another key. Such a node is not added. */
  | { readonly kind: 'differs'; readonly fingerprint: string; readonly source: string }
  /** The cluster knows no key of this node, so the user's own known_hosts or the user decides. */
  | { readonly kind: 'unknown'; readonly fingerprint: string }
  | { readonly kind: 'unreachable'; readonly reason: string };

export interface OfferedNode {
  readonly nodeId: number;
  readonly name: string;
  readonly address: string;
  /** The account and the address, as `root@10.0.0.2`. */
  readonly login: string;
  /** The first node is its jump host. */
  readonly isThroughFirst: boolean;
  readonly key: OfferedKey;
}

export interface OtherNodes {
  /** The host whose login the others get. */
  readonly first: { readonly hostId: string; readonly name: string };
  readonly nodes: readonly OfferedNode[];
}

export interface OtherNodesCalls {
  /** Finds a way to each node of the cluster that is no host yet, and reads its host key. Logs in to none of them. */
  offerOtherNodes(clusterId: string): Promise<OtherNodes>;
  /** Adds these nodes as they were last offered. Adds none when the key of one differs from the cluster's. */
  addOtherNodes(clusterId: string, nodeIds: readonly number[]): Promise<void>;
}

export type { BridgePlan, BridgeRequest, NodeBridgePlan } from '../../../agent/rpc/api.ts';

/** The bridge for guests. */
export interface BridgeCalls {
  /** Says for each node what the bridge would take, and changes nothing. */
  planBridge(clusterId: string, request: BridgeRequest): Promise<BridgePlan>;
  /** Makes the bridge on one node after the other. A node that is not reached afterwards rolls back. */
  createBridge(clusterId: string, request: BridgeRequest): Promise<{ operation: string }>;
}

export interface HostCalls {
  /** With `isReadOnly`, the host and its cluster are in read-only mode from the first login. */
  addHost(host: HostAddress, isReadOnly?: boolean): Promise<{ id: string }>;
  /** The hosts in ~/.ssh/config, for import. */
  configuredHosts(): Promise<ConfiguredHost[]>;
  /** Changes a host's display name and connection settings, without moving it in the host list. */
  changeHost(id: string, host: HostAddress): Promise<void>;
  removeHost(id: string): Promise<void>;
  reconnect(id: string): Promise<void>;
  /** Stores the verified key in known_hosts and connects. */
  approveKey(id: string, fingerprint: string): Promise<void>;
  /**
   * Replaces the changed key of a host in the app's known_hosts by the verified one, and connects. `backup` is the path of the
   * former file. It is null when the old key is recorded elsewhere, for example in ~/.ssh/known_hosts, which the app never changes.
   */
  replaceKey(id: string, fingerprint: string): Promise<{ backup: string | null }>;
  /**
   * Answers the question in the host's connection state. The secret is kept in memory, and with `remember` in the system's
   * keychain. A one-time code is sent once, and is not kept.
   */
  giveSecret(id: string, question: SecretQuestion, secret: string, remember: boolean): Promise<void>;
  /** Removes the secrets of a host from the system's keychain. */
  forgetSecrets(id: string): Promise<void>;

  installAgent(hostId: string): Promise<{ operation: string }>;
  uninstallAgent(hostId: string): Promise<{ operation: string }>;
  /** Says how `upgradeAgents` would proceed, and changes nothing. Rejects with the reason when it would be refused. */
  planAgentUpgrade(clusterId: string): Promise<AgentUpgradePlan>;
  /** Upgrades the agents of a cluster to the version of this app. `allowsQuorumLoss`: the answer to `needsConsent` of the plan. */
  upgradeAgents(clusterId: string, allowsQuorumLoss?: boolean): Promise<{ operation: string }>;
}
