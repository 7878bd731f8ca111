/**
 * The files of a lab: everything is in one directory. The names of its network namespaces are derived from the
 * directory, so that they can be found even when lab.json is lost.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import * as z from 'zod';
import { ENGINES } from '../../agent/core/conf/engines.ts';
import { offerOf } from '../../agent/core/conf/named-node.ts';

const nodeState = z.object({
  name: z.string().regex(/^(pve|spare)[0-9]{1,3}$/),
  /** A free host: `up` does not add it to the cluster. */
  free: z.boolean(),
  address: z.ipv4(),
  /** Nodes of different groups cannot reach each other. All nodes start in group 0. */
  group: z.int().min(0),
});

const VERSION = 1;

const labState = z.object({
  version: z.literal(VERSION),
  id: z.string().regex(/^[0-9a-f]{6}$/),
  kind: z.enum(['namespaces', 'processes']),
  engine: z.enum(ENGINES),
  /** The first three numbers of every node's address: `10.77.3`. */
  network: z.string().regex(/^[0-9]+\.[0-9]+\.[0-9]+$/),
  /** Every node has a second interface with an address, on which the user can add a link. Older labs lack this field. */
  hasSecondNetwork: z.boolean().optional(),
  /** Port of the SSH servers. */
  port: z.int().min(1).max(65535),
  /**
   * The command that runs a rootless node's main process; the app uses it to start nodes of a lab it did not create.
   */
  daemon: z.array(z.string()),
  nodes: z.array(nodeState),
});

export type LabState = Readonly<z.infer<typeof labState>>;
export type NodeState = Readonly<z.infer<typeof nodeState>>;

/** Marks a directory as a lab's. Written first, deleted last. */
const MARK = 'this-is-a-ringmaster-lab';
/** All entries that a lab creates in its directory. */
export const CONTENTS = ['nodes', 'equipment', 'runtimes', 'ssh', 'init.sh', 'lab.json', MARK] as const;

/**
 * Paths of Unix sockets are limited to 107 bytes (unix(7)). The longest one of a rootless node is
 * nodes/spare1/run/ringmaster/supervisor.sock below the lab's directory.
 */
const MAX_DIRECTORY_LENGTH = 58;

export interface LabPaths {
  readonly directory: string;
  /** Six hexadecimal digits derived from the directory. */
  readonly id: string;
  readonly state: string;
  readonly mark: string;
  readonly initScript: string;
  readonly clientKey: string;
  readonly knownHosts: string;
  readonly nodes: string;
  /** What the nodes of a lab with guests share: a storage and the fence device. */
  readonly equipment: string;
  /** The agent's runtimes, linked into the nodes. */
  readonly runtimes: string;
  /** The node's private files; on a rootless node its RINGMASTER_ROOT. */
  node(name: string): string;
}

/** The directory unless `--dir` is given. */
export function defaultDirectory(): string {
  if (process.getuid?.() === 0) return '/var/lib/ringmaster-lab';
  const data = process.env['XDG_DATA_HOME'];
  return join(data === undefined || data === '' ? join(homedir(), '.local', 'share') : data, 'ringmaster', 'lab');
}

/** Resolves symbolic links, so that every path to the same directory gives the same lab. */
export function labPaths(directory: string): LabPaths {
  let whole = resolve(directory);
  try {
    whole = realpathSync(whole);
  } catch {
    // It does not exist yet.
  }
  const nodes = join(whole, 'nodes');
  return {
    directory: whole,
    id: createHash('sha256').update(whole).digest('hex').slice(0, 6),
    state: join(whole, 'lab.json'),
    mark: join(whole, MARK),
    initScript: join(whole, 'init.sh'),
    clientKey: join(whole, 'ssh', 'id_ed25519'),
    knownHosts: join(whole, 'ssh', 'known_hosts'),
    nodes,
    equipment: join(whole, 'equipment'),
    runtimes: join(whole, 'runtimes'),
    node: (name) => join(nodes, name),
  };
}

/**
 * Creates the directory and marks it as a lab's. Rejects when it holds anything else, because `down` deletes its
 * contents. Resolves to the paths: the real path is known only once the directory exists.
 */
export async function claimDirectory(directory: string): Promise<LabPaths> {
  await mkdir(resolve(directory), { recursive: true, mode: 0o700 });
  const paths = labPaths(directory);
  if (existsSync(paths.mark)) return paths;
  if (readdirSync(paths.directory).length > 0) {
    throw new Error(
      `${paths.directory} is not empty and does not contain a lab. Specify an empty directory with --dir.`,
    );
  }
  if (paths.directory.length > MAX_DIRECTORY_LENGTH) {
    throw new Error(
      `The path ${paths.directory} is too long: the lab directory is limited to ${MAX_DIRECTORY_LENGTH} characters, ` +
        'because socket paths are limited to 107 characters.',
    );
  }
  await writeFile(paths.mark, 'Made by "npm run lab -- up"; "npm run lab -- down" removes it.\n');
  return paths;
}

/** Thrown for a lab that a newer version has made, because only that version knows all parts of it. */
export class NewerLab extends Error {
  override readonly name = 'NewerLab';
}

/** Null when no lab is there, or when its file is damaged. Throws NewerLab for the lab of a newer version. */
export function readState(paths: LabPaths): LabState | null {
  let found: unknown;
  try {
    found = JSON.parse(readFileSync(paths.state, 'utf8'));
  } catch {
    return null;
  }
  const { version } = z.object({ version: z.number() }).safeParse(found).data ?? { version: 0 };
  if (version > VERSION) {
    throw new NewerLab(
      `The lab in ${paths.directory} has format ${version}, and this version of Ringmaster reads format ${VERSION}. ` +
        'Remove the lab with the newer version, or specify another directory with --dir.',
    );
  }
  return labState.safeParse(found).data ?? null;
}

export async function writeState(paths: LabPaths, state: LabState): Promise<void> {
  const partial = `${paths.state}.${process.pid}`;
  await writeFile(partial, `${JSON.stringify(labState.parse(state), null, 2)}\n`, { mode: 0o600 });
  await rename(partial, paths.state);
}

/** The state of an existing lab. Throws when there is none. */
export function needState(paths: LabPaths): LabState {
  const state = readState(paths);
  if (state === null) throw new Error(`No lab is running in ${paths.directory}. Start one with "npm run lab -- up".`);
  return state;
}

/** The node of that name. Throws with the existing names. */
export function needNode(state: LabState, name: string): NodeState {
  const found = state.nodes.find((node) => node.name === name);
  if (found !== undefined) return found;
  const names = state.nodes.map((node) => node.name);
  throw new Error(`There is no node ${name} in this lab. ${offerOf(names, name)}`);
}

/**
 * The existing nodes, and new ones up to `nodes` members and `free` hosts. Members get the addresses .1, .2, ...; free
 * hosts .101, .102, ...; this machine has .254.
 */
export function plannedNodes(
  had: readonly NodeState[],
  network: string,
  counts: { readonly nodes: number; readonly free: number },
): NodeState[] {
  const wanted: NodeState[] = [];
  const add = (name: string, last: number, free: boolean): void => {
    wanted.push(had.find((node) => node.name === name) ?? { name, free, address: `${network}.${last}`, group: 0 });
  };
  for (let number = 1; number <= counts.nodes; number++) add(`pve${number}`, number, false);
  for (let number = 1; number <= counts.free; number++) add(`spare${number}`, 100 + number, true);
  return [...wanted, ...had.filter((node) => !wanted.includes(node))].toSorted(
    (a, b) => Number(a.address.split('.')[3]) - Number(b.address.split('.')[3]),
  );
}
