/** The agents of a cluster's members, through which the app changes it. */
import type { AgentClient } from '../../agent/client.ts';
import type { ClusterView } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { Running } from '../../operations.ts';

export const agentUnreachable = (name: string): string => `${name} is unreachable: its agent is not connected.`;

/** The connected agent of a host. */
export function agentOn(fleet: Fleet, hostId: string): AgentClient {
  const host = fleet.host(hostId);
  if (host.client === null) throw new Error(agentUnreachable(host.entry.name));
  return host.client;
}

/** `client` is null for an unreachable node. */
export const agentsOf = (fleet: Fleet, { members }: ClusterView): { name: string; client: AgentClient | null }[] =>
  members.map(({ name, hostId }) => ({ name, client: hostId === null ? null : fleet.host(hostId).client }));

/** Runs the work, and forwards a cancellation to these agents. */
export async function cancellable<T>(
  { id, signal }: Pick<Running, 'id' | 'signal'>,
  agents: readonly AgentClient[],
  work: () => Promise<T>,
): Promise<T> {
  const cancel = (): void => {
    for (const agent of new Set(agents)) void agent.cancel(id).catch(() => undefined);
  };
  stopWhenCancelled(signal);
  signal.addEventListener('abort', cancel);
  try {
    return await work();
  } finally {
    signal.removeEventListener('abort', cancel);
  }
}

export function stopWhenCancelled(signal: AbortSignal): void {
  if (signal.aborted) throw new Error('Canceled.');
}
