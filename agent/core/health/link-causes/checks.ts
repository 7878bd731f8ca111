/** Checks why one node cannot use a Corosync link, from the carrier up to the MTU. A failed check returns its evidence and a fix. */
import { familyOf, isInSubnet, networkOf, plainAddress } from '../../conf/address.ts';
import { listed } from '../../conf/named-node.ts';
import { quote } from '../../shell-word.ts';
import { listDeadNics } from './carrier.ts';
import type { LinkFault, LinkNode, NetworkEvidence, Nic } from './evidence.ts';
import { findIptablesDrop } from './iptables.ts';
import { findNftDrops } from './nftables.ts';
import type { Packet } from './packet-filter.ts';
import { findMissingUplink, GUEST_PORT } from './uplinks.ts';

export interface LinkEnd {
  readonly name: string;
  readonly node: LinkNode;
  readonly network: NetworkEvidence;
  readonly address: string;
  readonly prefix: number;
  readonly device: string;
  /** The network configuration has the address, but the NIC does not. */
  readonly lacksAddress: boolean;
  readonly port: number;
  /** Corosync runs with this address and port, so it should be sending. */
  readonly isSending: boolean;
  readonly isKnet: boolean;
}

/** `all`: the ends of this link on all nodes. */
type Check = (own: LinkEnd, peer: LinkEnd, all: readonly LinkEnd[]) => LinkFault | null;

const MAKE_PERMANENT = 'The command lasts until the next reboot, so also correct the permanent configuration.';

const nicOf = ({ device, network }: LinkEnd): Nic | undefined => network.nics.find(({ name }) => name === device);
const ipOf = ({ address }: LinkEnd): string => (familyOf(address) === 6 ? 'ip -6' : 'ip');
const isOnLink = (own: LinkEnd, peer: LinkEnd): boolean => isInSubnet(peer.address, own.address, own.prefix);
const destinationOf = (own: LinkEnd, peer: LinkEnd): string =>
  isOnLink(own, peer) ? networkOf(own.address, own.prefix) : peer.address;

/** In a routed mesh, the address may be on a bridge that has no port on purpose. */
const checkUplink: Check = ({ device, network }, peer) =>
  (network.routes.get(peer.address)?.device ?? device) === device ? findMissingUplink(network, device) : null;

const checkCarrier: Check = (own) => {
  const nic = nicOf(own);
  const listUplinks = (upper: Nic): Nic[] =>
    own.network.nics.filter(({ master, name }) => master === upper.name && !GUEST_PORT.test(name));
  const dead = nic === undefined ? [] : listDeadNics(nic, listUplinks);
  if (dead.length === 0) return null;
  const down = dead.find(({ isUp }) => !isUp);
  const names = listed(dead.map(({ name }) => name));
  return down === undefined
    ? {
        title: `There is no carrier on ${names}`,
        evidence: `"ip link" shows NO-CARRIER for ${names}.`,
        advice: 'Check the cable, the transceiver and the switch port.',
        commands: [],
      }
    : {
        title: `The interface ${down.name} is down`,
        evidence: `"ip link" does not show the flag UP for ${down.name}.`,
        advice: `Bring the interface up. ${MAKE_PERMANENT}`,
        commands: [`ip link set ${quote(down.name)} up`],
      };
};

const checkAddress: Check = (own) => {
  const { address, device, lacksAddress, network } = own;
  const configured = network.configured.find((candidate) => candidate.address === address);
  if (!lacksAddress || configured === undefined) return null;
  const { file, prefix } = configured;
  const title = `The address ${address} is missing`;
  const found = { title, evidence: `${file} assigns ${address}, but "ip address" does not list it.`, commands: [] };
  if (device !== '' && nicOf(own) === undefined)
    return { ...found, advice: `No interface ${device} exists. Check whether the NIC was renamed.` };
  if (device === '' || prefix === null)
    return { ...found, advice: `Apply ${file} again, and check the log of the network service if that fails.` };
  return {
    ...found,
    advice:
      'Assign the address again. The command lasts until the next reboot, so check the log of the network service if the address was lost at boot.',
    commands: [`ip address add ${quote(address)}/${prefix} dev ${quote(device)}`],
  };
};

