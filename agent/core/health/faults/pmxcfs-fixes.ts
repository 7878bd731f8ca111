/**
 * The steps that restart pve-cluster. A pmxcfs that does not start again takes root's SSH keys with it, and the watchdog then resets
 * the node. So each known obstacle to its start is removed first. Pure.
 */
import { plainAddress, specialOf } from '../../conf/address.ts';
import { quote } from '../../shell-word.ts';
import type { Facts } from '../cluster/facts.ts';
import { listProxmoxNodes, type LiveNode } from '../cluster/live-nodes.ts';
import type { FixStep, Remedy } from '../finding.ts';
import { shortName } from '../observation/configured-cluster.ts';
import { addressesOf, hasHungMount, runsDaemon } from '../observation/host-state.ts';
import { hostnameOf, valueOf } from '../observation/observation.ts';
import { PVE_DATABASE } from '../../tool-output/pve-database.ts';
import { findOwnAddress, listHostsSteps, setHostNameStep } from './name-fixes.ts';

type Nodes = Pick<Facts, 'nodes'>;

export const listUnmaskSteps = ({ name, observation }: LiveNode, units: readonly string[]): FixStep[] =>
  units.flatMap((unit) => {
    const boot = valueOf(observation.units)?.[unit]?.boot ?? '';
    const command = `systemctl unmask ${boot === 'masked-runtime' ? '--runtime ' : ''}${quote(unit)}`;
    return boot.startsWith('masked') ? { node: name, title: `Unmask ${unit}`, command } : [];
  });

/** Maps the name of the node to its own address. Null when that address is unknown. */
export function listOwnNameSteps(facts: Nodes, node: LiveNode): FixStep[] | null {
  const name = shortName(node.name);
  const own = addressesOf(node.observation).flatMap(({ address }) => (specialOf(address) ? [] : plainAddress(address)));
  const resolved = valueOf(node.observation.hostNames)?.lookups[name] ?? [];
  const wrong = resolved.filter((address) => !own.includes(plainAddress(address)));
  const address = resolved.find((found) => !wrong.includes(found)) ?? findOwnAddress(facts, node);
  return address === null ? null : listHostsSteps(node.name, name, address, wrong);
}

const isRenamed = ({ name, observation }: LiveNode): boolean =>
  [hostnameOf(observation), valueOf(observation.hostNames)?.atBoot].some(
    (other) => other && shortName(other).toLowerCase() !== shortName(name).toLowerCase(),
  );

/** pmxcfs reads the host name at its start, and exits unless that resolves to an address other than loopback. */
export function listNameSteps(facts: Nodes, node: LiveNode): FixStep[] | null {
  const name = shortName(node.name);
  const resolved = valueOf(node.observation.hostNames)?.lookups[name];
  const isUsable = resolved?.some((address) => specialOf(address) !== 'loopback') ?? !isRenamed(node);
  const hosts = isUsable ? [] : listOwnNameSteps(facts, node);
  return hosts && [...hosts, ...(isRenamed(node) ? [setHostNameStep(node, name)] : [])];
}

/** Null when pmxcfs would not start again. For a node that does not answer, no obstacle is known. */
export function listRestartSteps(facts: Nodes, name: string): FixStep[] | null {
  const restart = { node: name, title: 'Restart pve-cluster', command: 'systemctl restart pve-cluster' };
  const node = listProxmoxNodes(facts).find((candidate) => candidate.name === name);
  if (node === undefined) return [restart];
  const names = listNameSteps(facts, node);
  // The unit wants Corosync, which must not start with a corosync.conf that may be outdated.
  const unit = `${runsDaemon(node.observation, 'corosync') === false ? '--job-mode=ignore-requirements ' : ''}pve-cluster`;
  // systemd gives a hung process ten seconds to stop, which a watchdog that is running out does not leave.
  const isUrgent = hasHungMount(node.observation) && valueOf(node.observation.proxmoxHa)?.isWatchdogArmed === true;
  const command = isUrgent
    ? `timeout 2 systemctl stop pve-cluster || systemctl kill --signal=KILL pve-cluster; systemctl start ${unit}`
    : `systemctl restart ${unit}`;
  return names && [...names, ...listUnmaskSteps(node, ['pve-cluster']), { ...restart, command }];
}

