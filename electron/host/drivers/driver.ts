/** The interface between the calls of the page and the kinds of cluster. `pick-driver.ts` chooses the driver. */
import type { ApplyHealth } from '../../../agent/health/baseline/compare.ts';
import type { FetchRuntime } from '../agent/bootstrap.ts';
import type { AgentClient } from '../agent/client.ts';
import type {
  BackendApi,
  Capabilities,
  ClusterMember,
  FileHistory,
  GuestView,
  StopDetails,
  TerminalSize,
} from '../api.ts';
import type { ApplyChecks } from '../fleet/apply-checks.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { Operations } from '../operations.ts';
import type { RollingEdge } from '../rolling/app-led.ts';
import type { OpenedCommand } from '../ssh/command.ts';
import type { Terminal } from '../ssh/terminal.ts';
import type { AdoptedHistory } from '../task-log/adopted-history.ts';

export interface DriverContext {
  readonly fleet: Fleet;
  readonly operations: Operations;
  readonly applyChecks: ApplyChecks;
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
type Answers<Name extends keyof BackendApi> = Method<ArgsOf<Name>, ReturnType<BackendApi[Name]>>;
/** Starts the operation of that call, and returns its id. */
type Starts<Name extends keyof BackendApi> = Method<ArgsOf<Name>, string | Promise<string>>;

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

/** A method that the capabilities rule out throws a sentence for the user, before it touches a host. */
export interface ClusterDriver {
  readonly capabilities: Capabilities;

  readonly openConf: Answers<'openConf'>;
  readonly planConf: Answers<'planConf'>;
  readonly applyConf: Starts<'applyConf'>;
  readonly confirmConf: Answers<'confirmConf'>;
  readonly rollBackConf: Answers<'revertConf'>;
  /**
   * Compares the cluster with the baseline of the apply that waits for its confirmation, or of the last rollback until that was seen
   * to be complete, for at most an hour. Null when there is neither, or the apply has no baseline because an older release began it.
   */
  readonly applyHealth: (context: DriverContext, clusterId: string) => Promise<ApplyHealth | null>;
  readonly confHistory: Answers<'confHistory'>;
  readonly emergencyConf: Starts<'emergencyConf'>;
  readonly planLiveChange: Answers<'planLiveChange'>;
  readonly changeLive: Starts<'changeLive'>;

  readonly planMove: Answers<'planMove'>;
  readonly moveEngine: Starts<'moveEngine'>;
  readonly restartEngine: Starts<'restartEngine'>;
  readonly bringBack: Starts<'bringBack'>;
  readonly leftovers: Answers<'leftovers'>;
  readonly cleanUp: Starts<'cleanUp'>;
  readonly expectVotes: Method<[hostId: string, votes: number], Promise<void>>;

  readonly preflightJoin: Answers<'preflightJoin'>;
  readonly join: Starts<'join'>;
  readonly planRemoval: Answers<'planRemoval'>;
  readonly removeNodes: Starts<'removeNodes'>;
  readonly planSeparation: Answers<'planSeparation'>;
  readonly separateNode: Starts<'separateNode'>;
  readonly dissolve: Starts<'dissolve'>;
  readonly dependents: Answers<'dependents'>;
  readonly upgradeAgents: Starts<'upgradeAgents'>;
  readonly planWitness: Answers<'planWitness'>;
  readonly addWitness: Starts<'addWitness'>;
  readonly planQDeviceRemoval: Answers<'planQDeviceRemoval'>;
  readonly removeWitness: Starts<'removeWitness'>;
  readonly askBeforeStop: Method<[node: ClusterMember], Promise<StopDetails>>;

  readonly firewall: Answers<'firewall'>;
  readonly applyFirewall: Starts<'applyFirewall'>;
  readonly confirmFirewall: Answers<'confirmFirewall'>;
  readonly rollBackFirewall: Answers<'rollBackFirewall'>;
  readonly reaches: Answers<'reaches'>;

  readonly guests: Answers<'guests'>;
  readonly guestDetails: Answers<'guestDetails'>;
  readonly guestBackups: Answers<'guestBackups'>;
  readonly guestMaterial: Answers<'guestMaterial'>;
  readonly backupJobs: Answers<'backupJobs'>;
  readonly changeBackupJob: Answers<'changeBackupJob'>;
  readonly changeGuests: Starts<'changeGuests'>;
  readonly openGuestConsole: Method<[guest: GuestView, size: TerminalSize], Promise<Terminal>>;
  readonly openGuestScreen: Method<[guest: GuestView], Promise<OpenedScreen>>;

  readonly planBridge: Answers<'planBridge'>;
  readonly createBridge: Starts<'createBridge'>;
  readonly storages: Answers<'storages'>;
  readonly storageContent: Answers<'storageContent'>;
  readonly proveShared: Answers<'proveShared'>;
  readonly changeStorage: Starts<'changeStorage'>;

  readonly haState: Answers<'haState'>;
  readonly planHa: Answers<'planHa'>;
  readonly fenceParameters: Answers<'fenceParameters'>;
  readonly addToHa: Starts<'addToHa'>;
  readonly removeFromHa: Starts<'removeFromHa'>;
  readonly setHaRule: Answers<'setHaRule'>;
  readonly clearHaError: Answers<'clearHaError'>;
  readonly pauseHa: Answers<'pauseHa'>;
  /** HA migrates what it runs on the node to others, or uses the node again. Resolves when HA shows the result. */
  readonly standby: Method<[node: StandbyNode, begins: boolean], Promise<void>>;
  /** The app leads a rolling update or reboot through this. */
  readonly rollingEdge: Method<[], RollingEdge>;
}

/** The files of /etc/pve on one host, which need not be in a cluster. */
export type HostFiles = Pick<
  AgentClient,
  'listPage' | 'read' | 'writeFile' | 'removeFile' | 'renameFile' | 'makeFolder'
> & {
  fileHistory(path: string): Promise<FileHistory>;
};

/** A method that the driver does not have. `why` gets the name of the cluster. */
export const refused =
  (why: (cluster: string) => string): Method<[], never> =>
  ({ fleet }, clusterId) => {
    throw new Error(why(fleet.cluster(clusterId).name));
  };

export const nothingToCleanUp = (cluster: string): string =>
  `The app cleans up only after nodes of Proxmox VE, and ${cluster} has none.`;

export const NOT_STRANDED = 'This node is not stranded with an old corosync.conf now. Nothing was changed.';
export const NO_NODE_REACHABLE = 'No node of this cluster is reachable.';

export const noSuchNode = (cluster: string, nodeId: number): string => `${cluster} has no node ${nodeId} any more.`;
