/** Recognizes an approved plan by its commands. The findings behind them change whenever the cluster retries something. */
import { hash } from 'node:crypto';
import { findingKey, type Finding } from '../../../../agent/core/health/finding.ts';
import type { RepairPlan, RepairRequest, ReviewedRepair } from '../../api.ts';

/** Covers all that the administrator approves: what runs where, and what was confirmed. */
export function digestCommands({ confirmations, steps }: Pick<RepairPlan, 'confirmations' | 'steps'>): string {
  const commands = steps.map(({ action, ...step }) =>
    action.kind === 'fix' ? [step.hostId, step.command] : [action, step],
  );
  return hash('sha256', JSON.stringify([commands, confirmations])).slice(0, 16);
}

/**
 * The request selects fixes by the keys of their findings, and a retry may have given a finding another key. So this tries the
 * choice for a vanished key on each new one. Returns the plan of the request as it is if none has the approved commands.
 */
export function findApproved(
  planId: string,
  request: RepairRequest,
  findings: readonly Finding[],
  planWith: (request: RepairRequest) => ReviewedRepair,
): ReviewedRepair {
  const plan = planWith(request);
  const { fixes = {} } = request;
  const keys = findings.filter(({ fix }) => fix === 'steps').map(findingKey);
  const choices = new Set(Object.entries(fixes).flatMap(([key, choice]) => (keys.includes(key) ? [] : choice)));
  if (plan.id === planId) return plan;
  const variants = keys
    .filter((key) => !(key in fixes))
    .flatMap((key) => [...choices].map((choice) => planWith({ ...request, fixes: { ...fixes, [key]: choice } })));
  return variants.find(({ id }) => id === planId) ?? plan;
}

const describeFix = ({ remedy }: Finding): string =>
  JSON.stringify([remedy?.confirmation, remedy?.steps?.map(({ command, node }) => [node, command])]);

export const hasSameFix = (approved: Finding, found: Finding): boolean =>
  found.fix === 'steps' && describeFix(found) === describeFix(approved);
