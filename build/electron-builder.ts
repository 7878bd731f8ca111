/** Runs electron-builder, each time in a process of its own. */
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { BuilderRun } from './installers.ts';
import { project } from './project.ts';
import { runInGroup } from './test-run/process-group.ts';

/** Apple may take most of an hour to notarize. */
const DEADLINE_MS = 90 * 60_000;

/** `source` has package.json, build/ and the built dist/. Rejects with electron-builder's reason, and its output as the cause. */
export async function runElectronBuilder({ args, config, env }: BuilderRun, source = project): Promise<void> {
  await using temporary = await mkdtempDisposable(join(tmpdir(), 'ringmaster-builder-'));
  const file = join(temporary.path, 'config.json');
  await writeFile(file, JSON.stringify(config));
  const program = join(project, 'node_modules', 'electron-builder', 'cli.js');
  const removed = Object.fromEntries(Object.keys(process.env).map((name) => [name, undefined]));
  const command = [process.execPath, program, '--projectDir', source, '--config', file, ...args];
  const { status, output } = await runInGroup(command, { deadlineMs: DEADLINE_MS, env: { ...removed, ...env } });
  if (status === 0) return;
  const reason = /(?:⨯|Error:)\s*(.+?)(?:\s+(?:failedTask|stackTrace)=.*)?$/m.exec(output)?.[1];
  throw new Error(reason?.trim() ?? `electron-builder ended with ${status ?? 'a signal'}`, { cause: output });
}