/** The rule that sends the packet to this table, or else that discards it. */
function findPolicyRule({ network: { rules } }: LinkEnd, peer: LinkEnd, table: string | null): string | undefined {
  const applies = (rule: string): boolean => {
    const [, network, prefix = familyOf(peer.address) === 6 ? 128 : 32] = /\bto ([^\s/]+)(?:\/(\d+))?/.exec(rule) ?? [];
    return network === undefined || isInSubnet(peer.address, network, Number(prefix));
  };
  const isAction = (rule: string): boolean =>
    table === null
      ? /\b(blackhole|unreachable|prohibit)\b/.test(rule) && !/fwmark/.test(rule)
      : rule.split(/\s+/).join(' ').concat(' ').includes(` lookup ${table} `);
  return rules.find((rule) => isAction(rule) && applies(rule));
}

const checkRoute: Check = (own, peer) => {
  const route = own.network.routes.get(peer.address);
  if (route === undefined) return null;
  const { device, hasGateway, table, text } = route;
  // A full mesh has the same address on several NICs.
  const isOwnNic = own.node.addresses.some(
    ({ address, interface: name }) => plainAddress(address) === own.address && name === device,
  );
  if (device !== null && (!isOnLink(own, peer) || (isOwnNic && !hasGateway))) return null;
  const destination = destinationOf(own, peer);
  const evidence = `The route to ${peer.address}: ${text}`;
  const rule =
    device !== null && table === 'main' ? undefined : findPolicyRule(own, peer, device === null ? null : table);
  if (rule !== undefined)
    return {
      title: `A policy rule ${device === null ? 'discards the cluster traffic' : `sends the cluster traffic through ${device}`}`,
      evidence: `"ip rule" has "${rule.replace(/\s+/g, ' ')}". ${evidence}`,
      advice: `Exempt the cluster network from that rule. ${MAKE_PERMANENT}`,
      commands: [
        `${ipOf(own)} rule add priority ${Math.max(1, Number.parseInt(rule, 10) - 1)} to ${destination} lookup main`,
      ],
    };
  if (!isOnLink(own, peer))
    return {
      title: `There is no route to ${peer.address}`,
      evidence,
      advice: 'Add a route through the gateway of that network.',
      commands: [],
    };
  // Only a route that is at least as specific can beat that of the subnet.
  const [, other, length = '128'] =
    /^(?:blackhole |unreachable |prohibit )?([\da-f.:]*\d(?:\/(\d+))?) /.exec(`${text} `) ?? [];
  const replaced = other !== undefined && Number(length) > own.prefix ? other : destination;
  return {
    title: device === null ? `There is no route to ${destination}` : `The route to ${replaced} is wrong`,
    evidence,
    advice: `Route the cluster network directly through ${own.device}. ${MAKE_PERMANENT}`,
    commands: [`${ipOf(own)} route replace ${quote(replaced)} dev ${quote(own.device)} src ${quote(own.address)}`],
  };
};

const neighborOf = (own: LinkEnd, peer: LinkEnd) =>
  own.network.neighbors.find(({ address, device }) => plainAddress(address) === peer.address && device === own.device);

/** The network of Azure answers every ARP request with this address. */
const AZURE_MAC = '12:34:56:78:9a:bc';

/** An InfiniBand address begins with 4 bytes of flags and a queue number, which change. Its last 16 bytes name the port. */
const toPortId = (mac: string): string => mac.split(':').slice(-16).join(':');

function isForeignMac(mac: string | null | undefined, end: LinkEnd): boolean {
  if (typeof mac !== 'string' || mac === AZURE_MAC || !nicOf(end)?.mac) return false;
  return !end.network.nics.some((nic) => toPortId(nic.mac ?? '') === toPortId(mac));
}

const checkNeighbor: Check = (own, peer) => {
  const entry = neighborOf(own, peer);
  if (entry?.state !== 'PERMANENT' || !isForeignMac(entry.mac, peer)) return null;
  return {
    title: `The static neighbor entry for ${peer.address} is wrong`,
    evidence: `"ip neighbor" has ${entry.mac}, but ${peer.name} has ${nicOf(peer)?.mac}.`,
    advice: `Delete the entry. ${MAKE_PERMANENT}`,
    commands: [`ip neighbor delete ${quote(peer.address)} dev ${quote(own.device)}`],
  };
};

