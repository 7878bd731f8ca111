/** Types for the procedures that change the membership of a cluster: join, removal, QDevice, standby and separation. */
import type { NodeAddress } from '../../../agent/core/changes/addresses/node-network.ts';
import type { AddressChangeRequest } from '../../../agent/core/changes/addresses/plan-moves.ts';
import type { DependentAnswer } from '../../../agent/core/changes/dependents/change.ts';
import type {
  Check,
  LinkAddress,
  LivePlan,
  PlainChange,
  QDevicePlan as AgentQDevicePlan,
  RemovalPlan as AgentRemovalPlan,
} from '../../../agent/rpc/api.ts';
import type { StopDetails } from './health.ts';

export type ClusterTool = 'pvecm' | 'pcs' | 'crm';

export interface PlannedHostStep {
  readonly id: string;
  readonly title: string;
  /** The name of the host that the step runs on. */
  readonly where: string;
  /** The command as it will run, or the one that does the same by hand; null where there is none. */
  readonly command: string | null;
}

/** The procedure runs only when the administrator has agreed to this, for example to the installation of a package. */
export interface Confirmation {
  readonly id: string;
  /** The label of a check box. */
  readonly text: string;
}

export interface PasswordRequest {
  readonly id: string;
  readonly label: string;
  /** Says why the password is needed. */
  readonly hint: string;
}

export interface ProcedurePlan {
  /** Null when the cluster has none of these tools, and the app edits the files itself. */
  readonly tool: ClusterTool | null;
  /** The procedure does not start while one has failed. */
  readonly checks: readonly Check[];
  readonly steps: readonly PlannedHostStep[];
  /** Paragraphs on what will happen. */
  readonly notes?: readonly string[];
  /** A sentence for each thing that is lost or left behind. */
  readonly losses: readonly string[];
  /** The number of node failures that the cluster tolerates; null when that cannot be computed. */
  readonly tolerance: { readonly before: number; readonly after: number } | null;
  readonly confirmations: readonly Confirmation[];
  readonly passwords: readonly PasswordRequest[];
}

/** The administrator's answers to a plan. The passwords are kept in memory only, and reach a host on standard input. */
export interface PlanAnswers {
  /** The ids of the confirmations. */
  readonly confirmed: readonly string[];
  /** By the id of the request. */
  readonly passwords: Readonly<Record<string, string>>;
}

/** The addresses that the administrator has chosen for hosts that join, by host ID. The join chooses those on all other links. */
export type JoinAddresses = Readonly<Record<string, readonly { readonly link: number; readonly address: string }[]>>;

/** `procedure` is set on clusters without our agent. */
export interface RemovalPlan extends AgentRemovalPlan {
  readonly procedure?: ProcedurePlan;
}

/** `procedure` is set on clusters without our agent. */
export interface QDevicePlan extends AgentQDevicePlan {
  readonly procedure?: ProcedurePlan;
  /** The setup can start only with the output of the server. */
  readonly needsAnswer: boolean;
}

/**
 * A host of the app, or a server without SSH. `answer` is the output of the command that `requestQDevice` gives for it. It may be empty
 * if the nodes have kept certificates of that server. `drawn`: a corosync.conf whose other settings of the QDevice are copied.
 */
export type QDeviceServer = { readonly port?: number | undefined; readonly drawn?: string | undefined } & (
  | { readonly hostId: string }
  | { readonly address: string; readonly answer: string }
);

export type { AddressChangeRequest };

/** The choices that the dialog offers for one node. */
export interface NodeInterfaces {
  readonly nodeId: number;
  readonly name: string;
  /** The static IPv4 addresses. `link` is the Corosync link that uses one, and `gateway` the default gateway in its subnet. */
  readonly addresses: readonly (NodeAddress & { readonly link: number | null; readonly gateway: string | null })[];
  readonly freeNics: readonly string[];
}

/** A use of an old address that blocks the change is also a failed check. */
export interface AddressProcedure extends ProcedurePlan {
  readonly uses: readonly DependentAnswer[];
}

interface AddressCalls {
  /** Reads the network interfaces of all nodes. It fails if a node is offline, or if the app is not connected to it. */
  nodeInterfaces(clusterId: string): Promise<NodeInterfaces[]>;
  /** Rejects with the reason when the request cannot work. Changes nothing. */
  planAddressChange(clusterId: string, request: AddressChangeRequest): Promise<AddressProcedure>;
  /** Ends with the new addresses on all nodes, or with the old ones. The nodes see to that themselves if the app is gone. */
  changeAddresses(
    clusterId: string,
    request: AddressChangeRequest,
    answers?: PlanAnswers,
  ): Promise<{ operation: string }>;
}

