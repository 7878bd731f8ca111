/**
 * Finds out whether /etc/pve on this host belongs to Proxmox VE. Then the agent installs, mounts and writes nothing there.
 * One shell script collects the signs, so that the agent and the app (before it uploads anything) check a host alike.
 */
import { readScript } from './read-script.ts';
import { withValues } from '../core/shell-word.ts';
import { databaseOwner, FIRST_PAGE_BYTES } from './database-mark.ts';

/** Signs of Proxmox VE. Each is sufficient. */
export interface HostSigns {
  /** Installed packages, with their versions. */
  readonly packages: readonly string[];
  /** Paths of programs, units and lock files that only Proxmox VE has. */
  readonly files: readonly string[];
  /** Process ids of a running pmxcfs that is not this agent's. */
  readonly process: number | null;
  /** The file at the path of Proxmox VE's database was not made by an earlier version of this agent. */
  readonly database: boolean;
  /** The source of a FUSE mount at /etc/pve that is not this agent's. */
  readonly mount: string | null;
}

export interface ForeignSoftware {
  readonly owner: 'Proxmox VE' | 'other software';
  /** A description of each sign. */
  readonly found: readonly string[];
  /** Only its data was found: the software may have been removed. */
  readonly remainsOnly: boolean;
}

/** The source of this agent's mounts in /proc/self/mounts. */
export const MOUNT_SOURCE = 'ringmaster';

const MOUNT_POINT = '/etc/pve';
const FOLDER = '/var/lib/pve-cluster';
const FILES = [
  '/usr/bin/pmxcfs',
  '/lib/systemd/system/pve-cluster.service',
  '/etc/systemd/system/pve-cluster.service',
  `${FOLDER}/.pmxcfs.lockfile`,
];
const END = 'end of signs';

/**
 * Only reads, and not below /etc/pve, where a dead file system would hang. Ignores a pmxcfs in a container, which belongs
 * to the container.
 */
export const SIGNS_SCRIPT = withValues(readScript('foreign-software.sh', import.meta.url), {
  files: FILES.join(' '),
  mount_point: MOUNT_POINT,
  database_folder: FOLDER,
  first_page_bytes: FIRST_PAGE_BYTES,
  end_mark: END,
});

/** Null when the script did not finish. */
export function readSigns(output: string): HostSigns | null {
  const lines = output.split('\n');
  const end = lines.indexOf(END);
  if (end < 0) return null;
  const told = (kind: string): string[] =>
    lines.slice(0, end).flatMap((line) => (line.startsWith(`${kind} `) ? [line.slice(kind.length + 1).trim()] : []));
  const [first] = told('process');
  const sources = told('mount').map((line) => line.split(' ')[0] ?? '');
  return {
    packages: told('package').map((line) => line.split(' ').slice(0, 2).join(' ')),
    files: told('file'),
    process: first === undefined ? null : Number(first),
    // An empty file belongs to nobody.
    database: told('database').some((hex) => hex !== '' && databaseOwner(bytesOf(hex)) !== 'ours'),
    mount: sources.find((source) => source !== MOUNT_SOURCE) ?? null,
  };
}

const bytesOf = (hex: string): Uint8Array =>
  Uint8Array.from({ length: Math.floor(hex.length / 2) }, (_, at) =>
    Number.parseInt(hex.slice(at * 2, at * 2 + 2), 16),
  );

/** Null when the host does not belong to other software. */
export function foreignSoftware({ packages, files, process, database, mount }: HostSigns): ForeignSoftware | null {
  const proxmox = [
    ...packages.map((name) => `the package ${name} is installed`),
    ...files.map((path) => `${path} exists`),
    ...(process === null ? [] : [`its pmxcfs is running (process ${process})`]),
  ];
  const others = [
    ...(database ? [`${FOLDER}/config.db is not a Ringmaster database`] : []),
    ...(mount === null ? [] : [`another file system (${mount}) is mounted at ${MOUNT_POINT}`]),
  ];
  if (proxmox.length + others.length === 0) return null;
  const isThere =
    packages.length > 0 || process !== null || mount !== null || files.some((path) => !path.startsWith(FOLDER));
  return {
    owner: proxmox.length > 0 ? 'Proxmox VE' : 'other software',
    found: [...proxmox, ...others],
    remainsOnly: !isThere,
  };
}

/** Explains why nothing is installed on this host, and what can be done instead. */
export function refusal({ owner, found, remainsOnly }: ForeignSoftware): string {
  const removed = remainsOnly
    ? ` If that software is no longer used here, move ${FOLDER} elsewhere and try again.`
    : '';
  return (
    `This host is managed by ${owner}: ${found.join(', ')}. The Ringmaster agent does not install, mount or write anything on such a host. ` +
    'The Ringmaster app needs no agent there: it shows the cluster, edits corosync.conf, and adds and ' +
    `removes nodes through Proxmox VE’s own tools.${removed}`
  );
}
