/** Wakes a node from one that is online, and waits until it has rejoined. */
import { setTimeout as sleep } from 'node:timers/promises';
import { runsCorosync } from '../../../../agent/core/health/observation/host-state.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { Procedure, type Say } from '../../../../agent/core/procedure.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import { within } from '../../../../agent/os/wait.ts';
import type { ClusterMember, ClusterView, WakePlan } from '../../api.ts';
import { runReading } from '../../command-scope.ts';
import { noMemberReachable } from '../../fleet/clusters.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import type { DriverContext } from '../driver.ts';

const COMMAND_MS = 30_000;
/** A server may spend several minutes in its firmware. */
const BOOT_MS = 10 * 60_000;
const POLL_MS = 1000;

const MAC = /\b(?:[0-9a-f]{2}:){5}[0-9a-f]{2}\b/i;

type Target = Pick<ClusterMember, 'addresses' | 'name'>;

const proxmoxConfigOf = (name: string): string => `/etc/pve/nodes/${name}/config`;

const askProxmox = ({ name }: Target): string =>
  `command -v pvenode | sed 's/^/program /'\ntimeout 10 grep '^wakeonlan:' ${quote(proxmoxConfigOf(name))}`;

/** Debian calls the program etherwake. Red Hat and SUSE have it as ether-wake. */
const ASK_ETHERS = `PATH=$PATH:/usr/sbin:/sbin
for program in etherwake ether-wake; do command -v $program; done | sed 's/^/program /'
ip -o addr show up scope global | awk '{ print "interface", $2 }'
sed 's/#.*//; s/^/ethers /' /etc/ethers`;

const listValues = (printed: string, key: string): string[] =>
  printed.split('\n').flatMap((line) => (line.startsWith(`${key} `) ? line.slice(key.length + 1).trim() : []));

export function readProxmoxPlan(printed: string, { name }: Target, from: string): WakePlan {
  if (listValues(printed, 'program').length === 0)
    return { kind: 'missing', reason: `pvenode is not installed on ${from}.` };
  if (MAC.test(printed)) return { kind: 'ready', from, command: `pvenode wakeonlan ${quote(name)}` };
  const reason = `Proxmox VE has no MAC address for ${name}. Add the line "wakeonlan: MAC" to ${proxmoxConfigOf(name)} on an online node.`;
  return { kind: 'missing', reason };
}

export function readEthersPlan(printed: string, { addresses, name }: Target, from: string): WakePlan {
  const names = new Set([name, ...addresses.map(({ address }) => address)]);
  const [mac] = listValues(printed, 'ethers').flatMap((line) => {
    const [first = '', host = ''] = line.split(/\s+/);
    return names.has(host) ? (MAC.exec(first)?.[0] ?? []) : [];
  });
  const [program] = listValues(printed, 'program');
  const interfaces = [...new Set(listValues(printed, 'interface'))];
  if (mac !== undefined && program !== undefined && interfaces.length > 0) {
    // The NIC that listens may be on any of the networks, and some interfaces cannot send Ethernet frames.
    const command = `sent=1; for nic in ${interfaces.map(quote).join(' ')}; do ${quote(program)} -b -i "$nic" ${quote(mac)} && sent=0; done; [ $sent = 0 ]`;
    return { kind: 'ready', from, command };
  }
  const missing = [
    ...(mac === undefined ? [`Add the line "MAC ${name}" to /etc/ethers on ${from}.`] : []),
    ...(program === undefined ? [`Install etherwake on ${from} (ether-wake of net-tools on RHEL).`] : []),
    ...(interfaces.length === 0 ? [`${from} has no network interface to send from.`] : []),
  ];
  return { kind: 'missing', reason: `Wake-on-LAN is not set up for ${name}. ${missing.join(' ')}` };
}

async function execute({ entry, ssh }: RemoteHost, command: string) {
  if (ssh === null) throw new Error(`The connection to ${entry.name} was lost.`);
  return within(ssh.exec(command), COMMAND_MS, `${entry.name} is not responding.`);
}

function findAbsent({ members, name }: ClusterView, nodeId: number): ClusterMember {
  const member = members.find((candidate) => candidate.nodeId === nodeId);
  if (member === undefined) throw new Error(`${name} has no node with the ID ${nodeId}.`);
  if (member.state === 'member') throw new Error(`${member.name} is online.`);
  if (member.status.responds === true) throw new Error(`${member.name} is already powered on.`);
  return member;
}

