/** Asks a host for the settings that rarely change, and that only the health check and the fencing timers need. Pure. */
import { readScript } from '../../../os/read-script.ts';
import { defineFunctions, withValues } from '../../shell-word.ts';
import type { HostSettings, SbdDetails } from '../../health/observation/settings.ts';
import { NO_FILE } from '../../tool-output/sections.ts';
import { secondsOf, systemdSecondsOf } from '../../conf/watchdogs/pacemaker-values.ts';
import { LOADS_SOFTDOG } from '../../conf/watchdogs/softdog.ts';
import { SBD_FILES, settingsIn } from '../../pacemaker/fencing/sbd.ts';

const TIME_SERVICES = 'chrony chronyd ntpsec ntp ntpd openntpd systemd-timesyncd';

/** systemd keeps the link while a unit is active. */
export const HOST_SETTINGS = withValues(readScript('host-settings.sh', import.meta.url), {
  time_services: TIME_SERVICES,
});

const valuesOf = (text: string, name: string): string[] =>
  text.split('\n').flatMap((line) => (line.startsWith(`${name} `) ? line.slice(name.length + 1).trim() : []));

export function readHostSettings(text: string): HostSettings {
  const [platform] = valuesOf(text, 'platform');
  return {
    architecture: valuesOf(text, 'architecture')[0] || null,
    utcOffset: valuesOf(text, 'utc-offset')[0] || null,
    timeZone: valuesOf(text, 'time-zone')[0],
    platform: platform === 'container' || platform === 'vm' || platform === 'metal' ? platform : null,
    timeServices: valuesOf(text, 'time-service'),
    missingHeuristics: valuesOf(text, 'missing-heuristic'),
  };
}

/** "sbd dump" and "sbd list" only read a disk. The watchdog is never opened, because opening arms it. */
export const SBD_DETAILS =
  defineFunctions({ loads_softdog: LOADS_SOFTDOG }) +
  withValues(readScript('sbd-details.sh', import.meta.url), { no_file: NO_FILE }, SBD_FILES);

function readDisk(text: string): SbdDetails['disks'][number] {
  const field = (name: string): string | undefined => new RegExp(`^${name} *: *(\\S+)`, 'm').exec(text)?.[1];
  const watchdogS = secondsOf(field('Timeout \\(watchdog\\)'));
  const msgwaitS = secondsOf(field('Timeout \\(msgwait\\)'));
  const slots = [...text.matchAll(/^\d+\t(\S+)\t(?!clear|exit)(\w+)/gm)];
  return {
    ...(slots.length > 0 && { messages: slots.map(([, node = '', message = '']) => ({ node, message })) }),
    device: text.split('\n')[0]?.trim() ?? '',
    header: watchdogS === null || msgwaitS === null ? null : { uuid: field('UUID') ?? '', watchdogS, msgwaitS },
  };
}

export function readSbdDetails(text: string): SbdDetails {
  const [watchdog] = valuesOf(text, 'watchdog');
  return {
    file: valuesOf(text, 'file').at(-1),
    settings: Object.fromEntries(settingsIn(text)),
    startTimeoutS: systemdSecondsOf(valuesOf(text, 'start-timeout')[0] ?? ''),
    watchdog:
      watchdog === 'missing' || watchdog === 'softdog' || watchdog === 'softdog-until-reboot' ? watchdog : 'other',
    disks: text
      .split(/^disk /m)
      .slice(1)
      .map(readDisk),
  };
}
