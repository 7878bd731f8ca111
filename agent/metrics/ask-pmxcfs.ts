/** Asks pmxcfs on its socket, never through /etc/pve, which may hang. */
import type { NodeLayout } from '../os/layout.ts';
import { connectSocket, type SocketClient } from '../os/socket-client.ts';
import type { FileSystemControl, LinkControl } from '../core/pmxcfs/control.ts';

const ANSWER_MS = 2_000;

type Calls = Pick<FileSystemControl, 'status'> & LinkControl;

/** Null when pmxcfs does not run, or does not answer in time. */
export async function askPmxcfs<T>(
  { fileSystemSocket }: NodeLayout,
  call: (pmxcfs: SocketClient<Calls>['remote']) => Promise<T>,
): Promise<T | null> {
  const client = await connectSocket<Calls>(fileSystemSocket, {}, ANSWER_MS).catch(() => null);
  if (client === null) return null;
  return call(client.remote)
    .catch(() => null)
    .finally(() => client.close());
}
