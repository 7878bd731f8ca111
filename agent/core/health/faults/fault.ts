/** The entry of a fault in the catalogue, and the findings that are made from it. */
import { listed } from '../../conf/named-node.ts';
import type { ChangeEffect, Facts, HostFacts } from '../cluster/facts.ts';
import { namesOf } from '../cluster/hosts.ts';
import { finding, type CheckId, type Details, type Finding, type Fix, type Impact, type Severity } from '../finding.ts';
import type { FaultId, FindingId } from '../finding-ids.ts';
import type { FactName } from '../observation/observation.ts';

/** One case of a fault. It may have another severity or fix than its entry says. */
export interface Occurrence extends Details, Pick<Finding, 'subjects'> {
  /** One sentence, which becomes the lead of the finding. Further sentences belong into `detail`. */
  readonly message: string;
  readonly severity?: Severity;
  readonly impact?: Impact;
  readonly fix?: Fix;
}

export interface Fault {
  readonly id: FaultId;
  /** The id that an earlier release gave to this fault. Findings keep that id, because programs rely on it. */
  readonly releasedId?: FindingId;
  /** The check that it fails, or puts at risk. */
  readonly check: CheckId;
  /** `find` gets only the hosts on which none of these facts is unreadable. */
  readonly needs: readonly FactName[];
  /**
   * Its findings in a health check count until the next one. `only`: the live assessment skips it, because it needs on-demand facts or
   * is only advice. `too`: it also runs live, but there the app or a command may lack its facts.
   */
  readonly healthCheck?: 'only' | 'too';
  readonly severity: Severity;
  readonly impact: Impact;
  /** The effects of a running change that cause it on purpose. With `never` it also overrides the bar of a trial. */
  readonly during?: readonly ChangeEffect[] | 'never';
  /** The ids of the faults that it causes. Their findings on the same nodes or subjects are shown below its own. */
  readonly explains?: readonly FaultId[];
  /**
   * An error of the check "Shared configuration" blocks all changes of the cluster, unless this is set. Set it for a fault that ends by
   * itself, that affects only the mount or the guests, or that blocks changes with a message of its own.
   */
  readonly allowsChanges?: true;
  /** Its advice brings no node back, or allows for a forced quorum and a split brain. checks/defer-advice.ts then leaves it alone. */
  readonly isSafeInContest?: true;
  /** It stays when its node returns, so it counts also while that node is offline. */
  readonly isLasting?: true;
  /** The state of the nodes and their votes already says this. It is listed only with its effects. `unless-on-nodes`: only when it is about the whole cluster. */
  readonly isInHeadline?: true | 'unless-on-nodes';
  /** The description of this fault in manual/findings.md. */
  readonly explanation: string;
  /** Its fix in manual/findings.md, in Markdown. It must describe the remedy that its findings have. */
  readonly fixSummary: string;
  /** `repair` where the planner of Repair fixes it. Otherwise the fix of a finding follows from its remedy. */
  readonly fix?: Exclude<Fix, 'commands' | 'steps'>;
  /** Repair runs its steps before those of the planner, because it hides facts or would make those steps fail. */
  readonly precedesRepair?: true;
  /** Missing where a check or a node reports the fault. `hosts`: those that answer now. */
  find?(hosts: readonly HostFacts[], facts: Facts): Occurrence | readonly Occurrence[];
}

/** Adds the fields of its entry to a finding. An error always fails its check, and a note never does. */
export function annotate(found: Finding, { check, during, fix, id, impact }: Fault): Finding {
  const own = found.impact ?? impact;
  const { isManual, steps = [] } = found.remedy ?? {};
  const isAdvice = found.severity === 'info' && own !== 'off' && own !== 'unknown';
  return {
    ...found,
    fault: id,
    check,
    impact: isAdvice ? 'advice' : own === 'advice' && found.severity === 'error' ? 'redundancy' : own,
    fix: steps.length === 0 ? (found.fix ?? fix ?? 'remedy') : isManual ? 'commands' : 'steps',
    ...(during === 'never' && { isUrgent: true }),
  };
}

export function reportFault(
  fault: Fault,
  { fix, impact, message, severity, subjects, ...details }: Occurrence,
): Finding {
  const found = finding(fault.releasedId ?? fault.id, severity ?? fault.severity, message, details);
  return annotate({ ...found, ...(fix && { fix }), ...(impact && { impact }), ...(subjects && { subjects }) }, fault);
}

/** One occurrence for all these nodes, or none without any. `describe` gets their names as a list in words. */
export function onNodes(
  hosts: readonly { readonly name: string }[],
  describe: (names: string) => Occurrence,
): Occurrence[] {
  const nodes = namesOf(hosts);
  return nodes.length === 0 ? [] : [{ nodes, ...describe(listed(nodes)) }];
}
