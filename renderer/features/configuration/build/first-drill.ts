/** Chooses the drill that proves the most about a new cluster, which has no workloads yet. Pure. */
import type { Fault } from '../../../../agent/core/drill/drill.ts';
import type { ClusterView } from '../../../../electron/host/api.ts';

export function proposeDrill(cluster: ClusterView): { readonly fault: Fault; readonly purpose: string } | null {
  const { capabilities, facts, members, quorum } = cluster;
  // Of two nodes, the first wins a fence race.
  const last = members.at(-1);
  if (last === undefined || members.length < 2 || capabilities.procedures.drill.unavailable !== undefined) return null;
  // Our agent sets up fencing only with its first HA resource.
  if (
    capabilities.procedures.fencing.unavailable === undefined &&
    capabilities.procedures.haSetup.unavailable !== undefined
  )
    return {
      fault: { kind: 'isolate', node: last.name },
      purpose: `Before it carries workloads, prove that it fences a failed node.`,
    };
  const [link = 0, backup] = facts.links ?? [];
  if (backup !== undefined)
    return { fault: { kind: 'link', link, node: null }, purpose: 'Prove that it survives the failure of a link.' };
  return quorum.witness === undefined
    ? { fault: { kind: 'power', node: last.name }, purpose: 'Test what happens when a node fails.' }
    : { fault: { kind: 'qdevice' }, purpose: 'Prove that it survives the failure of its QDevice.' };
}
