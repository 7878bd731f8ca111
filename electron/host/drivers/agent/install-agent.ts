/** Installs the agent on a host, as a step of an operation. */
import { messageOf } from '../../../../agent/core/result.ts';
import type { AgentClient } from '../../agent/client.ts';
import { agentSilentOn } from '../../agent/client.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import type { Running } from '../../operations.ts';

/** The agent of the host, installed first if it is missing. */
export async function agentOf(running: Pick<Running, 'step'>, host: RemoteHost): Promise<AgentClient> {
  if (host.client === null) await installStep(running, host);
  if (host.client === null) throw new Error(agentSilentOn(host.entry.name));
  return host.client;
}

/** Installs the agent of this app, and shows the upload. */
export async function installStep({ step }: Pick<Running, 'step'>, host: RemoteHost): Promise<void> {
  const { id: hostId, entry } = host;
  const shown = { id: 'install-agent', title: 'Install the agent', command: null, where: entry.name, hostId };
  let percent = -1;
  step({ ...shown, state: 'running', output: [] });
  try {
    const notes = await host.install((doing, fraction) => {
      const now = Math.floor(fraction * 100);
      if (now === percent) return;
      percent = now;
      step({ ...shown, state: 'running', output: [`${doing}: ${now} %`] });
    });
    const version = host.agent.kind === 'running' ? host.agent.version : 'unknown';
    const checks = notes.map((detail, at) => ({ id: `note-${at}`, title: entry.name, state: 'warn', detail }) as const);
    step({ ...shown, state: 'done', output: [`version ${version} is running`], checks });
  } catch (error) {
    step({ ...shown, state: 'failed', output: [messageOf(error)] });
    throw error;
  }
}
