/**
 * Writes the two tables that carry the firewalls of a node's guests, for `nft -f -`. nft replaces both in one transaction.
 *
 * br_netfilter shows a bridged packet to the `inet` hook prerouting at priority 0 of the bridge's prerouting, and to the `inet` hook
 * forward at priority -1 of the bridge's forward (net/bridge/br_netfilter_hooks.c). Without br_netfilter no packet is marked as known,
 * so the rules drop more, never less.
 */
import { isMarked, mark, unmark, UNMARK_ALL } from './marks.ts';

/** The rules of one guest, as text for nft(8). */
export interface GuestRules {
  /** The node's ends of its cards. Each has the chains `DEVICE-in` and `DEVICE-out`. */
  readonly devices: readonly string[];
  /** Equal sets have equal declarations, so that all guests share a large set of the cluster. */
  readonly sets: readonly string[];
  readonly chains: readonly string[];
}

export const GUEST_TABLES = ['bridge ringmaster-guests', 'inet ringmaster-guests'] as const;
/** A short chain that both tables have. */
export const PROBED_CHAIN = 'input';

export const chainText = (name: string, lines: readonly string[]): string =>
  [`  chain ${name} {`, ...lines.map((line) => `    ${line}`), '  }'].join('\n');

const hooked = (name: string, hook: string, priority: number, lines: readonly string[]): string =>
  chainText(name, [`type filter hook ${hook} priority ${priority}; policy accept`, ...lines]);

/** Without rules, the text removes the tables. */
export function guestTables(guests: readonly GuestRules[]): string {
  const remove = GUEST_TABLES.flatMap((table) => [`add table ${table}`, `delete table ${table}`]);
  const devices = guests.flatMap((guest) => guest.devices);
  if (devices.length === 0) return `${remove.join('\n')}\n`;
  const [bridge, inet] = GUEST_TABLES;
  return [
    ...remove,
    `table ${bridge} {`,
    ...new Set(guests.flatMap(({ sets }) => sets)),
    ...guests.flatMap(({ chains }) => chains),
    ...bridgeHooks(devices),
    '}',
    `table ${inet} {`,
    ...INET_HOOKS,
    '}\n',
  ].join('\n');
}

function bridgeHooks(devices: readonly string[]): string[] {
  const byDevice = (way: 'in' | 'out'): string =>
    `vmap { ${devices.map((device) => `"${device}" : goto ${device}-${way}`).join(', ')} }`;
  return [
    hooked('arrival', 'prerouting', -300, [UNMARK_ALL, mark('bridged')]),
    hooked('prerouting', 'prerouting', 100, [`iifname ${byDevice('out')}`]),
    hooked('forward', 'forward', -200, [
      // The sender's rules have refused it, and the receiver's must not drop it before the answer is sent.
      `${isMarked('refused')} accept`,
      `oifname ${byDevice('in')}`,
    ]),
    // Routing by marks must not see our bits.
    hooked('input', 'input', 100, [unmark('bridged', 'known', 'invalid')]),
    hooked('output', 'output', 100, [
      // The node has cut a whole packet into these pieces. Only the first one has the ports, and without it the others are useless.
      'ip frag-off & 0x1fff != 0 accept',
      'meta protocol ip6 frag frag-off != 0 accept',
      `oifname ${byDevice('in')}`,
    ]),
    // No hook of `inet` follows for a packet that the node sends or routes to a guest, so REJECT drops it.
    hooked('postrouting', 'postrouting', 100, [`${isMarked('refused')} drop`, UNMARK_ALL]),
  ];
}

const INET_HOOKS = [
  chainText('state', [`ct state established,related ${mark('known')}`, `ct state invalid ${mark('invalid')}`]),
  chainText('refuse', [
    UNMARK_ALL,
    'meta l4proto tcp reject with tcp reset',
    'meta l4proto udp reject',
    'reject with icmpx admin-prohibited',
  ]),
  // Connections are looked up at priority -200.
  hooked('prerouting', 'prerouting', -190, [`${isMarked('bridged')} jump state`]),
  hooked('input', 'input', -10, [`${isMarked('refused')} goto refuse`]),
  hooked('forward', 'forward', -10, [`${isMarked('refused')} goto refuse`]),
  hooked('postrouting', 'postrouting', 200, ['meta oifkind { "bridge", "vlan" } jump state']),
];
