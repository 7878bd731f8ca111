/** Finds the lines that take the effect from a given rule, and the flows that the files block. */
import type { TextEdit } from '../../conf/edits.ts';
import { listed } from '../../conf/named-node.ts';
import type { Diagnostic } from '../../conf/rules/report.ts';
import { familyOf } from '../../conf/address.ts';
import { finding } from '../conf/finding.ts';
import {
  isOnIn,
  isSdnSet,
  linesOf,
  parseFirewall,
  readProtocol,
  shadowsOf,
  wouldPass,
  type Direction,
  type FirewallFile,
  type Match,
} from '../conf/index.ts';
import { blockedFlows, flowWords, type Flow } from './flows.ts';
import { packetsOf } from './in-force.ts';
import { draftPlan, collectNames, type FirewallPlan, type FirewallTexts } from './plan.ts';
import { asOnProxmox } from './proxmox-given.ts';
import type { Surroundings } from './surroundings.ts';

/** The files of a node, and its surroundings; null where one of them is not known. Without `isOurs` it runs Proxmox VE. */
export type FilesOf = (
  node: string,
) => { readonly texts: FirewallTexts; readonly around: Surroundings; readonly isOurs?: boolean } | null;

interface Refusal {
  readonly node: string;
  readonly direction: Direction;
  /** Null for the policy. */
  readonly by: Match | null;
}

export interface BlockedFlow {
  readonly flow: Flow;
  readonly refusals: readonly Refusal[];
}

/** Null where the files do not tell what the node does. */
function planOf(node: ReturnType<FilesOf>): FirewallPlan | 'off' | null {
  if (node === null) return null;
  const { around, isOurs = false, texts } = node;
  const cluster = parseFirewall(texts.cluster);
  const host = parseFirewall(texts.host);
  if (!isOnIn(cluster, host)) return 'off';
  if (isOurs) return draftPlan(texts, around);
  const rules = [...host.rules, ...cluster.rules, ...cluster.groups.flatMap((group) => group.rules)];
  const usesSdn = rules.some(({ isOn, options }) => isOn && [...options.values()].some(({ text }) => isSdnSet(text)));
  return usesSdn ? null : asOnProxmox(draftPlan(texts, around), texts);
}

export type PlanOf = (node: string) => ReturnType<typeof planOf>;

/** Plans each node once. */
export function plansOf(filesOf: FilesOf): PlanOf {
  const plans = new Map<string, ReturnType<PlanOf>>();
  return (node) => {
    if (!plans.has(node)) plans.set(node, planOf(filesOf(node)));
    return plans.get(node) ?? null;
  };
}

/** The flows that the files block for certain. A rule for one interface leaves the answer open, unless the flow names its own. */
export const blockedByFiles = (flows: readonly Flow[], filesOf: FilesOf): BlockedFlow[] =>
  blockedByPlans(flows, plansOf(filesOf));

/** What the node at one end of a flow does with its first packet. */
export function askPlan(plans: PlanOf, flow: Flow, direction: 'in' | 'out'): Refusal | 'passes' | 'unknown' {
  const { iface, node } = direction === 'in' ? flow.to : flow.from;
  const plan = node === null ? 'off' : plans(node);
  if (node === null || plan === 'off') return 'passes';
  if (plan === null) return 'unknown';
  const { action, by, unless } = wouldPass(plan.matches, plan.policy[direction], {
    direction,
    source: flow.from.address,
    target: flow.to.address,
    protocol: readProtocol(flow.protocol) ?? 0,
    port: flow.port,
    icmpType: null,
    iface,
    ...(flow.fromPort !== undefined && { fromPort: flow.fromPort }),
    ...(flow.isMutual === true && { fromPort: flow.port }),
  });
  if (unless !== null) return 'unknown';
  return action === 'ACCEPT' ? 'passes' : { node, direction, by };
}

