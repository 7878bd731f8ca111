/**
 * A running change explains the findings that it can cause, on the nodes that it touches, and only while something drives it: an
 * operation of the app, or a rollback timer that works. Every other finding keeps its severity. Pure.
 */
import { finding, worstFirst, type Finding } from '../finding.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import { hasStoppedTimer } from '../observation/stopped-timer.ts';
import { isFinished, type TrialState } from '../observation/trial-state.ts';
import type { ChangeEffect, Facts, RunningChange } from './facts.ts';
import type { AssessedNode } from './nodes.ts';

/** The findings that each effect of a change can cause. */
const CAUSED_BY = {
  /** Copies of corosync.conf differ for a while. */
  files: ['address', 'drift', 'tree-drift', 'stale', 'restart-risk', 'keys-differ', 'key-invalid', 'forked-nodelist'],
  /** The nodelist, the votes or the QDevice are changing. */
  membership: ['forced-quorum', 'not-a-member', 'masked', 'qdevice-leftover'],
  /** HA is disarmed, which on Proxmox VE 8 stops its services. */
  ha: ['ha-paused', 'no-fencing', 'no-ha-manager', 'ha-stopped'],
  restart: [
    'stopped',
    'pacemaker-stopped',
    'no-tree',
    'no-dc',
    'no-ha-manager',
    'ha-stopped',
    'ha-not-running',
    'unverified',
  ],
} as const satisfies Record<ChangeEffect, readonly string[]>;

export const ALL_EFFECTS: readonly ChangeEffect[] = ['files', 'membership', 'ha', 'restart'];

/** Lists the changes that the hosts report, which also run without this app. */
export function listReportedChanges(nodes: readonly AssessedNode[]): RunningChange[] {
  const changing = nodes.flatMap(({ entry, name }) => (entry?.isChanging === true ? name : []));
  const reported = nodes.flatMap(({ host, name }) =>
    host?.isLive === true
      ? [...ofAgent(host.observation), ...ofTrial(host.observation, nodes), ...ofProxmoxHa(host.observation, name)]
      : [],
  );
  return changing.length === 0 ? reported : [...reported, { title: null, effects: ALL_EFFECTS, nodes: changing }];
}

function ofAgent({ agent }: Observation): RunningChange[] {
  const { underWay = null } = valueOf(agent) ?? {};
  return underWay === null ? [] : [{ title: null, effects: ['files', 'membership'], nodes: null }];
}

/** The timer has reported by then that a node stays away, and arms HA in its next round. */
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
  const isOverdue = trial.state === 'known' && isFinished(trial.value) && atMs - trial.sinceMs > ARM_MS;
  return ha.hasTimer && !isOverdue ? [{ title, effects: ['ha'], nodes: [name] }] : [];
}

/** With these the cluster is not healthy, although that is no alarm during a change. */
const OUTAGES = new Set<string>(CAUSED_BY.restart);

/** Leaves out the findings that the running changes explain. */
export function withoutExpected(findings: readonly Finding[], { changes, shownBefore }: Facts): Finding[] {
  const findCauses = ({ id }: Finding): RunningChange[] =>
    changes.filter(({ effects, nodes, title }) =>
      // A join or a removal writes and deletes the file of its host.
      id === 'invalid-conf'
        ? title === null && nodes !== null
        : effects.some((effect) => CAUSED_BY[effect].some((caused) => caused === id)),
    );
  // An expected finding is never shown. So one that was shown a moment ago is older than the change, or has another cause.
  const wasShown = ({ id, nodes }: Finding): boolean =>
    shownBefore.some(
      (shown) => shown.id === id && (nodes.length === 0 || nodes.some((name) => shown.nodes.includes(name))),
    );
  const isExpected = (found: Finding): boolean => {
    const causes = findCauses(found);
    const isTouched = (name: string): boolean => causes.some(({ nodes }) => nodes?.includes(name) ?? true);
    const hasCause =
      found.nodes.length > 0
        ? found.nodes.every(isTouched)
        : causes.length > 0 && changes.some(({ nodes, title }) => title !== null || nodes === null);
    return hasCause && !wasShown(found);
  };
  const outage = findings.find((found) => OUTAGES.has(found.id) && isExpected(found));
  const rest = findings.filter((found) => !isExpected(found));
  if (outage === undefined) return rest;
  const title = changes.find((change) => change.title !== null)?.title ?? null;
  const message = `A change is in progress${title === null ? '' : ` (${title})`}: ${outage.message}`;
  return worstFirst([...rest, finding('changing', 'warning', message, { summary: 'Changing' })]);
}