export const MAP_NAME_FIRST = "First map the node's name to its network address in /etc/hosts there.";
const USE_PASSWORD = "Log in with root's password or on the console, because root's SSH keys are in /etc/pve.";

/** `before`: the steps that a node runs before its restart. */
export function restartPveCluster(
  facts: Nodes,
  names: readonly string[],
  text: string,
  before: (node: string) => FixStep[] = () => [],
): Remedy {
  const restarts = names.map((name) => listRestartSteps(facts, name));
  if (restarts.includes(null)) return { text: `${text} ${MAP_NAME_FIRST}` };
  const steps = names.flatMap((name, index) => [...before(name), ...(restarts[index] ?? [])]);
  const areLive = names.every((name) => listProxmoxNodes(facts).some((node) => node.name === name));
  return areLive ? { text, steps } : { text: `${text} ${USE_PASSWORD}`, steps, isManual: true };
}

/**
 * The repair compares the databases and the copies of corosync.conf before it starts pmxcfs. A member with an open watchdog has no time
 * for that, and has lost its pmxcfs less than a minute ago.
 */
export function startPveCluster(facts: Nodes, node: Pick<LiveNode, 'name' | 'observation' | 'state'>): Remedy {
  const { name, observation, state } = node;
  // A partial capture offers no repair, which would compare the files first.
  if (observation.partial !== undefined)
    return {
      text: `Read the log of pve-cluster on ${name}, correct the cause, and then start it. The usual causes are a host name that /etc/hosts does not map to the node's address, and a full disk.`,
      command: 'journalctl -b -u pve-cluster -n 30',
      doNot:
        "Do not start pve-cluster while the node's corosync.conf differs from that of the other nodes: that also starts Corosync.",
    };
  if (state !== 'member' || runsDaemon(observation, 'corosync') !== true)
    return {
      text: '',
      doNot: 'Do not start pve-cluster by hand: that also starts Corosync, whose configuration may be outdated.',
    };
  if (valueOf(observation.proxmoxHa)?.isWatchdogArmed === true)
    return restartPveCluster(
      facts,
      [name],
      `Start pve-cluster on ${name}. The reset comes a minute after it has stopped.`,
    );
  return {
    text: '',
    byHand: `Check the log on ${name}, and then start the service there.`,
    commands: ['journalctl -b -u pve-cluster', 'systemctl start pve-cluster'],
  };
}

/** Moves config.db into a new folder whose name begins with `reason`. */
export const formatSetAside = (reason: 'damaged' | 'local'): string =>
  `! pidof pmxcfs && aside=$(mktemp -d ${quote(PVE_DATABASE.replace('config.db', `${reason}-XXXXXX`))}) && mv ${PVE_DATABASE}* "$aside" && echo "Saved in $aside"`;

/** A write also finds a disk that has become read-only, which "df" does not show. */
export const checkSpaceStep = (node: string): FixStep => ({
  node,
  title: 'Check that the disk of the database accepts 8 MB',
  command: `(cd /var/lib/pve-cluster && trap 'rm -f space-test' EXIT && dd if=/dev/urandom of=space-test bs=1M count=8 conv=fsync status=none)`,
});

export const ADOPTING_ADDRESS =
  'pmxcfs announces the address only at its start. Guests keep running during the restart. The node gets a new certificate, so its fingerprint changes.';

/** The node certificate has the address, and pve-firewall caches the network of the host name. */
export const listAddressSteps = (node: string): FixStep[] => [
  { node, title: 'Renew the node certificate', command: 'pvecm updatecerts --force' },
  {
    node,
    title: 'Reload the services that use the address',
    command: 'systemctl try-reload-or-restart pvedaemon pveproxy pve-firewall',
  },
];

/** An LRM with guests stops only after a manager has frozen them, and a manager with the wrong name does nothing. So the CRM goes first. */
export const listRenameSteps = (node: string): FixStep[] => [
  {
    node,
    title: 'Reload the services that have read the host name',
    command: 'systemctl try-reload-or-restart pvedaemon pveproxy pvestatd pvescheduler pve-firewall',
  },
  { node, title: 'Restart pve-ha-crm', command: 'systemctl try-restart pve-ha-crm' },
  { node, title: 'Restart pve-ha-lrm', command: 'systemctl try-restart pve-ha-lrm' },
];
