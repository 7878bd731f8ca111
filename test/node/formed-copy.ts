/**
 * Boots a lab from the disks of a cluster that was formed once in this run, and then lost its power. That takes a third of the
 * processor time of forming one. All copies have the same addresses, so each test file needs a network namespace of its own.
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { readManifest } from '../../electron/host/agent/bootstrap.ts';
import { agentDirectory, buildAgentBundle } from '../../build/agent-bundle.ts';
import { OWN_NETWORK } from '../../build/test-run/environment.ts';
import type { LabOptions, LabStatus } from '../../electron/lab/lab.ts';
import { ensureSwitch } from '../../electron/lab/namespace/network.ts';
import { bringUp, openLab, takeDown } from '../../electron/lab/open.ts';
import { must } from '../../electron/lab/run.ts';
import { claimDirectory, labPaths, needState, writeState } from '../../electron/lab/state.ts';
import { madeOnce } from './made-once.ts';

export interface LabShape extends Omit<LabOptions, 'directory'> {
  /** The agent of the nodes, in a folder like dist/agent. The present agent unless given. */
  readonly bundle?: string;
}

/** Resolves when the nodes have booted. They may not have quorum yet. */
export async function labFromCopy(directory: string, { bundle, ...size }: LabShape): Promise<LabStatus> {
  const form = (bundleDirectory: Promise<string> | string) =>
    bringUp({ directory, ...size, bundleDirectory, rootless: false }, () => undefined);
  if (process.env[OWN_NETWORK] === undefined)
    return (await form(bundle ?? buildAgentBundle([process.arch === 'arm64' ? 'arm64' : 'x64']))).status();

  // The run has built the present agent before its first test.
  const agent = bundle ?? agentDirectory;
  const { version } = await readManifest(agent);
  const copy = await madeOnce(`lab-${size.engine}-${size.nodes}-${size.free}-${version}`, async (folder) => {
    const lab = await form(agent);
    await Promise.all((await lab.status()).nodes.map(({ name }) => lab.kill(name)));
    await copyLab(directory, folder);
    await takeDown(directory);
  });

  const paths = await claimDirectory(directory);
  await copyLab(copy, directory);
  const state = { ...needState(labPaths(copy)), id: paths.id };
  await writeState(paths, state);
  await ensureSwitch(state.id, state.network);
  const lab = (await openLab(directory)) ?? assert.fail('the copy is no lab');
  for (const { name } of state.nodes) await lab.start(name);
  return lab.status();
}

/** The runtimes have 100 MB and no test changes them, so they are hard links, as among the nodes of one lab. */
async function copyLab(from: string, to: string): Promise<void> {
  const runtimes = [
    'runtimes',
    ...readdirSync(join(from, 'nodes')).map((node) => `nodes/${node}/var/lib/ringmaster/runtimes`),
  ];
  const excluded = runtimes.map((path) => `--exclude=./${path}`);
  const archive = 'to=$1; shift; tar --create --numeric-owner "$@" . | tar --extract --numeric-owner --directory "$to"';
  await must('bash', ['-o', 'pipefail', '-c', archive, 'bash', to, ...excluded], { cwd: from });
  await must('cp', ['--archive', '--link', '--parents', ...runtimes, to], { cwd: from });
}
