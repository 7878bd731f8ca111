/** Connects to a host and installs the agent on it, with the code of the app. */
import assert from 'node:assert/strict';
import { buildAgentBundle } from '../../build/agent-bundle.ts';
import { bootstrapAgent } from '../../electron/host/agent/bootstrap.ts';
import { HostApp } from '../../electron/host/app.ts';
import { openConnection, type ConnectFailure, type SshConnection } from '../../electron/host/ssh/connection.ts';
import type { Result } from '../../agent/core/result.ts';
import type { HostLab } from './lab/host-lab.ts';
import type { Host } from './lab/host.ts';

/** Logs in as root with the lab's key, or by password as `login`. */
export function connect(
  lab: HostLab,
  host: Host,
  login: { readonly user: string; readonly password: string } | null = null,
): Promise<Result<SshConnection, ConnectFailure>> {
  const target = { address: host.address, port: 22, user: login?.user ?? 'root' };
  const options = {
    knownHostsFiles: [lab.knownHostsFile],
    timeoutMs: 20_000,
    userConfig: '',
    agent: null,
    secrets: () => login?.password ?? null,
  };
  return openConnection({ ...target, identityFile: login === null ? lab.identityFile : null }, options);
}

export const presentAgent = (): Promise<string> => buildAgentBundle([process.arch === 'arm64' ? 'arm64' : 'x64']);

/** `bundle`: the agent to install; the present one unless given. */
export async function installAgent(connection: SshConnection, bundle?: string): Promise<void> {
  const installed = await bootstrapAgent(connection, bundle ?? (await presentAgent()), () => undefined);
  assert.ok(installed.ok, JSON.stringify(installed));
}

export async function installAgentOn(lab: HostLab, hosts = lab.hosts): Promise<void> {
  const bundle = await presentAgent();
  const install = async (host: Host): Promise<void> => {
    const connection = await connect(lab, host);
    assert.ok(connection.ok, JSON.stringify(connection));
    await installAgent(connection.value, bundle);
    connection.value.close();
  };
  await Promise.all(hosts.map(install));
}

/** The app's back end with the hosts that these settings have. */
export const appWith = ({ knownHostsFile }: HostLab, settings: string, bundleDirectory = settings): HostApp =>
  new HostApp({ settingsDirectory: settings, bundleDirectory, knownHostsFile, lab: null, shell: 'browser' });

/** The app's back end with these hosts of the lab. `settings` is an empty folder. */
export async function appOn(
  lab: HostLab,
  settings: string,
  bundleDirectory = settings,
  hosts = lab.hosts,
): Promise<HostApp> {
  const { identityFile } = lab;
  const app = appWith(lab, settings, bundleDirectory);
  for (const { name, address } of hosts) await app.api.addHost({ name, address, port: 22, user: 'root', identityFile });
  return app;
}

/** The app matches a member to a host by its address, before it has connected. A change needs the host's own report. */
export const hasReported = (app: HostApp, hostId: string | null): boolean =>
  app.snapshot().hosts.some(({ clusterId, id }) => id === hostId && clusterId !== null);
