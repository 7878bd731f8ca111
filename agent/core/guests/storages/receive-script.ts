/** The POSIX script that stores an upload or a download from its standard input. Pure. */
import { readScript } from '../../../os/read-script.ts';
import { defineFunctions, withValues } from '../../shell-word.ts';

/** The bytes that a new image leaves free, because a full disk pauses the guests on it. */
export const RESERVE = 64 * 1024 * 1024;

/** Its exit code when a file has the name already. */
export const EXISTS = 17;

const RECEIVE_SCRIPT = readScript('receive.sh', import.meta.url);

/**
 * The file gets its name when it is on stable storage and the command `isWhole` accepts it. Otherwise the script removes it, also when
 * the sender is killed. `part` is its name until then, such as .1f0e.part; one that a power cut has left is removed after a day.
 */
export const receiveScript = (folder: string, name: string, part: string, isWhole: string): string =>
  defineFunctions({ is_whole: isWhole }) + withValues(RECEIVE_SCRIPT, { folder, name, exists_code: EXISTS, part });
