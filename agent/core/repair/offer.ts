/** Decides whether a repair has anything to run, and words its button from the plan. Pure. */
import { counted } from '../counted.ts';
import { findingKey, type Finding } from '../health/finding.ts';
import type { RepairPlan, RepairRequest } from './plan-types.ts';
import { describePurpose } from './roster.ts';

export interface Offer {
  /** An imperative. It ends with an ellipsis if the administrator must choose something first. */
  readonly text: string;
  /** The plan of this request has the steps. */
  readonly request: RepairRequest;
  /** The nodes that the steps are for. */
  readonly nodes: readonly string[];
  /** `steps`: the plan is complete. `sides`: it protects the data of one side. `file`: corosync.conf must be edited first. */
  readonly kind: 'steps' | 'choice' | 'sides' | 'file';
}

const CHOOSE_SIDE = 'Choose the side to keep…';

const withMore = (text: string, more: number, word: string, plural?: string): string =>
  more === 0 ? text : `${text} (+${counted(more, word, plural)})`;

/** A step about a workload runs on any node, so its node is not named. */
function describeSteps({ nodes, remedy, subjects = [] }: Finding): string {
  const [first, ...others] = Map.groupBy(remedy?.steps ?? [], ({ title }) => title);
  const [title, steps] = first ?? ['', []];
  const where = [...new Set(steps.map(({ node }) => node))];
  const isOfNodes = subjects.length === 0 && where.every((name) => nodes.includes(name));
  return withMore(isOfNodes ? describePurpose(`${title} on`, where) : title, others.length, 'step');
}

/** Offers the steps that these findings have themselves. That needs no diagnosis. */
export function offerFixes(findings: readonly Finding[]): Offer | null {
  const [first, ...others] = new Set(findings.map(describeSteps));
  if (first === undefined) return null;
  return {
    text: withMore(first, others.length, 'fix', 'fixes'),
    request: { fixes: Object.fromEntries(findings.map((found) => [findingKey(found), true])), onlyFixes: true },
    nodes: findings.flatMap(({ nodes }) => nodes),
    kind: 'steps',
  };
}

function offerSteps({ causes, fileEdit, steps, strayNodes }: RepairPlan): Offer {
  const fixed = causes.filter(({ advice }) => advice === null);
  const lifting = steps.flatMap(({ action, where }) => (action.kind === 'lift-hold' ? where : []));
  const changes = steps.filter(({ action }) => action.kind !== 'back-up');
  const [first = describePurpose(`${changes[0]?.title} on`, [changes[0]?.where ?? '']), ...others] = new Set([
    ...(lifting.length === 0 ? [] : [`${describePurpose('Let', lifting)} rejoin`]),
    ...fixed.flatMap(({ purpose }) => purpose ?? []),
    ...fixed.flatMap(({ finding, isSelected }) => (isSelected && finding ? describeSteps(finding) : [])),
  ]);
  const hasChoice = strayNodes !== null || fileEdit !== null;
  return {
    text: withMore(hasChoice ? `${first}…` : first, others.length, 'fix', 'fixes'),
    request: {},
    nodes: [...new Set([...lifting, ...fixed.flatMap(({ nodes }) => nodes)])],
    kind: hasChoice ? 'choice' : 'steps',
  };
}

type Planner = (request: RepairRequest) => RepairPlan;

/** Null unless the plan of this request protects one side. */
export const offerSides = (request: RepairRequest, planWith: Planner): Offer | null =>
  planWith(request).protection === undefined ? null : { text: CHOOSE_SIDE, request, nodes: [], kind: 'sides' };

/** Null when the planner has nothing to run, whatever the administrator chooses. `plan` is that of an empty request. */
export function offerPlan(plan: RepairPlan, planWith: Planner): Offer | null {
  const {
    causes,
    fileEdit,
    isPartial,
    keepData,
    missingNodes,
    needsEdit,
    possibleSplit,
    protection,
    steps,
    strayNodes,
  } = plan;
  const offer = (kind: Offer['kind'], text: string, nodes: readonly string[] = []): Offer => ({
    text,
    request: {},
    nodes,
    kind,
  });
  if (protection !== undefined) return offer('sides', CHOOSE_SIDE);
  if (isPartial || steps.some(({ action }) => action.kind !== 'fix')) return offerSteps(plan);
  const sides = possibleSplit === 'forced' ? offerSides({ isSplit: true }, planWith) : null;
  if (sides !== null) return sides;
  // The choice decides which commands the administrator must run.
  if (keepData !== null && causes.some(({ isOfChoice }) => isOfChoice)) return offer('sides', CHOOSE_SIDE);
  const choices = [
    [strayNodes, 'Bring back or remove', { strayNodes: 'remove' }],
    [fileEdit, 'Undo or complete the edit on', { fileEdit: 'complete' }],
    [missingNodes, 'Continue without', { missingNodes: 'temporary' }],
    [missingNodes, 'Continue without', { missingNodes: 'permanent' }],
  ] as const;
  for (const [choice, verb, request] of choices)
    if (choice !== null && planWith(request).steps.some(({ action }) => action.kind !== 'fix'))
      return offer('choice', `${describePurpose(verb, choice.names)}…`, choice.names);
  return needsEdit ? offer('file', 'Correct corosync.conf…') : null;
}
