/** Changes a guest of Proxmox VE with its own tools, and follows the change until the cluster shows it. */
import { randomBytes } from 'node:crypto';
import { messageOf } from '../../../../agent/core/result.ts';
import type { GuestsRequest, GuestView } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { notConnected } from '../../fleet/remote-host.ts';
import { askMembers } from '../../read-host/ask-members.ts';
import type { Running } from '../../operations.ts';
import type { Features, DriverContext } from '../driver.ts';
import { hostOfNode, labelOf, sshOfNode, startGuestOperation } from '../guest-operation.ts';
import { membersOf } from '../adopted/members.ts';
import { untilSeen, type Waiting } from '../adopted/until-seen.ts';
import { progressOf, taskError, whyRefused } from './guest-progress.ts';
import { conntrackOption, proxmoxCommand, runOnProxmox, type ProxmoxRequest } from './guests.ts';
import { isMigrating, serviceOfGuest } from './ha-status.ts';
import { proxmoxState } from './ha.ts';

interface ProxmoxChange {
  readonly clusterId: string;
  /** The host of the guest's node. */
  readonly hostId: string;
  readonly guest: GuestView;
  readonly request: ProxmoxRequest;
}

const LIST_TASKS = 'limited 20 pvesh get /cluster/tasks --output-format json';

const isProxmoxRequest = (request: GuestsRequest): request is Extract<GuestsRequest, ProxmoxRequest> =>
  ['start', 'shut-down', 'stop', 'reboot', 'resume', 'move'].includes(request.kind);

const leftToProxmox = (cluster: string): string =>
  `${cluster} is managed by Proxmox VE, where this app can only start, stop, reboot and migrate guests. Use the Proxmox VE web interface.`;

export async function changeGuests(context: DriverContext, clusterId: string, request: GuestsRequest): Promise<string> {
  const { fleet } = context;
  const refusal = leftToProxmox(fleet.cluster(clusterId).name);
  if ('node' in request) throw new Error(refusal);
  const state = await proxmoxState(fleet, clusterId, request.kind === 'move');
  return startGuestOperation(context, clusterId, request, {
    guests: state.guests,
    cancellable: false,
    prepare: (guest, own) => {
      if (!isProxmoxRequest(own)) throw new Error(refusal);
      // A spread migrates the guests that it can, and names the others at its end.
      const why = request.kind === 'spread' ? null : whyRefused(state, guest.vmid, own);
      if (why !== null) throw new Error(`${labelOf(guest)}: ${why}`);
      const hostId = hostOfNode(fleet, clusterId, guest.node, labelOf(guest)).id;
      return { hostId, run: (running) => throughProxmox(fleet, running, { clusterId, hostId, guest, request: own }) };
    },
  });
}

async function throughProxmox(fleet: Fleet, running: Running, change: ProxmoxChange): Promise<void> {
  const { clusterId, guest, hostId, request } = change;
  const { vmid } = guest;
  const before = await proxmoxState(fleet, clusterId, request.kind === 'move');
  const now = before.guests.find((one) => one.vmid === vmid) ?? guest;
  const service = serviceOfGuest(before.ha, vmid);
  // HA takes a guest along when it migrates another one that must run on the same node.
  const isTakenAlong = request.kind === 'move' && (now.node === request.target || (service && isMigrating(service)));
  if (!isTakenAlong) {
    const why = whyRefused(before, vmid, request);
    if (why !== null) throw new Error(why);
    await runCommand(fleet, running, { ...change, guest: now });
  }
  const shown = {
    id: `${vmid}-seen`,
    title: `Wait until the cluster reports the new state of guest ${vmid}`,
    command: null,
    where: guest.node,
    hostId,
  };
  const output: string[] = [];
  const tell = ({ kind, why }: Waiting): void => {
    if (output.at(-1) === why) return;
    output.push(why);
    running.step({ ...shown, state: 'running', output: [...output], ...(kind === 'queued' && { queuedGuest: vmid }) });
  };
  const progress = progressOf(now, request, before.time);
  try {
    await untilSeen(async () => progress(await proxmoxState(fleet, clusterId, false)), tell);
    running.step({ ...shown, state: 'done', output });
  } catch (error) {
    const askTasks = async (): Promise<string> =>
      askMembers(membersOf(fleet, clusterId), LIST_TASKS, (printed) => taskError(printed, vmid, before.time) ?? '');
    const why = `${messageOf(error)} ${await askTasks().catch(() => '')}`.trim();
    running.step({ ...shown, state: 'failed', output: [...output, why] });
    throw new Error(why, { cause: error });
  }
}

async function runCommand(fleet: Fleet, { step }: Running, { guest, hostId, request }: ProxmoxChange): Promise<void> {
  const { entry, ssh } = fleet.host(hostId);
  if (ssh === null) throw new Error(notConnected(entry.name));
  const command = proxmoxCommand(guest, request) + (await conntrackOption([{ name: guest.node, ssh }], guest, request));
  const shown = { id: `${guest.vmid}`, title: command, command, where: guest.node, hostId };
  let output: readonly string[] = [];
  step({ ...shown, state: 'running', output });
  try {
    await runOnProxmox(ssh, command, (lines) => step({ ...shown, state: 'running', output: (output = lines) }));
    step({ ...shown, state: 'done', output });
  } catch (error) {
    step({ ...shown, state: 'failed', output: output.length > 0 ? output : [messageOf(error)] });
    throw error;
  }
}

// Opens the console and the screen of a guest of Proxmox VE: qm(1) and pct(1).

export const openGuestConsole: Features['guestConsoles']['openGuestConsole'] = async (
  { fleet },
  clusterId,
  guest,
  size,
) => {
  const command = guest.kind === 'vm' ? `/usr/sbin/qm terminal ${guest.vmid}` : `/usr/sbin/pct enter ${guest.vmid}`;
  return sshOfNode(fleet, clusterId, guest.node, labelOf(guest)).terminal(size, true, command);
};

export const openGuestScreen: Features['guestConsoles']['openGuestScreen'] = async ({ fleet }, clusterId, guest) => {
  const { node, vmid } = guest;
  const ssh = sshOfNode(fleet, clusterId, node, labelOf(guest));
  // VNC takes eight characters. Proxmox VE sets the password for this connection, and forgets it after half a minute.
  const password = randomBytes(4).toString('hex');
  const command = await ssh.open(`read -r LC_PVE_TICKET; export LC_PVE_TICKET; exec /usr/sbin/qm vncproxy ${vmid}`);
  command.stdin.write(`${password}\n`);
  return { command, password };
};