export function blockedByPlans(flows: readonly Flow[], plans: PlanOf): BlockedFlow[] {
  const ask = (flow: Flow, direction: 'in' | 'out') => askPlan(plans, flow, direction);
  const passes = (answer: ReturnType<typeof ask>): boolean | null =>
    answer === 'unknown' ? null : answer === 'passes';
  return blockedFlows(flows, (flow) => ({ leaves: passes(ask(flow, 'out')), arrives: passes(ask(flow, 'in')) })).map(
    (flow) => ({ flow, refusals: [ask(flow, 'out'), ask(flow, 'in')].filter((one) => typeof one !== 'string') }),
  );
}

/** The set `blacklist` is the only given rule that refuses all traffic. */
const isBlacklist = ({ traffic }: Match): boolean => traffic === null;

/** `line 5 of cluster.fw and policy_out` */
export function blockersOf(blocked: readonly BlockedFlow[]): string {
  const places = blocked.flatMap(({ refusals }) =>
    refusals.map(({ by, direction, node }) => {
      if (by === null) return `policy_${direction}`;
      if (by.why !== undefined) return isBlacklist(by) ? 'the set "blacklist"' : 'a built-in rule';
      return `line ${by.line} of ${by.file}${by.file === 'host.fw' ? ` of ${node}` : ''}`;
    }),
  );
  return listed([...new Set(places)]);
}

export interface EditedFile {
  readonly texts: FirewallTexts;
  /** The file whose lines get the warnings. */
  readonly file: 'cluster.fw' | 'host.fw';
  readonly around: Surroundings;
  /** On Proxmox VE, where the lines come before the rules for the cluster. */
  readonly proxmox?: Blocked | undefined;
  /** On our own nodes, where they can block only storages, replication and fence devices. */
  readonly ours?: Blocked | undefined;
}

interface Blocked {
  /** The owner of a host.fw. */
  readonly node: string | null;
  readonly blocked: readonly BlockedFlow[];
}

export function shadowedGiven(edited: EditedFile): Diagnostic[] {
  const cluster = parseFirewall(edited.texts.cluster);
  const host = parseFirewall(edited.texts.host);
  if (!isOnIn(cluster, host)) return [];
  const own = edited.file === 'host.fw' ? host : cluster;
  const lines = linesOf(collectNames(cluster, edited.around), edited.file, own.rules);
  // A match of a group has the place of its rule in the group. People look for the GROUP line.
  const ruleOf = ({ file, line }: Match) =>
    lines.find(({ matches }) => matches.some((one) => one.file === file && one.line === line))?.rule;
  const cutting = cuts(edited, own, ruleOf);
  return [...cutting, ...shadows(edited, ruleOf).filter(({ line }) => !cutting.some((one) => one.line === line))];
}

type RuleOf = (match: Match) => FirewallFile['rules'][number] | undefined;

function shadows({ around, proxmox, texts }: EditedFile, ruleOf: RuleOf): Diagnostic[] {
  const draft = draftPlan(texts, around);
  const { givenLast, matches } = proxmox === undefined ? draft : asOnProxmox(draft, texts);
  const written = matches.filter(({ why }) => why === undefined);
  const given = matches.slice(matches.length - givenLast).flatMap((match): Match[] => {
    const { source, target, traffic } = match;
    const ports = traffic?.toPorts ?? null;
    if (traffic === null || ports === null || [source, target].some((side) => side?.within.length === 0)) return [];
    const each = ports.map((one) => ({ ...match, traffic: { ...traffic, toPorts: [one] } }));
    // Who allows SSH for some and refuses it below means to replace the rule that allows it for all.
    const isReplaced = (one: Match): boolean =>
      written.some(
        (rule) => rule.action === 'ACCEPT' && shadowsOf([{ ...rule, source: null, iface: null }, one])[1] !== null,
      );
    return source === null && target === null ? each.filter((one) => !isReplaced(one)) : each;
  });
  const found = shadowsOf([...written, ...given]).slice(written.length);
  const hidden = given.flatMap((match, index) => {
    const shadow = found[index] ?? null;
    const rule = shadow === null || shadow.action === 'ACCEPT' ? undefined : ruleOf(shadow);
    return rule === undefined ? [] : [{ rule, match }];
  });
  return [...Map.groupBy(hidden, ({ rule }) => rule)].map(([rule, all]) => {
    const packets = all.map(({ match }) => packetsOf(match)).join('; ');
    const message = `This rule shadows ${all.length === 1 ? 'a built-in rule' : 'built-in rules'}${proxmox === undefined ? '' : ' of Proxmox VE'}.`;
    return finding(
      'warning',
      'shadows-given',
      rule,
      message,
      `This rule blocks the following traffic unless a rule above it allows it: ${packets}.`,
    );
  });
}

