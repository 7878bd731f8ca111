/** The interface between the calls of the page and the kinds of cluster. `pick-driver.ts` chooses the driver. */
import type { ConfiguredGuest } from '../../../agent/core/health/missing-workloads.ts';
import type { FailureForecast } from '../../../agent/core/health/forecast/effects.ts';
import type { Loss } from '../../../agent/core/health/forecast/membership.ts';
import type { ApplyHealth } from '../../../agent/core/health/baseline/compare.ts';
import type { Result } from '../../../agent/core/result.ts';
import type { FetchRuntime } from '../agent/bootstrap.ts';
import type { AgentClient } from '../agent/client.ts';
import type {
  BackendApi,
  ClusterMember,
  ClusterType,
  DriverTraits,
  FileHistory,
  GuestView,
  JoinAddresses,
  PlanAnswers,
  StopDetails,
  TerminalSize,
} from '../api.ts';
import type { ApplyChecks } from '../fleet/apply-checks.ts';
import type { Checkups } from '../fleet/checkups.ts';
import type { Diagnoses } from '../fleet/diagnoses.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { MovingHosts } from '../fleet/moving-hosts.ts';
import type { Operations } from '../operations.ts';
import type { RollingEdge } from '../rolling/app-led.ts';
import type { OpenedCommand } from '../ssh/command.ts';
import type { Terminal } from '../ssh/terminal.ts';
import type { AdoptedHistory } from '../task-log/adopted-history.ts';
import type { Creation, Design } from './creation/design.ts';

export interface DriverContext {
  readonly fleet: Fleet;
  readonly movingHosts: MovingHosts;
  readonly operations: Operations;
  readonly applyChecks: ApplyChecks;
  readonly checkups: Checkups;
  readonly diagnoses: Diagnoses;
  /** The applies on clusters whose nodes keep no record of them. */
  readonly history: AdoptedHistory;
  readonly bundleDirectory: string;
  readonly fetchRuntime?: FetchRuntime | undefined;
}

/** Drivers have no state: each method gets the context and the id of the cluster. */
export type Method<Args extends readonly unknown[], Value> = (
  context: DriverContext,
  clusterId: string,
  ...args: Args
) => Value;

type ArgsOf<Name extends keyof BackendApi> =
  Parameters<BackendApi[Name]> extends [string, ...infer Rest] ? Rest : never;
/** Answers the call of that name, which api.ts describes. */
export type Answers<Name extends keyof BackendApi> = Method<ArgsOf<Name>, ReturnType<BackendApi[Name]>>;
/** Starts the operation of that call, and returns its id. */
export type Starts<Name extends keyof BackendApi> = Method<ArgsOf<Name>, string | Promise<string>>;

export type JoinNodeIds = Readonly<Record<string, number>>;

export interface StandbyNode {
  readonly name: string;
  readonly nodeId: number;
  readonly hostId: string;
}

/** A command that passes on the bytes of VNC through its standard input and output. */
interface OpenedScreen {
  readonly command: OpenedCommand;
  readonly password: string | null;
}

/** Every cluster has these methods. */
interface DriverCore {
  readonly type: ClusterType;
  readonly traits: DriverTraits;
  /** Its hosts cannot send packets to each other. */
  readonly lacksNetworkTest?: true;

  readonly openConf: Answers<'openConf'>;
  readonly planConf: Answers<'planConf'>;
  readonly planApplyCommands: Answers<'planApplyCommands'>;
  readonly applyConf: Starts<'applyConf'>;
  readonly confirmConf: Answers<'confirmConf'>;
  readonly rollBackConf: Answers<'revertConf'>;
  /**
   * Compares the cluster with the baseline of the apply that waits for its confirmation, or of the last rollback until that was seen
   * to be complete, for at most an hour. Null when there is neither, or the apply has no baseline because an older release began it.
   */
  readonly applyHealth: (context: DriverContext, clusterId: string) => Promise<ApplyHealth | null>;
  readonly confHistory: Answers<'confHistory'>;
  readonly expectVotes: Method<[hostId: string, votes: number], Promise<void>>;

  /** Missing where all workloads belong to HA. */
  readonly configuredGuests?: Method<[], Promise<readonly ConfiguredGuest[]>>;

  readonly askBeforeStop: Method<[node: ClusterMember, alongWith: readonly number[]], Promise<StopDetails>>;
  readonly forecastFailure: Method<[loss: Loss], Promise<FailureForecast>>;
  readonly haState: Answers<'haState'>;
  /** HA migrates what it runs on the node to others, or uses the node again. Resolves when HA shows the result. */
  readonly standby: Method<[node: StandbyNode, begins: boolean], Promise<void>>;
}

/** A driver has a feature with all its methods, or omits it. Each is a row of `procedures.ts`, which gives the reason for an omission. */
export interface Features {
  /** Plans the first steps of a build, before there is a cluster. Changes nothing. */
  readonly creation: (context: DriverContext, design: Design) => Promise<Creation>;
  readonly join: {
    readonly preflightJoin: Answers<'preflightJoin'>;
    /** `nodeIds`: by host ID. Without one, the join chooses it. */
    readonly join: Method<
      [hostIds: readonly string[], answers?: PlanAnswers, addresses?: JoinAddresses, nodeIds?: JoinNodeIds],
      string | Promise<string>
    >;
    readonly takesOneHost?: true;
  };
  readonly removal: { readonly planRemoval: Answers<'planRemoval'>; readonly removeNodes: Starts<'removeNodes'> };
  readonly separation: {
    readonly planSeparation: Answers<'planSeparation'>;
    readonly separateNode: Starts<'separateNode'>;
  };
  readonly rename: { readonly planRename: Answers<'planRename'>; readonly renameNode: Starts<'renameNode'> };
  readonly leftovers: { readonly leftovers: Answers<'leftovers'>; readonly cleanUp: Starts<'cleanUp'> };
  readonly qdevice: {
    readonly planQDevice: Answers<'planQDevice'>;
    readonly addQDevice: Starts<'addQDevice'>;
    readonly planQDeviceRemoval: Answers<'planQDeviceRemoval'>;
    readonly removeQDevice: Starts<'removeQDevice'>;
  };
  readonly dissolution: { readonly dissolve: Starts<'dissolve'>; readonly dependents: Answers<'dependents'> };

