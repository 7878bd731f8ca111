/**
 * `ringmaster-agent guest screen|console NUMBER`: connects a guest's screen (VNC) or console with standard input and output,
 * which SSH carries to the desktop.
 */
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { pipeline } from 'node:stream/promises';
import type { NodeLayout } from '../../os/layout.ts';
import { serialSocket, vncSocket } from '../../guests/vm/domain-xml.ts';
import { socketFolder } from '../../guests/vm/vm-runner.ts';
import { complain } from '../terminal.ts';

const USAGE = 'usage: ringmaster-agent guest screen|console NUMBER\n';

export async function run(args: string[], { run: folder }: NodeLayout): Promise<number> {
  const [what = '', digits = '', ...more] = args;
  if (!/^[1-9][0-9]{2,9}$/.test(digits) || more.length > 0) return misused();
  const vmid = Number(digits);
  if (what === 'screen') return passBytes(vncSocket(socketFolder(folder), vmid), vmid);
  if (what === 'console') return passBytes(serialSocket(socketFolder(folder), vmid), vmid);
  return misused();
}

function misused(): number {
  complain(USAGE);
  return 2;
}

/** Resolves when either end has closed. */
async function passBytes(path: string, vmid: number): Promise<number> {
  const socket = createConnection(path);
  try {
    await once(socket, 'connect');
  } catch {
    throw new Error(`VM ${vmid} is not running on this node`);
  }
  // Pass all keys to the guest, also Ctrl-C.
  if (process.stdin.isTTY) process.stdin.setRawMode(true);
  const gone = (): void => undefined;
  await Promise.race([pipeline(process.stdin, socket).catch(gone), pipeline(socket, process.stdout).catch(gone)]);
  return 0;
}