const checkDuplicate: Check = (own, peer, all) => {
  const { address, network } = own;
  const holder = all.find(
    (end) => end !== own && end.node.addresses.some((other) => plainAddress(other.address) === address),
  );
  // The bundled engine has no cmap, and probes all its peers.
  const seen = peer.isSending || peer.node.engine?.engine === 'totem' ? neighborOf(peer, own)?.mac : null;
  // A router with proxy ARP answers for all nodes.
  const isProxied = all.some((end) => end !== own && neighborOf(peer, end)?.mac === seen);
  const claim = network.duplicates.find((duplicate) => duplicate.address === address && duplicate.mac !== AZURE_MAC);
  if (holder === undefined && claim === undefined && (isProxied || !isForeignMac(seen, own))) return null;
  const other = holder?.name ?? `another device${(claim?.mac ?? seen) ? ` (${claim?.mac ?? seen})` : ''}`;
  return {
    title: `The address ${address} is in use twice`,
    evidence: `${own.name} has ${address}, and so does ${other}.`,
    advice: `Remove the address from ${other}.`,
    commands: [],
  };
};

/** Comes after the duplicate address, because a node that has lost its address to another device gets no replies either. */
const checkReplies: Check = (own, peer, all) => {
  const isUnanswered = (from: LinkEnd, to: LinkEnd): boolean =>
    from.isSending && ['FAILED', 'INCOMPLETE'].includes(neighborOf(from, to)?.state ?? '');
  const isAnswered = (from: LinkEnd, to: LinkEnd): boolean =>
    from.isSending && ['REACHABLE', 'DELAY', 'STALE'].includes(neighborOf(from, to)?.state ?? '');
  // A failed entry vanishes for moments, so the nodes that do get replies count too.
  const rate = (end: LinkEnd): number =>
    all.reduce((sum, other) => sum + Number(isUnanswered(other, end)) - Number(isAnswered(other, end)), 0);
  // The end that more nodes miss is the one to look at.
  if (!isUnanswered(peer, own) || rate(own) < rate(peer)) return null;
  return {
    title: `No ARP or neighbor reply comes from ${own.device}`,
    evidence: `${own.device} has a carrier and the address ${own.address}, but "ip neighbor" on other nodes shows no MAC address for it.`,
    advice: 'Check the switch port and its VLAN, and that the cable goes to the right switch.',
    commands: [],
  };
};

function findFirewallFault(own: LinkEnd, peer: LinkEnd, hook: Packet['hook'], isGuess = false): LinkFault | null {
  const { device, network, port } = own;
  const isInput = hook === 'input';
  const isIpv6 = familyOf(own.address) === 6;
  const [source = '', destination = ''] = isInput ? [peer.address, own.address] : [own.address, peer.address];
  const packet = {
    hook,
    device,
    source,
    destination,
    port,
    state: isInput && (own.isKnet || own.node.engine?.engine === 'totem') ? 'established' : 'new',
  } as const;
  const subnet = destinationOf(own, peer);
  const describe = (tool: string, reason: string, command: string, advice = MAKE_PERMANENT): LinkFault => ({
    title: `The firewall ${isGuess ? 'may drop' : 'drops'} ${isInput ? 'incoming' : 'outgoing'} packets to UDP port ${port}`,
    evidence: `${tool}: ${reason} drops them${isGuess ? ', unless a rule that Ringmaster cannot evaluate accepts them' : ''}.`,
    advice: `Allow the cluster traffic. ${advice}`.trim(),
    commands: [command],
  });
  // Proxmox VE rewrites its chains every few seconds from /etc/pve, which a node cannot change without quorum.
  const describeProxmox = (service: string, reason: string): LinkFault => {
    const peers = isInput ? `--type in --source ${quote(subnet)}` : `--type out --dest ${quote(subnet)}`;
    const add = `pvesh create /nodes/${quote(own.name)}/firewall/rules ${peers} --proto udp --dport ${port} --action ACCEPT --enable 1`;
    if (own.node.engine?.quorum.quorate === true) return describe(service, reason, add, '');
    const advice = 'The firewall of the node and its guests is off until the node has quorum and can store the rule.';
    const retry = `timeout 120 sh -c ${quote(`until ${add}; do sleep 3; done`)}`;
    // The firewall must start again even if the rule cannot be stored.
    const command = `(trap 'systemctl start ${service}' EXIT; systemctl stop ${service} && ${retry})`;
    return describe(service, reason, command, advice);
  };
  const iptables = isIpv6 ? 'ip6tables' : 'iptables';
  const iptablesOutput = findIptablesDrop(network.firewall[iptables] ?? '', packet, isGuess);
  if (iptablesOutput?.includes('PVEFW') === true) return describeProxmox('pve-firewall', iptablesOutput);
  if (iptablesOutput !== null)
    return describe(
      iptables,
      iptablesOutput,
      `${iptables} -I ${hook.toUpperCase()} -p udp ${isInput ? '-s' : '-d'} ${subnet} --dport ${port} -j ACCEPT`,
    );
  const [drop] = findNftDrops(network.firewall.nftables ?? '', packet, isGuess);
  if (drop === undefined) return null;
  if (drop.table === 'inet proxmox-firewall') return describeProxmox('proxmox-firewall', drop.reason);
  if (drop.table === 'inet firewalld' && isInput) {
    const zone = `--zone="$(firewall-cmd --get-zone-of-interface=${quote(device)} || firewall-cmd --get-default-zone)"`;
    return describe(
      'firewalld',
      drop.reason,
      `firewall-cmd --permanent ${zone} --add-port=${port}/udp && firewall-cmd --reload`,
      '',
    );
  }
  const rule = `${drop.table} ${drop.chain} ${isIpv6 ? 'ip6' : 'ip'} ${isInput ? 'saddr' : 'daddr'} ${subnet} udp dport ${port} accept`;
  return describe(
    `nftables, table ${drop.table}`,
    drop.reason,
    `nft insert rule ${rule.split(' ').map(quote).join(' ')}`,
  );
}

