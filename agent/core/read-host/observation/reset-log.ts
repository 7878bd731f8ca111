/** Reads the watchdog resets and fencings of Proxmox VE from the journal, with the patterns of the Timeline. Pure. */
import { isProxmox } from '../../health/observation/host-state.ts';
import type { ResetLog } from '../../health/observation/outcomes.ts';
import { RECENT_DAYS } from '../../health/past-events.ts';
import { HA } from '../../incidents/signs/proxmox.ts';
import { firstSign } from '../../incidents/signs/sign.ts';
import { NO_FILE } from '../../tool-output/sections.ts';
import type { ScheduledQuestion } from './pacemaker-questions.ts';

/** journalctl prints a line between two boots. A change of status, or a closed watchdog, ends the countdown after a lost lock. */
const LINES =
  '^-- (Boot|Reboot)|watchdog-mux.*: .*watchdog|pve-ha-lrm.*: (status change|watchdog closed|(shutdown|reboot) LRM)|: fencing: acknowledged';

const MAX_LINES = 500;

export const RESET_LOG_SHELL = `[ -d /run/systemd/system ] && [ -e /usr/bin/pmxcfs ] || exit ${NO_FILE}
journalctl -q -o short-unix 2>/dev/null | sed -n '1{s/^\\([0-9]*\\).*/begin \\1/p;q}'
journalctl --since=-${RECENT_DAYS}d -o short-unix -t watchdog-mux -t pve-ha-lrm -t pve-ha-crm 2>/dev/null | grep -aE '${LINES}' | tail -n ${MAX_LINES} | cut -c 1-240`;

/** A node that was reset or fenced rejoins the cluster, so the journal is read after each change of the members. */
export const isResetLogDue: ScheduledQuestion['isDue'] = ({ answers, last, nowMs }) => {
  if (last === null) return true;
  if (!isProxmox(last)) return false;
  const askedMs = answers.get('reset-log')?.atMs ?? -Infinity;
  const hasChanged = last.pmxcfsView?.state === 'known' && last.pmxcfsView.sinceMs > askedMs;
  return nowMs - askedMs >= (hasChanged ? 10_000 : 900_000);
};

const readBoot = (text: string) =>
  [...text.matchAll(/^(\d+\.\d+) \S+ ([\w-]+)(?:\[\d+\])?: (.*)$/gm)].map(
    ([, seconds, program = '', message = '']) => ({
      atMs: Math.round(Number(seconds) * 1000),
      program,
      line: `${program}: ${message}`,
      sign: firstSign(HA, message),
    }),
  );

/** watchdog-mux says that it gives up, but that line may not reach the disk. Otherwise the boot ends during a countdown. */
function findReset(lines: ReturnType<typeof readBoot>): ResetLog['resets'][number] | [] {
  const lastLines = [...Map.groupBy(lines, ({ program }) => program).values()].flatMap((own) => own.slice(-1));
  const found =
    lines.find(({ sign }) => sign?.kind === 'watchdog' && sign.state === 'expired') ??
    lastLines.find(({ sign }) => sign?.kind === 'watchdog');
  return found === undefined ? [] : { atMs: found.atMs, line: found.line };
}

export function readResetLog(text: string): ResetLog {
  const beginS = /^begin (\d+)$/m.exec(text)?.[1];
  if (beginS === undefined) throw new Error('the journal is empty');
  const boots = text.split(/^-- (?:Boot|Reboot).*$/m).map(readBoot);
  const lines = boots.flat();
  return {
    beginMs: text.trim().split('\n').length > MAX_LINES ? (lines[0]?.atMs ?? 0) : Number(beginS) * 1000,
    resets: boots.slice(0, -1).flatMap(findReset),
    shutdownsMs: lines.flatMap(({ atMs, sign }) => (sign?.kind === 'shutdown' ? atMs : [])),
    locksMs: lines.flatMap(({ atMs, line }) => (/^pve-ha-lrm: status change \w+ => active/.test(line) ? atMs : [])),
    fencings: lines.flatMap(({ atMs, sign }) => (sign?.kind === 'fence' ? { node: `${sign.peer}`, atMs } : [])),
  };
}
