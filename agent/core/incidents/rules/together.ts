/** Makes one episode of the nodes that one fault has struck. */
import { byBegin, type Episode, type Reason } from './episode.ts';

const keyOf = ({ nodes, reasons }: Episode, at: number): string => reasons[at]?.plural ?? nodes.join();

/** A later reason that is not one of both episodes keeps the names of its nodes. */
function inOne(a: Episode, b: Episode): Episode {
  const isShared = (at: number): boolean =>
    keyOf(a, at) === keyOf(b, at) && a.reasons[at]?.only === b.reasons[at]?.only;
  const both = a.reasons.map((reason, at): Reason => {
    if (!isShared(at)) return { only: a.nodes, ...reason };
    const { silences = [], evidence = [] } = b.reasons[at] ?? {};
    return {
      ...reason,
      silences: [...(reason.silences ?? []), ...silences],
      evidence: [...reason.evidence, ...evidence],
    };
  });
  const rest = b.reasons.flatMap((reason, at) => (isShared(at) ? [] : { only: b.nodes, ...reason }));
  return {
    ...a,
    nodes: [...a.nodes, ...b.nodes],
    endMs: Math.max(a.endMs, b.endMs),
    reasons: [...both, ...rest],
    evidence: [...a.evidence, ...b.evidence],
  };
}

/** Nodes that suffer the same at the same time have one incident. `byFirst`: whatever became of each of them afterwards. */
export function together(episodes: readonly Episode[], byFirst = false): Episode[] {
  const result: Episode[] = [];
  const plural = (one: Episode): string =>
    byFirst ? keyOf(one, 0) : one.reasons.map((_, at) => keyOf(one, at)).join();
  for (const episode of episodes.toSorted(byBegin)) {
    const open =
      episode.effect !== null
        ? []
        : result.slice(-32).filter((one) => one.effect === null && episode.beginMs < one.endMs);
    // Two nodes that were away already show only by their boots that they had lost each other too.
    const isTold = (node: string): boolean =>
      open.some(({ nodes, reasons: own }) => nodes.includes(node) && own.some(({ isReset }) => isReset));
    if (episode.isUnseen === true && episode.nodes.every(isTold)) continue;
    const like = open.find(
      (one) =>
        episode.beginMs - one.beginMs < (episode.reasons[0]?.isReset === true ? 30_000 : 5_000) &&
        plural(one) === plural(episode) &&
        !one.nodes.some((node) => episode.nodes.includes(node)),
    );
    if (like === undefined) result.push(episode);
    else result[result.lastIndexOf(like)] = inOne(like, episode);
  }
  return result;
}
