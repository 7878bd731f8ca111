/** Evaluates the output of `nft --json list ruleset` (libnftables-json(5)) for one packet. */
import * as z from 'zod/mini';
import { familyOf, isInSubnet, plainAddress } from '../../conf/address.ts';
import { findDrop, matchAll, matchAny, negate, type Match, type Packet, type Rule } from './packet-filter.ts';

const placed = z.object({ family: z.string(), table: z.string() });
const ruleset = z.object({
  nftables: z.array(
    z.object({
      chain: z.optional(
        z.extend(placed, {
          name: z.string(),
          hook: z.optional(z.string()),
          policy: z.optional(z.string()),
          dev: z.optional(z.unknown()),
        }),
      ),
      set: z.optional(z.extend(placed, { name: z.string(), elem: z._default(z.array(z.unknown()), []) })),
      rule: z.optional(z.extend(placed, { chain: z.string(), handle: z.number(), expr: z.array(z.unknown()) })),
    }),
  ),
});

const UDP = 17;

/** The hooks that a packet passes on its way in or out. */
const HOOKS = { input: ['ingress', 'prerouting', 'input'], output: ['output', 'postrouting', 'egress'] };

type Sets = (name: string) => readonly unknown[] | undefined;

const get = (value: unknown, key: string): unknown =>
  typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined;

/** False when the packet has no such header, and null for an expression that is not understood. */
function readField(left: unknown, packet: Packet): string | number | false | null {
  const ip = familyOf(packet.source) === 6 ? 'ip6' : 'ip';
  const payload = get(left, 'payload');
  const protocol = get(payload, 'protocol');
  if (typeof protocol === 'string' && ![ip, 'udp', 'th', 'ether'].includes(protocol)) return false;
  const name = get(payload, 'field') ?? get(get(left, 'meta'), 'key') ?? get(get(left, 'ct'), 'key');
  const device = packet.hook === 'input' ? 'iif' : 'oif';
  const fields = new Map<unknown, string | number>([
    ['saddr', packet.source],
    ['daddr', packet.destination],
    ['dport', packet.port],
    ...['l4proto', 'protocol', 'nexthdr'].map((key) => [key, 'udp'] as const),
    ...[device, `${device}name`].map((key) => [key, packet.device] as const),
    ['nfproto', ip === 'ip' ? 'ipv4' : 'ipv6'],
    ['state', packet.state],
    ['status', 'confirmed'],
    ['pkttype', 'host'],
  ]);
  const isOfOtherLayer = protocol === 'ether' || (name === 'protocol' && payload === undefined);
  return isOfOtherLayer ? null : (fields.get(name) ?? null);
}

function compare(value: string | number, right: unknown, sets: Sets): Match {
  const list = typeof right === 'string' && right.startsWith('@') ? sets(right.slice(1)) : (get(right, 'set') ?? right);
  if (Array.isArray(list)) return matchAny(list.map((item) => compare(value, item, sets)));
  const [network, length] = ['addr', 'len'].map((key) => get(get(right, 'prefix'), key));
  if (typeof network === 'string' && typeof length === 'number') return isInSubnet(`${value}`, network, length);
  // Without /etc/protocols, nft prints the number of a protocol.
  if (value === 'udp' && typeof list === 'number') return list === UDP;
  const range = get(right, 'range');
  if (Array.isArray(range)) return typeof value === 'number' ? value >= range[0] && value <= range[1] : null;
  if (typeof list !== typeof value) return null;
  if (typeof list !== 'string' || typeof value !== 'string') return list === value;
  return list.endsWith('*') ? value.startsWith(list.slice(0, -1)) : plainAddress(list) === plainAddress(value);
}

function readVerdict(statement: unknown): Rule['verdict'] {
  const has = (key: string): boolean => get(statement, key) !== undefined;
  const chain = get(get(statement, 'jump') ?? get(statement, 'goto'), 'target');
  if (typeof chain === 'string') return { chain, isGoto: has('goto') };
  if (has('drop') || has('reject')) return 'drop';
  return has('accept') || has('queue') ? 'accept' : has('return') ? 'return' : null;
}

function matchStatement(statement: unknown, packet: Packet, sets: Sets): Match {
  const match = get(statement, 'match');
  if (match === undefined)
    return ['limit', 'xt', 'quota'].some((key) => get(statement, key) !== undefined) ? null : true;
  const value = readField(get(match, 'left'), packet);
  if (value === false || value === null) return value;
  const isEqual = compare(value, get(match, 'right'), sets);
  const operator = get(match, 'op');
  return operator === '!=' ? negate(isEqual) : operator === '==' || operator === 'in' ? isEqual : null;
}

/** A verdict map becomes one rule for each of its entries. */
function readRules(text: string, statements: readonly unknown[], packet: Packet, sets: Sets): Rule[] {
  const matches = matchAll(statements.map((statement) => matchStatement(statement, packet, sets)));
  const map = get(statements.at(-1), 'vmap');
  if (map === undefined) return [{ text, matches, verdict: statements.map(readVerdict).findLast(Boolean) ?? null }];
  const entries = get(get(map, 'data'), 'set');
  if (!Array.isArray(entries)) return [{ text, matches: matchAll([matches, null]), verdict: 'accept' }];
  return entries.flatMap((entry: unknown) => {
    const match = { op: '==', left: get(map, 'key'), right: get(entry, '0') };
    return readRules(text, [...statements.slice(0, -1), { match }, get(entry, '1')], packet, sets);
  });
}

export interface NftDrop {
  /** Such as `inet filter`. */
  readonly table: string;
  readonly chain: string;
  readonly reason: string;
}

/** A packet must pass every base chain of its hook, so there may be several. */
export function findNftDrops(json: string, packet: Packet, skipsDoubts = false): NftDrop[] {
  let objects: z.infer<typeof ruleset>['nftables'];
  try {
    objects = ruleset.parse(JSON.parse(json)).nftables;
  } catch {
    // Versions before 0.9 have no JSON output.
    return [];
  }
  const families = ['inet', 'netdev', familyOf(packet.source) === 6 ? 'ip6' : 'ip'];
  return objects.flatMap(({ chain: base }) => {
    if (base?.hook === undefined || !HOOKS[packet.hook].includes(base.hook) || !families.includes(base.family))
      return [];
    if (base.hook.endsWith('gress') && ![base.dev].flat().includes(packet.device)) return [];
    const isInTable = (object: z.infer<typeof placed> | undefined): boolean =>
      object?.family === base.family && object.table === base.table;
    const sets: Sets = (name) => objects.find(({ set }) => isInTable(set) && set?.name === name)?.set?.elem;
    const chains = (name: string): Rule[] =>
      objects.flatMap(({ rule }) =>
        rule?.chain === name && isInTable(rule)
          ? readRules(`the rule with handle ${rule.handle} in the chain ${name}`, rule.expr, packet, sets)
          : [],
      );
    const reason = findDrop(chains, base.name, base.policy === 'drop', skipsDoubts);
    return reason === null ? [] : { table: `${base.family} ${base.table}`, chain: base.name, reason };
  });
}
