/** Leads the trial of a bridge on one node: confirms it when the node is as reachable as before, and else sees it roll back. */
import { waitAtMost, type Look } from '../../node/wait-for.ts';
import { fullSentence, throwIfCancelled, UNWATCHED, type Say, type Clock } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { withoutPrefix } from './card.ts';
import type { Before, BridgeCall } from './node-part.ts';

export interface NodeTrial {
  readonly node: string;
  readonly bridge: string;
  readonly card: string;
  readonly withinS: number;
  readonly call: BridgeCall;
  /** Another node of the ring; null in a cluster of one. */
  readonly peer: { readonly name: string; readonly call: BridgeCall } | null;
  /** Why the ring is not as it was, or null. */
  whyNotWhole(): Promise<string | null>;
  readonly clock: Clock;
}

/** A rollback may wait for DHCP, and the ring forms again after it. */
const RETURN_MS = 90_000;
/** Each look starts an agent on the node. */
const PAUSE_MS = 1_000;

function watch<T>(
  trial: NodeTrial,
  signal: AbortSignal,
  ms: number,
  what: string,
  look: () => Promise<Look<T>>,
): Promise<T> {
  return waitAtMost(trial, signal, ms, what, async () => {
    await trial.clock.sleep(PAUSE_MS);
    return look().catch((error: unknown) => ({ missing: messageOf(error) }));
  });
}

async function prove(trial: NodeTrial, before: Before, reached: readonly string[], signal: AbortSignal): Promise<void> {
  const { bridge, call, node, peer, withinS } = trial;
  let last = 'the new network configuration could not be applied';
  const isProven = await watch(trial, signal, withinS * 1000, `${bridge} did not work on ${node}`, async () => {
    const missing = (why: string): Look<boolean> => ({ missing: (last = why) });
    const progress = await call('progress', { bridge, before }).catch(messageOf);
    if (typeof progress === 'string') return missing(progress);
    if (progress.state === 'none' || progress.state === 'ending') return { found: false };
    if (progress.state === 'switching') return missing('the new network configuration was still being applied');
    if (progress.lacks.length > 0) return missing(`the bridge lacks ${progress.lacks.join(', ')}`);
    const answered = (await peer?.call('reached', reached)) ?? [];
    const silent = reached.filter((address) => !answered.includes(address));
    if (silent.length > 0) return missing(`${peer?.name} cannot reach ${silent.join(', ')}`);
    const broken = await trial.whyNotWhole();
    return broken === null ? { found: true } : missing(broken);
  });
  if (!isProven) throw new Error(`${bridge} did not work on ${node}: ${last}`);
}

/** Resolves to a sentence about the state in which the node is left. */
async function seeRollback(trial: NodeTrial, before: Before): Promise<string> {
  const { bridge, call, card, node, withinS } = trial;
  // A node that does not hear this rolls back at its deadline.
  await call('end', 'rollback').catch(() => undefined);
  return watch(
    trial,
    UNWATCHED.signal,
    withinS * 1000 + RETURN_MS,
    `the rollback on ${node} could not be verified`,
    async () => {
      const { lacks, log, state } = await call('progress', { bridge, before });
      if (state !== 'none') return { missing: 'the rollback has not finished' };
      if (lacks.length > 0) return { missing: `${card} lacks ${lacks.join(', ')}` };
      const broken = await trial.whyNotWhole();
      if (broken !== null) return { missing: broken };
      const printed = log === '' ? '' : ` Command output:\n${log.split('\n').slice(-12).join('\n')}`;
      return { found: `${node} has rolled back the change, and ${card} has been restored.${printed}` };
    },
  ).catch(fullSentence);
}

export async function tryOnNode(trial: NodeTrial, say: Say, signal: AbortSignal): Promise<void> {
  const { bridge, call, card, node, peer, withinS } = trial;
  const unchanged = (error: unknown): never => {
    throw new Error(`${node} was not changed: ${messageOf(error)}`, { cause: error });
  };
  const before = await call('prepare', { bridge, card }).catch(unchanged);
  const reached = (await peer?.call('reached', before.card.addresses.map(withoutPrefix)).catch(unchanged)) ?? [];
  const broken = await trial.whyNotWhole();
  if (broken !== null) unchanged(broken);
  throwIfCancelled(signal);
  await call('begin', { bridge, card, withinS }).catch((error: unknown) => {
    throw new Error(`Could not verify that the network change started on ${node}: ${messageOf(error)}`, {
      cause: error,
    });
  });
  say(`${node} rolls back the network change in ${withinS} s unless the node is reachable by then`);
  try {
    await prove(trial, before, reached, signal);
  } catch (error) {
    throw new Error(`${fullSentence(error)} ${await seeRollback(trial, before)}`, { cause: error });
  }
  const isKept = await watch(
    trial,
    UNWATCHED.signal,
    withinS * 1000,
    `${node} did not acknowledge the confirmation`,
    async () => ({
      found: await call('end', 'keep'),
    }),
  );
  if (!isKept) throw new Error(`The confirmation came too late. ${await seeRollback(trial, before)}`);
  if (reached.length > 0) say(`${peer?.name} reaches ${reached.join(', ')} on ${bridge}`);
  if (before.gateways.length > 0) say(`the gateway ${before.gateways.join(', ')} responds`);
  if (reached.length + before.gateways.length === 0)
    say(`no node or gateway responded on ${card} before the change, so only the settings were compared`);
}
