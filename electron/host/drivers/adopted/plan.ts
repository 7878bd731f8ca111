/** Plans an apply on an adopted cluster: the agent's own plan, changed where there is no agent. Pure. */
import {
  heldAgainstMachines,
  highestVersion,
  isUnversioned,
  planApply,
  type PastApply,
  type Wanted,
} from '../../../../agent/core/changes/edit-conf/plan.ts';
import { waitingEdits, whyNoReload } from '../../../../agent/core/changes/edit-conf/waiting-edits.ts';
import { versionOf } from '../../../../agent/core/conf/read-model.ts';
import { hasGhostMemberBug, warnOfOfflineNodes } from '../../../../agent/core/health/cluster/missed-change.ts';
import { statusOf } from '../../../../agent/core/health/observation/observation.ts';
import {
  addressesOf,
  runsCorosync,
  packageOf,
  runningKeysOf,
  isProxmox,
  runsPacemaker,
} from '../../../../agent/core/health/observation/host-state.ts';
import type { NodeFacts } from '../../../../agent/core/rollout/record.ts';
import { model, parse, type Machine } from '../../../../agent/core/conf/index.ts';
import { listed, nameOrId } from '../../../../agent/core/conf/named-node.ts';
import { startupSettings } from '../../../../agent/core/engine/startup-settings.ts';
import type { EngineStatus } from '../../../../agent/core/engine/engine.ts';
import { whyLastLinkLost } from '../../../../agent/core/rollout/links.ts';
import { findDrift } from '../../../../agent/core/conf/running-conf.ts';
import { pmxcfsVersionOf } from '../../../../agent/core/conf/pmxcfs-version.ts';
import { err, ok, type Result } from '../../../../agent/core/result.ts';
import type { AdoptedManager, ApplyPlan, ClusterMember, ClusterState } from '../../api.ts';
import { runningKeysWithSecret, clusterTextOf, diskTextOf, type HostReading } from '../../read-host/host-reading.ts';
import { whyOffMembersRefuse } from '../off-nodes/check-change.ts';

export interface PlanSurvey {
  readonly manager: AdoptedManager;
  readonly nodes: readonly { readonly name: string; readonly nodeId: number; readonly facts: HostReading }[];
  readonly status: EngineStatus;
  readonly present: string;
  /** The configuration that runs, where that is not `present`. */
  readonly running?: string;
  readonly view?: Pick<ClusterState, 'builds' | 'fencing' | 'watchdog'>;
  /** Without them only the addresses of the nodes are known. */
  readonly machines?: readonly Machine[];
  /** The members that are off on purpose. Only a procedure whose change finish-change.ts can complete passes them. */
  readonly off?: readonly ClusterMember[];
}

/** The plan, or why it cannot be done: ready for a person. `digest` gives SHA-256 in hexadecimal. */
export function planAdopted(
  survey: PlanSurvey,
  wanted: Wanted,
  history: readonly PastApply[],
  digest: (text: string) => string,
): Result<ApplyPlan, string> {
  const { manager, nodes, off = [], status, present, running = present } = survey;
  const facts = factsOf(nodes, digest);
  const proxmox = manager === 'proxmox';
  const { builds, fencing, watchdog } = survey.view ?? {};
  const ofText = planApply(
    {
      status,
      present,
      running,
      facts,
      history,
      digest,
      proxmox,
      pacemaker: manager === 'pacemaker',
      hasTree: proxmox,
      watchdog,
      fencing,
      builds,
      off: off.map(({ nodeId }) => nodeId),
    },
    wanted,
  );
  if (!ofText.ok) return ofText;
  const planned = heldAgainstMachines(ofText.value, {
    running,
    dialect: 'corosync3',
    machines:
      survey.machines ??
      nodes.map(({ nodeId, name, facts }) => ({
        nodeId,
        name,
        addresses: addressesOf(facts.observation),
        isCurrent: true,
      })),
  });
  if (!planned.ok) return planned;
  const { method, text } = planned.value;
  const unsafe = whyOffMembersRefuse(off, {
    dialect: 'corosync3',
    history,
    members: status.members,
    running,
    text,
    unfixed: listUnfixed(survey),
  });
  if (unsafe !== null) return err(unsafe);
  const statuses = nodes.flatMap((node) => statusOf(node.facts.observation) ?? []);
  const refusal = method === 'reload' ? whyLastLinkLost(running, text, statuses) : whyNotRestarted(survey);
  if (refusal !== null) return err(refusal);
  const warnings = [
    ...planned.value.warnings,
    ...(running === present ? [] : [describeFileOnDisk(survey, facts)]),
    ...describeOfflineNodes(survey, text),
    ...off.flatMap(({ hostId, name }) =>
      hostId === null ? `${name} is not in the list of hosts. Add it, so that the app can give it the new file.` : [],
    ),
    ...ofManager(manager, planned.value, nodes),
  ];
  const [oldName, newName] = [running, text].map((conf) => model(parse(conf)).totem.clusterName);
  if (proxmox && oldName !== newName)
    warnings.push('According to the Proxmox VE documentation, a cluster cannot be renamed after it is created.');
  const kept = model(parse(text)).nodelist.map(({ nodeId }) => nodeId);
  const nodesOf = planned.value.nodes.map((node) =>
    off.some(({ nodeId }) => nodeId === node.nodeId) && kept.includes(node.nodeId)
      ? { ...node, effect: 'is off on purpose. This app gives it the file when both are running.' }
      : node.state === 'absent' && manager !== 'proxmox'
        ? { ...node, effect: 'is offline and keeps its old file. Copy the new file there before Corosync starts.' }
        : node,
  );
  return ok({ ...planned.value, warnings, nodes: nodesOf });
}

