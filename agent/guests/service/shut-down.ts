/** Shuts down all guests of this node with the machine, in the reverse order of their start. Works without quorum. */
import { messageOf } from '../../core/result.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { DOWN_S, readStartup, type Startup } from '../../core/guests/conf/startup.ts';
import { guestFiles, nameOf } from '../guest-files.ts';
import { beforeShutdown } from '../ha/before-shutdown.ts';
import { changeBootStarts } from '../power/boot-starts.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { stopGroups } from '../power/start-order.ts';
import { stopPastGate } from '../power/stop-guest.ts';

const KINDS: readonly GuestKind[] = ['vm', 'container'];
const NO_WISHES: Startup = { order: null, up: 0, down: null };

/** `say`: names the guests that are being stopped, on the console. */
export async function shutDownGuests(ports: GuestPorts, say: (line: string) => void): Promise<void> {
  const { node, runners, tree } = ports;
  await beforeShutdown(ports, say);
  // The service may still be starting guests: empty its list.
  changeBootStarts(ports, (starts) => ({ ...starts, pending: [] }));
  const files = await guestFiles(tree, node).catch(() => []);
  const startupOf = (vmid: number): Startup => {
    const read = readStartup(files.find((file) => file.vmid === vmid)?.conf.options.get('startup'));
    return read.ok ? read.value : NO_WISHES;
  };
  const there = KINDS.filter((kind) => runners[kind].whyNot() === null);
  const local = (await Promise.all(there.map(async (kind) => running(ports, kind)))).flat();
  for (const group of stopGroups(local.map((guest) => ({ ...guest, startup: startupOf(guest.vmid) })))) {
    say(`Shutting down ${group.map(nameOf).join(', ')}`);
    await Promise.all(
      group.map((guest) =>
        stopPastGate(ports, guest, { withinS: guest.startup.down ?? DOWN_S, force: true }).catch((error: unknown) =>
          say(`${nameOf(guest)}: ${messageOf(error)}`),
        ),
      ),
    );
  }
}

async function running({ runners }: GuestPorts, kind: GuestKind): Promise<{ vmid: number; kind: GuestKind }[]> {
  const found = await runners[kind].list();
  return found.flatMap(({ state, vmid }) => (state === 'off' ? [] : [{ vmid, kind }]));
}
