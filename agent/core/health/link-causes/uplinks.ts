/** Finds a bridge or bond that leads to no NIC, as after a NIC has got a new name. It has no carrier, although no cable is at fault. Pure. */
import { listed } from '../../conf/named-node.ts';
import type { LinkFault, NetworkEvidence, Nic } from './evidence.ts';

type Devices = Pick<NetworkEvidence, 'nics' | 'stacks'>;

export const GUEST_PORT = /^(tap|veth|fwpr|fwln|vnet)/;

/** The kernel nests at most eight devices (MAX_NEST_DEV). */
const MAX_DEPTH = 8;

const findNic = ({ nics }: Devices, wanted: string | null): Nic | undefined =>
  nics.find(({ altNames, name }) => name === wanted || altNames.includes(wanted ?? ''));

const findStack = ({ stacks }: Devices, name: string) => stacks.find(({ device }) => device === name);

/** The device at or below this one that has no uplink. One that is down is a fault of its own. */
function findEmpty(network: Devices, nic: Nic | undefined, depth = 0): Nic | undefined {
  if (nic?.isUp !== true || depth > MAX_DEPTH) return undefined;
  const stack = findStack(network, nic.name);
  const members = network.nics.filter(
    ({ master, name }) => master === nic.name && (!GUEST_PORT.test(name) || stack?.ports.includes(name)),
  );
  if (members.length === 0 && nic.parent === null) return stack && nic;
  const lower = members.length > 0 ? members : [findNic(network, nic.parent)];
  const empty = lower.map((below) => findEmpty(network, below, depth + 1));
  return empty.includes(undefined) ? undefined : empty[0];
}

/** A bond or VLAN is not created without its NICs, so these are the ones to name. */
function listMissing(network: Devices, names: readonly string[], depth = 0): string[] {
  return names.flatMap((name) => {
    if (findNic(network, name) !== undefined || depth > MAX_DEPTH) return [];
    const lower = findStack(network, name)?.ports ?? /^.+(?=\.\d+$)/.exec(name) ?? [];
    const missing = listMissing(network, lower, depth + 1);
    return missing.length > 0 ? missing : name;
  });
}

/** Nothing brings up a NIC that the configuration does not know. */
const listUnused = (network: Devices): string[] =>
  network.nics.flatMap(({ isUp, mac, master, name, parent }) =>
    isUp || mac === null || master !== null || parent !== null || GUEST_PORT.test(name) || findStack(network, name)
      ? []
      : name,
  );

export function findMissingUplink(network: Devices, device: string): LinkFault | null {
  const empty = findEmpty(network, findNic(network, device));
  const { file = null, ports = [] } = (empty && findStack(network, empty.name)) ?? {};
  if (empty === undefined) return null;
  const { name } = empty;
  if (file === null)
    return {
      title: `No NIC is attached to ${name}`,
      evidence: `"ip link" lists no NIC with "master ${name}".`,
      advice: `Check in the network configuration whether the port of ${name} has a new name, and attach it again.`,
      commands: [],
    };
  const apply = 'with "ifreload -a" on Proxmox VE';
  const missing = listMissing(network, ports);
  if (missing.length === 0)
    return {
      title: `${listed(ports)} ${ports.length === 1 ? 'is' : 'are'} not attached to ${name}`,
      evidence: `${file} gives ${name} ${listed(ports)}, but "ip link" lists no NIC with "master ${name}".`,
      advice: `Apply ${file} again, ${apply}.`,
      commands: [],
    };
  const unused = listUnused(network);
  const candidates = unused.length === 0 ? '' : ` Not in use: ${unused.join(', ')}.`;
  return {
    title: `The ${missing.length === 1 ? 'port' : 'ports'} ${listed(missing)} of ${name} ${missing.length === 1 ? 'does' : 'do'} not exist`,
    evidence: `${file} needs ${listed(missing)} for ${name}, but "ip link" lists no such interface.${candidates}`,
    advice: `A NIC may get a new name after an update or a hardware change. Put its present name into ${file}, and apply that file, ${apply}. If "ip link" does not list the NIC at all, check its driver.`,
    commands: [],
  };
}
