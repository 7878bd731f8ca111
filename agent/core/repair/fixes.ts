/** Adds the steps of the findings to a plan. The rule that finds a fault builds them; this file only selects and orders them. */
import { findPacemaker } from '../health/cluster/pacemaker.ts';
import { entryOf } from '../health/faults/catalogue.ts';
import {
  findingKey,
  inlineCommands,
  isFixedByDefault,
  withEffects,
  type CheckId,
  type Finding,
} from '../health/finding.ts';
import { withoutFullStop } from '../typography.ts';
import type { ClusterEvidence, HostLogin } from './evidence.ts';
import type { CauseKind, RepairCause, RepairPlan, RepairRequest, RepairStep } from './plan-types.ts';
import { formatScript } from './script.ts';
import { confirmsFencing } from './signs-of-life.ts';

interface FixSources {
  /** Those of the assessment that no other finding explains. */
  readonly findings: readonly Finding[];
  /** Those that only the last health check has. */
  readonly news: readonly Finding[];
  /** The hosts that the app is logged in to, by the names that steps use. */
  readonly logins: ReadonlyMap<string, HostLogin>;
}

/** Causes come before their effects: a workload starts only after a lost node is fenced, and that takes quorum. */
const ORDER: readonly (CheckId | undefined)[] = [
  'quorum',
  'configuration',
  'management',
  'reboot',
  'recovery',
  'workloads',
];

const comesFirst = (found: Finding): boolean => entryOf(found).precedesRepair === true;

/** A second copy of a workload damages its data for as long as it runs, so only a hung process is fixed before it. */
function rankOf(found: Finding): number {
  if (comesFirst(found)) return -2;
  return found.impact === 'data' ? -1 : ORDER.indexOf(found.check);
}

/** The planner reports these on a node whose process hangs or cannot start. */
const SYMPTOMS: readonly CauseKind[] = ['service-stopped', 'service-hung', 'network', 'unknown'];

const stepsOf = ({ remedy }: Finding) => remedy?.steps ?? [];

/** In a split cluster, the copy that must stop follows the choice in the dialog. assessed-causes.ts adds that cause. */
export const dependsOnKeptData = ({ fix, id }: Finding): boolean => id === 'running-twice' && fix === 'commands';

const isEffect = ({ check }: Finding): boolean => check === 'recovery' || check === 'workloads';

/** The plan would be outdated after this fix, or would overtake what the administrator has confirmed. */
const runsAlone = ({ check, remedy }: Finding): boolean =>
  check === 'quorum' || check === 'configuration' || remedy?.confirmation !== undefined;

/** Tells whether the steps of `other` also fix this finding, and with the same checks before them. */
const includesFix = (other: Finding, found: Finding): boolean =>
  [undefined, other.remedy?.confirmation].includes(found.remedy?.confirmation) &&
  (!confirmsFencing(found) || confirmsFencing(other)) &&
  stepsOf(found).every((step) =>
    stepsOf(other).some(({ command, node }) => node === step.node && command === step.command),
  );

/** Findings may share a fix, which then runs once. One that must run first does not wait for a later one. */
const withoutSharedFixes = (selected: readonly Finding[]): Finding[] =>
  selected.filter((found, index) => {
    const mayWait = rankOf(found) >= 0 && found.remedy?.averts === undefined;
    return !selected.some(
      (other, at) => includesFix(other, found) && (at < index || (mayWait && !includesFix(found, other))),
    );
  });

/** Any resource that starts or stops changes the balance of the nodes, even a fence device. */
function warnOfMoves(running: readonly Finding[], { assessment }: ClusterEvidence): string[] {
  const { cib, workloads = [] } = findPacemaker(assessment.facts) ?? {};
  const mayMove = workloads.some(({ isClone, isFenceDevice, nodes }) => !isClone && !isFenceDevice && nodes.length > 0);
  const isAsked = running.some(({ remedy }) => remedy?.confirmation !== undefined);
  return mayMove && !isAsked && cib !== undefined && cib.options.isSticky !== true && running.some(isEffect)
    ? [
        'The cluster has no default resource-stickiness, so Pacemaker may then restart running resources on other nodes.',
      ]
    : [];
}

/** `isSelected`: missing where Repair cannot run the steps. */
export function toCause(finding: Finding, isSelected?: boolean): RepairCause {
  const { evidence, message, nodes, remedy } = finding;
  return {
    kind: 'finding',
    nodes,
    title: withoutFullStop(message),
    details: evidence.map(({ node, text }) => `${node}: ${text}`),
    // A warning holds also when Repair runs the steps.
    advice:
      [remedy?.doNot, isSelected !== true && remedy && inlineCommands(remedy).text].filter(Boolean).join(' ') || null,
    commands: isSelected === true ? [] : stepsOf(finding).map(({ command, node }) => ({ where: node, command })),
    finding,
    ...(isSelected !== undefined && { isSelected }),
  };
}

