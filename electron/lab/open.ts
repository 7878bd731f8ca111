/** Opens, starts and removes a lab, for the app, the command line and the tests. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { rm, rmdir } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { until } from '../../agent/os/wait.ts';
import type { Lab, LabOptions, LabBackend } from './lab.ts';
import { startGuests } from './guests/start-guests.ts';
import { endPowerSwitch, equip, isEquipped } from './ha/equipment.ts';
import { lockPurpose, withLock } from './lock.ts';
import { endNode } from './namespace/boot.ts';
import { namespaceLab } from './namespace/namespace-lab.ts';
import { freeSubnet, labNamespaces, processesIn, removeNetwork, cutOff, healed } from './namespace/network.ts';
import { COROSYNC_PROGRAM, missingForNamespaces, whyNoNamespaces } from './namespace/requirements.ts';
import { killAllOf } from './processes.ts';
import { freeLoopback } from './free-network.ts';
import { processLab } from './process/process-lab.ts';
import { placeAgent, unpackRuntime } from './agent-files.ts';
import {
  claimDirectory,
  CONTENTS,
  labPaths,
  needNode,
  needState,
  plannedNodes,
  readState,
  writeState,
} from './state.ts';
import type { LabPaths, LabState, NodeState } from './state.ts';

/** An installed package has a built program (build/npm-package.ts). */
const DAEMON = `node-daemon${extname(import.meta.url)}`;
const POWER_SWITCH = `power-switch${extname(import.meta.url)}`;

export type Progress = (line: string) => void;

interface BringUpOptions extends LabOptions {
  /** dist/agent, written by build/agent-bundle.ts. Awaited only when the nodes are up. */
  readonly bundleDirectory: Promise<string> | string;
  /** Use processes on loopback even where namespaces are possible. */
  readonly rootless: boolean;
  /** Start the nodes without agent and cluster, for tests of the lab itself. */
  readonly bare?: boolean | undefined;
  /** Start three tiny guests, and add a shared storage and a fence device. That needs namespaces. */
  readonly guests?: boolean | undefined;
  /** Connect the nodes to a second network, which the cluster does not use. It applies only to a new lab with namespaces. */
  readonly secondNetwork?: boolean | undefined;
}

const backendOf = (state: LabState): LabBackend => (state.kind === 'namespaces' ? namespaceLab : processLab);

/** The lab in that directory; null when there is none. */
export async function openLab(directory: string): Promise<Lab | null> {
  const paths = labPaths(directory);
  return readState(paths) === null ? null : openedLab(paths);
}

/** Reads the state on every call, because the command line and the app may change the same lab. */
function openedLab(paths: LabPaths): Lab {
  const locked = <T>(purpose: string, work: (state: LabState) => Promise<T>): Promise<T> =>
    withLock(
      paths.id,
      purpose,
      () => undefined,
      () => work(needState(paths)),
    );
  const onEach = (
    verb: string,
    names: readonly string[],
    work: (state: LabState, node: NodeState) => Promise<void>,
  ): Promise<void> =>
    locked(`${verb} ${names.join(' ')}`, async (state) => {
      const nodes = names.map((name) => needNode(state, name));
      await allEnded(nodes.map((node) => work(state, node)));
    });
  const regroup = async (state: LabState, nodes: LabState['nodes']): Promise<void> => {
    const next = { ...state, nodes };
    await backendOf(state).partition(next);
    await writeState(paths, next);
  };
  return {
    async status() {
      // status.ts and form-cluster.ts are slow to load. They are imported on demand, so that commands such as `kill` start faster.
      const { statusOf } = await import('./status.ts');
      const state = needState(paths);
      return statusOf(paths, state, backendOf(state), (await lockPurpose(paths.id)) === 'up');
    },
    kill: (...names) => onEach('kill', names, (state, node) => backendOf(state).end(paths, node)),
    start: (...names) => onEach('start', names, (state, node) => backendOf(state).boot(paths, state, node)),
    cut: (names) =>
      locked('cut', async (state) => {
        const { whyNoCut } = backendOf(state);
        if (whyNoCut !== null) throw new Error(whyNoCut);
        if (names.length === 0) throw new Error('Specify the nodes to isolate.');
        for (const name of names) needNode(state, name);
        await regroup(state, cutOff(state.nodes, names));
      }),
    heal: () => locked('heal', (state) => regroup(state, healed(state.nodes))),
  };
}

/** The program to start so that the command runs in the node. Throws when the node is unknown or stopped. */
export function enterNode(
  directory: string,
  name: string,
  command: readonly string[],
): ReturnType<LabBackend['enter']> {
  const paths = labPaths(directory);
  const state = needState(paths);
  return backendOf(state).enter(paths, state, needNode(state, name), command);
}

