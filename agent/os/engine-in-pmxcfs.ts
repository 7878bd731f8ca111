/** The bundled engine runs in pmxcfs, which starts it with the tree, and stops and restarts it when it is asked to. */
import { statSync } from 'node:fs';
import type { NodeLayout } from './layout.ts';
import { connectSocket, type SocketClient } from './socket-client.ts';
import type { ServiceState } from './supervisor-control.ts';

export type ServiceVerb = 'start' | 'stop' | 'restart';

/** A part of the calls on the control socket of pmxcfs. */
export interface EngineInPmxcfs {
  /** Null in local mode, and where the node uses Corosync. */
  engineState(): ServiceState | null;
  /** Does nothing where `engineState` is null. Resolves when the node has left the ring, or tries to join it. */
  changeEngine(verb: ServiceVerb): Promise<void>;
}

/** In local mode. */
export const NO_ENGINE: EngineInPmxcfs = { engineState: () => null, changeEngine: () => Promise.resolve() };

/** The state of the engine while pmxcfs does not run, or is starting. */
export const WITHOUT_PMXCFS: ServiceState = {
  name: 'engine',
  state: 'stopped',
  pid: null,
  restarts: 0,
  reason: 'the cluster engine runs inside pmxcfs while the node is in a cluster',
};
/** The state of the engine while pmxcfs runs and does not answer. */
export const SILENT_PMXCFS: ServiceState = {
  name: 'engine',
  state: 'failed',
  pid: null,
  restarts: 0,
  reason: 'the cluster engine runs inside pmxcfs, which is not responding',
};

/** pmxcfs answers at once, also on a busy machine, unless it stands still. */
const ANSWER_MS = 2_000;
/** The engine may take long to leave its ring. */
const CHANGE_MS = 60_000;

/** Null while pmxcfs does not run. */
async function ask<T>(
  { fileSystemSocket }: NodeLayout,
  withinMs: number,
  call: (pmxcfs: SocketClient<EngineInPmxcfs>['remote']) => Promise<T>,
): Promise<T | null> {
  using client = await connectSocket<EngineInPmxcfs>(fileSystemSocket, {}, withinMs).catch(() => null);
  return client === null ? null : await call(client.remote);
}

/** Never rejects. */
export const engineState = async (layout: NodeLayout): Promise<ServiceState> => {
  try {
    return (await ask(layout, ANSWER_MS, (pmxcfs) => pmxcfs.engineState())) ?? WITHOUT_PMXCFS;
  } catch {
    return SILENT_PMXCFS;
  }
};

/** There is nothing to do while pmxcfs does not run: the engine starts with it. */
export const changeEngine = async (layout: NodeLayout, verb: ServiceVerb): Promise<void> =>
  void (await ask(layout, CHANGE_MS, (pmxcfs) => pmxcfs.changeEngine(verb)));

/**
 * When pmxcfs last had a turn, in milliseconds since 1970: once a second it renews the time of its socket. Null when it was
 * never started.
 */
export const lastTurnOfPmxcfs = ({ fileSystemSocket }: Pick<NodeLayout, 'fileSystemSocket'>): number | null =>
  statSync(fileSystemSocket, { throwIfNoEntry: false })?.mtimeMs ?? null;
