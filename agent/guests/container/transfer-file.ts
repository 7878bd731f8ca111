/** Copies a file between this node and one of its running containers (pct push, pct pull). */
import { quote } from '../../core/shell-word.ts';
import { stepThroughGate } from '../gate/gate.ts';
import { type NamedGuest, nameOf } from '../guest-files.ts';
import type { GuestPorts } from '../guest-ports.ts';
import type { Watcher } from '../../core/procedure.ts';
import { pullFile, pushFile, type FileCopy } from './copy-file.ts';

export interface TransferRequest extends FileCopy {
  readonly by?: string | undefined;
}

export function transferFile(
  ports: GuestPorts,
  named: NamedGuest,
  way: 'push' | 'pull',
  request: TransferRequest,
  watcher: Watcher,
): Promise<void> {
  const { by, inside, outside } = request;
  const [from, to, word] = way === 'push' ? [outside, inside, 'to'] : [inside, outside, 'from'];
  const title = `Copy ${from} ${word} ${nameOf(named)}`;
  const command = `pct ${way} ${named.vmid} ${quote(from)} ${quote(to)}`;
  return stepThroughGate(ports, named, { operation: way, title, command, by }, watcher, async (guest) => {
    // The copy is a process in the container like any other, so no operation waits for it.
    await guest.endTurn();
    const runner = ports.runners.container;
    const found = (runner.whyNot() === null ? await runner.list() : []).find(({ vmid }) => vmid === guest.vmid);
    const pid = found?.pid ?? null;
    if (pid === null) throw new Error(`can only ${way} files ${word} a running CT`);
    await (way === 'push' ? pushFile : pullFile)(pid, request, watcher.signal);
  });
}
