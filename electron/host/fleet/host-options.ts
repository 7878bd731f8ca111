/** The options and events of a RemoteHost. */
import type { EventEntry, Step } from '../../../agent/rpc/api.ts';
import type { FetchRuntime } from '../agent/bootstrap.ts';
import type { HostAddress } from '../api.ts';
import type { NodeCapture } from '../read-host/capture-file.ts';
import type { HostReading } from '../read-host/host-reading.ts';
import type { ConnectOptions, openConnection } from '../ssh/connection.ts';
import type { Secrets } from '../ssh/credentials.ts';
import type { CommandListener } from '../ssh/observed-connection.ts';
import type { RememberedSecrets } from '../ssh/remembered-secrets.ts';

export interface RemoteHostEvents {
  /** The connection, the agent or the report has changed. */
  changed(): void;
  /** Only its measurements have changed. */
  measured(): void;
  /** An event reported by the agent. */
  event(entry: EventEntry): void;
  /** An event of the connection itself. */
  logged(severity: EventEntry['severity'], message: string): void;
  step(operation: string, step: Step): void;
  treeChanged(path: string): void;
  readonly sent?: CommandListener;
  /** The login has succeeded. */
  connected?(): void;
  /** A host without an agent was inspected. */
  inspected(facts: HostReading): void;
}

export interface RemoteHostOptions {
  readonly id: string;
  readonly entry: HostAddress;
  /** The node's name, where it is known before the first report. */
  readonly nodeName?: string;
  /** The known_hosts of the lab; null for hosts that are not in the lab. */
  readonly labKnownHosts: string | null;
  /** Reaches a host of the demo, in place of SSH. */
  readonly connectSimulated?: (() => ReturnType<typeof openConnection>) | undefined;
  readonly capture?: NodeCapture;
  readonly appKnownHosts: string;
  readonly clusterKeysFile?: string | undefined;
  readonly bundleDirectory: string;
  readonly fetchRuntime?: FetchRuntime | undefined;
  readonly remembered?: RememberedSecrets;
  readonly listed?: ConnectOptions['listed'];
  readonly shared?: ConnectOptions['shared'];
  /** Nobody looks at the window. */
  readonly isUnwatched: () => boolean;
  readonly events: RemoteHostEvents;
}

const CONNECT_WITHIN_MS = 10_000;
/** A lab node is on this machine, so one that is silent for 5 seconds has been stopped or cut off. */
const LAB_SSH_CONFIG = 'ServerAliveInterval 1\nServerAliveCountMax 4';

export function connectOptionsOf(
  { appKnownHosts, clusterKeysFile, labKnownHosts, listed, shared }: RemoteHostOptions,
  secrets: Secrets,
): ConnectOptions {
  const knownHostsFiles = clusterKeysFile === undefined ? [appKnownHosts] : [appKnownHosts, clusterKeysFile];
  // The user's SSH configuration and agent are not used for the lab.
  return labKnownHosts === null
    ? { knownHostsFiles, timeoutMs: CONNECT_WITHIN_MS, secrets: secrets.read, listed, shared }
    : { knownHostsFiles: [labKnownHosts], timeoutMs: CONNECT_WITHIN_MS, userConfig: LAB_SSH_CONFIG, agent: null };
}
