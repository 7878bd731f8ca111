/**
 * Finds a line that earlier agents read differently from Proxmox VE and from this one, in a way that may close a port. A node
 * that is upgraded keeps its rules until a person has applied such a file.
 */
import { readRange } from './addresses.ts';
import type { FirewallFile, Rule, Word } from './parse.ts';
import { readProtocol } from './protocols.ts';
import { aliasOf, membersOf, type Match, type Names } from './resolve.ts';
import { holds, spansOf } from './spans.ts';

export interface NewMeaning {
  readonly file: Match['file'];
  readonly line: number;
  readonly message: string;
}

export function newMeaning(names: Names, host: FirewallFile): NewMeaning | null {
  const { groups, rules, sets } = names.cluster;
  const inCluster = ({ line }: Word, message: string): NewMeaning => ({ file: 'cluster.fw', line, message });
  const again = repeated(sets) ?? repeated(groups);
  if (again !== undefined) return inCluster(again, `This section now replaces the earlier "${again.text}".`);
  const returned = sets.find((set) => hasReturned(names, set));
  if (returned !== undefined)
    return inCluster(returned.name, 'In this set a smaller entry now wins over a larger one with "!".');
  const all = [
    ...[...rules, ...groups.flatMap((group) => group.rules)].map((rule) => ({ rule, file: 'cluster.fw' as const })),
    ...host.rules.map((rule) => ({ rule, file: 'host.fw' as const })),
  ];
  for (const { file, rule } of all) {
    const message = rule.isOn ? ofRule(rule) : null;
    if (message !== null) return { file, line: rule.line, message };
  }
  return null;
}

function repeated(sections: readonly { readonly name: Word }[]): Word | undefined {
  const byName = Map.groupBy(sections, ({ name }) => name.text.toLowerCase());
  return [...byName.values()].find((same) => same.length > 1)?.[1]?.name;
}

/** Tells whether the set holds an address that one of its exclusions names. */
function hasReturned(names: Names, { members, name }: FirewallFile['sets'][number]): boolean {
  const excluded = members
    .filter(({ isExcluded }) => isExcluded)
    .flatMap(({ address }) => readRange(address.text) ?? aliasOf(names, address.text) ?? []);
  if (excluded.length === 0) return false;
  const still = { within: membersOf(names, name.text)?.except ?? [], except: [] };
  return excluded.some((range) => !holds(spansOf(still, range.family), range));
}

function ofRule({ action, macro, options }: Rule): string | null {
  if (readProtocol(options.get('proto')?.text ?? '') === 0) return 'Protocol 0 now matches all protocols.';
  if (action?.text.toUpperCase() === 'ACCEPT') return null;
  if (macro?.text.toLowerCase() === 'trcrt') return 'Trcrt now matches the ping of IPv6 too.';
  const isOfManagement = [...options.values()].some(({ text }) => /^\+(?:dc\/)?management$/i.test(text));
  return isOfManagement ? 'The set "management" now holds the local network too.' : null;
}
