/** Opens the console and the screen of a guest, over the SSH connection to its node. */
import { randomBytes } from 'node:crypto';
import { AGENT_HOME } from '../../agent/bootstrap.ts';
import type { GuestView, TerminalSize } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { OpenedCommand } from '../../ssh/command.ts';
import type { SshConnection } from '../../ssh/connection.ts';
import type { Terminal } from '../../ssh/terminal.ts';
import { words } from '../../../words/index.ts';
import { hostOf, labelOf } from './change-guests.ts';
import { listGuests } from './list-guests.ts';

interface Place {
  readonly guest: GuestView;
  readonly ssh: SshConnection;
  readonly isProxmox: boolean;
}

async function placeOf(fleet: Fleet, clusterId: string, vmid: number): Promise<Place> {
  const guest = (await listGuests(fleet, clusterId)).guests.find((one) => one.vmid === vmid);
  if (guest === undefined) throw new Error(words.guestGone(vmid));
  const host = fleet.host(hostOf({ fleet }, clusterId, guest.node, labelOf(guest)));
  if (host.ssh === null) throw new Error(words.notConnected(host.entry.name));
  return { guest, ssh: host.ssh, isProxmox: fleet.cluster(clusterId).adopted !== null };
}

const AGENT = `${AGENT_HOME}/current/ringmaster-agent`;

export async function openGuestConsole(
  fleet: Fleet,
  clusterId: string,
  vmid: number,
  size: TerminalSize,
): Promise<Terminal> {
  const { guest, isProxmox, ssh } = await placeOf(fleet, clusterId, vmid);
  const own = `${AGENT} ${guest.kind === 'vm' ? 'guest console' : 'pct enter'} ${vmid}`;
  // qm(1) and pct(1)
  const proxmox = guest.kind === 'vm' ? `/usr/sbin/qm terminal ${vmid}` : `/usr/sbin/pct enter ${vmid}`;
  return ssh.terminal(size, true, isProxmox ? proxmox : own);
}

/** Opens the screen of a guest: a command on its node passes on the bytes of VNC through standard input and output. */
export async function openGuestScreen(
  fleet: Fleet,
  clusterId: string,
  vmid: number,
): Promise<{ readonly command: OpenedCommand; readonly password: string | null }> {
  const { guest, isProxmox, ssh } = await placeOf(fleet, clusterId, vmid);
  if (guest.kind !== 'vm') throw new Error(words.noScreen(labelOf(guest)));
  if (!isProxmox) return { command: await ssh.open(`exec ${AGENT} guest screen ${vmid}`), password: null };
  // VNC takes eight characters. Proxmox VE sets the password for this connection, and forgets it after half a minute.
  const password = randomBytes(4).toString('hex');
  const command = await ssh.open(`read -r LC_PVE_TICKET; export LC_PVE_TICKET; exec /usr/sbin/qm vncproxy ${vmid}`);
  command.stdin.write(`${password}\n`);
  return { command, password };
}
