/** knet does not name its active link, but counts the data packets of each link apart from its heartbeats. Pure. */
import { valueOf, type Observation } from '../../health/observation/observation.ts';
import type { KnetLink } from '../../tool-output/read-cmap.ts';

const describeStates = (links: readonly KnetLink[]): string =>
  links.map(({ connected, downs, link, peer }) => `${peer} ${link} ${connected} ${downs}`).join();

/**
 * The links whose counters have grown since the previous reading. Undefined when no counter has, and when a link or the running
 * configuration has changed since then, because the traffic may have moved in between. `atMs`: the time of `links`.
 */
export function findLinksInUse(
  previous: Pick<Observation, 'runningConf' | 'statistics'> | null,
  runningConf: Readonly<Record<string, string>>,
  links: readonly KnetLink[],
  atMs: number,
): readonly number[] | undefined {
  const before = previous && valueOf(previous.statistics);
  if (previous?.runningConf.state !== 'known' || before === null) return undefined;
  const { sinceMs, value: formerConf } = previous.runningConf;
  if (formerConf !== runningConf && JSON.stringify(formerConf) !== JSON.stringify(runningConf)) return undefined;
  if (atMs === previous.statistics.atMs) return before.linksInUse;
  if (sinceMs > previous.statistics.atMs || describeStates(before.links) !== describeStates(links)) return undefined;
  const grown = links.filter(({ dataSent = 0 }, index) => dataSent > (before.links[index]?.dataSent ?? Infinity));
  return grown.length === 0 ? undefined : [...new Set(grown.map(({ link }) => link))].sort((a, b) => a - b);
}
