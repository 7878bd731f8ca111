/** Reads for how long sbd sleeps at each start of Corosync, while Pacemaker waits for it (SBD_DELAY_START in sbd(8)). */
import { existsSync } from 'node:fs';
import type { PreflightFacts } from '../../health/baseline/preflight.ts';
import { runProgram } from '../../os/run-program.ts';
import { readStartDelay, sbdSleepS, secondsOf, systemdSecondsOf } from '../../conf/watchdogs/pacemaker-values.ts';
import { readSbd, SBD_FILES, SBD_SHELL, settingsIn } from '../../pacemaker/fencing/sbd.ts';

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
  const settings = settingsIn(printed);
  const delay = readStartDelay(settings.get('SBD_DELAY_START'));
  const devices = delay === 'auto' ? (settings.get('SBD_DEVICE')?.match(/[^;\s]+/g) ?? []) : [];
  const [timeout, ...headers] = await Promise.all([
    sbd.isEnabled ? ask('systemctl', ['show', '--value', '--property=TimeoutStartUSec', 'sbd']) : '',
    ...devices.map((device) => ask('sbd', ['-d', device, 'dump'])),
  ]);
  const msgwaitS = secondsOf(/\(msgwait\)\s*:(.*)/.exec(headers.join('\n'))?.[1]) ?? undefined;
  return { delayS: sbdSleepS(delay, sbd.timeoutS, msgwaitS), timeoutS: systemdSecondsOf(timeout) ?? 0 };
}
