/** Plans an apply on an adopted cluster: the agent's own plan, changed where there is no agent. Pure. */
import {
  heldAgainstMachines,
  highestVersion,
  planApply,
  type PastApply,
  type Wanted,
} from '../../../../agent/changes/edit-conf/plan.ts';
import { whyNoReload } from '../../../../agent/changes/edit-conf/waiting-edits.ts';
import { clusterConf, versionOf } from '../../../../agent/health/cluster/inspected.ts';
import type { NodeFacts } from '../../../../agent/rollout/record.ts';
import { model, parse, type Machine } from '../../../../agent/conf/index.ts';
import { listed } from '../../../../agent/conf/named-node.ts';
import { startupSettings } from '../../../../agent/engine/startup-settings.ts';
import type { EngineStatus } from '../../../../agent/engine/engine.ts';
import { ok, type Result } from '../../../../agent/result.ts';
import type { AdoptedManager, ApplyPlan, ClusterState } from '../../api.ts';
import type { AdoptedFacts } from '../../inspect/facts.ts';

export interface PlanSurvey {
  readonly manager: AdoptedManager;
  readonly nodes: readonly { readonly name: string; readonly nodeId: number; readonly facts: AdoptedFacts }[];
  readonly status: EngineStatus;
  readonly present: string;
  readonly view?: Pick<ClusterState, 'watchdog'>;
  /** Without them only the addresses of the nodes are known. */
  readonly machines?: readonly Machine[];
}

/** The plan, or why it cannot be done: ready for a person. `digest` gives SHA-256 in hexadecimal. */
export function planAdopted(
  survey: PlanSurvey,
  wanted: Wanted,
  history: readonly PastApply[],
  digest: (text: string) => string,
): Result<ApplyPlan, string> {
  const { manager, nodes, status, present } = survey;
  const facts = factsOf(nodes, digest);
  const proxmox = manager === 'proxmox';
  const older = nodes.filter(({ facts: { major } }) => major !== null && major < 3);
  const withCorosync2 = older.map(({ name, facts: { versions } }) => `${name} (${versions.corosync ?? 'Corosync 2'})`);
  const { watchdog } = survey.view ?? {};
  const known = { status, present, facts, history, digest, proxmox, hasTree: proxmox, withCorosync2, watchdog };
  const ofText = planApply(known, wanted);
  if (!ofText.ok) return ofText;
  const planned = heldAgainstMachines(ofText.value, {
    running: present,
    dialect: older.length > 0 ? 'corosync2' : 'corosync3',
    machines:
      survey.machines ??
      nodes.map(({ nodeId, name, facts: { addresses } }) => ({ nodeId, name, addresses, isCurrent: true })),
  });
  if (!planned.ok) return planned;
  const warnings = [...planned.value.warnings, ...ofManager(manager, planned.value, nodes)];
  const [oldName, newName] = [present, planned.value.text].map((text) => model(parse(text)).totem.clusterName);
  if (proxmox && oldName !== newName)
    warnings.push('The manual of Proxmox VE says that the name of a cluster cannot be changed later.');
  if (older.length > 0)
    warnings.push(
      'The effects of a reload were measured on Corosync 3 only. Ringmaster checks afterwards what every node runs.',
    );
  // Corosync 2 reads its redundant rings only when it starts. The plan of the agent is for Corosync 3, which has no such rings.
  const { rrpMode } = model(parse(planned.value.text)).totem;
  const others = older.filter(({ facts: { cmap } }) => rrpMode !== null && cmap.get('totem.rrp_mode') !== rrpMode);
  if (others.length > 0)
    warnings.push(
      `rrp_mode takes effect when Corosync has restarted on ${listed(others.map(({ name }) => name))}: Corosync 2 reads it only at its start.`,
    );
  const nodesOf = planned.value.nodes.map((node) =>
    node.state === 'absent' && manager !== 'proxmox'
      ? {
          ...node,
          effect: 'is not in the ring and keeps its old file. Install the new one there before Corosync starts on it.',
        }
      : node,
  );
  return ok({ ...planned.value, warnings, nodes: nodesOf });
}

/** Why a reload would fail to make this change now; null when it would work. */
export const whyNoReloadAdopted = (
  { nodes, status, present }: PlanSurvey,
  digest: (text: string) => string,
): string | null => whyNoReload({ present, status, facts: factsOf(nodes, digest) });

/** The config_version that `planAdopted` would give a file. */
export const nextVersionOf = (
  { manager, nodes, present, status }: PlanSurvey,
  history: readonly PastApply[],
  digest: (text: string) => string,
): number =>
  highestVersion({ present, status, history, facts: factsOf(nodes, digest), proxmox: manager === 'proxmox' }) + 1;

const factsOf = (nodes: PlanSurvey['nodes'], digest: (text: string) => string): Map<number, NodeFacts> =>
  new Map(nodes.map((node) => [node.nodeId, nodeFacts(node, digest)]));

function nodeFacts({ nodeId, name, facts }: PlanSurvey['nodes'][number], digest: (text: string) => string): NodeFacts {
  const text = clusterConf(facts);
  const running = Number(facts.cmap.get('totem.config_version') ?? 'NaN');
  return {
    nodeId,
    name,
    disk: text === null ? null : { version: versionOf(text), digest: digest(text) },
    running: Number.isSafeInteger(running) ? running : null,
    ...(facts.cmap.size > 0 && { kept: startupSettings((key) => facts.cmap.get(key) ?? null) }),
  };
}

function ofManager(manager: AdoptedManager, { method }: ApplyPlan, nodes: PlanSurvey['nodes']): string[] {
  if (manager === 'proxmox') {
    return [
      'A rollback goes through /etc/pve, which needs quorum. If the new file costs the quorum, each node restarts Corosync with the old settings, and /etc/pve gets them afterwards.',
    ];
  }
  if (method === 'reload' || !nodes.some(({ facts }) => facts.running.pacemaker)) return [];
  return ['Pacemaker restarts with Corosync and stops the resources of the node, unless it is in maintenance mode.'];
}