/** Asks one online node after the other, because only one of them may be set up for it. */
async function findSender(
  fleet: Fleet,
  clusterId: string,
  nodeId: number,
): Promise<{ plan: WakePlan; host: RemoteHost }> {
  const cluster = fleet.cluster(clusterId);
  const target = findAbsent(cluster, nodeId);
  const isProxmox = cluster.adopted?.manager === 'proxmox';
  let first: { plan: WakePlan; host: RemoteHost } | undefined;
  for (const { hostId, name, state } of cluster.members) {
    const host = hostId === null || state !== 'member' ? null : fleet.host(hostId);
    if (host === null || (host.ssh === null && !host.simulated)) continue;
    if (host.simulated) return { host, plan: { kind: 'missing', reason: 'The demo does not simulate Wake-on-LAN.' } };
    const { stdout } = await runReading(() => execute(host, isProxmox ? askProxmox(target) : ASK_ETHERS));
    const plan = (isProxmox ? readProxmoxPlan : readEthersPlan)(stdout, target, name);
    if (plan.kind === 'ready') return { plan, host };
    first ??= { plan, host };
  }
  if (first === undefined) throw new Error(noMemberReachable(cluster.name));
  return first;
}

export const planWake = async ({ fleet }: DriverContext, clusterId: string, nodeId: number): Promise<WakePlan> =>
  (await findSender(fleet, clusterId, nodeId)).plan;

async function sendPacket(host: RemoteHost, { command, from }: Extract<WakePlan, { kind: 'ready' }>): Promise<string> {
  const { code, stderr, stdout } = await execute(host, command);
  if (code !== 0) throw new Error(`${from} could not send the packet: ${(stderr || stdout).trim()}`);
  return stdout.trim();
}

/** Has an online node send the packet, where one is set up for it. */
export async function wakeIfPossible(fleet: Fleet, clusterId: string, nodeId: number): Promise<void> {
  const { host, plan } = await findSender(fleet, clusterId, nodeId);
  if (plan.kind === 'ready') await sendPacket(host, plan);
}

/** pcs leaves the services of a cluster disabled at boot. */
function isNotStartedAtBoot({ adopted, adoptedLive }: RemoteHost): boolean {
  if (adopted === null || !adoptedLive || runsCorosync(adopted.observation)) return false;
  const units = valueOf(adopted.observation.units) ?? {};
  return (
    units['corosync']?.boot === 'disabled' &&
    ['pacemaker', 'pve-cluster'].every((unit) => units[unit]?.boot !== 'enabled')
  );
}

/** Waits for the node to return. The result describes its state, and the caller prints it after the node's name. */
async function waitForNode(
  fleet: Fleet,
  clusterId: string,
  { name, nodeId }: ClusterMember,
  log: Say,
  signal: AbortSignal,
) {
  let isOn = false;
  for (const endMs = Date.now() + BOOT_MS; Date.now() < endMs; await sleep(POLL_MS)) {
    if (signal.aborted) throw new Error('Canceled.');
    const {
      status,
      hostId = null,
      state,
      trouble,
    } = fleet.cluster(clusterId).members.find((node) => node.nodeId === nodeId) ?? {};
    if (state === undefined) throw new Error(`${name} is no longer a node of the cluster.`);
    if (state === 'member' && trouble === null) return 'is online.';
    if (hostId !== null && isNotStartedAtBoot(fleet.host(hostId)))
      return 'is powered on. Its cluster services are not enabled at boot, so start them with "pcs cluster start" or "crm cluster start".';
    if (status?.responds === true && !isOn) log(`${name} responds over SSH`);
    isOn ||= status?.responds === true;
  }
  throw new Error(
    isOn
      ? `${name} is powered on, but has not rejoined the cluster. The Health panel shows why.`
      : `${name} has not responded within ${BOOT_MS / 60_000} minutes. Check that Wake-on-LAN is enabled in its firmware and with "ethtool NIC", or power it on by hand.`,
  );
}

export async function wakeNode(
  { fleet, operations }: DriverContext,
  clusterId: string,
  nodeId: number,
): Promise<string> {
  const { host, plan } = await findSender(fleet, clusterId, nodeId);
  const member = findAbsent(fleet.cluster(clusterId), nodeId);
  const { hostId, name, offMark } = member;
  const send =
    plan.kind === 'ready' ? [{ id: 'send', title: 'Send the Wake-on-LAN packet', command: plan.command }] : [];
  const wait = { id: 'wait', title: `Wait until ${name} has rejoined the cluster`, command: null };
  return operations.start(
    {
      kind: 'wake-node',
      title: plan.kind === 'ready' ? `Wake ${name}` : `Wait for ${name}`,
      result: name,
      cancellable: true,
      // It must not lock the cluster: the node may need a missed change before it can rejoin.
      locks: [`wake ${nodeId} ${clusterId}`],
      clusterId,
      // A node that boots is on but absent for a while. That is no alarm, unless it was one before.
      hostIds: hostId !== null && offMark?.isOff === true ? [hostId] : [],
    },
    async ({ addToResult, signal, step }) => {
      const procedure = new Procedure([...send, wait], {
        signal,
        onStep: (state) => step({ ...state, where: state.id === 'send' && plan.kind === 'ready' ? plan.from : name }),
      });
      if (plan.kind === 'ready')
        await procedure.step('send', async (log) => {
          const output = await sendPacket(host, plan);
          if (output !== '') log(output);
        });
      addToResult(await procedure.step('wait', (log) => waitForNode(fleet, clusterId, member, log, signal)));
    },
  );
}
