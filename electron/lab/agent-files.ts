/**
 * Puts the files of the agent on the nodes of a lab without SSH. Uploading and unpacking them for each node took half of the time to
 * start a lab (measured). Where this fails, they are uploaded as on any other host, and the installation reports what is wrong.
 */
import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { readManifest } from '../host/agent/bootstrap.ts';
import { must } from './run.ts';
import type { LabPaths } from './state.ts';

/** The directory of the unpacked runtime (100 MB) for this machine; null when the bundle has none or unpacking fails. */
export async function unpackRuntime(paths: LabPaths, bundleDirectory: string): Promise<string | null> {
  const runtime = (await readManifest(bundleDirectory).catch(() => null))?.runtimes[process.arch];
  if (runtime === undefined) return null;
  const home = join(paths.runtimes, runtime.id);
  await fillOnce(home, (incoming) => unpack(join(bundleDirectory, runtime.file), incoming));
  return existsSync(home) ? home : null;
}

/** Puts the agent on a node. The runtime is hard-linked. The program is unpacked for each node, because the installation writes into its directory. */
export async function placeAgent(runtime: string, bundleDirectory: string, nodeDirectory: string): Promise<void> {
  const { program, version } = await readManifest(bundleDirectory);
  const home = join(nodeDirectory, 'var/lib/ringmaster');
  await fillOnce(join(home, 'runtimes', basename(runtime)), (incoming) => must('cp', ['-alT', runtime, incoming]));
  await fillOnce(join(home, 'agents', version), (incoming) => unpack(join(bundleDirectory, program.file), incoming));
}

const unpack = (archive: string, directory: string): Promise<string> =>
  must('tar', ['-xzf', archive, '-C', directory, '--no-same-owner']);

/** Makes a directory that is complete or absent, unless it exists. Never rejects. */
async function fillOnce(directory: string, fill: (incoming: string) => Promise<unknown>): Promise<void> {
  if (existsSync(directory)) return;
  const incoming = `${directory}.incoming`;
  const remove = (): Promise<void> => rm(incoming, { recursive: true, force: true });
  try {
    // An interrupted run may have left it.
    await remove();
    await mkdir(incoming, { recursive: true });
    await fill(incoming);
    await rename(incoming, directory);
  } catch {
    await remove().catch(() => undefined);
  }
}