function cuts({ file, ours, proxmox }: EditedFile, own: FirewallFile, ruleOf: RuleOf): Diagnostic[] {
  const found = proxmox ?? ours;
  const placeOf = ({ by, direction, node }: Refusal) => {
    if (file === 'host.fw') return by !== null && by.why === undefined && node === found?.node ? ruleOf(by) : undefined;
    if (by?.why !== undefined && !isBlacklist(by)) return undefined;
    if (by?.why !== undefined) return own.sets.findLast(({ name }) => name.text.toLowerCase() === 'blacklist')?.name;
    if (by !== null) return ruleOf(by);
    const option = (name: string) => own.options.findLast(({ key }) => key.text === name)?.key;
    return option(`policy_${direction}`) ?? option('enable');
  };
  const placed = (found?.blocked ?? []).flatMap(({ flow, refusals }) =>
    refusals.flatMap((refusal) => {
      const at = placeOf(refusal);
      return at === undefined ? [] : [{ at, flow, ...refusal }];
    }),
  );
  return [...Map.groupBy(placed, ({ at }) => at)].map(([at, all]) => {
    const by = all[0]?.by ?? null;
    const isOfServices = all.every(({ flow }) => flow.service !== undefined);
    const [subject, order] =
      by === null
        ? ['The policy', 'No rule allows this traffic.']
        : by.why === undefined
          ? [
              'This rule',
              `It comes before ${isOfServices ? 'every rule that allows this traffic' : 'the built-in rules of Proxmox VE'}.`,
            ]
          : ['This set', 'It is evaluated before all rules.'];
    const why = `It blocks ${flowWords(all.map(({ flow }) => flow))}. ${order} Established connections stay open, so the problem may appear only after a reboot.`;
    const edit = by?.why === undefined ? inserting(own, by === null ? null : at.line, allowing(all)) : null;
    return {
      ...finding(
        'warning',
        'cuts-nodes',
        at,
        `${subject} ${isOfServices ? 'blocks traffic that the cluster needs' : 'blocks traffic between the nodes'}.`,
        why,
      ),
      fix:
        edit === null
          ? null
          : { title: isOfServices ? 'Allow this traffic' : 'Allow the cluster nodes', edits: [edit] },
    };
  });
}

/** One line for each direction, port and family: Proxmox VE skips a line that mixes families. */
export function allowing(blocked: readonly { readonly flow: Flow; readonly direction: Direction }[]): string[] {
  const peerOf = ({ direction, flow }: (typeof blocked)[number]): string =>
    (direction === 'in' ? flow.from : flow.to).address;
  const kinds = Map.groupBy(blocked, (one) =>
    [one.direction, one.flow.purpose, one.flow.port, familyOf(peerOf(one))].join(),
  );
  return [...kinds.values()].flatMap((all) =>
    all.slice(0, 1).map(({ direction, flow: { lastPort, port, protocol, purpose } }) => {
      const peers = `-${direction === 'in' ? 'source' : 'dest'} ${[...new Set(all.map(peerOf))].sort().join()}`;
      return `${direction.toUpperCase()} ACCEPT ${peers} -p ${protocol} -dport ${port}${lastPort === undefined ? '' : `:${lastPort}`} # ${purpose}`;
    }),
  );
}

/** Puts the lines before the line `before`, or else at the head of the rules. */
export function inserting(
  { rules, sections }: FirewallFile,
  before: number | null,
  lines: readonly string[],
): TextEdit {
  const known = before ?? rules[0]?.line;
  const line = known ?? sections[0]?.header.line ?? 1;
  const text = [...(known === undefined ? ['[RULES]', ...lines, ''] : lines), ''].join('\n');
  return { line, column: 1, endLine: line, endColumn: 1, text };
}
