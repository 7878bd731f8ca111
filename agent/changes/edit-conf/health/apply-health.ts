/** Compares the cluster with the baseline of an apply: during its trial, before it is kept, and after its rollback. */
import { compareHealth, type ApplyHealth } from '../../../core/health/baseline/compare.ts';
import { derivePromises, NO_PROMISES } from '../../../core/health/baseline/promises.ts';
import type { ClusterSnapshot } from '../../../core/health/baseline/snapshot.ts';
import { evidenceTimeouts } from '../../../core/health/baseline/timeouts.ts';
import type { Node } from '../../../node/node.ts';
import { isOfConf, loadTimeOf, stageOf, type ConfRollout } from '../../../core/rollout/record.ts';
import { findRollout, lastRollout } from '../../../rollout/store.ts';
import { readBaseline, removeBaseline } from './baseline-file.ts';
import { takeSnapshot, type HealthPorts } from './take-snapshot.ts';

/** How long a poll waits for the nodes. A healthy one answers within a fraction of a second. */
const POLL_ANSWER_MS = 5_000;
const RETRY_MS = 500;
/** Later differences have more likely another cause than the rollback. */
const ROLLBACK_SHOWN_MS = 3_600_000;
/** Pacemaker waits for dc-deadtime (20 s) before it elects a DC, and then probes its resources. */
const HA_START_MS = 60_000;
/** A restarted engine needs this long for its preparation and its first ring. */
const ENGINE_START_MS = 15_000;
/** Keep must be written before the trial ends. */
const KEEP_MARGIN_MS = 2_000;

export interface BaselinedApply {
  readonly rollout: ConfRollout;
  readonly baseline: ClusterSnapshot;
}

async function compareNow(
  ports: HealthPorts,
  { baseline, rollout: { change, id } }: BaselinedApply,
  stage: ApplyHealth['stage'],
  withinMs: number,
): Promise<ApplyHealth> {
  const { after, before, version } = change;
  const now = await takeSnapshot(ports, stage === 'trial' ? after : before, withinMs);
  // A setting that was not in effect before the apply, such as an edit that waits for a restart, is no loss.
  const nodes = now.nodes.map((node) => {
    const known = baseline.nodes.find(({ nodeId }) => nodeId === node.nodeId)?.rejected ?? [];
    return { ...node, rejected: node.rejected.filter((reason) => !known.includes(reason)) };
  });
  const promises = stage === 'trial' ? derivePromises(before, after) : NO_PROMISES;
  return { id, version, stage, ...compareHealth(baseline, { ...now, nodes }, promises) };
}

/**
 * The comparison for the apply that waits for its confirmation, or for the last rollback until it was seen to be complete. Null when
 * there is neither, or no baseline.
 */
export async function readApplyHealth(ports: HealthPorts & Pick<Node, 'onTrial'>): Promise<ApplyHealth | null> {
  const { clock, tree } = ports;
  const rollout = await lastRollout(tree);
  if (!isOfConf(rollout)) return null;
  const { id, outcome, undo } = rollout;
  // eslint-disable-next-line no-restricted-syntax -- Another node has written that time. A jump only changes how long it is shown.
  if (outcome !== null && (outcome.kind !== 'reverted' || clock.now() - outcome.atMs > ROLLBACK_SHOWN_MS)) return null;
  // Without quorum a node rolls back by its own clock, and the record stays as it is.
  const isAlone = (await tree.status())?.writability.kind !== 'writable';
  const isBackHere = isAlone && rollout.stage > 0 && ports.onTrial()?.id !== id;
  const isOnTrial = undo === null && stageOf(rollout).name === 'confirm';
  const stage = outcome !== null || isBackHere ? 'rollback' : isOnTrial ? 'trial' : null;
  const baseline = stage === null ? null : await readBaseline(tree, rollout);
  if (stage === null || baseline === null) return null;
  const health = await compareNow(ports, { rollout, baseline }, stage, POLL_ANSWER_MS);
  if (outcome !== null && health.losses.length === 0) await removeBaseline(tree, rollout);
  return health;
}

const restartsHa = ({ baseline, rollout }: BaselinedApply): boolean =>
  baseline.ha !== null && rollout.change.method !== 'reload';

/** Takes fresh evidence for Keep. Early in the trial it gives losses that are not accepted the time to heal. */
export async function examineTrial(
  ports: HealthPorts & Pick<Node, 'onTrial'>,
  apply: BaselinedApply,
  accepted: readonly string[],
): Promise<ApplyHealth> {
  const { clock } = ports;
  const { rollout } = apply;
  const { settleMs, tokenMs } = evidenceTimeouts(rollout.change.before, rollout.change.after);
  const trialMs = stageOf(rollout).withinMs;
  const leftMs = ports.onTrial()?.leftMs ?? trialMs;
  const healMs = settleMs + (restartsHa(apply) ? HA_START_MS : 0) - Math.max(0, trialMs - leftMs);
  const end = clock.monotonic() + Math.min(healMs, leftMs - KEEP_MARGIN_MS);
  // The nodes have waited for these before the trial began (conf-load.ts).
  const { newLinks } = derivePromises(rollout.change.before, rollout.change.after);
  const isFinal = (key: string): boolean => key === 'settings' || newLinks.some((link) => key === `link:${link}`);
  for (; ; await clock.sleep(RETRY_MS)) {
    const health = await compareNow(ports, apply, 'trial', Math.min(tokenMs, Math.max(leftMs, POLL_ANSWER_MS)));
    const mayHeal = health.losses.some(
      ({ canOverride, key }) => !isFinal(key) && !(canOverride && accepted.includes(key)),
    );
    if (!mayHeal || clock.monotonic() >= end) return health;
  }
}

/** Waits until the cluster is as healthy as before the apply, or has had the time for that. */
export async function examineRollback(ports: HealthPorts, apply: BaselinedApply): Promise<ApplyHealth> {
  const { clock, tree } = ports;
  const { after, before, method } = apply.rollout.change;
  const { membershipMs, settleMs } = evidenceTimeouts(before, after);
  // Only the stored record has the time for SBD_DELAY_START.
  const stored = (await findRollout(tree, apply.rollout.id).catch(() => null)) ?? apply.rollout;
  const engineMs = method === 'reload' ? 0 : ENGINE_START_MS;
  const startMs = restartsHa(apply) ? Math.max(engineMs, loadTimeOf(stored)) + HA_START_MS : engineMs;
  const end = clock.monotonic() + Math.max(membershipMs, settleMs) + startMs;
  for (; ; await clock.sleep(RETRY_MS)) {
    const health = await compareNow(ports, apply, 'rollback', POLL_ANSWER_MS);
    if (health.losses.length === 0) await removeBaseline(tree, apply.rollout);
    if (health.losses.length === 0 || clock.monotonic() >= end) return health;
  }
}
