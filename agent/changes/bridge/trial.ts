/** Begins and ends the trial of a bridge on this node. systemd runs it, so that it outlives this process. */
import { randomUUID } from 'node:crypto';
import { chownSync, existsSync, mkdirSync, mkdtempSync, readlinkSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { moveFile, readFileOrNull, replaceFile, syncDirectory } from '../../os/durable-file.ts';
import { systemdRun } from '../../os/services.ts';
import { ROLLBACK_UNIT_FILE, ROLLBACK_UNIT_LINK, rollbackUnit, trialScript, type Trial } from './trial-script.ts';

/** `none`: no trial is open. `ending`: it has a verdict. */
export type TrialState = 'none' | 'switching' | 'switched' | 'ending';

export const trialFolder = (home: string): string => join(home, 'bridge-trial');

function verdictIn(folder: string): string | null {
  try {
    return readlinkSync(join(folder, 'verdict'));
  } catch {
    return null;
  }
}

export function trialState(folder: string): TrialState {
  if (verdictIn(folder) !== null) return 'ending';
  if (existsSync(join(folder, 'switched'))) return 'switched';
  return existsSync(join(folder, 'trial.sh')) ? 'switching' : 'none';
}

/** What the programs of the last ended trial printed. */
export const lastLog = (folder: string): string => readFileOrNull(`${folder}.last/log`)?.toString().trim() ?? '';

/** Makes the folder whole under another name. The rename fails while another trial has its folder. */
function claimFolder(trial: Trial): void {
  const partial = mkdtempSync(`${trial.folder}.new-`);
  try {
    for (const [index, { path, text }] of trial.files.entries()) {
      const old = readFileOrNull(path);
      const { gid, mode, uid } = old === null ? { gid: 0, mode: 0o644, uid: 0 } : statSync(path);
      const keep = (name: string, data: string | Buffer): void => {
        replaceFile(join(partial, name), data, mode & 0o777);
        chownSync(join(partial, name), uid, gid);
      };
      if (old !== null) keep(`old.${index}`, old);
      keep(`new.${index}`, text);
    }
    replaceFile(join(partial, 'trial.sh'), trialScript(trial));
    moveFile(partial, trial.folder);
  } catch (error) {
    rmSync(partial, { recursive: true, force: true });
    throw existsSync(trial.folder) ? new Error('another bridge change is waiting for confirmation') : error;
  }
}

export async function beginTrial(trial: Trial): Promise<void> {
  const { bridge, folder } = trial;
  const script = join(folder, 'trial.sh');
  claimFolder(trial);
  try {
    replaceFile(ROLLBACK_UNIT_FILE, rollbackUnit(folder));
    mkdirSync(dirname(ROLLBACK_UNIT_LINK), { recursive: true });
    rmSync(ROLLBACK_UNIT_LINK, { force: true });
    symlinkSync(ROLLBACK_UNIT_FILE, ROLLBACK_UNIT_LINK);
    syncDirectory(dirname(ROLLBACK_UNIT_LINK));
    await systemdRun(`ringmaster-bridge-trial-${randomUUID().slice(0, 8)}`, `Unconfirmed change: bridge ${bridge}`, [
      // The DHCP client that ifup starts must outlive the trial.
      '--property=KillMode=process',
      // It runs however the trial ends.
      `--property=ExecStopPost=/bin/sh ${script} end`,
      '--property=TimeoutStopSec=300',
      '/bin/sh',
      script,
      'try',
    ]);
  } catch (error) {
    if (!existsSync(join(folder, 'log')))
      for (const path of [folder, ROLLBACK_UNIT_LINK, ROLLBACK_UNIT_FILE])
        rmSync(path, { recursive: true, force: true });
    throw error;
  }
}

/** Returns false when the trial has had the other verdict. */
export function endTrial(folder: string, verdict: 'keep' | 'rollback'): boolean {
  try {
    symlinkSync(verdict, join(folder, 'verdict'));
    syncDirectory(folder);
  } catch {
    // The script was first, or has moved its folder already.
  }
  return (verdictIn(folder) ?? (existsSync(folder) ? null : verdictIn(`${folder}.last`))) === verdict;
}
