/** Checks that a host still accepts new connections. An open connection passes any new firewall rule, and so proves nothing. */
import { openAgent, type AgentClient } from '../agent/client.ts';
import { whyNoServer } from '../ssh/presented-key.ts';
import { reasonIn } from './reconnect.ts';
import type { RemoteHost } from './remote-host.ts';

const noNewConnection = ({ entry }: RemoteHost, why: string): Error =>
  new Error(
    `${entry.name} does not accept new connections (${why}). Roll back the change, or wait until the nodes roll back automatically.`,
  );

/** Calls the agent through a connection of its own. Rejects when the host accepts no new one. */
export async function throughNewConnection<T>(host: RemoteHost, work: (agent: AgentClient) => Promise<T>): Promise<T> {
  const opened = await host.logInAgain();
  if (!opened.ok) throw noNewConnection(host, reasonIn(opened.error));
  const ignored = (): void => undefined;
  try {
    return await work(
      await openAgent(opened.value, { report: ignored, event: ignored, step: ignored, treeChanged: ignored }),
    );
  } finally {
    opened.value.close();
  }
}

/** Rejects when the host accepts no new connection. It asks the user for nothing. */
export async function proveNewConnection(host: RemoteHost): Promise<void> {
  if (host.ssh?.neededUser !== true) return void (await throughNewConnection(host, (agent) => agent.hello()));
  const why = await whyNoNewLogin(host);
  if (why !== null) throw noNewConnection(host, why);
}

/**
 * Logs in over a connection of its own. Resolves to why that failed, or to null. Where a login would take a code or a touch, the
 * exchange of keys is enough to show that a firewall lets it through.
 */
export async function whyNoNewLogin(host: RemoteHost): Promise<string | null> {
  if (host.ssh?.neededUser === true) return whyNoServer(host.entry, { ...host.connectOptions(), isRetest: true });
  const opened = await host.logInAgain(host.entry, { isRetest: true });
  if (!opened.ok) return reasonIn(opened.error);
  opened.value.close();
  return null;
}
