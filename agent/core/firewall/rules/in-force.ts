/** Lists every rule of a node for people, in the order in which the kernel asks them, each with its reason. */
import {
  protocolName,
  shadowsOf,
  spansOf,
  type Action,
  type AddressMatch,
  type Direction,
  type Match,
  type PortRange,
} from '../conf/index.ts';
import { LOGGED_IN } from './given.ts';
import { firstRules } from './first-rules.ts';
import type { FirewallPlan } from './plan.ts';
import { addressText, portElements } from './ranges.ts';

export interface RuleInForce {
  readonly direction: Direction;
  readonly action: Action;
  /** `first` and `last` are given: they come before and after the rules of the files. */
  readonly kind: 'first' | 'file' | 'last' | 'policy';
  /** `tcp port 22 from 10.0.0.0/24` */
  readonly packets: string;
  readonly why: string;
  /** The line that people wrote; null for a given rule and for a policy. */
  readonly by: Pick<Match, 'file' | 'line'> | null;
  /** The reason of an earlier rule that decides about all of these packets; null when the rule is reached. */
  readonly hiddenBy: string | null;
}

export function rulesInForce(plan: FirewallPlan): RuleInForce[] {
  const shadows = shadowsOf(plan.matches);
  const listed = plan.matches.map((match, index): RuleInForce => {
    const { action, direction, file, line, why } = match;
    const kind = why === undefined ? 'file' : index >= plan.matches.length - plan.givenLast ? 'last' : 'first';
    const shadow = kind === 'first' ? null : (shadows[index] ?? null);
    return {
      direction,
      action,
      kind,
      packets: packetsOf(match),
      why: reasonOf(match),
      by: why === undefined ? { file, line } : null,
      // Those who have logged in are forgotten after a week, so their rule hides no other for good.
      hiddenBy:
        shadow === null || shadow.why === LOGGED_IN
          ? null
          : (shadow.why ?? `Line ${shadow.line} of ${shadow.file} takes precedence.`),
    };
  });
  return (['in', 'out', 'forward'] as const).flatMap((direction): RuleInForce[] => {
    const common = { direction, by: null, hiddenBy: null };
    const action = plan.policy[direction];
    return [
      ...firstRules(plan, direction).map((one) => ({
        ...common,
        kind: 'first' as const,
        action: one.action,
        packets: one.packets,
        why: one.why,
      })),
      ...folded(listed.filter((rule) => rule.direction === direction)),
      { ...common, kind: 'policy', action, packets: 'everything else', why: `policy_${direction} is ${action}.` },
    ];
  });
}

const reasonOf = ({ file, line, why }: Match): string => why ?? `Line ${line} of ${file}.`;

/** Makes one row of given rules that follow each other for the same reason. */
function folded(rules: readonly RuleInForce[]): RuleInForce[] {
  const rows: RuleInForce[] = [];
  for (const rule of rules) {
    const before = rows.at(-1);
    if (before?.why !== rule.why || rule.kind === 'file') rows.push(rule);
    else {
      const [, protocol, type] = /^(\S+ type) (\d+)$/.exec(rule.packets) ?? [];
      const isSame = protocol !== undefined && before.packets.split('; ').at(-1)?.startsWith(protocol) === true;
      rows[rows.length - 1] = { ...before, packets: before.packets + (isSame ? `, ${type}` : `; ${rule.packets}`) };
    }
  }
  return rows;
}

export function packetsOf({ direction, iface, source, target, traffic }: Match): string {
  const ports = (words: string, ranges: readonly PortRange[] | null = null): string =>
    ranges === null ? '' : ` ${words} ${portElements(ranges)}`;
  const type = (traffic?.icmpType ?? null) === null ? '' : ` type ${traffic?.icmpType}`;
  const code = traffic?.icmpCode === undefined ? '' : ` code ${traffic.icmpCode}`;
  const isFromAll =
    direction === 'in' && source === null && (traffic?.toPorts ?? null) !== null && traffic?.fromPorts === null;
  return [
    traffic === null ? 'all traffic' : protocolName(traffic.protocol) + type + code,
    ports('port', traffic?.toPorts),
    ports('from port', traffic?.fromPorts),
    source === null ? (isFromAll ? ' from anywhere' : '') : ` from ${addressesOf(source)}`,
    target === null ? '' : ` to ${addressesOf(target)}`,
    iface === null ? '' : ` on ${iface}`,
  ].join('');
}

/** A set may have many thousands of addresses. */
const MAX_SHOWN = 16;

function addressesOf(match: AddressMatch): string {
  const shown = ([4, 6] as const)
    .flatMap((family) =>
      spansOf(match, family)
        .slice(0, MAX_SHOWN)
        .map(({ first, last }) => {
          const [from, to] = [first, last].map((bits) =>
            addressText(bits, family).replace(/(?::0){2,}$|(?::0){2,}:/, '::'),
          );
          const size = last - first + 1n;
          if (size === 1n) return from;
          const isNetwork = (size & (size - 1n)) === 0n && first % size === 0n;
          return isNetwork ? `${from}/${(family === 4 ? 33 : 129) - size.toString(2).length}` : `${from}-${to}`;
        }),
    )
    .slice(0, MAX_SHOWN);
  const more = spansOf(match, 4).length + spansOf(match, 6).length - shown.length;
  return shown.length === 0 ? 'no address' : `${shown.join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}
