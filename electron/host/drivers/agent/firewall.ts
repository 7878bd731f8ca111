/** Shows the firewall of a cluster, changes it on trial, and answers who can reach what. */
import { withoutFullStop } from '../../../../agent/core/typography.ts';
import type { FirewallChange, FirewallState, ReachAnswer, ReachQuestion } from '../../api.ts';
import { author } from '../../author.ts';
import { noMemberReachable } from '../../fleet/clusters.ts';
import type { Ending } from '../../operations/record.ts';
import type { DriverContext } from '../driver.ts';
import { FIREWALL_ON_TRIAL, describeReach } from '../follow-trial.ts';
import { cancellable } from './members.ts';
import { memberOf } from '../../fleet/member-agent.ts';
import { proveNewConnection, throughNewConnection } from '../../fleet/new-connection.ts';

/** Nodes to which the app connects at the same time. */
const AT_ONCE = 8;

export const firewallOf = async (context: DriverContext, clusterId: string): Promise<FirewallState> =>
  memberOf(context.fleet, clusterId).firewall();

export const reaches = async (
  context: DriverContext,
  clusterId: string,
  question: ReachQuestion,
): Promise<ReachAnswer> => memberOf(context.fleet, clusterId).reaches(question);

export const rollBackFirewall = async (context: DriverContext, clusterId: string): Promise<string> =>
  memberOf(context.fleet, clusterId).undoFirewall(author());

export function applyFirewall(context: DriverContext, clusterId: string, change: FirewallChange): string {
  const { fleet, operations } = context;
  const { name } = fleet.cluster(clusterId);
  const member = memberOf(fleet, clusterId);
  return operations.start(
    {
      kind: 'apply-firewall',
      title: `Change the firewall of ${name}`,
      result: FIREWALL_ON_TRIAL,
      cancellable: true,
      locks: [clusterId],
      clusterId,
    },
    async (running) => {
      const request = { ...change, author: author() };
      await cancellable(running, [member], () => member.applyFirewall(running.id, request));
      operations.amend(running.id, { trial: { kind: 'agent-firewall' } });
    },
  );
}

/** Resolves to null while the trial is open. */
export async function readAgentFirewallEnd(context: DriverContext, clusterId: string): Promise<Ending | null> {
  const { lastChange } = await firewallOf(context, clusterId);
  if (lastChange === null) return null;
  const { by, outcome, reason } = lastChange;
  const result = `The new rules are kept on ${describeReach(context.fleet.cluster(clusterId))}. Confirmed by ${by}.`;
  const error = `The previous rules were restored on all nodes: ${withoutFullStop(reason)}.`;
  return outcome === 'confirmed' ? { result, outcome: 'kept' } : { state: 'cancelled', error, outcome: 'rolled-back' };
}

/**
 * Connects to every reachable node anew before it confirms: an open connection would go on working with rules that let nobody in
 * again.
 */
export async function confirmFirewall(context: DriverContext, clusterId: string): Promise<string> {
  const { fleet } = context;
  const hosts = fleet.reachableMembers(clusterId);
  for (let from = 0; from < hosts.length; from += AT_ONCE)
    await Promise.all(hosts.slice(from, from + AT_ONCE).map(proveNewConnection));
  for (const host of hosts) {
    try {
      return await throughNewConnection(host, (agent) => agent.confirmFirewall(author()));
    } catch (error) {
      // When the app reaches the nodes through one of them, only that node gets a connection from outside.
      const { change } = await firewallOf(context, clusterId);
      if (change?.phase !== 'confirm' || host === hosts.at(-1)) throw error;
    }
  }
  throw new Error(noMemberReachable(fleet.cluster(clusterId).name));
}
