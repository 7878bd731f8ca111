/**
 * Finds a line that earlier agents read differently from Proxmox VE and from this one, in a way that may open or close a port. A node
 * that is upgraded keeps its rules until a person has applied such a file.
 */
import { readRange, type AddressRange } from './addresses.ts';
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
  if (again !== undefined)
    return inCluster(again, `This section now replaces the earlier section with the same name, "${again.text}".`);
  const returned = sets.find((set) => hasReturned(names, set));
  if (returned !== undefined)
    return inCluster(
      returned.name,
      'In this set, a more specific entry now takes precedence over a broader entry that is negated with "!".',
    );
  const management = sets.find(({ name }) => name.text.toLowerCase() === 'management');
  if (management !== undefined && hasGrown(names, management))
    return inCluster(
      management.name,
      'The IP set "management" now also includes the local network, so SSH is allowed from that network.',
    );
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

type IpSet = FirewallFile['sets'][number];

const rangesOf = (names: Names, { members }: IpSet, isExcluded: boolean): AddressRange[] =>
  members
    .filter((member) => member.isExcluded === isExcluded)
    .flatMap(({ address }) => readRange(address.text) ?? aliasOf(names, address.text) ?? []);

/** Tells whether the set holds an address that one of its exclusions names. */
function hasReturned(names: Names, set: IpSet): boolean {
  const excluded = rangesOf(names, set, true);
  if (excluded.length === 0) return false;
  const still = { within: membersOf(names, set.name.text)?.except ?? [], except: [] };
  return excluded.some((range) => !holds(spansOf(still, range.family), range));
}

/** Tells whether the set holds an address that its lines do not name. */
function hasGrown(names: Names, set: IpSet): boolean {
  const written = { within: rangesOf(names, set, false), except: rangesOf(names, set, true) };
  const now = membersOf(names, set.name.text) ?? written;
  return ([4, 6] as const).some((family) =>
    spansOf(now, family).some((span) => !holds(spansOf(written, family), span)),
  );
}

function ofRule({ action, macro, options }: Rule): string | null {
  if (readProtocol(options.get('proto')?.text ?? '') === 0) return 'Protocol 0 now matches all protocols.';
  if (action?.text.toUpperCase() === 'ACCEPT') return null;
  return macro?.text.toLowerCase() === 'trcrt' ? 'The Trcrt macro now matches IPv6 ping too.' : null;
}
