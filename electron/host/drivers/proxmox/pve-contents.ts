/** Reads the /etc/pve of a host before a join or a removal. Changes nothing. */
import { readScript } from '../../../../agent/os/read-script.ts';
import { defineFunctions, withValues } from '../../../../agent/core/shell-word.ts';
import { STANDALONE_SHELL } from '../../node-scripts/scripts.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';
import { OWN_KEYS } from './clean-up.ts';
import { formatFind } from './find-files.ts';
import { filesIn } from './guests.ts';
import { NAMING_FILES } from './leftovers.ts';

export interface PveContents {
  /** False when pve-cluster does not run. The other fields are then empty. */
  readonly isMounted: boolean;
  /** The paths of all files and directories below /etc/pve, except the locks. Those of directories end with a slash. */
  readonly paths: readonly string[];
  /** By path: user.cfg, ha/resources.cfg, the CA certificate, the files that may name a node, and each node's ssh_known_hosts. */
  readonly texts: ReadonlyMap<string, string>;
}

export interface HostState extends PveContents {
  readonly hasAuthkey: boolean;
  readonly isCorosyncMasked: boolean;
  /** The public keys of root and of sshd. */
  readonly publicKeys: string;
  readonly runningGuests: readonly number[];
}

interface GuestPath {
  /** Relative to /etc/pve. */
  readonly path: string;
  readonly node: string;
  readonly kind: 'vm' | 'container';
  readonly vmid: number;
}

export interface GuestFile extends GuestPath {
  readonly text: string;
  /** SHA-256. */
  readonly digest: string;
}

/** Each cluster has its own, and a former member keeps it. */
export const CA_FILE = 'pve-root-ca.pem';

const ASK_MS = 45_000;

const FIND_PATHS = formatFind(
  String.raw`. -mindepth 1 -path ./priv/lock -prune -o -type d -printf '%P/\n' -o -type f -printf '%P\n'`,
);

const READ_CONTENTS =
  defineFunctions({ list_paths: FIND_PATHS }) +
  withValues(readScript('read-contents.sh', import.meta.url), {
    ca_file: CA_FILE,
    naming_files: NAMING_FILES.join(' '),
  });

const READ_STATE = String.raw`printf '\fpublic keys\n'; ${OWN_KEYS}
[ ! -e /etc/corosync/authkey ] || printf '\fauthkey\n'
printf '\frunning\n'; list_running_guests
printf '\funit\n'; limited 10 systemctl is-enabled corosync 2>/dev/null`;

export async function readHostState(host: TrialHost): Promise<HostState> {
  const texts = filesIn(
    await host.shell(`${STANDALONE_SHELL}\n${READ_CONTENTS}\n${READ_STATE}\nprintf '\\fend\\n.'`, ASK_MS),
  );
  return {
    isMounted: texts.has('paths'),
    paths: (texts.get('paths') ?? '').split('\n').filter((path) => path !== ''),
    texts,
    hasAuthkey: texts.has('authkey'),
    isCorosyncMasked: texts.get('unit')?.trim() === 'masked',
    publicKeys: texts.get('public keys') ?? '',
    runningGuests: [...new Set(texts.get('running')?.match(/^\d+$/gm))].map(Number),
  };
}

/** The guests in the folders of all nodes, by VMID. A host that was renamed has two folders. */
export const listGuestPaths = ({ paths }: Pick<PveContents, 'paths'>): GuestPath[] =>
  paths
    .flatMap((path): GuestPath[] => {
      const [, node, type, id] = /^nodes\/([^/]+)\/(qemu-server|lxc|openvz)\/(\d+)\.conf$/.exec(path) ?? [];
      return node === undefined
        ? []
        : [{ path, node, kind: type === 'qemu-server' ? 'vm' : 'container', vmid: Number(id) }];
    })
    .sort((a, b) => a.vmid - b.vmid);

export const listGuests = (contents: Pick<PveContents, 'paths'>, node: string): number[] =>
  listGuestPaths(contents).flatMap((guest) => (guest.node === node ? guest.vmid : []));

/** The checksums come first, so a file that changes in between does not match its checksum later. */
const READ_FILES = String.raw`files=$(cat)
cd /etc/pve && printf 'start\n\fchecksums\n' && echo "$files" | limited 20 xargs -d '\n' sha256sum -- &&
  echo "$files" | limited 20 xargs -d '\n' awk 'FNR == 1 { printf "\f%s\n", FILENAME } { print }' && printf '\fend\n.'`;

/** The files must exist. Their paths are relative to /etc/pve. */
export async function readFiles<File extends { readonly path: string }>(
  host: TrialHost,
  files: readonly File[],
): Promise<(File & Pick<GuestFile, 'digest' | 'text'>)[]> {
  if (files.length === 0) return [];
  const texts = filesIn(await host.shell(READ_FILES, ASK_MS, files.map(({ path }) => `${path}\n`).join('')));
  const lines = texts.get('checksums')?.split('\n') ?? [];
  const digests = new Map(lines.map((line) => [line.slice(66), line.slice(0, 64)]));
  return files.map((file) => ({
    ...file,
    text: texts.get(file.path) ?? '',
    digest: digests.get(file.path) ?? '',
  }));
}

export const hasFolder = ({ paths }: Pick<PveContents, 'paths'>, node: string): boolean =>
  paths.includes(`nodes/${node}/`);
