/** Asks a node for its builds of Corosync: the installed one, the one that still runs, and the one that an update would bring. */
import { readScript } from '../../os/read-script.ts';
import { defineFunctions } from '../shell-word.ts';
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
export const PENDING_SHELL =
  defineFunctions({ list_updates: LIST_UPDATES }) +
  `export LC_ALL=C\n${MANAGER_SHELL}\n${APT_SHELL}\n${readScript('pending-corosync.sh', import.meta.url)}`;

/** `version` is that of the package. A build whose features are unknown counts as the default one. */
export function readPending(output: string): CorosyncBuild | null {
  const found = /^Inst corosync .*?\((\S+)|^update corosync\S+ (\S+)| edition="([^"]+)"/m.exec(output);
  const version = found?.slice(1).find((group) => group !== undefined);
  return version === undefined ? null : buildOf(version, output);
}
