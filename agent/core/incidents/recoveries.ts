/** Finds the lines that show how the nodes of an episode came back, where its own clauses do not tell that. */
import type { Entry } from './log-file.ts';
import type { Clause, Episode } from './rules/episode.ts';
import type { Timeline } from './timeline/timeline.ts';

const AFTER_MS = 600_000;

const told = (line: Entry | undefined, text: string): Clause[] =>
  line === undefined ? [] : [{ text, evidence: [line] }];

/** `cited`: the lines of the other clauses. `nextMs`: when the next incident of these nodes begins. */
export function recoveries(timeline: Timeline, episode: Episode, cited: readonly Entry[], nextMs: number): Clause[] {
  const { nodes, beginMs, endMs, effect, reasons } = episode;
  const isBack = effect === null && endMs < Infinity;
  const toMs = Math.min(nextMs, isBack ? endMs + 5_000 : Math.min(endMs, beginMs + AFTER_MS) + AFTER_MS);
  const has = (...kinds: string[]): boolean => cited.some(({ sign }) => kinds.includes(sign.kind));
  const loss = cited.find(({ sign }) => sign.kind === 'quorum' && !sign.has);
  const regained = loss && timeline.find('quorum', loss.node, loss.timeMs, toMs).find(({ sign }) => sign.has);
  const hasLeft =
    effect === null ||
    has('fence', 'watchdog', 'sbd-late', 'quorum', 'left', 'peer') ||
    reasons[0]?.causes.includes('unknown');
  const tellsBoot = reasons.some((reason) => reason.tellsBoot);
  const ofNode = (node: string): Clause[] => {
    const [boot] = timeline.find('boot', node, beginMs + 1, toMs);
    const [fed] = has('watchdog', 'sbd-late') ? timeline.find('fed', node, beginMs, boot?.timeMs ?? toMs) : [];
    const isJoin = ({ sign, node: writer }: Entry): boolean =>
      sign.kind === 'peer'
        ? sign.isMember && timeline.nameOf(sign.name) === node && writer !== node
        : sign.kind === 'ring' && sign.joined.some((peer) => (timeline.nameOf(peer) === node) !== (writer === node));
    return [
      ...told(
        fed,
        `the same ${fed?.program} process on ${node} reported a healthy state again, so the watchdog did not reset the node`,
      ),
      ...told(tellsBoot ? undefined : boot, `${node} booted`),
      ...told(
        isBack ? undefined : timeline.findAny(['ring', 'peer'], null, beginMs + 1, toMs).find(isJoin),
        `${node} rejoined`,
      ),
    ];
  };
  return [...(hasLeft === true ? nodes.slice(0, 4).flatMap(ofNode) : []), ...told(regained, 'quorum returned')];
}
