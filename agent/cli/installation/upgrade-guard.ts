/**
 * Starts and ends the guard of an upgrade (build/units/upgrade-guard.sh). The guard puts the former agent back when the new one
 * does not work and nobody else repairs it.
 */
import { spawn } from 'node:child_process';
import { closeSync, constants, existsSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeLayout } from '../../os/layout.ts';
import { isLiving, processMark } from '../../os/process-state.ts';
import { agentVersion, programFolder } from '../../os/program.ts';
import { systemctl, systemdRun, underSystemd } from '../../os/services.ts';
import { connectSocket } from '../../os/socket-client.ts';
import type { FileSystemControl } from '../../core/pmxcfs/control.ts';
import { messageOf } from '../../core/result.ts';
import { withSupervisorLog } from '../../os/daemon-output.ts';

const UNIT = 'ringmaster-upgrade-guard.service';
const ANSWER_MS = 2_000;

interface Guard {
  /** The version that the guard would restore. */
  readonly former: string;
  /** The process of the guard; null under systemd, which knows it. */
  readonly process: string | null;
  /** The services of the new version have been started, so that the guard may ask them. */
  readonly isInstalled: boolean;
}

/** The guard removes this file when it ends. It is in /run, which a reboot empties. */
const noteOf = ({ run }: NodeLayout): string => join(run, 'upgrade-guard');

/**
 * Starts a guard, in place of a running one. Called before the services of version `before` are replaced by those of this
 * program. Returns the version that must be kept for the guard; null when there is none to restore.
 */
export async function guardUpgrade(layout: NodeLayout, before: string): Promise<string | null> {
  // A node that does not work now was broken by the last upgrade. The version before that one did work.
  const former = (await isInService(layout)) ? before : (runningGuard(layout)?.former ?? null);
  await endGuard(layout);
  if (former === null || former === agentVersion()) return null;
  if (!existsSync(join(layout.home, 'agents', former, 'ringmaster-agent'))) return null;
  try {
    const script = join(programFolder(), 'units', 'upgrade-guard.sh');
    const command = ['/bin/sh', script, layout.home, layout.run, layout.log, agentVersion(), former];
    const guard: Guard = { former, process: await start(layout, command), isInstalled: false };
    writeFileSync(noteOf(layout), JSON.stringify(guard));
    return former;
  } catch (error) {
    process.stderr.write(`install: automatic rollback to ${former} could not be set up: ${messageOf(error)}\n`);
    return null;
  }
}

/** Tells the guard that the services are replaced. It ends as soon as they work. */
export function tellGuard(layout: NodeLayout): void {
  const guard = runningGuard(layout);
  if (guard === null) return;
  let note;
  try {
    // Opened without O_CREAT, so that a guard that has just ended does not get a new file.
    note = openSync(noteOf(layout), constants.O_WRONLY | constants.O_TRUNC);
  } catch {
    return;
  }
  writeFileSync(note, JSON.stringify({ ...guard, isInstalled: true }));
  closeSync(note);
}

/** Resolves to the mark of the guard's process; null under systemd. */
async function start(layout: NodeLayout, command: readonly string[]): Promise<string | null> {
  if (underSystemd(layout)) {
    await systemdRun(UNIT, 'Roll back the Ringmaster agent if the new version fails to start', command);
    return null;
  }
  const [program = '', ...args] = command;
  // Remove the login from the environment: the log must not name this person for what the guard does later.
  const env = { ...process.env, SSH_CONNECTION: undefined, SUDO_USER: undefined };
  const child = withSupervisorLog(layout, (log) =>
    spawn(program, args, { detached: true, stdio: ['ignore', log, log], cwd: '/', env }),
  );
  child.once('error', () => undefined);
  child.unref();
  return child.pid === undefined ? null : processMark(child.pid);
}

export async function endGuard(layout: NodeLayout): Promise<void> {
  const guard = runningGuard(layout);
  if (guard === null) return;
  rmSync(noteOf(layout), { force: true });
  if (guard.process === null) return void (await systemctl('stop', UNIT).catch(() => undefined));
  try {
    // End the whole process group of the guard.
    process.kill(-Number(guard.process.split(' ')[0]), 'SIGTERM');
  } catch {
    // The guard has just ended by itself.
  }
}

function runningGuard(layout: NodeLayout): Guard | null {
  try {
    const guard = JSON.parse(readFileSync(noteOf(layout), 'utf8')) as Guard;
    return guard.process === null || isLiving(guard.process) ? guard : null;
  } catch {
    return null;
  }
}

/** Is this node in a ring with quorum, and does its tree take writes? */
async function isInService({ fileSystemSocket }: NodeLayout): Promise<boolean> {
  try {
    using client = await connectSocket<FileSystemControl>(fileSystemSocket, {}, ANSWER_MS);
    const { accepting, mode, synced, writability } = await client.remote.status();
    // The agent that is replaced may be of a release that does not report `accepting`.
    return mode === 'cluster' && synced && writability.kind === 'writable' && accepting !== false;
  } catch {
    return false;
  }
}
