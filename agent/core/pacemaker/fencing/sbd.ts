/** Reads and writes the settings of sbd, the daemon that feeds a node's watchdog (sbd(8) 1.5.2). Pure. */
import { readScript } from '../../../os/read-script.ts';
import { withValues } from '../../shell-word.ts';
import { secondsOf } from '../../conf/watchdogs/pacemaker-values.ts';
import type { SbdState } from '../../conf/watchdogs/self-fencing.ts';

export interface Sbd extends SbdState {
  /** SBD_OPTS sets the timeout, and wins over SBD_WATCHDOG_TIMEOUT. */
  readonly hasTimeoutOption: boolean;
}

export const SBD_FILE = '/etc/default/sbd';
/** Debian's place, and that of Red Hat and SUSE. */
export const SBD_FILES = [SBD_FILE, '/etc/sysconfig/sbd'] as const;

/**
 * Prints what `readSbd` reads. It neither runs sbd nor opens the watchdog, because opening arms it. When /bin/sh is bash 5.3, kill
 * succeeds for an argument that is no number.
 */
export const SBD_SHELL = withValues(readScript('sbd.sh', import.meta.url), { sbd_files: SBD_FILES.join(' ') });

const DEFAULT_TIMEOUT_S = 5;
const ASSIGNMENT = /^\s*(SBD_\w+)\s*=(.*)$/;

/** The last assignment counts, as in systemd's EnvironmentFile. */
export function settingsIn(text: string): ReadonlyMap<string, string> {
  const pairs = text.split(/\r?\n/).flatMap((line): [string, string][] => {
    const [, name, value = ''] = ASSIGNMENT.exec(line) ?? [];
    return name === undefined ? [] : [[name, value.trim().replace(/^(["'])(.*)\1$/, '$2')]];
  });
  return new Map(pairs);
}

/** `answer`: what SBD_SHELL prints. Null on a node without sbd. */
export function readSbd(answer: string): Sbd | null {
  const says = (word: string): boolean => answer.split('\n').includes(`sbd-${word}`);
  if (!says('runs') && !says('file')) return null;
  const settings = settingsIn(answer);
  const options = settings.get('SBD_OPTS') ?? '';
  const byOption = secondsOf(/(?:^|\s)-1\s*(\d+)/.exec(options)?.[1]);
  return {
    runs: says('runs'),
    isEnabled: says('enabled'),
    hasDisk: (settings.get('SBD_DEVICE') ?? '') !== '' || /(?:^|\s)-d/.test(options),
    timeoutS: byOption ?? secondsOf(settings.get('SBD_WATCHDOG_TIMEOUT')) ?? DEFAULT_TIMEOUT_S,
    hasTimeoutOption: byOption !== null,
    isStale: says('runs') && says('stale'),
  };
}

/** Returns the settings file with this timeout. The administrator's other settings stay, also the watchdog device. */
export function watchdogSettings(text: string, timeoutS: number): string {
  const present = settingsIn(text);
  const wanted = {
    SBD_PACEMAKER: 'yes',
    SBD_WATCHDOG_DEV: present.get('SBD_WATCHDOG_DEV') ?? '/dev/watchdog',
    SBD_WATCHDOG_TIMEOUT: String(timeoutS),
  };
  const lines = text.split('\n');
  for (const [name, value] of Object.entries(wanted)) {
    if (present.get(name) === value) continue;
    const at = lines.findLastIndex((line) => ASSIGNMENT.exec(line.trimEnd())?.[1] === name);
    if (at >= 0) lines[at] = `${name}=${value}`;
    else lines.splice(lines.at(-1) === '' ? -1 : lines.length, 0, `${name}=${value}`);
  }
  return lines.join('\n');
}
