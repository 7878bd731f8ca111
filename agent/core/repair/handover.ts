/**
 * Decides whether a repair raises config_version, which no node may keep if the repair fails. Our agent installs the file under
 * the version that the cluster runs, until it is in /etc/pve (changes/edit-conf/install-conf.ts). Other nodes need undo.ts.
 */
import { configVersionOf } from '../conf/index.ts';
import type { RankedPartition } from '../health/cluster/partitions.ts';
import type { ClusterEvidence } from './evidence.ts';
import { engineOf, sharedConfOf } from './host.ts';
import type { Member } from './roster.ts';

/** The version that the cluster runs; null unless the repaired file has a higher one. `original`: the file that the repair starts from. */
export function findClusterVersion(
  original: string,
  text: string,
  members: readonly Member[],
  anchor: RankedPartition | null,
  { kind }: ClusterEvidence,
): number | null {
  const isAgent = kind === 'agent';
  const versions =
    anchor?.hasMajority === true
      ? anchor.reporters.map(({ status }) => status.configVersion)
      : members.flatMap(({ node }) => [
          engineOf(node)?.configVersion ?? 0,
          (isAgent ? configVersionOf(sharedConfOf(node) ?? '') : null) ?? 0,
        ]);
  const running = Math.max(0, ...versions) || (isAgent ? (configVersionOf(original) ?? 0) : 0);
  const isNewer = running > 0 && running < (configVersionOf(text) ?? 0);
  return isNewer ? running : null;
}
