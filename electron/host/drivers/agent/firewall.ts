/** Shows the firewall of a cluster, changes it on trial, and answers who can reach what. */
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../../agent/result.ts';
import * as proxmox from '../adopted/proxmox/firewall.ts';
import { applyProxmoxFirewall } from '../adopted/proxmox/firewall-operation.ts';
import * as proxmoxTrial from '../adopted/proxmox/firewall-trial-end.ts';
import type { AgentClient } from '../../agent/client.ts';
import type { FirewallChange, FirewallState, ReachAnswer, ReachQuestion } from '../../api.ts';
import { author } from '../../author.ts';
import { cancellable, memberOf, type ProcedureContext } from './cluster-operations.ts';
import { words } from '../../../words/index.ts';

/** Nodes to which the app connects at the same time. */
const AT_ONCE = 8;
const TRIAL_POLL_MS = 1_000;

const isAdopted = ({ fleet }: ProcedureContext, clusterId: string): boolean =>
  fleet.cluster(clusterId).adopted !== null;

async function ask<T>(
  { fleet }: ProcedureContext,
  clusterId: string,
  work: (agent: AgentClient) => Promise<T>,
): Promise<T> {
  const { adopted, name } = fleet.cluster(clusterId);
  if (adopted !== null) throw new Error(words.firewallIsNotOurs(name));
  try {
    return await work(memberOf(fleet, clusterId));
  } catch (error) {
    const isOlder = /"\w+" not found/.test(messageOf(error));
    throw isOlder ? new Error(words.olderAgentKnowsNoFirewall(name), { cause: error }) : error;
  }
}

export const firewallOf = (context: ProcedureContext, clusterId: string): Promise<FirewallState> =>
  isAdopted(context, clusterId)
    ? proxmox.firewallState(context.fleet, clusterId)
    : ask(context, clusterId, (agent) => agent.firewall());

export const reaches = (context: ProcedureContext, clusterId: string, question: ReachQuestion): Promise<ReachAnswer> =>
  isAdopted(context, clusterId)
    ? proxmox.reaches(context.fleet, clusterId, question)
    : ask(context, clusterId, (agent) => agent.reaches(question));

export const undoFirewall = (context: ProcedureContext, clusterId: string): Promise<string> =>
  isAdopted(context, clusterId)
    ? proxmoxTrial.undoFirewall(context.fleet, clusterId, author())
    : ask(context, clusterId, (agent) => agent.undoFirewall(author()));

export function applyFirewall(context: ProcedureContext, clusterId: string, change: FirewallChange): string {
  const { fleet, operations } = context;
  const { adopted, name } = fleet.cluster(clusterId);
  if (adopted !== null) return applyProxmoxFirewall(context, clusterId, change);
  const member = memberOf(fleet, clusterId);
  return operations.start(
    {
      kind: 'apply-firewall',
      title: words.applyFirewall(name),
      result: words.firewallOnTrial,
      cancellable: true,
      locks: [clusterId],
      clusterId,
    },
    async (running) => {
      const order = { ...change, author: author() };
      await ask(context, clusterId, () =>
        cancellable(running, [member], () => member.applyFirewall(running.id, order)),
      );
      void followTrial(context, clusterId, running.id, change.confirmWithinMs);
    },
  );
}

/** Waits for the end of the trial, and shows in the operation how it ended. */
async function followTrial(
  context: ProcedureContext,
  clusterId: string,
  operation: string,
  withinMs: number,
): Promise<void> {
  for (const end = Date.now() + 2 * withinMs + 60_000; Date.now() < end;) {
    await sleep(TRIAL_POLL_MS, undefined, { ref: false });
    // No node may be reachable at this moment.
    const ended = await firewallOf(context, clusterId).then(
      ({ lastChange }) => lastChange,
      () => null,
    );
    if (ended === null) continue;
    const { by, outcome, reason } = ended;
    context.operations.endTrial(
      operation,
      outcome === 'confirmed'
        ? { state: 'done', result: words.firewallKept(by) }
        : { state: 'cancelled', error: words.firewallUndone(reason.replace(/\.$/, '')) },
    );
    return;
  }
}

/**
 * Connects to every reachable node anew before it confirms: an open connection would go on working with rules that let nobody in
 * again.
 */
export async function confirmFirewall(context: ProcedureContext, clusterId: string): Promise<string> {
  const { fleet } = context;
  if (isAdopted(context, clusterId)) return proxmoxTrial.keepFirewall(fleet, clusterId);
  const hosts = fleet.reachableMembers(clusterId);
  for (let from = 0; from < hosts.length; from += AT_ONCE)
    await Promise.all(
      hosts.slice(from, from + AT_ONCE).map((host) => host.throughNewConnection((agent) => agent.hello())),
    );
  for (const host of hosts) {
    try {
      return await host.throughNewConnection((agent) => agent.confirmFirewall(author()));
    } catch (error) {
      // When the app reaches the nodes through one of them, only that node gets a connection from outside.
      const { change } = await firewallOf(context, clusterId);
      if (change?.phase !== 'confirm' || host === hosts.at(-1)) throw error;
    }
  }
  throw new Error(words.noMemberReachable(fleet.cluster(clusterId).name));
}
