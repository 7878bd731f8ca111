/**
 * Lists the changes that are running, and only while something drives them: an operation of the app, or a rollback timer that works.
 * Each explains the faults that its effects can cause, on the nodes that it touches. Pure.
 */
import type { Finding } from '../finding.ts';
import type { NodeFinding } from '../node/fault.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import type { OperationMark } from '../observation/operation-mark.ts';
import { hasStoppedTimer } from '../observation/stopped-timer.ts';
import type { TrialState } from '../observation/trial-state.ts';
import type { ChangeEffect, ClusterFacts, Facts, RunningChange } from './facts.ts';
import type { ObservedHost } from './identify.ts';
import type { AssessedNode } from './nodes.ts';

export const ALL_EFFECTS: readonly ChangeEffect[] = ['files', 'membership', 'ha', 'restart'];

/**
 * Finds the operation of another computer in the marks on the nodes. A mark counts only on a host that responds, because only there
 * does it expire. A shutdown is the exception: it explains why no host responds. `recordedIds`: the operations that this app has records of.
 */
export function findMarkedOperation(
  hosts: readonly ObservedHost[],
  recordedIds: readonly string[],
): OperationMark | null {
  const live = hosts.filter(({ isLive }) => isLive);
  const mark = (live.length > 0 ? live : hosts)
    .toSorted((a, b) => b.observation.atMs - a.observation.atMs)
    .flatMap(({ observation }) => valueOf(observation.operationMark) ?? [])
    .find(({ id }) => !recordedIds.includes(id));
  if (mark === undefined || live.length > 0) return mark ?? null;
  if (mark.expects?.kind !== 'shutdown' || mark.expects.phase !== 'stopping') return null;
  const message = 'No node has responded since the cluster began to shut down.';
  return { ...mark, admitsRepair: true, expects: { ...mark.expects, phase: 'off', message } };
}

export function listOperationChanges(operation: OperationMark | null): RunningChange[] {
  const effects = ALL_EFFECTS.filter((effect) => operation?.effects.includes(effect));
  return operation === null || effects.length === 0 ? [] : [{ title: operation.title, effects, nodes: null }];
}

/** Lists the changes that the hosts report, which also run without this app. */
export function listReportedChanges(nodes: readonly AssessedNode[]): RunningChange[] {
  const changing = nodes.flatMap(({ isChanging, name }) => (isChanging ? name : []));
  const reported = nodes.flatMap(({ host, name }) =>
    host?.isLive === true
      ? [...ofAgent(host.observation), ...ofTrial(host.observation, nodes), ...ofProxmoxHa(host.observation, name)]
      : [],
  );
  const all = [...reported, ...ofAddressChange(nodes)];
  return changing.length === 0 ? all : [...all, { title: null, effects: [...ALL_EFFECTS, 'host'], nodes: changing }];
}

function ofAgent({ agent }: Observation): RunningChange[] {
  const { isLoading = false, underWay = null } = valueOf(agent) ?? {};
  const effects = ALL_EFFECTS.filter((effect) => isLoading || effect !== 'restart');
  return underWay === null ? [] : [{ title: null, effects, nodes: null }];
}

/** One node that is stuck holds up all of them. */
function ofAddressChange(nodes: readonly AssessedNode[]): RunningChange[] {
  const open = nodes.flatMap(({ host }) =>
    host?.isLive === true ? (valueOf(host.observation.addressChange) ?? []) : [],
  );
  const isRunning =
    open.length > 0 && open.every(({ isTimerDown, obstacle }) => obstacle === null && isTimerDown !== true);
  return isRunning ? [{ title: 'An address change is in progress', effects: ['files'], nodes: null }] : [];
}

/** A timer that has reported on its rollback arms HA in its next round. One that waits for a node may wait for ever, and explains nothing. */
const ARM_MS = 60_000;