  readonly liveChange: {
    readonly planLiveChange: Answers<'planLiveChange'>;
    readonly changeLive: Starts<'changeLive'>;
  };
  readonly addressChange: {
    readonly nodeInterfaces: Answers<'nodeInterfaces'>;
    readonly planAddressChange: Answers<'planAddressChange'>;
    readonly changeAddresses: Starts<'changeAddresses'>;
  };
  readonly engine: {
    readonly planMove: Answers<'planMove'>;
    readonly moveEngine: Starts<'moveEngine'>;
    readonly restartEngine: Starts<'restartEngine'>;
  };
  readonly agentUpgrade: {
    readonly planAgentUpgrade: Answers<'planAgentUpgrade'>;
    readonly upgradeAgents: Starts<'upgradeAgents'>;
  };
  /** A rolling update or reboot is led by the nodes, or by the app through `edge`. */
  readonly rolling: { readonly ledBy: 'nodes' } | { readonly ledBy: 'app'; readonly edge: Method<[], RollingEdge> };
  readonly shutdown: {
    /** node-scripts/shutdown.sh chooses its tools by it. */
    readonly kind: 'agent' | 'pacemaker' | 'proxmox';
    /** How HA of Proxmox VE is disarmed, or null without HA. The error says why it cannot be. */
    readonly planDisarm?: Method<[], Promise<Result<'proxmox' | 'proxmox-services' | null, string>>>;
  };

  /** This type of cluster offers failure drills. All types share the code in electron/host/drill, so there are no methods. */
  readonly drill: true;

  readonly firewall: {
    readonly program: 'agent' | 'pve-firewall';
    readonly firewall: Answers<'firewall'>;
    readonly applyFirewall: Starts<'applyFirewall'>;
    readonly confirmFirewall: Answers<'confirmFirewall'>;
    readonly rollBackFirewall: Answers<'rollBackFirewall'>;
    readonly reaches: Answers<'reaches'>;
  };
  readonly bridges: { readonly planBridge: Answers<'planBridge'>; readonly createBridge: Starts<'createBridge'> };

  readonly guests: {
    readonly guests: Answers<'guests'>;
    readonly guestDetails: Answers<'guestDetails'>;
    readonly guestBackups: Answers<'guestBackups'>;
    readonly changeGuests: Starts<'changeGuests'>;
  };
  readonly guestConsoles: {
    readonly openGuestConsole: Method<[guest: GuestView, size: TerminalSize], Promise<Terminal>>;
    readonly openGuestScreen: Method<[guest: GuestView], Promise<OpenedScreen>>;
  };
  /** With this feature, `changeGuests` also creates, changes, backs up, restores and destroys guests. */
  readonly guestEditing: { readonly guestMaterial: Answers<'guestMaterial'> };
  readonly backupJobs: {
    readonly backupJobs: Answers<'backupJobs'>;
    readonly changeBackupJob: Answers<'changeBackupJob'>;
  };

  readonly storage: { readonly storages: Answers<'storages'>; readonly storageContent: Answers<'storageContent'> };
  readonly storageEditing: {
    readonly proveShared: Answers<'proveShared'>;
    readonly changeStorage: Starts<'changeStorage'>;
  };

  readonly haControl: { readonly clearHaError: Answers<'clearHaError'>; readonly pauseHa: Answers<'pauseHa'> };
  readonly haSetup: {
    readonly planHa: Answers<'planHa'>;
    readonly fenceParameters: Answers<'fenceParameters'>;
    readonly addToHa: Starts<'addToHa'>;
    readonly removeFromHa: Starts<'removeFromHa'>;
    readonly setHaRule: Answers<'setHaRule'>;
  };
  /** Our agent sets up fencing as a part of `haSetup`. */
  readonly fencing: {
    readonly fencingNeeds: Answers<'fencingNeeds'>;
    readonly planFencing: Answers<'planFencing'>;
    readonly setUpFencing: Starts<'setUpFencing'>;
  };
}

interface GuestRecovery {
  /** Missing where HA does not freeze guests. */
  readonly recoverGuests?: Starts<'recoverGuests'>;
}

export type ClusterDriver = DriverCore & Partial<Features> & GuestRecovery;

/** The files of /etc/pve on one host, which need not be in a cluster. */
export type HostFiles = Pick<
  AgentClient,
  'listPage' | 'read' | 'writeFile' | 'removeFile' | 'renameFile' | 'makeFolder'
> & {
  fileHistory(path: string): Promise<FileHistory>;
};

export const NO_NODE_REACHABLE = 'No node of this cluster is reachable.';

export const noSuchNode = (cluster: string, nodeId: number): string => `${cluster} no longer has node ${nodeId}.`;