export function withFixes(
  planned: RepairPlan,
  { findings, logins, news }: FixSources,
  request: RepairRequest,
  evidence: ClusterEvidence,
): RepairPlan {
  // No fix may delay the protection, or start a service on a side that it stops.
  if (planned.protection !== undefined) return planned;
  const silent = findings
    .flatMap(withEffects)
    .flatMap(({ id, nodes }) => (id === 'silent' && evidence.kind === 'agent' ? nodes : []));
  // A process that hangs hides the facts that the planner needs.
  const plan = silent.length === 0 ? planned : { ...planned, steps: [], script: '', confirmations: [] };
  const choiceOf = (found: Finding): boolean | undefined => request.fixes?.[findingKey(found)];
  const { onlyFixes = false } = request;
  const isRunnable = (found: Finding): boolean =>
    found.fix === 'steps' &&
    request.text === undefined &&
    !evidence.hasOpenTrial &&
    stepsOf(found).every(({ node }) => logins.has(node));
  const liveKeys = findings.map(findingKey);
  const all = [...findings, ...news.filter((found) => !liveKeys.includes(findingKey(found)))]
    .filter((found) => stepsOf(found).length > 0 && !dependsOnKeptData(found))
    .sort((a, b) => rankOf(a) - rankOf(b));
  const hasOwnSteps = plan.steps.length > 0;
  const isDisturbed = plan.causes.some(({ kind }) => kind === 'network' || kind === 'service-hung');
  // Most findings are effects of what the planner repairs, and go away by themselves.
  const resumptions = plan.causes.flatMap(({ commands = [], kind }) => (kind === 'service-hung' ? commands : []));
  const resumes = (found: Finding): boolean =>
    stepsOf(found).some((step) =>
      resumptions.some(({ command, where }) => step.node === where && step.command === command),
    );
  const mustWait = (found: Finding): boolean =>
    !comesFirst(found) &&
    found.impact !== 'data' &&
    !resumes(found) &&
    (hasOwnSteps || (isDisturbed && isEffect(found)));
  const isNotable = (found: Finding): boolean =>
    findings.includes(found) ? found.severity !== 'info' : isFixedByDefault(found);
  const shown = all.filter(
    (found) => choiceOf(found) !== undefined || (!onlyFixes && isNotable(found) && !mustWait(found)),
  );
  const selected = shown.filter((found) => isRunnable(found) && (choiceOf(found) ?? isFixedByDefault(found)));
  const causes = shown.map((found) => toCause(found, isRunnable(found) ? selected.includes(found) : undefined));
  const hung = [...silent, ...(hasOwnSteps ? selected : shown).filter(comesFirst).flatMap(({ nodes }) => nodes)];
  // One fault must not get two causes with different commands.
  const isInFix = ({ command, where }: NonNullable<RepairCause['commands']>[number]): boolean =>
    shown.flatMap(stepsOf).some((step) => step.node === where && step.command === command);
  const others = plan.causes
    .filter(
      ({ kind, nodes }) =>
        !SYMPTOMS.includes(kind) || nodes.length === 0 || !nodes.every((name) => hung.includes(name)),
    )
    .filter(({ commands = [], kind }) => kind !== 'service-hung' || !commands.some(isInFix));
  if (selected.length === 0 && !onlyFixes) return { ...plan, causes: [...causes, ...others] };

  const keepsPlan = hasOwnSteps && !onlyFixes && !selected.some((found) => runsAlone(found) || comesFirst(found));
  const own = keepsPlan ? plan.steps : [];
  const running = withoutSharedFixes(selected);
  const added = running.flatMap((found) =>
    stepsOf(found).map(({ command, node, title }): Omit<RepairStep, 'id'> => {
      const action = { kind: 'fix', key: findingKey(found) } as const;
      return { title, where: node, hostId: logins.get(node)?.id ?? '', command, input: null, action };
    }),
  );
  const confirmations = running.flatMap((found, index) => {
    const text = found.remedy?.confirmation;
    const isFirst = running.findIndex(({ remedy }) => remedy?.confirmation === text) === index;
    return text === undefined || !isFirst ? [] : { id: `fix-${index + 1}`, text };
  });
  const isPartial =
    !keepsPlan && (hasOwnSteps || plan.blockers.length > 0 || plan.causes.some(({ advice }) => advice === null));
  const postpone = (cause: RepairCause): RepairCause =>
    isPartial && cause.advice === null ? { ...cause, advice: 'The repair offers this after these steps.' } : cause;
  const fixed: RepairPlan = {
    ...plan,
    causes: [...causes, ...others.filter(({ kind }) => kind !== 'unknown').map(postpone)],
    steps: [...own, ...added.map((step, index) => ({ id: `${own.length + index + 1}-fix`, ...step }))],
    confirmations: [...(keepsPlan ? plan.confirmations : []), ...confirmations],
    ...(isPartial && { isPartial }),
    // The choices of the planner do not change these steps.
    ...(onlyFixes && { missingNodes: null, strayNodes: null, fileEdit: null, keepData: null }),
    // The blockers, warnings and notes of the planner are about its own steps.
    blockers: [],
    notes: keepsPlan
      ? plan.notes
      : plan.blockers
          .filter((reason) => !plan.unread?.some(({ blocker, node }) => blocker === reason && hung.includes(node)))
          .map((reason) => `The rest of the repair cannot run yet: ${reason}`),
    warnings: [
      ...(keepsPlan ? plan.warnings : []),
      ...warnOfMoves(running, evidence),
      ...running.flatMap(({ remedy }) =>
        remedy?.isTemporary === true ? `"${remedy.steps?.[0]?.title}" does not last across a reboot.` : [],
      ),
    ],
  };
  const hosts = [...evidence.hosts, ...(evidence.qnetd === null ? [] : [evidence.qnetd]), ...logins.values()];
  return { ...fixed, script: formatScript(evidence.name, fixed, hosts) };
}