/**
 * Starts a lab, or completes an existing one: creates what is missing, boots stopped nodes, forms the cluster, and
 * waits until every node is quorate. Rejects with what is missing.
 */
export async function bringUp(options: BringUpOptions, onProgress: Progress): Promise<Lab> {
  if (process.platform !== 'linux') throw new Error('The lab requires Linux.');
  // A failed build is reported when the bundle is needed.
  const bundle = Promise.resolve(options.bundleDirectory);
  bundle.catch(() => undefined);
  const kind = await chooseKind(options, onProgress);
  const paths = await claimDirectory(options.directory);
  const waits = (holder: string): void => onProgress(`waiting for ${holder}, which is using this lab`);
  return withLock(paths.id, 'up', waits, async () => {
    const state = await ensureState(paths, options, kind);
    onProgress(
      `${state.nodes.length} nodes in ${state.network}.0/24, ${state.kind === 'namespaces' ? 'as network namespaces' : 'as processes'}`,
    );
    if (options.guests === true || isEquipped(paths)) await ensureEquipment(paths, state, onProgress);
    const unpacking = options.bare === true ? null : bundle.then((directory) => unpackRuntime(paths, directory));
    const booting = bootAll(paths, state, onProgress);
    // Wait for both before failing, so that nothing still writes to the directory.
    await Promise.allSettled([unpacking, booting]);
    await booting;
    const runtime = await unpacking;
    if (runtime !== null)
      await allEnded(state.nodes.map(async ({ name }) => placeAgent(runtime, await bundle, paths.node(name))));
    if (options.bare !== true) {
      const [{ form }, { statusOf }] = await Promise.all([import('./form-cluster.ts'), import('./status.ts')]);
      await form({
        status: () => statusOf(paths, state, backendOf(state), true),
        freeHosts: state.nodes.filter((node) => node.free).map((node) => node.name),
        logsOf: (name) => join(paths.node(name), 'var/log/ringmaster'),
        bundleDirectory: await bundle,
        onProgress,
      });
    }
    if (options.guests === true) {
      await startGuests(options.nodes, (name, command) => enterNode(paths.directory, name, command), onProgress);
    }
    return openedLab(paths);
  });
}

/** A node mounts the equipment when it boots, so nodes that run without it are switched off. */
async function ensureEquipment(paths: LabPaths, state: LabState, onProgress: Progress): Promise<void> {
  const running = isEquipped(paths) ? [] : state.nodes.filter((node) => namespaceLab.isRunning(paths, node));
  if (running.length > 0) onProgress('restarting the nodes to add the shared storage and the fence device');
  await allEnded(running.map((node) => namespaceLab.end(paths, node)));
  await equipLab(paths);
}

/** Makes the shared storage and starts the fence device, unless it runs. */
export const equipLab = (paths: LabPaths): Promise<void> =>
  equip(paths, [process.execPath, join(import.meta.dirname, 'ha', POWER_SWITCH)]);

async function bootAll(paths: LabPaths, state: LabState, onProgress: Progress): Promise<void> {
  const backend = backendOf(state);
  await backend.prepare(paths, state);
  await allEnded(
    state.nodes.map(async (node) => {
      if (backend.isRunning(paths, node)) return;
      await backend.boot(paths, state, node);
      onProgress(`${node.name} has booted, SSH at ${node.address} port ${state.port}`);
    }),
  );
}

/** Rejects only when all are done: a lab that is taken down because one node failed would leave those that still boot. */
async function allEnded(jobs: readonly Promise<void>[]): Promise<void> {
  for (const job of await Promise.allSettled(jobs)) if (job.status === 'rejected') throw job.reason;
}

async function chooseKind(options: BringUpOptions, onProgress: Progress): Promise<LabState['kind']> {
  const had = readState(labPaths(options.directory));
  const wanted = options.rootless || process.getuid?.() !== 0 ? 'processes' : 'namespaces';
  if (options.engine === 'corosync') {
    if (wanted === 'processes') {
      throw new Error('A lab on Corosync needs namespaces: run it as root, without --rootless.');
    }
    if (!existsSync(COROSYNC_PROGRAM)) {
      throw new Error(
        'A lab on Corosync needs the Debian package corosync: apt-get install --no-install-recommends corosync',
      );
    }
  }
  let kind: LabState['kind'] = wanted;
  if (wanted === 'namespaces') {
    const missing = await missingForNamespaces();
    if (missing.length > 0) throw new Error(missing.join('\n'));
    const why = await whyNoNamespaces();
    if (why !== null) {
      onProgress(
        `Cannot create namespaces, even as root (${why}): the nodes will run as processes on loopback addresses instead.`,
      );
      kind = 'processes';
    }
  }
  if (options.guests === true && kind === 'processes')
    throw new Error('Guests require nodes that run in namespaces: run the lab as root, without --rootless.');
  if (had !== null && (had.kind !== kind || had.engine !== options.engine)) {
    throw new Error(
      `A lab that uses ${had.kind} and the ${had.engine} engine already exists in ${options.directory}. Take it down first, or specify another --dir.`,
    );
  }
  return kind;
}

