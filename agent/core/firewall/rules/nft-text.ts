/**
 * Writes the rules for `nft -f -`. They are in a table of our own, which nft replaces in one transaction: every packet meets
 * either the old rules or the new ones, and the tables of others stay as they are. Reference: nft(8).
 */
import { readRange, type Action, type Direction, type LogLevel, type Match } from '../conf/index.ts';
import { firstRules } from './first-rules.ts';
import { alwaysLetThrough, CLUSTER, LOGGED_IN } from './given.ts';
import { commentText, conditions, logText, trafficText } from './match-text.ts';
import { NamedSets } from './named-sets.ts';
import type { FirewallPlan } from './plan.ts';
import { addressElements } from './ranges.ts';
import { REMEMBERED_S, type Login, type Surroundings } from './surroundings.ts';

export const TABLE = 'inet ringmaster';

/** Adds the table first, because deleting a missing one fails. */
const REMOVE = [`add table ${TABLE}`, `delete table ${TABLE}`];

const HOOKS = { in: 'input', out: 'output', forward: 'forward' } as const;
const VERDICTS = { ACCEPT: 'accept', DROP: 'drop', REJECT: 'goto refuse' } as const;

export function nftText(plan: FirewallPlan | 'off'): string {
  if (plan === 'off') return `${REMOVE.join('\n')}\n`;
  const sets = new NamedSets();
  const chains = [
    '  chain refuse {',
    '    meta l4proto tcp reject with tcp reset',
    '    reject with icmpx admin-prohibited',
    '  }',
    ...(['in', 'out', 'forward'] as const).flatMap((direction) => chain(plan, sets, direction)),
  ];
  const lines = [
    ...REMOVE,
    `table ${TABLE} {`,
    ...([4, 6] as const).flatMap((family) => loggedInSet(family)),
    ...sets.declarations(),
    ...chains,
    '}',
  ];
  return `${lines.join('\n')}\n`;
}

export const loggedInSetName = (family: 4 | 6): string => `logged-in-${family}`;

/**
 * The set of addresses from which people have logged in. The kernel renews an entry with each new connection from there.
 */
const loggedInSet = (family: 4 | 6): string[] => [
  `  set ${loggedInSetName(family)} {`,
  `    type ipv${family}_addr; flags dynamic,timeout; timeout ${REMEMBERED_S}s; size 65535`,
  '  }',
];

/**
 * Writes the set of logged-in addresses. It is loaded together with the rules but is no part of them, because it changes all
 * the time.
 */
export function loginsText(logins: readonly Login[]): string {
  const lines = logins.flatMap(({ from, leftS }) => {
    const range = readRange(from);
    if (range === null) return [];
    const element = addressElements({ within: [range], except: [] }, range.family);
    return `add element ${TABLE} ${loggedInSetName(range.family)} { ${element} expires ${Math.max(1, Math.round(leftS))}s }\n`;
  });
  return lines.join('');
}

/** Puts the rules for the present nodes at the head of a table that was made for other ones. They only open ports. */
export function clusterRulesText(around: Surroundings): string {
  const sets = new NamedSets();
  const lines = alwaysLetThrough(around, false)
    .filter(({ why }) => why === CLUSTER)
    .flatMap((match) => {
      const side = match.source === null ? 'target' : 'source';
      // One rule for each address, so that none needs a named set.
      return (match[side]?.within ?? [])
        .flatMap((range) => conditions(sets, { ...match, [side]: { within: [range], except: [] } }))
        .map(
          (condition) => `insert rule ${TABLE} ${HOOKS[match.direction]} ${condition}accept ${commentText(CLUSTER)}\n`,
        );
    });
  return lines.join('');
}

function chain(plan: FirewallPlan, sets: NamedSets, direction: Direction): string[] {
  const policy = plan.policy[direction];
  const level = policy === 'ACCEPT' ? null : plan.log[direction];
  return [
    `  chain ${HOOKS[direction]} {`,
    `    type filter hook ${HOOKS[direction]} priority filter; policy ${policy === 'ACCEPT' ? 'accept' : 'drop'}`,
    ...[
      ...firstRules(plan, direction).flatMap((rule) => rule.conditions.map((one) => `${one} ${VERDICTS[rule.action]}`)),
      ...plan.matches.filter((match) => match.direction === direction).flatMap((match) => ruleLines(plan, sets, match)),
      ...(level === null ? [] : [logOf(plan, direction, policy, level)]),
      ...(policy === 'REJECT' ? [VERDICTS.REJECT] : []),
    ].map((line) => `    ${line}`),
    '  }',
  ];
}

function ruleLines(plan: FirewallPlan, sets: NamedSets, match: Match): string[] {
  const { action, direction, file, line, log, why } = match;
  const comment = commentText(why ?? `${file} line ${line}`);
  if (why === LOGGED_IN)
    return ([4, 6] as const).map((family) => {
      const sender = family === 4 ? 'ip saddr' : 'ip6 saddr';
      return `${trafficText(sets, match)}${sender} @${loggedInSetName(family)} update @${loggedInSetName(family)} { ${sender} } accept ${comment}`;
    });
  return conditions(sets, match).flatMap((condition) => [
    ...(log === null ? [] : [`${condition}${logOf(plan, direction, action, log)}`]),
    `${condition}${VERDICTS[action]} ${comment}`,
  ]);
}

const logOf = ({ logLimit }: FirewallPlan, direction: Direction, action: Action, level: LogLevel): string =>
  logText(logLimit, `ringmaster ${direction} ${action}: `, level);
