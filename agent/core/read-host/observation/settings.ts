/** Asks a host for the settings that rarely change, and that only the health check and the fencing timers need. Pure. */
import type { HostSettings, SbdDetails } from '../../health/observation/settings.ts';
import { NO_FILE } from '../../tool-output/sections.ts';
import { secondsOf, systemdSecondsOf } from '../../conf/watchdogs/pacemaker-values.ts';
import { LOADS_SOFTDOG } from '../../conf/watchdogs/softdog.ts';
import { SBD_FILES, settingsIn } from '../../pacemaker/fencing/sbd.ts';

const TIME_SERVICES = 'chrony chronyd ntpsec ntp ntpd openntpd systemd-timesyncd';

/** systemd keeps the link while a unit is active. */
export const HOST_SETTINGS = `echo "architecture $(uname -m)"
echo "utc-offset $(date +%z)"
readlink /etc/localtime | sed -n 's|.*/zoneinfo/|time-zone |p'
if [ -d /run/systemd/system ]; then
  if systemd-detect-virt --quiet --container; then echo 'platform container'
  elif systemd-detect-virt --quiet --vm; then echo 'platform vm'
  else echo 'platform metal'; fi
  for unit in ${TIME_SERVICES}; do [ ! -L "/run/systemd/units/invocation:$unit.service" ] || echo "time-service $unit"; done
fi
sed -n "s|^[[:space:]]*exec_[^:]*:[[:space:]]*[\\"']*\\(/[^\\"' ]*\\).*|\\1|p" /etc/corosync/corosync.conf 2>/dev/null |
  while read -r program; do [ -x "$program" ] || echo "missing-heuristic $program"; done`;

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
export const SBD_DETAILS = `settings=$(grep -hs '^[[:space:]]*SBD_' ${SBD_FILES.join(' ')})
[ -n "$settings" ] || exit ${NO_FILE}
setting() { printf '%s\\n' "$settings" | sed -n "s/^[[:space:]]*$1[[:space:]]*=//p" | tail -n 1 | tr -d "\\"'\\r"; }
printf '%s\\n' "$settings"
grep -ls '^[[:space:]]*SBD_' ${SBD_FILES.join(' ')} | sed 's/^/file /'
[ ! -d /run/systemd/system ] || echo "start-timeout $(systemctl show --value -p TimeoutStartUSec sbd)"
watchdog=$(setting SBD_WATCHDOG_DEV)
[ -c "\${watchdog:-/dev/watchdog}" ] || echo "watchdog missing"
if [ -e /sys/module/softdog/initstate ] && [ ! -e /sys/class/watchdog/watchdog1 ]; then
  if ${LOADS_SOFTDOG}
  then echo 'watchdog softdog'; else echo 'watchdog softdog-until-reboot'; fi
fi
for device in $(setting SBD_DEVICE | tr ';' ' '); do
  echo "disk $device"
  timeout -k 1 3 sbd -d "$device" dump 2>/dev/null || continue
  [ "$(setting SBD_STARTMODE)" != clean ] || timeout -k 1 3 sbd -d "$device" list 2>/dev/null
done
exit 0`;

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
