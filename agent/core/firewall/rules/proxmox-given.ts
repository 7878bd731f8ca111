/**
 * Puts the given rules of Proxmox VE in place of ours. Source: enable_host_firewall and the chains PVEFW-Drop and PVEFW-Reject in
 * src/PVE/Firewall.pm of pve-firewall, December 2025; for its nftables firewall, resources/proxmox-firewall.nft of proxmox-firewall, May 2026.
 */
import {
  aliasOf,
  ICMP,
  ICMPV6,
  membersOf,
  optionIn,
  parseFirewall,
  readRange,
  TCP,
  UDP,
  type AddressMatch,
  type Match,
} from '../conf/index.ts';
import { given, IGMP, NEIGHBOURS, port, traffic } from './given.ts';
import { collectNames, type FirewallPlan, type FirewallTexts } from './plan.ts';

const SERVICES = [
  { ports: port(8006), name: 'its web interface and API', goesOut: true },
  { ports: { first: 5900, last: 5999 }, name: 'the VNC consoles', goesOut: true },
  { ports: port(3128), name: 'the SPICE proxy', goesOut: true },
  { ports: port(22), name: 'SSH', goesOut: true },
  { ports: { first: 60000, last: 60050 }, name: 'the migration ports', goesOut: false },
];
const RING = traffic(UDP, { toPorts: [{ first: 5404, last: 5405 }] });
const NEIGHBOUR_TYPES = { in: [133, 134, 135, 136], out: [133, 135, 136] };
const CRITICAL_ICMP = [
  traffic(ICMP, { icmpType: 11 }),
  traffic(ICMP, { icmpType: 3, icmpCode: 4 }),
  ...[1, 2, 3].map((icmpType) => traffic(ICMPV6, { icmpType })),
];
const WAYS = ['in', 'out'] as const;

const NFTABLES_ICMP = [
  ...[3, 4, 11].map((icmpType) => traffic(ICMP, { icmpType })),
  ...[1, 2, 3, 4].map((icmpType) => traffic(ICMPV6, { icmpType })),
];
const NOISE = [
  [traffic(UDP, { toPorts: [port(135), { first: 137, last: 139 }, port(445)] }), 'REJECT'],
  [traffic(TCP, { toPorts: [135, 139, 445].map(port) }), 'REJECT'],
  [traffic(UDP, { toPorts: [port(1900)] }), 'DROP'],
] as const;

/**
 * The chains default-in and default-out, which come before the rules of the files. They accept Corosync's ports of all links inbound,
 * and only ICMP outbound. They do not use the IP set `blacklist`.
 */
const givenByNftables = (management: AddressMatch): Match[] => [
  ...WAYS.flatMap((way) =>
    NFTABLES_ICMP.map((one) => given(way, 'Proxmox VE never blocks essential ICMP traffic.', { traffic: one })),
  ),
  given('in', 'Proxmox VE allows IGMP, for multicast.', { traffic: traffic(IGMP) }),
  ...SERVICES.filter(({ goesOut }) => goesOut).map((service) => fromManagement(service, management)),
  given('in', 'Proxmox VE allows incoming cluster traffic.', {
    traffic: traffic(UDP, { toPorts: [{ first: 5405, last: 5412 }] }),
  }),
  ...NOISE.map(([one, action]) =>
    given('in', 'Proxmox VE blocks SMB and UPnP before all other rules.', { traffic: one }, action),
  ),
];

const fromManagement = ({ name, ports }: (typeof SERVICES)[number], management: AddressMatch): Match =>
  given('in', `Proxmox VE allows access to ${name} from the node network and the IP set "management".`, {
    traffic: traffic(TCP, { toPorts: [ports] }),
    source: management,
  });

/** `plan`: what our own nodes would make of `texts`. */
export function asOnProxmox(plan: FirewallPlan, texts: FirewallTexts): FirewallPlan {
  const names = collectNames(parseFirewall(texts.cluster), plan.around);
  const local = { within: aliasOf(names, 'local_network') ?? [], except: [] };
  const management = membersOf(names, 'management') ?? local;
  const nodes = { within: plan.around.nodes.flatMap((address) => readRange(address) ?? []), except: [] };
  const hasNdp = optionIn(parseFirewall(texts.host), 'ndp') !== '0';
  const neighbours = WAYS.flatMap((way) =>
    (hasNdp ? NEIGHBOUR_TYPES[way] : []).map((icmpType) =>
      given(way, NEIGHBOURS, { traffic: traffic(ICMPV6, { icmpType }) }),
    ),
  );
  const written = plan.matches.filter(({ why }) => why === undefined);
  if (optionIn(parseFirewall(texts.host), 'nftables') === '1')
    return {
      ...plan,
      matches: [...givenByNftables(management), ...neighbours, ...written],
      givenLast: 0,
      onProxmox: true,
    };
  const first: Match[] = [
    ...neighbours,
    // The blacklist is the only given rule of ours that refuses.
    ...plan.matches.filter(({ action, why }) => why !== undefined && action === 'DROP'),
    ...WAYS.map((way) => given(way, 'Proxmox VE allows IGMP, for multicast.', { traffic: traffic(IGMP) })),
  ];
  const last: Match[] = [
    ...SERVICES.map((service) => fromManagement(service, management)),
    given('in', 'Proxmox VE allows incoming cluster traffic.', { traffic: RING, source: nodes }),
    ...SERVICES.filter(({ goesOut }) => goesOut).map(({ name, ports }) =>
      given('out', `Proxmox VE allows outgoing traffic to ${name} on the local network.`, {
        traffic: traffic(TCP, { toPorts: [ports] }),
        target: local,
      }),
    ),
    given('out', 'Proxmox VE allows outgoing cluster traffic.', { traffic: RING, target: nodes }),
    ...WAYS.filter((way) => plan.policy[way] !== 'ACCEPT').flatMap((way) =>
      CRITICAL_ICMP.map((one) =>
        given(way, 'A Proxmox VE default policy never blocks essential ICMP traffic.', { traffic: one }),
      ),
    ),
  ];
  return { ...plan, matches: [...first, ...written, ...last], givenLast: last.length, onProxmox: true };
}
