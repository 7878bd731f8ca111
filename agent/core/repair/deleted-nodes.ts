/** Adds a node of Proxmox VE that was deleted by mistake to the nodelist again. The planner then treats it as a node with an old file. */
import { addNode } from '../conf/edits.ts';
import { listDeletedNodes, NODE_DELETED } from '../health/faults/deleted-node.ts';
import { findingKey } from '../health/finding.ts';
import type { ClusterEvidence } from './evidence.ts';
import type { RepairRequest } from './plan-types.ts';
import type { Draft } from './step.ts';

/** A deletion is usually intended, so it is undone only when the request selects its finding. `planWith` plans for another file. */
export function withDeletedNodes(
  plan: Draft,
  { assessment }: ClusterEvidence,
  request: RepairRequest,
  planWith: (text: string) => Draft,
): Draft {
  const selected = assessment.allFindings.flatMap((found) =>
    found.fault === NODE_DELETED.id && request.fixes?.[findingKey(found)] === true ? found.nodes : [],
  );
  const node = listDeletedNodes(assessment.facts).find(({ canRejoin, name }) => canRejoin && selected.includes(name));
  if (node === undefined) return plan;
  const { addresses, name, nodeId, votes } = node;
  const purpose = `Add ${name} again`;
  const cause = { kind: 'not-a-member', nodes: [name], title: purpose, purpose, details: [] } as const;
  const text = addNode(plan.conf.text, { addresses, name, nodeId, votes });
  if (!text.ok) {
    const advice = `It cannot be added again: ${text.error}. Separate it, and then join it.`;
    return { ...plan, causes: [...plan.causes, { ...cause, advice, isOfChoice: true }] };
  }
  const next = planWith(text.value);
  // Its old file and its stopped Corosync only follow from the deletion.
  const others = next.causes.filter(({ advice, nodes }) => advice !== null || nodes.join() !== name);
  const confirmation = {
    id: `rejoin:${name}`,
    text: `${name} was deleted by mistake. Add it to the cluster again, where it starts its guests that are set to start at boot.`,
  };
  return {
    ...next,
    conf: { ...next.conf, source: `${plan.conf.source} ${name} is added with its former ID and addresses.` },
    causes: [{ ...cause, advice: null }, ...others],
    confirmations: next.steps.length === 0 ? [] : [confirmation, ...next.confirmations],
  };
}
