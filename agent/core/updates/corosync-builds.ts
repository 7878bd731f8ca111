/** Asks a node for its builds of Corosync: the installed one, the one that still runs, and the one that an update would bring. */
import { buildOf, readBuild, type CorosyncBuild } from '../conf/builds.ts';
import { APT_SHELL, MANAGER_SHELL } from './node-shell.ts';
import { LIST_UPDATES } from './software.ts';

const REPLACED = 'replaced-but-running';

/** The kernel keeps the program of a process after an update has deleted its file. */
export const BUILDS_SHELL = `corosync -v || exit
for pid in $(pidof corosync); do
  case $(readlink "/proc/$pid/exe") in *' (deleted)') echo ${REPLACED}; "/proc/$pid/exe" -v ;; esac
done 2>/dev/null
true`;

export function readBuilds(output: string): { installed: CorosyncBuild; replaced?: CorosyncBuild } | null {
  const [installed = null, replaced = null] = output.split(REPLACED).map(readBuild);
  return installed && { installed, ...(replaced !== null && { replaced }) };
}

/**
 * Prints the update of Corosync that the package lists offer. Only the package tells the features of a build, so from 3.2 on it is
 * downloaded and searched for the line that `corosync -v` prints.
 */
export const PENDING_SHELL = String.raw`export LC_ALL=C
${MANAGER_SHELL}
${APT_SHELL}
update=$( (${LIST_UPDATES}) 2>/dev/null | grep -E '^Inst corosync |^update corosync[.]| name="corosync"')
printf '%s\n' "$update"
case $update in Inst*'('3.[01].* | [!I]* | '') exit 0 ;; esac
folder=$(mktemp -d) && cd "$folder" || exit 0
trap 'rm -r "$folder"' EXIT
timeout 10 apt-get -q -o APT::Sandbox::User=root download corosync >/dev/null 2>&1 &&
  dpkg-deb --fsys-tarfile ./*.deb | grep -ao 'Built-in features:[a-z_ -]*'
exit 0`;

/** `version` is that of the package. A build whose features are unknown counts as the default one. */
export function readPending(output: string): CorosyncBuild | null {
  const found = /^Inst corosync .*?\((\S+)|^update corosync\S+ (\S+)| edition="([^"]+)"/m.exec(output);
  const version = found?.slice(1).find((group) => group !== undefined);
  return version === undefined ? null : buildOf(version, output);
}
