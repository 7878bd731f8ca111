/** Reads when a host has booted, which proves or refutes that a fencing took it down. Pure. */
import { hasSystemd } from '../../health/observation/host-state.ts';
import { valueOf } from '../../health/observation/observation.ts';
import type { Boots } from '../../health/observation/outcomes.ts';
import { RECENT_MS } from '../../health/past-events.ts';
import type { ScheduledQuestion } from './pacemaker-questions.ts';

/**
 * A container may show the uptime of its host, so the age of the first process counts too. The list of boots is slow with a large
 * journal. It is left out on a node that has run for longer than a fencing is reported.
 */
export const BOOTS_SHELL = `age=$(ps -o etimes= -p 1) && echo "init $(($(date +%s) - age))"
[ $((age)) -lt ${RECENT_MS / 1000} ] || exit 0
[ ! -d /run/systemd/system ] || TZ=UTC timeout -k 1 8 journalctl -q --list-boots 2>/dev/null | tail -n 50
exit 0`;

/** The answer changes only with a boot. */
export const areBootsDue: ScheduledQuestion['isDue'] = ({ answers, last, nowMs }) => {
  const { atMs = -Infinity, kind } = answers.get('boots') ?? {};
  if (last === null) return true;
  const ageS = (nowMs - atMs) / 1000;
  const uptimeS = (valueOf(last.clock)?.uptimeS ?? Infinity) + (nowMs - last.atMs) / 1000;
  return ageS > uptimeS + 1 || (ageS >= 30 && (kind !== 'said' || !hasSystemd(last)));
};

const TIME = /\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/g;

/** The past boots have a negative index. systemd 251 has changed the separator of the two times. */
export function readBoots(text: string): Boots {
  const initS = /^init (\d+)$/m.exec(text)?.[1];
  const past = (text.match(/^ *-\d+ .*/gm) ?? []).flatMap((line) => {
    const [beginMs, endMs] = (line.match(TIME) ?? []).map((time) => Date.parse(`${time.replace(' ', 'T')}Z`));
    return beginMs === undefined || endMs === undefined ? [] : { beginMs, endMs };
  });
  return { past, ...(initS !== undefined && { initMs: Number(initS) * 1000 }) };
}
