/**
 * Decides whether a repair raises config_version, which no node may keep if the repair fails. Our agent installs the file under
 * the version that the cluster runs, until it is in /etc/pve (changes/edit-conf/install-conf.ts). Other nodes need undo.ts.
 */
import { configVersionOf } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import type { RankedPartition } from '../health/cluster/partitions.ts';
import type { ClusterEvidence } from './evidence.ts';
import { engineOf, sharedConfOf } from './host.ts';
import { nodeNames, type Member } from './roster.ts';
import type { Findings } from './plan-types.ts';

export interface Handover extends Findings {
  /** The version that the cluster runs. Null unless the repaired file has a higher one. */
  readonly clusterVersion: number | null;
}

/** `original`: the file that the repair starts from. */
export function planHandover(
  original: string,
  text: string,
  members: readonly Member[],
  { anchor, relisted }: { readonly anchor: RankedPartition | null; readonly relisted: readonly Member[] },
  { kind }: ClusterEvidence,
): Handover {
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
  const older = nodeNames(members.filter(({ node }) => node.agent?.isOlder === true));
  const blocker = `This repair changes corosync.conf, and the older agent on ${listed(older)} would undo that. Under Hosts, click "Reinstall the agent" for ${older.length === 1 ? 'that node' : 'one of these nodes at a time'}, and then read the nodes again.`;
  return {
    clusterVersion: isNewer ? running : null,
    blockers: older.length > 0 && (isNewer || relisted.length > 0) ? [blocker] : [],
  };
}