/** The version of Corosync is unknown on a member to which the app has no connection. */
const listUnfixed = ({ nodes, status }: PlanSurvey): string[] =>
  status.members.flatMap((member) => {
    const host = nodes.find(({ nodeId }) => nodeId === member.nodeId)?.facts.observation;
    const installed = host === undefined ? null : packageOf(host, 'corosync');
    return member.state === 'member' && hasGhostMemberBug(installed) ? nameOrId(member) : [];
  });

export function describeOfflineNodes(
  { manager, nodes, off = [], present, running = present, status }: PlanSurvey,
  conf: string,
): string[] {
  const kept = model(parse(conf)).nodelist.map(({ nodeId }) => nodeId);
  const isOff = (id: number): boolean => off.some(({ nodeId }) => nodeId === id);
  const names = status.members
    .filter(({ nodeId, state }) => state === 'absent' && kept.includes(nodeId) && !isOff(nodeId))
    .map(nameOrId);
  const online = nodes
    .filter(({ facts }) => runsCorosync(facts.observation))
    .map(({ facts, nodeId }) => ({ nodeId, corosyncPackage: packageOf(facts.observation, 'corosync') }));
  return warnOfOfflineNodes(names, versionOf(running) ?? 0, { isProxmox: manager === 'proxmox', conf, online });
}

/** The warning for a file on disk that Corosync does not run. */
function describeFileOnDisk({ nodes, present, status }: PlanSurvey, facts: ReadonlyMap<number, NodeFacts>): string {
  const drift = nodes[0] === undefined ? [] : findDrift(present, runningKeysWithSecret(nodes[0].facts));
  const keys = drift.length > NAMED_KEYS ? [...drift.slice(0, NAMED_KEYS), `${drift.length - NAMED_KEYS} more`] : drift;
  const waiting = waitingEdits(present, status.members, facts).nodes;
  return [
    `corosync.conf on disk differs from the configuration that Corosync is running${keys.length === 0 ? '' : `, in ${listed(keys)}`}.`,
    ...(waiting.length === 0 ? [] : [`An earlier edit is waiting for Corosync to be restarted on ${listed(waiting)}.`]),
    'This plan is based on the running configuration, and a rollback restores that configuration. The current file on disk is kept as corosync.conf.bak.',
  ].join(' ');
}

const NAMED_KEYS = 4;

/** pmxcfs carries a file to members that the app does not reach, but nobody would restart them. */
function whyNotRestarted({ nodes, status }: PlanSurvey): string | null {
  const names = status.members.flatMap((member) =>
    member.state === 'member' && !nodes.some(({ nodeId }) => nodeId === member.nodeId) ? nameOrId(member) : [],
  );
  return names.length === 0
    ? null
    : `This change restarts Corosync on every node, and the app has no connection to ${listed(names)}. Add every node as a host first.`;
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

/** `planAdopted` gives a file no config_version unless the text has one. */
export const staysUnversioned = (
  { manager, nodes, present, status }: PlanSurvey,
  digest: (text: string) => string,
): boolean => isUnversioned({ present, status, facts: factsOf(nodes, digest), hasTree: manager === 'proxmox' });

const factsOf = (nodes: PlanSurvey['nodes'], digest: (text: string) => string): Map<number, NodeFacts> =>
  new Map(nodes.map((node) => [node.nodeId, nodeFacts(node, digest)]));

function nodeFacts({ nodeId, name, facts }: PlanSurvey['nodes'][number], digest: (text: string) => string): NodeFacts {
  const text = clusterTextOf(facts);
  const running = Number(runningKeysOf(facts.observation).get('totem.config_version') ?? 'NaN');
  // pmxcfs keeps a local file whose number is higher than that of the new one.
  const local = isProxmox(facts.observation) ? pmxcfsVersionOf(diskTextOf(facts) ?? '') : null;
  const version = local === null ? versionOf(text) : Math.max(local, versionOf(text) ?? 0);
  return {
    nodeId,
    name,
    disk: text === null ? null : { version, digest: digest(text) },
    running: Number.isSafeInteger(running) ? running : null,
    ...(runningKeysOf(facts.observation).size > 0 && {
      kept: startupSettings((key) => runningKeysWithSecret(facts).get(key) ?? null),
    }),
  };
}

function ofManager(manager: AdoptedManager, { method }: ApplyPlan, nodes: PlanSurvey['nodes']): string[] {
  if (manager === 'proxmox') {
    return [
      'A rollback writes to /etc/pve, which needs quorum. If the new file causes loss of quorum, each node restores the old settings in its local file, and /etc/pve is updated afterwards.',
    ];
  }
  if (method === 'reload' || !nodes.some(({ facts }) => runsPacemaker(facts.observation))) return [];
  return ['Pacemaker restarts with Corosync. Unless maintenance mode is on, this stops the resources on the node.'];
}
