/** Names the lines that no packet reaches. */
import type { Diagnostic } from '../../conf/rules/report.ts';
import { finding } from './finding.ts';
import type { FirewallFile } from './parse.ts';
import { membersOf, type Match, type Names } from './resolve.ts';
import { linesOf, type RuleLine } from './rule-lines.ts';
import { matchesAll, shadowsOf } from './shadows.ts';

/** `later`: for a host.fw, the lines of cluster.fw, which follow its own. */
export function neverReached(
  own: FirewallFile,
  names: Names,
  lines: readonly RuleLine[],
  later: readonly RuleLine[],
): Diagnostic[] {
  const inGroups = own.groups.flatMap(({ rules }) => {
    const plain = rules.filter(({ group }) => group === null);
    return hidden(linesOf(names, 'cluster.fw', plain), []);
  });
  return [...inGroups, ...hidden(lines, blacklistOf(names)), ...hidingCluster(lines, later)];
}

function blacklistOf(names: Names): Match[] {
  const source = membersOf(names, 'dc/blacklist');
  if (source === null) return [];
  const open = { traffic: null, target: null, iface: null, log: null };
  return [{ ...open, file: 'cluster.fw', line: 0, direction: 'in', action: 'DROP', source }];
}

function hidden(lines: readonly RuleLine[], before: readonly Match[]): Diagnostic[] {
  // A match of a group has the line of its rule in the group. People look for the GROUP line.
  const all = lines.flatMap(({ matches, rule }) => matches.map((match) => ({ ...match, line: rule.line })));
  const shadows = shadowsOf([...before, ...all]);
  let next = before.length;
  return lines.flatMap(({ matches, rule }) => {
    const own = shadows.slice(next, next + matches.length);
    next += matches.length;
    const [first = null] = own;
    if (first === null || own.includes(null)) return [];
    const isOne = own.every((one) => one?.line === first.line);
    const by = !isOne
      ? 'Earlier rules decide'
      : first.line === 0
        ? 'The set "blacklist" decides'
        : `Line ${first.line} decides`;
    return finding('warning', 'never-asked', rule, 'This rule is never reached.', `${by} about all of its packets.`);
  });
}

function hidingCluster(lines: readonly RuleLine[], later: readonly RuleLine[]): Diagnostic[] {
  const open = new Set(later.flatMap(({ matches }) => matches.map(({ direction }) => direction)));
  return lines.flatMap(({ matches, rule }) =>
    matches.flatMap((match) => {
      if (!matchesAll(match) || !open.delete(match.direction)) return [];
      const message = `The ${match.direction.toUpperCase()} rules of cluster.fw are never reached on this node.`;
      return finding('warning', 'hides-cluster', rule, message, 'This line decides about every packet before them.');
    }),
  );
}
