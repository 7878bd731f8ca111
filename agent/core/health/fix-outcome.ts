/** Decides whether a fix has worked: its finding is gone, and its check passes. Repair and "Check again" share this. Pure. */
import { listed } from '../conf/named-node.ts';
import { withFullStop } from '../typography.ts';
import { staysUnknown, type CheckResult } from './checks/answers.ts';
import { HA_FAILED } from './checks/ha-faults.ts';
import type { Checkup } from './full-check/checkup.ts';
import { UNCHECKED_SUBJECTS } from './full-check/unchecked.ts';
import type { Assessment } from './cluster/assess.ts';
import { entryOf } from './faults/catalogue.ts';
import { toFixTarget, withEffects, type Finding, type FixTarget } from './finding.ts';
import { NOT_COLLECTED } from './observation/observation.ts';

export type FixOutcome =
  | { readonly state: 'fixed' }
  /** `remains`: the fault is still there. `fails`: it is gone, but this finding fails its check. */
  | { readonly state: 'remains' | 'fails'; readonly finding: Finding }
  | { readonly state: 'unknown'; readonly reason: string };

export interface FreshFacts {
  readonly assessment: Assessment;
  /** Null unless a health check was needed. */
  readonly checkup: Checkup | null;
}

/** An empty list stands for the whole cluster. */
const overlap = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === 0 || b.length === 0 || a.some((name) => b.includes(name));

/** A workload keeps its fault when it moves to another node, so subjects take precedence. */
export const isSameFault = (target: FixTarget, { fault, id, nodes, subjects = [] }: Finding): boolean =>
  (fault ?? id) === target.fault &&
  (subjects.length > 0 && target.subjects.length > 0
    ? overlap(subjects, target.subjects)
    : overlap(nodes, target.nodes));

export const listFreshFindings = ({ assessment, checkup }: FreshFacts): Finding[] =>
  [...assessment.allFindings, ...(checkup?.findings ?? [])].flatMap(withEffects);

/** Only our agent tells of a host of the demo, or of a lab without root, so the check of a reboot never gets an answer there. */
export const listUnwatched = ({ nodes }: Assessment): string[] =>
  nodes.flatMap(({ host, name }) => (host?.observation.source === 'agent' && !host.observation.hostNames ? name : []));

/** A rule finds nothing without its facts, so a missing finding proves nothing then. */
function whyUnread({ fault, sources }: FixTarget, { assessment, checkup }: FreshFacts): string | null {
  const { cluster, hosts, nodes } = assessment.facts;
  const silent = nodes.flatMap(({ host, name }) => (sources.includes(name) && host?.isLive !== true ? name : []));
  if (!cluster.reporter.isLive) return 'No node is responding.';
  if (silent.length > 0) return `The state of ${listed(silent)} is unknown.`;
  const { needs } = entryOf({ id: fault });
  const isSource = (name: string): boolean => overlap(sources, [name]);
  for (const { name, observation } of hosts.filter((host) => host.isLive && isSource(host.name)))
    for (const fact of needs.map((need) => observation[need]))
      if (fact?.state === 'unreadable' && fact.reason !== NOT_COLLECTED) return `${name}: ${fact.reason}`;
  const skipped = checkup?.silent.find(({ name }) => isSource(name));
  if (skipped !== undefined) return `${skipped.name} was not checked: ${skipped.reason}`;
  const subjects = needs.map((need) => UNCHECKED_SUBJECTS[need]);
  const unchecked = checkup?.unchecked.find(({ check, node }) => isSource(node) && subjects.includes(check));
  return unchecked === undefined ? null : `${unchecked.node}: ${unchecked.reason}`;
}

/** HA that works again may turn out to have too few nodes for a failover. No fix can add one. */
const lacksNodes = ({ fault }: Finding): boolean => fault === 'no-node-left';

/** `isKnown` marks the findings that the caller reports by itself. They do not count against this fix. */
export function evaluateFix(
  target: FixTarget,
  fresh: FreshFacts,
  isKnown: (found: Finding) => boolean = () => false,
): FixOutcome {
  const remaining = listFreshFindings(fresh).find((found) => isSameFault(target, found));
  if (remaining !== undefined) return { state: 'remains', finding: remaining };
  const reason = whyUnread(target, fresh);
  if (reason !== null) return { state: 'unknown', reason: withFullStop(reason) };
  if (target.check === null) return { state: 'fixed' };

  const { nodes, verdict } = fresh.assessment;
  const names = [...target.subjects, ...target.nodes];
  const offline = nodes.flatMap(({ host, name }) => (host?.isLive === true ? [] : name));
  const unread = [...offline, ...(target.check === 'reboot' ? listUnwatched(fresh.assessment) : [])];
  const isRelevant = ({ finding, subjects }: CheckResult): boolean =>
    overlap(names, subjects) &&
    (finding === undefined
      ? subjects.length === 0 || subjects.some((name) => !unread.includes(name))
      : !isKnown(finding) && !lacksNodes(finding));
  const results = verdict.checks.find(({ id }) => id === target.check)?.results.filter(isRelevant) ?? [];
  const failed = results.find(({ answer }) => answer === 'no')?.finding;
  if (failed !== undefined) return { state: 'fails', finding: failed };
  const open = results.find((result) => result.answer === 'unknown' && !staysUnknown(result));
  if (open === undefined) return { state: 'fixed' };
  return {
    state: 'unknown',
    reason: open.message ?? `The state of ${listed(open.subjects) || 'the cluster'} is unknown.`,
  };
}

/** Notices that HA has tried a workload again after a fix, and has given up again. No wait can help then. */
export class RelapseWatch {
  readonly #targets: readonly FixTarget[];
  readonly #retried = new Set<FixTarget>();
  #readings = 0;

  constructor(fixed: readonly Finding[]) {
    this.#targets = fixed.filter(({ id }) => id === HA_FAILED.id).map(toFixTarget);
  }

  /** Takes each reading. The nodes are read at different times, so a fault must be back in two of them. */
  hasRelapsed(assessment: Assessment): boolean {
    const findings = listFreshFindings({ assessment, checkup: null });
    const remains = (target: FixTarget): boolean => findings.some((found) => isSameFault(target, found));
    const answered = assessment.verdict.checks.find(({ id }) => id === 'workloads')?.results ?? [];
    const isAnswered = (name: string): boolean => answered.some(({ subjects }) => subjects.includes(name));
    for (const target of this.#targets)
      if (!remains(target) && target.subjects.some(isAnswered)) this.#retried.add(target);
    this.#readings = [...this.#retried].some(remains) ? this.#readings + 1 : 0;
    return this.#readings >= 2;
  }
}
