/** The line below the name of a cluster on the topology. Pure. */
import type { ClusterView } from '../../../electron/host/api.ts';
import { linksOf } from '../addresses/choices.ts';
import { softwareWords } from '../../shared/words/cluster-words.ts';
import { count } from '../../shared/words/time.ts';

export function formatSubtitle(cluster: ClusterView): string {
  const links = linksOf(cluster).length;
  const engine = softwareWords(cluster);
  const parts = [
    `${count(cluster.members.length, cluster.facts.unnamedVotes === undefined && !cluster.facts.lacksVotes ? 'node' : 'known node')}${links > 1 ? ` on ${links} links` : ''}`,
    engine,
    ...(cluster.configVersion === 0 ? [] : [`config version ${cluster.configVersion}`]),
  ];
  // The space before a dot does not break, so no line begins with one.
  return parts.join(' · ').replaceAll(' ·', '\u00a0·');
}