const checkPort: Check = ({ address, isSending, network: { sockets }, port }) => {
  if (sockets === null) return null;
  const socket = sockets.find(
    (bound) => bound.port === port && [address, '*', '0.0.0.0', '::'].includes(plainAddress(bound.address)),
  );
  // The bundled engine runs inside our pmxcfs, which is a Node.js program.
  if (socket !== undefined && !/^(|corosync|pmxcfs|node|ringmaster.*|MainThread)$/.test(socket.process))
    return {
      title: `${socket.process} is using UDP port ${port}`,
      evidence: `"ss -uap" shows ${socket.process} on ${socket.address}:${port}.`,
      advice: 'Stop that program, or move it to another port.',
      commands: [],
    };
  if (socket !== undefined || !isSending) return null;
  return {
    title: `Corosync is not listening on ${address}, UDP port ${port}`,
    evidence: '"ss -uap" shows no such socket.',
    advice: 'Restart Corosync. With Pacemaker, that moves the resources off this node.',
    commands: ['systemctl restart corosync'],
  };
};

const checkMtu: Check = (own, peer, all) => {
  const [mtu, other] = [own, peer].map((end) => nicOf(end)?.mtu);
  if (mtu === undefined || other === undefined || mtu === other || !own.isSending || !peer.isSending) return null;
  const count = (value: number): number => all.filter((end) => nicOf(end)?.mtu === value).length;
  // In a tie, the advice lowers the larger MTU, because the switch may not support it.
  if ((count(mtu) - count(other) || other - mtu) > 0) return null;
  return {
    title: `The MTU of ${own.device} differs`,
    evidence: `It is ${mtu} on ${own.name}, and ${other} on ${peer.name}.`,
    advice: `Use the same MTU on all nodes. ${MAKE_PERMANENT}`,
    commands: [`ip link set ${quote(own.device)} mtu ${other}`],
  };
};

export const CHECKS: readonly Check[] = [
  checkUplink,
  checkCarrier,
  checkAddress,
  checkRoute,
  checkNeighbor,
  (own, peer) => findFirewallFault(own, peer, 'output') ?? findFirewallFault(own, peer, 'input'),
  // A rule that drops the packets is certain, and a foreign MAC address is only a sign.
  checkDuplicate,
  checkReplies,
  checkPort,
  checkMtu,
];

/** For a link that nothing else explains. */
export const GUESSES: readonly Check[] = [
  (own, peer) => findFirewallFault(own, peer, 'output', true) ?? findFirewallFault(own, peer, 'input', true),
];

export const CHECKED =
  'bridge and bond ports, carrier, addresses, routes and policy rules, neighbor entries, duplicate addresses, firewall rules, listening ports and MTU';
