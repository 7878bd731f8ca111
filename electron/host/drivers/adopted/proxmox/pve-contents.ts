/** Reads the /etc/pve of a host before a join or a removal. Changes nothing. */
import type { TrialHost } from '../trial/trial-host.ts';
import { OWN_KEYS } from './clean-up.ts';
import { filesIn } from './guests.ts';
import { NAMING_FILES } from './leftovers.ts';

export interface PveContents {
  /** False when pve-cluster does not run. The other fields are then empty. */
  readonly isMounted: boolean;
  /** The paths of all files and directories below /etc/pve. Those of directories end with a slash. */
  readonly paths: readonly string[];
  /** The texts of user.cfg, of the files that may name a node, and of each node's ssh_known_hosts, by their paths. */
  readonly texts: ReadonlyMap<string, string>;
}

export interface HostState extends PveContents {
  readonly hasAuthkey: boolean;
  readonly isCorosyncMasked: boolean;
  /** The public keys of root and of sshd. */
  readonly publicKeys: string;
}

const ASK_MS = 45_000;

const READ_CONTENTS = String.raw`echo start
if limited 5 test -e /etc/pve/.members && cd /etc/pve; then
  printf '\fpaths\n' && limited 20 find . -mindepth 1 -type d -printf '%P/\n' -o -type f -printf '%P\n' || exit
  for file in user.cfg ${NAMING_FILES.join(' ')} nodes/*/ssh_known_hosts; do
    [ ! -f "$file" ] || { printf '\f%s\n' "$file" && limited 5 cat "$file"; } || exit
  done
fi`;

const READ_STATE = String.raw`printf '\fpublic keys\n'; ${OWN_KEYS}
[ ! -e /etc/corosync/authkey ] || printf '\fauthkey\n'
printf '\funit\n'; limited 10 systemctl is-enabled corosync 2>/dev/null`;

export async function readHostState(host: TrialHost): Promise<HostState> {
  const texts = filesIn(await host.shell(`${READ_CONTENTS}\n${READ_STATE}\nprintf '\\fend\\n.'`, ASK_MS));
  return {
    isMounted: texts.has('paths'),
    paths: (texts.get('paths') ?? '').split('\n').filter((path) => path !== ''),
    texts,
    hasAuthkey: texts.has('authkey'),
    isCorosyncMasked: texts.get('unit')?.trim() === 'masked',
    publicKeys: texts.get('public keys') ?? '',
  };
}

/** The IDs of the guests in the folders of all nodes, or of one. A host that was renamed has two folders. */
export const listGuests = ({ paths }: Pick<PveContents, 'paths'>, node?: string): number[] =>
  paths
    .flatMap((path) => {
      const [, owner, id] = /^nodes\/([^/]+)\/(?:qemu-server|lxc|openvz)\/(\d+)\.conf$/.exec(path) ?? [];
      return id === undefined || (node ?? owner) !== owner ? [] : Number(id);
    })
    .sort((a, b) => a - b);

export const hasFolder = ({ paths }: Pick<PveContents, 'paths'>, node: string): boolean =>
  paths.includes(`nodes/${node}/`);
