/**
 * The netfilter of a simulated machine. It reads the tables that the agent writes for nft(8), and decides by the chains `input` and
 * `output` of the table for the node. Simulated guests send no packets, so that their tables are only kept.
 */
import { addressBits } from '../../agent/core/conf/address.ts';
import { TABLE } from '../../agent/core/firewall/rules/nft-text.ts';

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** The first packet of a connection. */
export interface Flow {
  readonly protocol: 'tcp' | 'udp' | 'icmp';
  readonly from: Endpoint;
  readonly to: Endpoint;
}

export type PacketVerdict = 'accept' | 'drop' | 'reject';

interface Table {
  /** The lines of each chain, and the elements of each set. */
  readonly chains: Map<string, string[]>;
  readonly sets: Map<string, string[]>;
}

const PROTOCOLS = { icmp: '1', tcp: '6', udp: '17' };
const ECHO_REQUEST = '8';
const keyOf = (protocol: string, from: Endpoint, to: Endpoint): string =>
  `${protocol} ${from.address}:${from.port} ${to.address}:${to.port}`;

export class PacketFilter {
  tables = new Map<string, Table>();
  /** The UDP flows that have passed. Their later packets pass in both directions, as with connection tracking. */
  readonly #tracked = new Set<string>();

  /** Returns the tables that the text would give. Throws for a line outside of a table that it does not know. */
  read(text: string): Map<string, Table> {
    const tables = structuredClone(this.tables);
    let table: Table | undefined = undefined;
    let lines: string[] = [];
    let depth: number = 0;
    for (const line of text.split('\n').map((one) => one.trim())) {
      const [, verb, name = '', part = '', rest = ''] =
        /^(add table|delete table|table|add element|insert rule) (\w+ \S+) ?(\S*) ?(.*)$/.exec(line) ?? [];
      const [, kind, inner = ''] = /^(chain|set|map) (\S+) \{$/.exec(line) ?? [];
      if (depth === 0 && line !== '') {
        if (verb === undefined) throw new Error(`Error: syntax error, unexpected ${line}`);
        table = tables.get(name) ?? { chains: new Map(), sets: new Map() };
        if (verb === 'delete table') tables.delete(name);
        else tables.set(name, table);
        if (verb === 'add element') table.sets.get(part)?.push(rest.replace(/^\{ | \}$/g, ''));
        if (verb === 'insert rule') table.chains.get(part)?.splice(1, 0, rest);
      } else if (kind !== undefined) table?.[kind === 'chain' ? 'chains' : 'sets'].set(inner, (lines = []));
      else if (/^type \w+;/.test(line)) lines.push(...(/elements = \{ (.*) \}/.exec(line)?.[1]?.split(', ') ?? []));
      else if (line !== '}') lines.push(line);
      depth += line.endsWith('{') ? 1 : line === '}' ? -1 : 0;
    }
    return tables;
  }

  forget(): void {
    this.tables = new Map();
    this.#tracked.clear();
  }

  /** `card`: the interface that the packet takes. */
  decide(chain: 'input' | 'output', flow: Flow, card: string): PacketVerdict {
    const table = this.tables.get(TABLE);
    if (table === undefined) return 'accept';
    const { from, protocol, to } = flow;
    if (this.#tracked.has(keyOf(protocol, from, to))) return 'accept';
    const [head = '', ...rules] = table.chains.get(chain) ?? [];
    let verdict: PacketVerdict = head.endsWith('policy drop') ? 'drop' : 'accept';
    for (const rule of rules) {
      const found = verdictOf(rule, table, flow, card);
      if (found === null) continue;
      verdict = found;
      break;
    }
    if (verdict === 'accept' && protocol === 'udp')
      this.#tracked.add(keyOf(protocol, from, to)).add(keyOf(protocol, to, from));
    return verdict;
  }
}

/** Null when the rule does not match, or only logs. */
function verdictOf(rule: string, { sets }: Table, { from, protocol, to }: Flow, card: string): PacketVerdict | null {
  const text = rule.replace(/ comment ".*"$/, '').replace(/update @\S+ \{ .*? \} /, '');
  const [, conditions, action] = /^(.*?) ?(accept|drop|goto refuse)$/.exec(text) ?? [];
  if (conditions === undefined) return null;
  const seen: Readonly<Record<string, string>> = {
    iifname: `"${card}"`,
    oifname: `"${card}"`,
    'ip saddr': from.address,
    'ip daddr': to.address,
    'meta l4proto': PROTOCOLS[protocol],
    [`${protocol} sport`]: String(from.port),
    [`${protocol} dport`]: String(to.port),
    [`${protocol} type`]: ECHO_REQUEST,
    [`${protocol} code`]: '0',
  };
  // Every other condition asks for something that the first packet of a simulated flow never has, such as IPv6 or bad flags.
  for (const [, name = '', wanted = ''] of conditions.matchAll(/([io]ifname|\S+ \S+) (\{ .*? \}|\S+)/g)) {
    const elements = wanted.startsWith('@') ? sets.get(wanted.slice(1)) : wanted.replace(/^\{ | \}$/g, '').split(', ');
    const value = seen[name];
    if (value === undefined || elements?.some((element) => includes(element, value)) !== true) return null;
  }
  return action === 'accept' || action === 'drop' ? action : 'reject';
}

/** An element is a name, a number, an address, or a range of numbers or addresses. */
function includes(element: string, value: string): boolean {
  if (value.startsWith('"')) return element === value;
  const numberOf = (text: string): number => Number(text.includes('.') ? addressBits(text)?.bits : text);
  const [first = '', last = first] = element.replace(/ expires .*/, '').split('-');
  return numberOf(first) <= numberOf(value) && numberOf(value) <= numberOf(last);
}
