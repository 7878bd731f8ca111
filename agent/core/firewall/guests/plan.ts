/**
 * Decides what happens to the packets of a guest, from its VMID.fw, cluster.fw, and the host.fw of its node. The order is that of
 * generate_tap_rules_direction in Proxmox VE's Firewall.pm.
 */
import { err, ok, type Result } from '../../result.ts';
import {
  byLongestPrefix,
  CLUSTER_FILE,
  diagnoseFirewall,
  guestFile,
  ICMPV6,
  membersOf,
  optionIn,
  parseFirewall,
  readEtherTypes,
  readInterfaceName,
  readLogLimit,
  readRange,
  resolveRule,
  setEntries,
  UDP,
  type Action,
  type AddressMatch,
  type FirewallFile,
  type InterfaceName,
  type LogLevel,
  type LogLimit,
  type Match,
  type Names,
} from '../conf/index.ts';
import { blacklisted, given, port, traffic } from '../rules/given.ts';
import { levelOf, policyOf } from '../rules/plan.ts';

export interface GuestCard {
  /** net0 */
  readonly slot: string;
  /** The node's end of the card; null for a card that is on no bridge. */
  readonly device: string | null;
  readonly mac: string | null;
  /** The addresses that the file of a container gives to the card. */
  readonly addresses: readonly string[];
}

/** '' where there is no such file. */
export interface GuestTexts {
  readonly cluster: string;
  readonly host: string;
  readonly guest: string;
}

export interface GuestPlanRequest {
  readonly vmid: number;
  /** The cards that have `firewall=1`. */
  readonly cards: readonly GuestCard[];
  readonly texts: GuestTexts;
  readonly localNetwork: readonly string[];
}

export type Way = 'in' | 'out';

export interface CardPlan {
  readonly slot: string;
  readonly device: InterfaceName;
  readonly mac: Mac | null;
  /** The addresses from which the guest may send; null allows all. */
  readonly senders: AddressMatch | null;
  /** The rules, in the order in which they are asked. None names an interface. */
  readonly matches: readonly Match[];
}

export interface GuestPlan {
  readonly vmid: number;
  readonly cards: readonly CardPlan[];
  /** Outgoing rules that are asked before the sender's address is checked. */
  readonly first: readonly Match[];
  readonly policy: Readonly<Record<Way, Action>>;
  readonly log: Readonly<Record<Way, LogLevel | null>>;
  readonly logLimit: LogLimit;
  readonly filtersMac: boolean;
  /** The protocols beside IP that the guest may send; null allows all. */
  readonly etherTypes: readonly number[] | null;
  readonly dropsSmurfs: boolean;
  readonly dropsBadFlags: boolean;
  readonly dropsInvalid: boolean;
}

/** `path` is in the tree, and null when the reason is in no file of the firewall. */
export interface GuestMistake {
  readonly path: string | null;
  readonly line: number | null;
  readonly reason: string;
}

const isSet = (file: FirewallFile, name: string, otherwise: boolean): boolean =>
  Number(optionIn(file, name) ?? otherwise) !== 0;

export function planGuest({
  cards,
  localNetwork,
  texts,
  vmid,
}: GuestPlanRequest): Result<GuestPlan | 'off', GuestMistake> {
  if (cards.length === 0 || texts.guest === '') return ok('off');
  const cluster = parseFirewall(texts.cluster);
  const host = parseFirewall(texts.host);
  const guest = parseFirewall(texts.guest);
  // A file with an error may have lost its "enable: 1" by that error, so only a correct file switches the firewall off.
  const inCluster = firstError(CLUSTER_FILE, texts.cluster, 'cluster.fw', texts.cluster);
  // As in Proxmox VE, `enable: 0` in host.fw does not switch the firewalls of guests off.
  if (inCluster === null && !isSet(cluster, 'enable', false)) return ok('off');
  const inGuest = firstError(guestFile(vmid), texts.guest, 'guest.fw', texts.cluster);
  if (inGuest === null && !isSet(guest, 'enable', false)) return ok('off');
  const wrong = inCluster ?? inGuest;
  if (wrong !== null) return err(wrong);

  const names = { cluster, guest, localNetwork: localNetwork.flatMap((text) => readRange(text) ?? []) };
  const matches = givenRules(names, levelOf(guest, 'in'));
  for (const rule of guest.rules.filter(({ isOn }) => isOn)) {
    const found = resolveRule(names, 'guest.fw', rule);
    if (!found.ok) return err({ path: guestFile(vmid), line: rule.line, reason: found.error.message });
    for (const match of found.value) matches.push(match);
  }
  const filtersMac = isSet(guest, 'macfilter', true);
  const planned: CardPlan[] = [];
  for (const card of cards) {
    const { slot } = card;
    const refuse = (reason: string): Result<never, GuestMistake> => err({ path: null, line: null, reason });
    const device = readInterfaceName(card.device ?? '');
    const mac = readMac(card.mac ?? '');
    if (device === null)
      return refuse(`${slot} has firewall=1 but is not attached to a bridge, so the rules cannot apply`);
    if (mac === null && filtersMac) return refuse(`the MAC filter requires a MAC address, but ${slot} has no hwaddr`);
    planned.push({
      slot,
      device,
      mac,
      senders: sendersOf(names, card, mac),
      matches: matches.filter(({ iface }) => iface === null || iface === slot).map((one) => ({ ...one, iface: null })),
    });
  }
  return ok({
    vmid,
    cards: planned,
    first: [...dhcp(guest, 'out'), ...(isSet(guest, 'radv', false) ? [] : [NO_ROUTER])],
    policy: { in: policyOf(guest, 'policy_in', 'DROP'), out: policyOf(guest, 'policy_out', 'ACCEPT') },
    log: { in: levelOf(guest, 'in'), out: levelOf(guest, 'out') },
    logLimit: readLogLimit(optionIn(cluster, 'log_ratelimit') ?? 'enable=1') ?? null,
    filtersMac,
    etherTypes: readEtherTypes(optionIn(guest, 'layer2_protocols') ?? ''),
    dropsSmurfs: isSet(host, 'nosmurfs', true),
    dropsBadFlags: optionIn(host, 'tcpflags') === '1',
    dropsInvalid: optionIn(host, 'nf_conntrack_allow_invalid') !== '1',
  });
}

