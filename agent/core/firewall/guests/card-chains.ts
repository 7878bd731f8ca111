/** Writes the chains of a guest's cards, for the table of the family `bridge` (tables.ts). Reference: nft(8). */
import type { Action, LogLevel, Match } from '../conf/index.ts';
import { BAD_FLAGS } from '../rules/first-rules.ts';
import { commentText, conditions, logText } from '../rules/match-text.ts';
import { NamedSets } from '../rules/named-sets.ts';
import { isMarked, mark } from './marks.ts';
import type { CardPlan, GuestPlan, Way } from './plan.ts';
import { chainText, type GuestRules } from './tables.ts';

interface Card {
  readonly plan: GuestPlan;
  readonly card: CardPlan;
  readonly sets: NamedSets;
}

/** `digest` makes a short name that only equal texts share. */
export function guestRules(plan: GuestPlan, digest: (text: string) => string): GuestRules {
  const sets = new NamedSets(digest);
  const chains = plan.cards.flatMap((card) => cardChains({ plan, card, sets }));
  return { devices: plan.cards.map(({ device }) => device), sets: sets.declarations(), chains };
}

/** The node has taken the first VLAN tag off. A second one would hide the packet from the rules. */
const NO_HIDDEN_IP = 'meta protocol { 0x8100, 0x88a8 } drop';
const NOT_IP = 'meta protocol != { ip, ip6 }';
const GROUP_ADDRESS = '01:00:00:00:00:00';

function cardChains(one: Card): string[] {
  const { device, mac } = one.card;
  const { dropsBadFlags, dropsInvalid, dropsSmurfs, first } = one.plan;
  const state = [...(dropsInvalid ? [`${isMarked('invalid')} drop`] : []), `${isMarked('known')} accept`];
  const refuse = `${mark('refused')} accept`;
  return [
    // A bridge floods packets for unknown addresses to all ports. A refusal of those would end the connections of others.
    chainText(`${device}-refuse-in`, [...(mac === null ? [] : [`ether daddr ${mac} ${refuse}`]), 'drop']),
    chainText(`${device}-refuse-out`, [`ether daddr & ${GROUP_ADDRESS} == ${GROUP_ADDRESS} drop`, refuse]),
    chainText(`${device}-in`, [
      NO_HIDDEN_IP,
      `${NOT_IP} accept`,
      ...state,
      ...(dropsSmurfs ? ['ip saddr { 224.0.0.0/4, 255.255.255.255 } drop'] : []),
      ...(dropsBadFlags ? BAD_FLAGS.map((flags) => `tcp flags ${flags} drop`) : []),
      ...rulesAndPolicy(one, 'in'),
    ]),
    chainText(`${device}-out`, [
      ...frameFilter(one),
      ...first.flatMap((match) => ruleLines(one, 'out', match)),
      ...senderFilter(one),
      ...state,
      ...rulesAndPolicy(one, 'out'),
    ]),
  ];
}

function frameFilter({ card: { mac, senders }, plan: { etherTypes, filtersMac }, sets }: Card): string[] {
  // As in Proxmox VE, ARP is free while the set has no IPv4 address.
  const announced = senders === null ? null : sets.addresses(senders, 4);
  return [
    ...(filtersMac && mac !== null ? [`ether saddr != ${mac} drop`, `arp saddr ether != ${mac} drop`] : []),
    ...(announced === null ? [] : [`arp saddr ip != ${announced} drop`]),
    NO_HIDDEN_IP,
    ...(etherTypes === null
      ? [`${NOT_IP} accept`]
      : [`${NOT_IP} meta protocol { ${[...new Set(etherTypes)].join(', ')} } accept`, `${NOT_IP} drop`]),
  ];
}

function senderFilter({ card: { senders }, sets }: Card): string[] {
  if (senders === null) return [];
  return ([4, 6] as const).map((family) => {
    const allowed = sets.addresses(senders, family);
    const ip = family === 4 ? 'ip' : 'ip6';
    return `${allowed === null ? `meta protocol ${ip}` : `${ip} saddr != ${allowed}`} drop ${commentText('ipfilter')}`;
  });
}

function rulesAndPolicy(one: Card, way: Way): string[] {
  const policy = one.plan.policy[way];
  const level = one.plan.log[way];
  return [
    ...one.card.matches.filter(({ direction }) => direction === way).flatMap((match) => ruleLines(one, way, match)),
    ...(policy === 'ACCEPT' || level === null ? [] : [logOf(one, way, policy, level)]),
    `${verdict(one, way, policy)} ${commentText(`policy_${way}`)}`,
  ];
}

function ruleLines(one: Card, way: Way, match: Match): string[] {
  const { action, file, line, log, why } = match;
  const comment = commentText(why ?? `${file === 'guest.fw' ? `${one.plan.vmid}.fw` : file} line ${line}`);
  return conditions(one.sets, match).flatMap((condition) => [
    ...(log === null ? [] : [`${condition}${logOf(one, way, action, log)}`]),
    `${condition}${verdict(one, way, action)} ${comment}`,
  ]);
}

const verdict = ({ card }: Card, way: Way, action: Action): string =>
  ({ ACCEPT: 'accept', DROP: 'drop', REJECT: `goto ${card.device}-refuse-${way}` })[action];

const logOf = ({ card, plan }: Card, way: Way, action: Action, level: LogLevel): string =>
  logText(plan.logLimit, `ringmaster ${card.device} ${way} ${action}: `, level);