function ofTrial(observation: Observation, all: readonly AssessedNode[]): RunningChange[] {
  const trial = valueOf(observation.trial);
  if (trial === null || trial.meta.firewall !== undefined || hasStoppedTimer(observation)) return [];
  const title = describeTrial(trial);
  if (title === null) return [];
  const { disarmed, method, nodes: nodeIds } = trial.meta;
  const nodes = all.flatMap(({ name, nodeId }) => (nodeIds.includes(nodeId) ? name : []));
  // During the countdown everything runs again.
  const isLoading = trial.decided === 'reverted' || trial.phase === 'effect';
  return [
    // A node that takes no part keeps its old file.
    { title, effects: isLoading ? ['files', 'membership'] : ['files'], nodes: null },
    ...(disarmed ? [{ title, effects: ['ha'], nodes } as const] : []),
    ...(isLoading && method !== 'reload' ? [{ title, effects: ['restart'], nodes } as const] : []),
  ];
}

function describeTrial({ decided, outcome }: TrialState): string | null {
  if (decided === 'open') return 'A change is waiting for confirmation';
  return decided === 'reverted' && outcome === '' ? 'A change is being rolled back' : null;
}

/** A new manager waits two minutes for the lock of the old one. */
const MANAGER_START_S = 180;

function ofProxmoxHa({ atMs, clock, proxmoxHa, trial }: Observation, name: string): RunningChange[] {
  const ha = valueOf(proxmoxHa);
  if (ha === null) return [];
  const title = 'HA is disarmed for a change';
  const silentS = (valueOf(clock)?.nowMs ?? 0) / 1000 - (ha.manager?.timestamp ?? 0);
  if (ha.isArmPending && silentS <= MANAGER_START_S) return [{ title, effects: ['ha'], nodes: null }];
  const isOverdue = trial.state === 'known' && trial.value.outcome !== '' && atMs - trial.sinceMs > ARM_MS;
  return ha.hasTimer && !isOverdue ? [{ title, effects: ['ha'], nodes: [name] }] : [];
}

/** A new cluster has no quorum until its engine runs, and /etc/pve is read-only while a node that has restarted is synchronized. */
export function isHaltExpected({ nodes }: Pick<ClusterFacts, 'nodes'>): boolean {
  const impaired = nodes.filter(
    ({ fault, state, storeFault }) => state === 'absent' || fault === 'files' || storeFault !== undefined,
  );
  return nodes.some(({ isChanging }) => isChanging) && impaired.every(({ isChanging }) => isChanging);
}

/** The only node of a cluster does not report while its agent is replaced. SSH still works then. */
export const isSilenceExpected = ({ nodes }: Pick<ClusterFacts, 'nodes'>): boolean =>
  nodes.length > 0 && nodes.every(({ isChanging, isOn }) => isChanging && isOn);

/** A change stops and starts the services of its node. One that was shown as stopped before stays a fault. */
export function withoutOwnRestart(
  findings: readonly NodeFinding[],
  { isChanging, name }: AssessedNode,
  shownBefore: Facts['shownBefore'],
): readonly NodeFinding[] {
  const isRestart = ({ id }: Pick<Finding, 'id'>): boolean => id === 'stopped' || id === 'starting';
  const wasShown = shownBefore.some((found) => isRestart(found) && found.nodes.includes(name));
  return isChanging && !wasShown ? findings.filter((found) => !isRestart(found)) : findings;
}

/** `during`: the effects of a change that can cause this finding. */
export function isExpected(found: Finding, during: readonly ChangeEffect[], { changes, shownBefore }: Facts): boolean {
  const causes = changes.filter(({ effects }) => effects.some((effect) => during.includes(effect)));
  const isTouched = (name: string): boolean => causes.some(({ nodes }) => nodes?.includes(name) ?? true);
  const hasCause =
    found.nodes.length > 0
      ? found.nodes.every(isTouched)
      : causes.length > 0 && changes.some(({ nodes, title }) => title !== null || nodes === null);
  // An expected finding is never shown. So one that was shown a moment ago is older than the change, or has another cause.
  const wasShown = shownBefore.some(
    ({ id, nodes }) =>
      id === found.id && (found.nodes.length === 0 || found.nodes.some((name) => nodes.includes(name))),
  );
  return hasCause && !wasShown;
}
