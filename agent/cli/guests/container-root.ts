/** `ringmaster-agent container-root`: writes into the root of a stopped container. guests/container/prepare-root.ts calls it. */
import { json } from 'node:stream/consumers';
import { containerSettings } from '../../core/guests/conf/container-settings.ts';
import { readGuest } from '../../core/guests/conf/guest-conf.ts';
import { rootJob, type PreparedRoot } from '../../guests/container/prepare-root.ts';
import {
  addLoginKeys,
  bootsSystemd,
  renewIdentity,
  setRootPassword,
  setsUpNetwork,
  setUpRoot,
} from '../../guests/container/set-up-root.ts';
import { messageOf } from '../../core/result.ts';
import { complain, print } from '../terminal.ts';

export async function run(args: string[]): Promise<number> {
  if (args.length > 0 || process.stdin.isTTY) {
    complain('container-root: internal command, used when a container is created, cloned or started\n');
    return 2;
  }
  try {
    const { job, keys = null, password = null, root, text } = rootJob.parse(await json(process.stdin));
    const read = containerSettings(readGuest(text));
    if (!read.ok) throw new Error(read.error);
    const notes = job === 'clone' ? renewIdentity(root, read.value) : setUpRoot(root, read.value, job === 'new');
    if (keys !== null) addLoginKeys(root, keys);
    if (password !== null) setRootPassword(root, password);
    const setsAddresses = setsUpNetwork(root, read.value);
    print(JSON.stringify({ notes, setsAddresses, hasSystemd: bootsSystemd(root) } satisfies PreparedRoot));
    return 0;
  } catch (error) {
    complain(`${messageOf(error)}\n`);
    return 1;
  }
}
