/** Upgrades or removes the agent of a host, by the version that this app has. */
import { bootstrapAgent, detectAgent, readManifest, removeAgent, whyNotRemove } from '../agent/bootstrap.ts';
import type { SshConnection } from '../ssh/connection.ts';
import type { RemoteHostOptions } from './host-options.ts';

export async function uninstallAgent(ssh: SshConnection, bundleDirectory: string): Promise<void> {
  const bundled = await readManifest(bundleDirectory).catch(() => null);
  const refusal = whyNotRemove(await detectAgent(ssh), bundled?.version ?? null);
  if (refusal !== null) throw new Error(refusal);
  await removeAgent(ssh, false);
}

/** Upgrades the agent of a lab node to the bundled version. True when it did. */
export async function upgradeLabAgent(
  ssh: SshConnection,
  version: string,
  bundleDirectory: string,
  onProgress: (doing: string, fraction: number) => void,
): Promise<boolean> {
  const bundled = await readManifest(bundleDirectory).catch(() => null);
  if (bundled === null || bundled.version === version) return false;
  const done = await bootstrapAgent(ssh, bundleDirectory, onProgress);
  if (!done.ok) throw new Error(done.error);
  return true;
}

/** Resolves to the notes of the installation on the host. Rejects with the reason. */
export async function installBundledAgent(
  ssh: SshConnection,
  { bundleDirectory, fetchRuntime }: Pick<RemoteHostOptions, 'bundleDirectory' | 'fetchRuntime'>,
  onProgress: (doing: string, fraction: number) => void,
): Promise<readonly string[]> {
  const done = await bootstrapAgent(ssh, bundleDirectory, onProgress, fetchRuntime);
  if (!done.ok) throw new Error(done.error);
  return done.value.notes;
}
