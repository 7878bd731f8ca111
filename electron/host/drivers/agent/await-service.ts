/** Keeps an operation open until the app has seen its result. Its end would otherwise uncover a state that is only passing. */
import { until } from '../../../../agent/os/wait.ts';
import type { NodeReport } from '../../../../agent/rpc/api.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { agentUnreachable } from './members.ts';

/** A state that lasts longer is a fault, which the status of the cluster then shows. */
const WITHIN_MS = 30_000;
const POLL_MS = 250;

/** Asks the agent that is connected now. The snapshot gets the same report, so it is never behind the operation. */
export async function readReport(host: RemoteHost): Promise<NodeReport> {
  if (host.client !== null) await host.reread();
  if (host.client === null || host.report === null) throw new Error(agentUnreachable(host.entry.name));
  return host.report;
}

export const isInService = ({ engine, fileSystem }: NodeReport): boolean =>
  engine?.state.kind === 'operational' && fileSystem?.synced === true && fileSystem.writability.kind === 'writable';

/** Resolves when each of these hosts is a member with a writable /etc/pve, or when the time is over. */
export async function awaitService(hosts: readonly RemoteHost[], signal: AbortSignal): Promise<void> {
  const poll = (): Promise<boolean[]> =>
    Promise.all(hosts.map((host) => readReport(host).then(isInService, () => false)));
  await until(async () => signal.aborted || (await poll()).every(Boolean), WITHIN_MS, POLL_MS);
}
