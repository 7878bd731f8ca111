/** Decides from the checks of a fresh assessment whether a repair has succeeded. */
import { hideInlineKey } from '../conf/inline-key.ts';
import { listed } from '../conf/named-node.ts';
import type { Answer, CheckResult } from '../health/checks/answers.ts';
import type { Assessment } from '../health/cluster/assess.ts';
import { withEffects, type CheckId, type Finding } from '../health/finding.ts';
import { listUnwatched } from '../health/fix-outcome.ts';
import { haveSameSettings } from './conf-files.ts';
import type { ServiceName } from './evidence.ts';
import { diskConfOf } from './host.ts';
import type { RepairPlan } from './plan-types.ts';
import { findUnprotected } from './split-brain/outcome.ts';

const resultsOf = ({ verdict }: Assessment): CheckResult[] => verdict.checks.flatMap(({ results }) => results);

const listSubjects = (assessment: Assessment, check: CheckId, ...answers: readonly Answer[]): string[] =>
  resultsOf(assessment).flatMap((result) =>
    result.check === check && answers.includes(result.answer) ? result.subjects : [],
  );

const listStarted = ({ steps }: RepairPlan, service: ServiceName): string[] =>
  steps.flatMap(({ action, where }) =>
    (action.kind === 'start' ? action.service === service : action.kind === 'lift-hold' && service === 'corosync')
      ? where
      : [],
  );

/** The plan has said that these nodes stay outside the cluster. */
const listAbandoned = ({ causes, strayNodes }: RepairPlan): string[] =>
  causes.flatMap(({ advice, kind, nodes }) => {
    const staysStray = kind === 'not-a-member' && (advice !== null || strayNodes?.selected === 'remove');
    return kind === 'unreachable' || kind === 'no-majority' || staysStray ? nodes : [];
  });

const staysInquorate = ({ causes }: RepairPlan): boolean =>
  causes.some(({ advice, kind }) => kind === 'no-majority' && advice !== null);

/** A repair answers for the membership, the shared configuration, and the faults that it has steps for. The operation checks the workloads afterwards. */
function isOwed(found: Finding, plan: RepairPlan, before: Assessment): boolean {
  const { check, fix, id, impact, nodes, remedy, subjects } = found;
  const abandoned = listAbandoned(plan);
  // The steps of a finding run after those of the planner, and have a check of their own.
  if (
    plan.causes.some(
      ({ finding, isSelected }) => isSelected && finding && withEffects(finding).some((own) => own.id === id),
    )
  )
    return false;
  if (impact === 'data' && check !== 'recovery') return true;
  if (nodes.length > 0 && nodes.every((name) => abandoned.includes(name))) return false;
  if (staysInquorate(plan)) return id === 'node-absent';
  if (check === 'workloads') return subjects === undefined && impact === 'unknown';
  if (check !== 'quorum' && check !== 'configuration') return fix === 'repair' && remedy?.action === undefined;
  // The repair changes no network, and its steps have waited for the vote of the QDevice.
  if (check === 'quorum' && subjects !== undefined) return false;
  if (id === 'forced-quorum') return abandoned.length === 0;
  const isOld = resultsOf(before).some(({ finding }) => finding?.id === id && finding.nodes.join() === nodes.join());
  const started = listStarted(plan, check === 'quorum' ? 'corosync' : 'pmxcfs');
  return fix === 'repair' || !isOld || nodes.some((name) => started.includes(name));
}

/** No check knows what the plan has installed. Our agent's removal of nodes changes the file again. */
function isReverted({ conf, steps }: RepairPlan, { primary }: Assessment): boolean {
  const text = diskConfOf(primary);
  const isFinal =
    primary.observation.agent.state !== 'known' || !steps.some(({ action }) => action.kind === 'remove-nodes');
  return isFinal && text !== null && !haveSameSettings(text, hideInlineKey(conf.text));
}

/** Returns a sentence for each fault that keeps the repair from being complete. A check without an answer has not passed. */
export function findRemainingFaults(plan: RepairPlan, before: Assessment, now: Assessment): string[] {
  if (plan.protection?.rejoins === false) return findUnprotected(plan.protection, now);
  const faults = resultsOf(now).flatMap(({ answer, cause, finding }) =>
    finding !== undefined && answer !== 'off' && isOwed(finding, plan, before) ? (cause ?? finding.message) : [],
  );
  if (isReverted(plan, now)) faults.push('The cluster is not using the corosync.conf that the repair installed.');
  if (faults.length > 0 || staysInquorate(plan)) return [...new Set(faults)];

  const repaired = plan.nodes.flatMap(({ hostId, name }) =>
    hostId === null || listAbandoned(plan).includes(name) ? [] : name,
  );
  const silent = [
    ...listSubjects(now, 'quorum', 'unknown'),
    ...listSubjects(now, 'configuration', 'unknown'),
    ...listSubjects(now, 'reboot', 'unknown').filter((name) => !listUnwatched(now).includes(name)),
  ];
  const unconfirmed = repaired.filter((name) => silent.includes(name));
  return unconfirmed.length === 0 ? [] : [`The state of ${listed(unconfirmed)} is unknown.`];
}