function firstError(path: string, text: string, file: Match['file'], cluster: string): GuestMistake | null {
  const wrong = diagnoseFirewall(text, { file, cluster }).find(({ severity }) => severity === 'error');
  return wrong === undefined ? null : { path, line: wrong.line, reason: wrong.message };
}

type GuestNames = Names & { readonly guest: FirewallFile };

const SOLICIT_ROUTER = 133;
const ADVERTISE_ROUTER = 134;
const SOLICIT_NEIGHBOUR = 135;
const ADVERTISE_NEIGHBOUR = 136;

const NO_ROUTER = given(
  'out',
  'The guest is not allowed to advertise itself as a router (radv).',
  { traffic: traffic(ICMPV6, { icmpType: ADVERTISE_ROUTER }) },
  'DROP',
);

/** Proxmox VE documents `dhcp: 0` as the default, but its rules let DHCP through unless the file says 0. */
function dhcp(guest: FirewallFile, way: Way): Match[] {
  if (!isSet(guest, 'dhcp', true)) return [];
  return [
    { client: [port(68)], server: [port(67)] },
    { client: [port(546)], server: [port(547)] },
  ].map(({ client, server }) =>
    given(way, 'DHCP is allowed (dhcp).', {
      traffic: traffic(
        UDP,
        way === 'in' ? { fromPorts: server, toPorts: client } : { fromPorts: client, toPorts: server },
      ),
    }),
  );
}

function givenRules(names: GuestNames, log: LogLevel | null): Match[] {
  const blacklist = membersOf(names, 'dc/blacklist');
  const types = [SOLICIT_ROUTER, ADVERTISE_ROUTER, SOLICIT_NEIGHBOUR, ADVERTISE_NEIGHBOUR];
  const neighbours = (['in', 'out'] as const).flatMap((way) =>
    types.map((icmpType) =>
      given(way, 'IPv6 neighbor and router discovery is allowed (ndp).', { traffic: traffic(ICMPV6, { icmpType }) }),
    ),
  );
  return [
    ...(blacklist === null ? [] : [blacklisted(blacklist, log)]),
    ...dhcp(names.guest, 'in'),
    ...(isSet(names.guest, 'ndp', true) ? neighbours : []),
  ];
}

/** The set ipfilter-netN, with the card's own addresses, and with no other link-local address (compile_ipsets in Firewall.pm). */
function sendersOf(names: GuestNames, { addresses, slot }: GuestCard, mac: Mac | null): AddressMatch | null {
  const written = setEntries(names, `guest/ipfilter-${slot}`);
  if (written === null && !isSet(names.guest, 'ipfilter', false)) return null;
  const entries = (texts: readonly string[], isExcluded: boolean): NonNullable<typeof written> =>
    texts.flatMap((text) => readRange(text) ?? []).map((range) => ({ range, isExcluded }));
  return byLongestPrefix([
    ...(written ?? []),
    ...entries([...addresses, ...(mac === null ? [] : [linkLocalOf(mac)])], false),
    ...entries(['fe80::/10'], true),
  ]);
}

type Mac = string & { readonly isMac: true };

/** Only a text that was read as a MAC address may stand in a rule for nft(8). */
const readMac = (text: string): Mac | null =>
  /^[0-9a-f]{2}(?::[0-9a-f]{2}){5}$/i.test(text) ? (text.toLowerCase() as Mac) : null;

/** The IPv6 address that a card makes from its MAC address (RFC 4291, appendix A). */
function linkLocalOf(mac: Mac): string {
  const [first = '', b, c, d, e, f] = mac.split(':');
  return `fe80::${(Number.parseInt(first, 16) ^ 2).toString(16)}${b}:${c}ff:fe${d}:${e}${f}`;
}
