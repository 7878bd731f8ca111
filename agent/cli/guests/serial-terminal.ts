/** Connects this terminal to the serial port of a virtual machine. */
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { messageOf } from '../../result.ts';
import { complain } from '../terminal.ts';

/**
 * `escape`: the key that ends the connection; ^o is Ctrl-O, as in Proxmox VE. Resolves when the person has pressed it, or the
 * guest has ended.
 */
export async function openSerial(path: string, escape: string): Promise<void> {
  const letter = /^\^([a-z])$/i.exec(escape)?.[1];
  if (letter === undefined) throw new Error(`--escape: "${escape}" is not a key like ^o`);
  const key = letter.toLowerCase().charCodeAt(0) - 96;
  const port = createConnection(path);
  await once(port, 'connect').catch((error: unknown) => {
    throw new Error(`the serial port cannot be opened: ${messageOf(error)}`, { cause: error });
  });
  complain(`serial0 (press control-${letter.toUpperCase()} to exit)\n`);
  const { stdin, stdout } = process;
  if (stdin.isTTY) stdin.setRawMode(true);
  stdin.on('data', (typed: Buffer) => {
    const at = typed.indexOf(key);
    port.write(at === -1 ? typed : typed.subarray(0, at));
    if (at !== -1) port.end();
  });
  stdin.once('end', () => port.end());
  port.pipe(stdout, { end: false });
  await once(port, 'close');
  if (stdin.isTTY) stdin.setRawMode(false);
  stdin.pause();
}
