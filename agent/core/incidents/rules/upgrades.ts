/** Explains a missing key or packets that cannot be decrypted by an upgrade to Corosync 3.2, which encrypts by default. */
import type { Timeline } from '../timeline/timeline.ts';
import type { Reason } from './episode.ts';
import { DOWNGRADE } from './reasons.ts';

/** The last start of the node's Corosync, with the version if that encrypts by default. */
function findStart(timeline: Timeline, node: string, timeMs: number) {
  const start = timeline.find('start', node, -Infinity, timeMs).findLast(({ sign }) => sign.daemon === 'engine');
  if (start === undefined) return null;
  const isOptional = timeline.logs.get(node)?.marks.has('encryption-optional') === true;
  return { start, version: isOptional ? undefined : start.sign.newVersion };
}

/** A log does not show corosync.conf, so the remedy keeps the one for a cluster that was encrypted before. */
export function withUpgrade(timeline: Timeline, nodes: readonly string[], reason: Reason): Reason {
  const { timeMs } = reason.evidence.at(-1) ?? reason.evidence[0];
  const starts = [...timeline.logs.keys()].flatMap((node) => findStart(timeline, node, timeMs) ?? []);
  const upgraded = starts.find(({ start, version }) => version !== undefined && nodes.includes(start.node));
  const others = starts.filter(({ start }) => !nodes.includes(start.node));
  if (upgraded === undefined || (others.length > 0 && others.every(({ version }) => version !== undefined)))
    return reason;
  const since = `with Corosync ${upgraded.version}, which encrypts by default, unlike older versions`;
  return {
    ...reason,
    text: `${reason.text}, ${since}`,
    ...(reason.plural !== undefined && { plural: `${reason.plural}, ${since}` }),
    remedy: `If corosync.conf has no encryption settings, the upgrade is the cause. ${DOWNGRADE} Otherwise: ${reason.remedy}`,
    evidence: [...reason.evidence, upgraded.start],
  };
}
