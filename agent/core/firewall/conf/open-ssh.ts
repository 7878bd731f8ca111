/** Warns of SSH that is open to all although the rules seem to restrict it, and writes the lines that close it. */
import type { TextEdit } from '../../conf/edits.ts';
import type { Diagnostic } from '../../conf/rules/report.ts';
import { finding } from './finding.ts';
import { isOnIn, optionIn, type FirewallFile } from './parse.ts';
import { TCP } from './protocols.ts';
import { membersOf, type Match, type Names } from './resolve.ts';
import type { RuleLine } from './rule-lines.ts';
import { holdsAll } from './spans.ts';

interface SshSubject {
  readonly text: string;
  readonly own: FirewallFile;
  readonly names: Names;
  readonly lines: readonly RuleLine[];
  /** For a host.fw, the lines of cluster.fw, which follow its own. */
  readonly later: readonly RuleLine[];
  readonly sshPorts: readonly number[];
  readonly onProxmox: boolean;
}

const FAMILIES = [4, 6] as const;

const isAbout = ({ direction, traffic }: Match, ports: readonly number[]): boolean =>
  direction === 'in' &&
  (traffic === null ||
    (traffic.protocol === TCP &&
      (traffic.toPorts?.some(({ first, last }) => ports.some((port) => first <= port && port <= last)) ?? true)));

const isForAll = ({ iface, source, target, traffic }: Match, family: 4 | 6): boolean =>
  iface === null &&
  (traffic?.fromPorts ?? null) === null &&
  [source, target].every((side) => side === null || holdsAll(side, family));

const admits = (match: Match, ports: readonly number[]): 'all' | 'some' | 'none' => {
  if (match.action !== 'ACCEPT' || !isAbout(match, ports)) return 'none';
  return FAMILIES.some((family) => isForAll(match, family)) ? 'all' : 'some';
};

const lets = (who: 'all' | 'some', ports: readonly number[]) => (line: RuleLine) =>
  line.matches.some((match) => admits(match, ports) === who);

export function openSsh(subject: SshSubject): Diagnostic[] {
  const { lines, names, own, sshPorts } = subject;
  const opening = isOnIn(names.cluster, own) ? openingOf(subject) : null;
  if (opening === null) return [];
  // People write SSH(ACCEPT) also where sshd has another port.
  const meant = [22, ...sshPorts];
  // Where the files open SSH themselves, a rule for all traffic of one address says nothing about SSH.
  const seems = (match: Match): boolean =>
    admits(match, meant) === 'some' && (opening.isGiven || (match.traffic?.toPorts ?? null) !== null);
  const at =
    lines.find(({ matches }) => matches.some(seems))?.rule ??
    own.sets.findLast(({ name }) => name.text.toLowerCase() === 'management')?.name;
  if (at === undefined) return [];
  const edits = closing(subject);
  const advice =
    edits === null
      ? 'Add a rule that blocks SSH. Place it after the last rule that allows specific sources and before any rule that allows all sources.'
      : `Add "${refusal(sshPorts)}" after the rules that allow specific sources.`;
  const warning = finding('warning', 'ssh-open', at, 'SSH is open to all sources.', `${opening.why} ${advice}`);
  return [{ ...warning, fix: edits === null ? null : { title: 'Block SSH from all other sources', edits } }];
}

/** Says what lets a stranger reach SSH; null when nothing does. */
function openingOf({ later, lines, names, onProxmox, sshPorts }: SshSubject): { why: string; isGiven: boolean } | null {
  const matches = [...lines, ...later].flatMap((line) => line.matches);
  const deciding = sshPorts.flatMap((port) =>
    FAMILIES.map((family) => matches.find((match) => isAbout(match, [port]) && isForAll(match, family))),
  );
  const by = deciding.find((match) => match?.action === 'ACCEPT');
  if (by !== undefined) return { why: `Line ${by.line} of ${by.file} allows all sources.`, isGiven: false };
  if (!deciding.includes(undefined)) return null;
  if (optionIn(names.cluster, 'policy_in')?.toUpperCase() === 'ACCEPT')
    return { why: 'No rule blocks SSH, and policy_in is ACCEPT.', isGiven: false };
  if (onProxmox || membersOf(names, 'management') !== null) return null;
  return {
    why: 'A built-in rule allows SSH from any source unless an IP set named "management" is defined.',
    isGiven: true,
  };
}

const traffic = (action: string, ports: readonly number[]): string =>
  ports.join() === '22' ? `IN SSH(${action})` : `IN ${action} -p tcp -dport ${ports.join()}`;
const refusal = (ports: readonly number[]): string => traffic('DROP', ports);

/** Returns null where a refusal in this file would also shut out somebody whom a rule lets in. */
function closing({ later, lines, names, own, sshPorts, text }: SshSubject): TextEdit[] | null {
  const isOnlySsh = ({ matches, rule }: RuleLine): boolean =>
    rule.group === null &&
    matches.every((one) =>
      one.traffic?.toPorts?.every(({ first, last }) => first === last && sshPorts.includes(first)),
    );
  const opening = lines.filter(lets('all', sshPorts));
  const wide = opening.find((line) => !isOnlySsh(line));
  const allowing = lines.filter(lets('some', sshPorts));
  const hasManagement = membersOf(names, 'management') !== null;
  const isBehind = allowing.some(({ rule }) => wide !== undefined && rule.line >= wide.rule.line);
  if (isBehind || later.some(lets('some', sshPorts)) || (allowing.length === 0 && !hasManagement)) return null;
  const end = text.includes('\r\n') ? '\r\n' : '\n';
  const added = [
    ...(hasManagement ? [`${traffic('ACCEPT', sshPorts)} -source +management`] : []),
    `${refusal(sshPorts)} # from all others`,
  ].join(end);
  const insert = (line: number, column: number, more: string): TextEdit => ({
    line,
    column,
    endLine: line,
    endColumn: column,
    text: more,
  });
  const switchedOff = opening.filter(isOnlySsh).map(({ rule }) => insert(rule.line, rule.column, '|'));
  if (wide !== undefined) return [...switchedOff, insert(wide.rule.line, 1, `${added}${end}`)];
  const all = text.split(/\r?\n/);
  const last = own.rules.at(-1)?.line ?? all.length;
  const section = own.rules.length === 0 ? `[RULES]${end}` : '';
  return [...switchedOff, insert(last, (all[last - 1]?.length ?? 0) + 1, `${end}${section}${added}`)];
}
