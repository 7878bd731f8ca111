/** Reads for how long sbd sleeps at each start of Corosync, while Pacemaker waits for it (SBD_DELAY_START in sbd(8)). */
import { existsSync } from 'node:fs';
import type { PreflightFacts } from '../../health/baseline/preflight.ts';
import { runProgram } from '../../os/run-program.ts';
import { secondsOf } from '../../conf/watchdogs/pacemaker-values.ts';
import { readSbd, SBD_FILES, SBD_SHELL } from '../../pacemaker/fencing/sbd.ts';

const ASK_MS = 4_000;

/** Resolves to the output of a program, or to '' when it fails. */
type Ask = (program: string, args: readonly string[]) => Promise<string>;

const askProgram: Ask = (program, args) => runProgram(program, args, { timeoutMs: ASK_MS }).catch(() => '');

export const readSbdStart = async (): Promise<PreflightFacts['sbdStart']> =>
  SBD_FILES.some((file) => existsSync(file)) ? askSbdStart(askProgram) : undefined;

export async function askSbdStart(ask: Ask): Promise<PreflightFacts['sbdStart']> {
  const printed = await ask('sh', ['-c', SBD_SHELL]);
  const sbd = readSbd(printed);
  if (sbd?.runs !== true) return undefined;
  const setting = (name: string): string =>
    [...printed.matchAll(new RegExp(`^\\s*${name}\\s*=(.*)$`, 'gm'))].at(-1)?.[1]?.replaceAll(/["'\s]/g, '') ?? '';
  const readMessageWait = async (): Promise<number> => {
    const [device = ''] = setting('SBD_DEVICE').split(';');
    const header = device === '' ? '' : await ask('sbd', ['-d', device, 'dump']);
    return secondsOf(/\(msgwait\)\s*:(.*)/.exec(header)?.[1]) ?? 2 * sbd.timeoutS;
  };
  const delay = setting('SBD_DELAY_START');
  const [delayS, timeout] = await Promise.all([
    /^(yes|y|true|on|1)$/i.test(delay) ? readMessageWait() : (secondsOf(delay) ?? 0),
    sbd.isEnabled ? ask('systemctl', ['show', '--value', '--property=TimeoutStartUSec', 'sbd']) : '',
  ]);
  // systemd prints "1min 30s", or "infinity".
  return { delayS, timeoutS: timeout.split(' ').reduce((sum, part) => sum + (secondsOf(part) ?? 0), 0) };
}
