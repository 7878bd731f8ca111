/** Reads for how long sbd sleeps at each start of Corosync, while Pacemaker waits for it (SBD_DELAY_START in sbd(8)). */
import { existsSync } from 'node:fs';
import type { PreflightFacts } from '../../core/health/baseline/preflight.ts';
import { runProgram } from '../../os/run-program.ts';
import { readStartDelay, sbdSleepS, secondsOf, systemdSecondsOf } from '../../core/conf/watchdogs/pacemaker-values.ts';
import { readSbd, SBD_FILES, SBD_SHELL, settingsIn } from '../../core/pacemaker/fencing/sbd.ts';

const ASK_MS = 4_000;

/** Resolves to the output of a program, or to '' when it fails. */
type Ask = (program: string, args: readonly string[]) => Promise<string>;

const askProgram: Ask = (program, args) => runProgram(program, args, { timeoutMs: ASK_MS }).catch(() => '');

const askStartTimeout = (ask: Ask): Promise<string> =>
  ask('systemctl', ['show', '--value', '--property=TimeoutStartUSec', 'sbd']);

export interface SbdStartSettings {
  readonly delay: ReturnType<typeof readStartDelay>;
  /** Null without a limit. */
  readonly timeoutS: number | null;
}

/** The settings of the next start, also while sbd does not run. Null when it is not installed. */
export async function readSbdStartSettings(): Promise<SbdStartSettings | null> {
  if (!SBD_FILES.some((file) => existsSync(file))) return null;
  const [printed, timeout] = await Promise.all([askProgram('sh', ['-c', SBD_SHELL]), askStartTimeout(askProgram)]);
  return { delay: readStartDelay(settingsIn(printed).get('SBD_DELAY_START')), timeoutS: systemdSecondsOf(timeout) };
}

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
    sbd.isEnabled ? askStartTimeout(ask) : '',
    ...devices.map((device) => ask('sbd', ['-d', device, 'dump'])),
  ]);
  const msgwaitS = secondsOf(/\(msgwait\)\s*:(.*)/.exec(headers.join('\n'))?.[1]) ?? undefined;
  return { delayS: sbdSleepS(delay, sbd.timeoutS, msgwaitS), timeoutS: systemdSecondsOf(timeout) ?? 0 };
}