/** Our agent's plan, or that of a cluster without it. */
export type RenamePlan =
  | { readonly live: LivePlan; readonly procedure?: undefined }
  | { readonly procedure: ProcedurePlan; readonly live?: undefined };

/** The checks before a join, and the node ID and addresses that each host would get. */
export interface JoinPreflight {
  readonly checks: readonly Check[];
  /** In the order of the hosts, with one address for each link. Empty when one of them cannot be added. */
  readonly places: readonly { readonly nodeId: number; readonly addresses: readonly LinkAddress[] }[];
  /** The reason why the hosts must join one at a time. Null if they can join in one all-or-nothing operation. */
  readonly apart: string | null;
  /** Set on clusters without our agent. */
  readonly procedure?: ProcedurePlan;
}

export interface MembershipCalls extends AddressCalls {
  /** Null for a cluster with our agent. Changes nothing. */
  planQDeviceRemoval(clusterId: string): Promise<ProcedurePlan | null>;
  /** Plans "Separate a Node Without Reinstalling" of pvecm(1). Changes nothing. */
  planSeparation(clusterId: string, nodeId: number): Promise<ProcedurePlan>;
  separateNode(clusterId: string, nodeId: number, answers?: PlanAnswers): Promise<{ operation: string }>;
  /** Changes nothing. */
  planRename(clusterId: string, nodeId: number, to: string): Promise<RenamePlan>;
  renameNode(clusterId: string, nodeId: number, to: string, answers?: PlanAnswers): Promise<{ operation: string }>;
  /**
   * Begins or ends the standby of a node: while it lasts the app gives no alarm when the node is down. High availability
   * of Proxmox VE or Pacemaker moves what it runs there to other nodes.
   */
  setStandby(clusterId: string, nodeId: number, begins: boolean): Promise<void>;
  /** Asks the nodes for everything that the page cannot know about stopping this node, and `alongWith` at the same time. Changes nothing. */
  askBeforeStop(clusterId: string, nodeId: number, alongWith?: readonly number[]): Promise<StopDetails>;
  /** Creates a key on one node, unless it has one. Resolves to the command for a QDevice server without SSH. */
  requestQDevice(clusterId: string): Promise<string>;
  /** Plans this server as the QDevice of the cluster, without changing anything. Rejects with the reason when it is impossible. */
  planQDevice(clusterId: string, server: QDeviceServer): Promise<QDevicePlan>;
  /** Has the nodes ask this server for its vote. If it is their QDevice already, they get new certificates. */
  addQDevice(clusterId: string, server: QDeviceServer, answers?: PlanAnswers): Promise<{ operation: string }>;
  removeQDevice(clusterId: string, answers?: PlanAnswers): Promise<{ operation: string }>;

  preflightJoin(clusterId: string, hostIds: readonly string[], addresses?: JoinAddresses): Promise<JoinPreflight>;
  join(
    clusterId: string,
    hostIds: readonly string[],
    answers?: PlanAnswers,
    addresses?: JoinAddresses,
  ): Promise<{ operation: string }>;
  /** Says what removing these nodes together would do. Changes nothing. */
  planRemoval(clusterId: string, nodeIds: readonly number[]): Promise<RemovalPlan | null>;
  /**
   * Removes nodes from their cluster with one change. One that is reachable leaves in order. `isOff`: the user says that they are
   * switched off; needed only when the cluster has no quorum without them and something still answers at their addresses.
   */
  removeNodes(
    clusterId: string,
    nodeIds: readonly number[],
    isOff: boolean,
    answers?: PlanAnswers,
  ): Promise<{ operation: string }>;
  /** Makes a host standalone that was removed from its cluster while it was powered off. */
  standAlone(hostId: string): Promise<{ operation: string }>;
  /** Dissolves the cluster, so that every node becomes a standalone host. */
  dissolve(clusterId: string): Promise<{ operation: string }>;
  /** Says what the change would do to guests, HA and the rest, or rejects with a refusal. Empty when no connected agent has this call. */
  dependents(clusterId: string, change: PlainChange): Promise<readonly DependentAnswer[]>;
}
