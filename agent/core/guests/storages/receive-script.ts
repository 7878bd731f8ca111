/** The POSIX script that stores an upload or a download from its standard input. Pure. */
import { quote } from '../../shell-word.ts';

/** The bytes that a new image leaves free, because a full disk pauses the guests on it. */
export const RESERVE = 64 * 1024 * 1024;

/** Its exit code when a file has the name already. */
export const EXISTS = 17;

/**
 * The file gets its name when it is on stable storage and the command `isWhole` accepts it. Otherwise the script removes it, also when
 * the sender is killed. `part` is its name until then, such as .1f0e.part; one that a power cut has left is removed after a day.
 */
export const receiveScript = (folder: string, name: string, part: string, isWhole: string): string =>
  `mkdir -p ${quote(folder)} && cd ${quote(folder)} || exit 1
[ ! -e ${quote(name)} ] || exit ${EXISTS}
find . -maxdepth 1 -type f -regextype posix-extended -regex '[.]/[.][0-9a-f]{32}[.]part' -mmin +1440 -delete 2> /dev/null
trap 'rm -f ${part}' EXIT
trap 'exit 1' HUP INT TERM PIPE
cat > ${part} && ${isWhole} && sync ${part} || exit 1
# Some file systems have no hard links.
ln ${part} ${quote(name)} 2> /dev/null || { [ ! -e ${quote(name)} ] || exit ${EXISTS}; mv ${part} ${quote(name)}; }`;
