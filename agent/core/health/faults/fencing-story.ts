/** Describes a fencing: when it happened, who carried it out, and what has become of the node. Pure. */
import { isAbsence } from '../causes.ts';
import type { Facts } from '../cluster/facts.ts';
import { listFencings, type Fencing } from '../cluster/fencings.ts';
import { withEffects, type Finding } from '../finding.ts';
import { formatEventTime, isAcknowledged } from '../past-events.ts';

export function describeExecutor({ executor, isRequested, method, reporter }: Fencing): string[] {
  if (method === 'ha-manager') return [`The HA manager on ${reporter} took over its lock.`];
  if (executor === undefined) return [];
  return [`${executor} carried out the fencing${isRequested ? ', which was requested with a command' : ''}.`];
}

export function describeBoot({ boot, node, outcome }: Fencing): string {
  if (boot !== undefined) return `${node} booted at ${formatEventTime(boot.atMs)}.`;
  if (outcome === 'down') return `${node} has booted since.`;
  return outcome === 'unverified' ? `Nothing confirms that ${node} went down.` : `${node} has not rebooted since.`;
}

export function describeEvent({ atMs, method, node, outcome }: Fencing): string {
  const time = formatEventTime(atMs);
  if (outcome === 'down')
    return `${node} was ${method === 'watchdog' ? 'reset by its watchdog' : 'fenced'} at ${time}.`;
  if (outcome === 'isolated') return `${node} was isolated by fabric fencing at ${time}.`;
  return `Pacemaker reports a fencing of ${node} at ${time}${outcome === 'ineffective' ? ', but the node kept running' : ''}.`;
}

/** The fencing after which this node has booted for the last time. */
export const findCauseOfBoot = (facts: Facts, name: string): Fencing | undefined =>
  listFencings(facts).find(({ boot, node, outcome }) => node === name && outcome === 'down' && boot?.isCurrent);

/** More fencings would make the detail of a finding too long. */
const MAX_STORIES = 3;

/** A node that is still out raises no warning about its fencing, so the finding that says why it is out tells of it. */
export function addFencingStories(causes: readonly Finding[], facts: Facts): Finding[] {
  const listAbsent = (cause: Finding): string[] =>
    withEffects(cause).flatMap((found) => (isAbsence(found) ? found.nodes : []));
  const fencings = causes.some((cause) => listAbsent(cause).length > 0) ? listFencings(facts) : [];
  return causes.map((cause) => {
    const own = [...new Set(listAbsent(cause))].flatMap((name) => {
      const last = fencings.find(({ node }) => node === name);
      // A fencing that did not work has a finding of its own.
      return last === undefined ||
        last.outcome === 'ineffective' ||
        isAcknowledged(facts.acknowledged, 'node-fenced', last)
        ? []
        : last;
    });
    // A finding that the fencing explains directly has told of it already.
    const untold = own.filter(({ evidence }) => !cause.evidence.some(({ text }) => text === evidence.text));
    if (untold.length === 0) return cause;
    const stories = untold.slice(0, MAX_STORIES).flatMap((fencing) => {
      const isSilent = facts.nodes.some(({ host, name }) => name === fencing.node && host?.isLive !== true);
      const fate = isSilent ? `It is unknown whether ${fencing.node} has booted since.` : describeBoot(fencing);
      return [describeEvent(fencing), ...describeExecutor(fencing), fate];
    });
    const detail = [cause.detail ?? [], stories].flat().join(' ');
    const evidence = [...cause.evidence, ...untold.map((fencing) => fencing.evidence)];
    return { ...cause, detail, message: `${cause.lead} ${detail}`, evidence };
  });
}
