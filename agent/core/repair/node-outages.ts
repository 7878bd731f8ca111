/** Adds the causes that our agent finds on its own node, unless they have steps of their own: a process that hangs, and a disk that fails. */
import type { Finding } from '../health/finding.ts';
import { STORE_FAILED } from '../health/node/store-fault.ts';
import type { RepairCause, RepairPlan } from './plan-types.ts';

interface ReportingNode {
  readonly name: string;
  readonly findings?: readonly Finding[];
}

function describeOutage(name: string, { id, message, remedy }: Finding): RepairCause | [] {
  if ((id !== 'silent' && id !== STORE_FAILED) || remedy?.steps?.length) return [];
  const cause = {
    nodes: [name],
    details: [message],
    advice: `${remedy?.text ?? ''} Then read the nodes again.`.trim(),
  };
  if (id === STORE_FAILED) return { ...cause, kind: 'finding', title: `${name} cannot store changes to /etc/pve` };
  const [command] = /kill -CONT \d+/.exec(remedy?.text ?? '') ?? [];
  return {
    ...cause,
    kind: 'service-hung',
    title: `${message.startsWith('Corosync') ? 'Corosync' : 'pmxcfs'} is not responding on ${name}`,
    commands: command === undefined ? [] : [{ where: name, command }],
  };
}

/** The planner would take the effects of these for causes of their own. */
const isBlocking = ({ id, remedy }: Finding): boolean =>
  id === 'silent' || (id === 'port-taken' && remedy?.steps !== undefined);

/** A process that hangs hides the facts that a plan needs, so the plan then has no steps. */
export function withNodeOutages(plan: RepairPlan, nodes: readonly ReportingNode[]): RepairPlan {
  const outages = nodes.flatMap(({ findings = [], name }) => findings.flatMap((found) => describeOutage(name, found)));
  const hung = nodes.flatMap(({ findings = [], name }) => (findings.some(isBlocking) ? name : []));
  if (outages.length === 0 && hung.length === 0) return plan;
  const isSymptom = ({ kind, nodes: names }: RepairCause): boolean =>
    kind === 'unknown' || (names.length > 0 && names.every((name) => hung.includes(name)));
  return {
    ...plan,
    causes: [...outages, ...plan.causes.filter((cause) => !isSymptom(cause))],
    ...(hung.length > 0 && { steps: [], script: '', confirmations: [] }),
  };
}
