/** The fault `node-loses-power`: a member stays off until the cluster has recovered without it, or should have. */
import assert from 'node:assert/strict';
import { until } from '../../agent/os/wait.ts';
import { messageOf } from '../../agent/core/result.ts';
import type { AppSession } from './app-session.ts';
import type { AvailabilityMonitor } from './availability-monitor.ts';
import type { PowerLoss } from './combinations.ts';
import type { Target, TargetNode } from './target.ts';

interface Context {
  readonly target: Target;
  readonly app: AppSession;
  readonly monitor: AvailabilityMonitor;
  /** The nodes on which Corosync may restart. */
  readonly mayRestart: string[];
  readonly violations: string[];
  readonly log: (line: string) => void;
}

/** In a cluster without a master, the first node takes its place: the app runs its commands there. */
export async function chooseVictim({ monitor, target }: Context, { victim }: PowerLoss): Promise<TargetNode> {
  const { nodes, resourceManager } = target;
  const masterName = await resourceManager?.findMaster();
  const master = nodes.find(({ name }) => name === masterName) ?? nodes[0];
  if (victim === 'master') return master;
  const others = nodes.filter((node) => node !== master);
  const busy = await monitor.listBusyNodes();
  return others.find(({ name }) => busy.includes(name)) ?? others[0] ?? assert.fail('the cluster has one node');
}

/** Plays the administrator, who acts only if the plan has announced frozen guests and an alarm names them. */
async function recoverFrozenGuests(context: Context, { name }: TargetNode, endMs: number): Promise<void> {
  const { app, log, monitor, violations } = context;
  const stopped = await monitor.listStopped();
  if (!app.hasWarnedOfFrozenGuests || stopped.length === 0) return;
  const isHandled = async (): Promise<boolean> => {
    const offer = app.findRecoveryOffer(name);
    if (offer === null || !stopped.every((id) => offer.message.includes(id)))
      return (await monitor.listStopped()).length === 0;
    log(`alarm: ${offer.message}`);
    const operation = await app
      .recoverGuests(offer.nodeId)
      .catch((error: unknown) => log(`refused: ${messageOf(error)}`));
    if (operation === undefined) return false;
    const ended = await app.waitForEnd(operation, endMs - Date.now());
    log(`recovery ${ended?.state ?? 'still runs'}: ${ended?.error ?? ended?.result ?? ''}`);
    if (ended?.state === 'done' && (await monitor.listStopped()).length > 0)
      violations.push('the recovery was reported as done, but a guest does not run');
    return ended?.state !== 'failed';
  };
  await until(isHandled, endMs - Date.now(), 5000);
}

/** `hasRolledBack`: whether the other nodes have restored the old file, if they must. Resolves when the node is on again. */
export async function losePower(
  context: Context,
  node: TargetNode,
  hasRolledBack: () => Promise<boolean> | true = () => true,
): Promise<void> {
  const { app, log, mayRestart, monitor } = context;
  const endMs = Date.now() + monitor.recoveryMs;
  mayRestart.push(node.name);
  await monitor.hit(node.name, () => node.cutPower());
  try {
    log(`${node.name} lost power; stopped: ${(await monitor.listStopped()).join(', ') || 'nothing'}`);
    await recoverFrozenGuests(context, node, endMs);
    await monitor.waitForRecovery();
    log(`still stopped: ${(await monitor.listStopped()).join(', ') || 'nothing'}`);
    const isOver = async (): Promise<boolean> => app.listRunningSteps().length === 0 && (await hasRolledBack());
    if (!(await until(isOver, endMs - Date.now(), 1000)))
      log(`not finished: ${app.listRunningSteps().join('; ') || 'the rollback on the other nodes'}`);
  } finally {
    await node.powerOn();
  }
  log(`powered on ${node.name}`);
}
