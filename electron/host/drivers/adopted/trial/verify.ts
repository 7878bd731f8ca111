/** Compares an adopted cluster with the baseline of its trial: before a change is kept, and after its rollback. */
import { setTimeout as sleep } from 'node:timers/promises';
import { compareHealth, type HealthComparison, type Loss } from '../../../../../agent/core/health/baseline/compare.ts';
import { derivePromises, NO_PROMISES } from '../../../../../agent/core/health/baseline/promises.ts';
import { evidenceTimeouts } from '../../../../../agent/core/health/baseline/timeouts.ts';
import type { RemoteHost } from '../../../fleet/remote-host.ts';
import type { TrialBaseline } from '../../../../../agent/core/health/observation/trial-state.ts';
import { inspectNodes, type SurveyedNode } from '../survey.ts';
import { pollDelayMs } from '../wait.ts';
import { takeSnapshot, type Depth } from './health.ts';

export type Stage = 'trial' | 'rollback';

/** `nodes` have just been inspected. */
export async function compareWithBaseline(
  nodes: readonly SurveyedNode[],
  { after, before, pausesHa, snapshot, startedS }: TrialBaseline,
  stage: Stage,
  depth: Depth,
): Promise<HealthComparison> {
  // A node that was offline before the change took no part in it.
  const known = nodes.filter(({ nodeId }) => snapshot.nodes.some((node) => node.nodeId === nodeId));
  const expected = stage === 'trial' ? 'after' : 'before';
  const now = await takeSnapshot(known, { depth, before, after, expected, startedS });
  return compareHealth(snapshot, now, stage === 'trial' ? derivePromises(before, after, pausesHa) : NO_PROMISES);
}

/** Pacemaker waits 20 s for a DC and then probes its resources. HA of Proxmox VE works in rounds of 10 s. */
const HA_SETTLE_MS = 120_000;

const waitsForHa = ({ key }: Loss): boolean => /^(ha|service:pve-ha|workloads|guest|resource|promoted)\b/.test(key);

interface Wait {
  readonly stage: Stage;
  /** HA has been restarted or disarmed. */
  readonly isHaAffected: boolean;
  /** Fresh inspection results, which save the first round its own inspection. */
  readonly inspected?: readonly SurveyedNode[];
}

/**
 * Compares until nothing is lost, or until the cluster has had the time to settle.
 * `check` gets the nodes of each round, and may throw to end the wait.
 */
export async function waitForBaseline(
  links: readonly RemoteHost[],
  baseline: TrialBaseline,
  { inspected, isHaAffected, stage }: Wait,
  check: (nodes: readonly SurveyedNode[]) => void = () => undefined,
): Promise<HealthComparison> {
  let known = inspected;
  const compare = async (): Promise<HealthComparison> => {
    const nodes = known ?? (await inspectNodes(links));
    known = undefined;
    check(nodes);
    return compareWithBaseline(nodes, baseline, stage, 'proof');
  };
  return compareUntilSettled(compare, evidenceTimeouts(baseline.before, baseline.after).settleMs, isHaAffected);
}

export async function compareUntilSettled(
  compare: () => Promise<HealthComparison>,
  settleMs: number,
  isHaAffected: boolean,
): Promise<HealthComparison> {
  for (const started = performance.now(); ; await sleep(pollDelayMs(performance.now() - started))) {
    const elapsed = performance.now() - started;
    const comparison = await compare();
    const { losses } = comparison;
    const limit = settleMs + (isHaAffected && losses.some(waitsForHa) ? HA_SETTLE_MS : 0);
    // The token has had its whole timeout already.
    if (losses.length === 0 || elapsed >= limit || losses.some(({ key }) => key === 'token')) return comparison;
  }
}