async function ensureState(paths: LabPaths, options: BringUpOptions, kind: LabState['kind']): Promise<LabState> {
  const had = readState(paths);
  const hasSecondNetwork = had === null ? kind === 'namespaces' && options.secondNetwork : had.hasSecondNetwork;
  const write = async (network: string, port: number): Promise<LabState> => {
    const state: LabState = {
      version: 1,
      id: paths.id,
      kind,
      engine: options.engine,
      network,
      ...(hasSecondNetwork && { hasSecondNetwork }),
      port,
      daemon: [process.execPath, join(import.meta.dirname, 'process', DAEMON)],
      nodes: plannedNodes(had?.nodes ?? [], network, options),
    };
    await writeState(paths, state);
    return state;
  };
  if (had !== null) return write(had.network, had.port);
  if (kind === 'processes') {
    const { network, port } = await freeLoopback(paths.id);
    return write(network, port);
  }
  // Locked, so that two labs that start at the same time choose different networks.
  return withLock(
    'network',
    'up',
    () => undefined,
    async () => {
      const state = await write(await freeSubnet(paths.id), 22);
      await namespaceLab.prepare(paths, { ...state, nodes: [] });
      return state;
    },
  );
}

/**
 * Removes everything of the lab: processes, namespaces, files. Namespaces are found by names derived from the
 * directory, so this also cleans up after an interrupted start. False when there was nothing.
 */
export async function takeDown(directory: string, onProgress: Progress = () => undefined): Promise<boolean> {
  if (process.platform !== 'linux') return false;
  const paths = labPaths(directory);
  const waits = (holder: string): void => onProgress(`waiting for ${holder}, which is using this lab`);
  return withLock(paths.id, 'down', waits, async () => {
    // Throws for the lab of a newer version, which may have files and mounts that this one does not know.
    const state = readState(paths);
    const marked = existsSync(paths.mark);
    const asRoot = process.getuid?.() === 0;
    const namespaces = asRoot ? await labNamespaces(paths.id).catch(() => []) : [];
    if (!marked && namespaces.length === 0) return false;
    if (!asRoot && state?.kind === 'namespaces') {
      throw new Error(`The lab in ${paths.directory} was brought up by root; only root can take it down.`);
    }
    await endPowerSwitch(paths);
    for (const name of nodeDirectories(paths)) {
      await endNode(paths, name);
    }
    if (!(await killAllOf(`${paths.nodes}/`))) throw new Error('Processes of the lab did not exit.');
    for (const namespace of namespaces) await emptyNamespace(namespace);
    if (asRoot) await removeNetwork(paths.id);
    refuseMounts(paths);
    if (marked) await removeFiles(paths);
    return true;
  });
}

function nodeDirectories(paths: LabPaths): string[] {
  try {
    return readdirSync(paths.nodes);
  } catch {
    return [];
  }
}

/** Also kills processes that an interrupted command or a user started there. */
async function emptyNamespace(namespace: string): Promise<void> {
  const empty = await until(
    async () => {
      const found = await processesIn(namespace);
      for (const pid of found) {
        try {
          process.kill(pid, 'SIGKILL');
        } catch {
          // It has ended already.
        }
      }
      return found.length === 0;
    },
    10_000,
    50,
  );
  if (!empty) throw new Error(`Processes in ${namespace} did not exit: ${(await processesIn(namespace)).join(', ')}.`);
}

/**
 * Deleting files below a mount would delete the contents of that mount. The lab mounts nothing there; this is a
 * safeguard.
 */
function refuseMounts(paths: LabPaths): void {
  const mounted = readFileSync('/proc/self/mountinfo', 'utf8')
    .split('\n')
    .map((line) => line.split(' ')[4] ?? '')
    .filter((at) => at.startsWith(`${paths.directory}/`));
  if (mounted.length > 0) throw new Error(`Something is mounted at ${mounted.join(', ')}: unmount it, then try again.`);
}

async function removeFiles(paths: LabPaths): Promise<void> {
  // The mark is deleted last, so that an interrupted "down" can be repeated. An interrupted start may have left a "cp"
  // that still writes and ends by itself, hence the retries.
  const retries = { maxRetries: 10, retryDelay: 100 };
  for (const name of CONTENTS) await rm(join(paths.directory, name), { recursive: true, force: true, ...retries });
  await rmdir(paths.directory).catch(() => undefined);
}
