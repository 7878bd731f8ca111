/**
 * Finds the knet links that go down for a moment when a firewall is enabled. A link without an inbound rule works only because each
 * node takes the other's packets for replies to its own. A node without a firewall may track no connections, and then drops those
 * packets until it has sent one itself.
 */
import type { Diagnostic } from '../../conf/rules/report.ts';
import { finding } from '../conf/finding.ts';
import { parseFirewall } from '../conf/index.ts';
import { flowWords, type Flow } from './flows.ts';
import { allowing, askPlan, blockedByPlans, inserting, type BlockedFlow, type PlanOf } from './shadowed-given.ts';

/** Leaves out a link that stays down, because the change is refused for that. */
export function findInterruptedLinks(flows: readonly Flow[], before: PlanOf, after: PlanOf): BlockedFlow[] {
  const untracked = flows.filter(({ isMutual, to }) => isMutual && to.node !== null && before(to.node) === 'off');
  const blocked = new Set(blockedByPlans(untracked, after).map(({ flow }) => flow));
  return untracked.flatMap((flow) => {
    const answer = askPlan(after, flow, 'in');
    return typeof answer === 'string' || blocked.has(flow) ? [] : { flow, refusals: [answer] };
  });
}

export const describeInterruption = (links: readonly BlockedFlow[]): string =>
  `Enabling the firewall can take ${flowWords(links.map(({ flow }) => flow))} down for a few seconds, because no inbound rule allows that traffic.`;

/** The warning at the option `enable` of cluster.fw, with the rules that avoid the interruption. */
export function warnOfInterruption(links: readonly BlockedFlow[], clusterText: string): Diagnostic[] {
  const file = parseFirewall(clusterText);
  const enable = file.options.findLast(({ key }) => key.text === 'enable')?.key;
  if (links.length === 0 || enable === undefined) return [];
  const rules = allowing(links.map(({ flow }) => ({ flow, direction: 'in' })));
  // The rules of a node come before those of cluster.fw.
  const isOfHost = links.some(({ refusals }) => refusals.some(({ by }) => by?.file === 'host.fw'));
  const why = `${describeInterruption(links)} Allow it ${isOfHost ? 'at the top of host.fw ' : ''}to avoid that.`;
  const fix = isOfHost ? null : { title: 'Allow the cluster links', edits: [inserting(file, null, rules)] };
  return [{ ...finding('warning', 'interrupts-link', enable, 'A cluster link may be interrupted.', why), fix }];
}
