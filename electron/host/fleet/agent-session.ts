/** One connection to the agent of a host, with its pulse and the state that the host's view shows. */
import { isUpgrade } from '../../../agent/core/agent-version.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import { detectAgent, readManifest } from '../agent/bootstrap.ts';
import { openAgent, type AgentClient } from '../agent/client.ts';
import type { AgentState } from '../api.ts';
import type { SshConnection } from '../ssh/connection.ts';
import { limitEvents } from './agent-events.ts';
import type { RemoteHostOptions } from './host-options.ts';
import { AgentPulse } from './pace.ts';

interface SessionListener {
  report(report: NodeReport): void;
  heard(): void;
  /** This app is replacing the agent, and connects again by itself. */
  isInstalling(): boolean;
}

export interface AgentSession {
  readonly client: AgentClient;
  readonly pulse: AgentPulse;
  readonly state: AgentState;
  /** `replaced`: `pvecm`, a package or another app has upgraded the agent. The session still runs the former version. */
  readonly ended: Promise<Error | 'replaced'>;
  close(): void;
}

export async function openAgentSession(
  ssh: SshConnection,
  options: RemoteHostOptions,
  listener: SessionListener,
): Promise<AgentSession> {
  const { bundleDirectory, connectSimulated, events } = options;
  const isReal = connectSimulated === undefined;
  const limited = limitEvents(events);
  const replaced = Promise.withResolvers<'replaced'>();
  const opened: { pulse?: AgentPulse; version?: string; hadFileSystem: boolean } = { hadFileSystem: true };
  const checkReplacement = async (): Promise<void> => {
    const { version } = await detectAgent(ssh);
    if (version !== null && version !== opened.version) replaced.resolve('replaced');
  };
  const takeReport = (report: NodeReport): void => {
    // Every upgrade restarts pmxcfs.
    const hasRestarted = !opened.hadFileSystem && report.fileSystem !== null;
    opened.hadFileSystem = report.fileSystem !== null;
    if (hasRestarted && isReal && !listener.isInstalling()) checkReplacement().catch(() => undefined);
    listener.report(report);
  };
  const heard = (): void => {
    listener.heard();
    opened.pulse?.heard();
  };
  const bundled = (await readManifest(bundleDirectory).catch(() => null))?.version ?? null;
  const client = await openAgent(
    ssh,
    {
      report: takeReport,
      event: limited.pass,
      step: (operation, step) => events.step(operation, step),
      treeChanged: (path) => events.treeChanged(path),
    },
    { heard },
  );
  const { version } = client.greeting;
  const pulse = new AgentPulse(client, options, isReal);
  Object.assign(opened, { pulse, version });
  return {
    client,
    pulse,
    state: {
      kind: 'running',
      version,
      ...(client.gap !== null && { gap: client.gap }),
      ...(isReal && bundled !== null && isUpgrade(version, bundled) && { upgrade: bundled }),
    },
    ended: Promise.race([client.closed, replaced.promise]),
    close() {
      limited.stop();
      pulse.stop();
      client.close();
    },
  };
}
