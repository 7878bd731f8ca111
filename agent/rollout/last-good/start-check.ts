/**
 * Checks whether the engine of this node could start with a corosync.conf: before the file is installed, and before each
 * start.
 */
import { randomUUID } from 'node:crypto';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { EngineKind } from '../../core/conf/engines.ts';
import { findEngineErrors } from '../../core/conf/index.ts';
import { engineSettings } from '../../core/engine/settings.ts';
import { withoutFullStop } from '../../core/typography.ts';
import { clusterKeysOf } from '../../engine/bundled/engine-files.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { runProgram, stderrOf } from '../../os/run-program.ts';
import { messageOf } from '../../core/result.ts';
import { installedReader } from '../../node/packages/installed-build.ts';
import { nodePackages } from '../../node/packages/node-packages.ts';
import { ownEnvironment } from '../../node/own-environment.ts';
import type { Fault } from './choose-conf.ts';

/** Corosync reads a file within milliseconds, but may need seconds for names that do not resolve. */
const TRIAL_RUN_MS = 10_000;

/** Applies our rules with the facts of this machine, and `corosync -t` when Corosync is the engine. */
export async function startFault(layout: NodeLayout, text: string, engine: EngineKind): Promise<Fault | null> {
  const corosync = engine === 'corosync';
  if (corosync && (await nodePackages(layout).installedCorosync()) === null) {
    return cannot('Corosync is not installed on this node. Run "pvecm install-corosync" there');
  }
  const environment = await ownEnvironment(layout, text);
  const [fault] = findEngineErrors(text, { ...installedReader(engine), environment }).filter(
    // The bundled engine has its own rules for keys: keyFault.
    ({ rule }) => corosync || rule !== 'authkey-missing',
  );
  if (fault !== undefined) return cannot(fault.message, fault.line);
  return corosync ? corosyncRefuses(layout, text) : keyFault(layout, text);
}

/** Without its full stop: the reason becomes part of a sentence. */
const cannot = (reason: string, line: number | null = null): Fault => ({
  kind: 'cannot-start',
  line,
  reason: withoutFullStop(reason),
});

function keyFault(layout: NodeLayout, text: string): Fault | null {
  const settings = engineSettings(text);
  if (!settings.ok) return cannot(settings.error);
  const keys = clusterKeysOf(layout, settings.value);
  return keys.ok ? null : cannot(keys.error);
}

/**
 * Runs `corosync -t` on a copy: it changes nothing and needs no running Corosync. Corosync reads the uidgid.d next to the file that it is
 * given, so the copy gets a link to the real one.
 */
export async function corosyncRefuses(
  { corosyncConf, run }: Pick<NodeLayout, 'corosyncConf' | 'run'>,
  text: string,
): Promise<Fault | null> {
  // A folder of its own for each check: a node checks the present file and older ones at the same time.
  const folder = join(run, `corosync.conf.${randomUUID()}`);
  const file = join(folder, 'corosync.conf');
  try {
    mkdirSync(folder, { recursive: true });
    symlinkSync(join(dirname(corosyncConf), 'uidgid.d'), join(folder, 'uidgid.d'));
    // It may hold the cluster’s key.
    writeFileSync(file, text, { mode: 0o600 });
    await runProgram('corosync', ['-t', '-c', file], { timeoutMs: TRIAL_RUN_MS, inheritsEnv: true });
    return null;
  } catch (error) {
    // The reason stands before the line with which Corosync ends.
    const last =
      stderrOf(error)
        .split('\n')
        .findLast((line) => !line.includes('Engine exiting')) ?? '';
    const toolError = last === '' ? messageOf(error) : last.replace(/^.*MAIN\s*\]\s*/, '');
    return cannot(`Corosync rejects it: ${toolError.replaceAll(folder, dirname(corosyncConf))}`);
  } finally {
    rmSync(folder, { force: true, recursive: true });
  }
}
