/** The two costly questions about Pacemaker, and when each is worth its cost. Pure. */
import { runsPacemaker } from '../../health/observation/host-state.ts';
import { valueOf, type Observation } from '../../health/observation/observation.ts';
import type { PcsdStates } from '../../health/observation/pacemaker-facts.ts';
import { NO_FILE, textOf, type Answer, type Question } from '../../health/readers/sections.ts';
import { ASK_SCHEDULER, readCibVersion, readCostS, SCHEDULER_S } from '../../pacemaker/scheduler.ts';

interface Schedule {
  readonly answers: ReadonlyMap<string, Answer & { readonly atMs?: number }>;
  /** Null at the first contact. */
  readonly last: Observation | null;
  readonly nowMs: number;
}

export interface ScheduledQuestion extends Question {
  /** It alone decides when the question is asked. */
  isDue(schedule: Schedule): boolean;
}

const isDc = ({ engine, pacemaker }: Observation): boolean => {
  const status = valueOf(pacemaker);
  return status?.nodes.find(({ name }) => name === status.dc)?.nodeId === valueOf(engine)?.localNode;
};

/**
 * The DC simulates after each change of the CIB. The other nodes follow later, and only when the status or the constraints differ,
 * because the app may have no connection to the DC. The pauses grow with the cost, so a CIB whose attributes change all the time
 * takes half a percent of a core.
 */
function isSchedulerDue({ answers, last, nowMs }: Schedule): boolean {
  const askedMs = answers.get('scheduler')?.atMs;
  if (last === null) return true;
  const { cib, pacemaker, scheduler } = last;
  if (pacemaker.state !== 'known' || pacemaker.value.dc === null) return false;
  if (askedMs === undefined || scheduler?.state === 'absent') return true;
  const ageS = (nowMs - askedMs) / 1000;
  const printed = textOf(answers, 'scheduler');
  const hasChanged = Math.max(pacemaker.sinceMs, cib.state === 'known' ? cib.sinceMs : 0) > askedMs;
  if (printed === null) return ageS >= (hasChanged ? 30 : 600);
  const costS = readCostS(printed);
  if (hasChanged) return ageS >= (isDc(last) ? Math.max(3, 10 * costS) : Math.max(20, 50 * costS));
  const isOld = readCibVersion(printed) !== readCibVersion(textOf(answers, 'cib') ?? '');
  return isOld && ageS >= (isDc(last) ? Math.max(15, 200 * costS) : Math.max(240, 2000 * costS));
}

/** pcs before 0.11 has the words of this command the other way around. It exits with an error when a node is not online. */
const ASK_PCSD = `command -v pcs >/dev/null || exit ${NO_FILE}
grep -qs '"token"' /var/lib/pcsd/known-hosts || grep -qs '^[[:space:]]*cluster_uuid:' /etc/corosync/corosync.conf || exit ${NO_FILE}
printed=$(pcs --request-timeout=5 pcsd status 2>&1)
case $printed in *Usage:*) printed=$(pcs --request-timeout=5 status pcsd 2>&1) ;; esac
printf '%s\\n' "$printed"`;

const PCSD_STATES = { Online: 'online', Offline: 'offline', 'Unable to authenticate': 'unauthenticated' } as const;

export function readPcsdStates(text: string): PcsdStates {
  const states = text.split('\n').flatMap((line) => {
    const [, node = '', words = ''] = /^\s+(\S+): (.*)$/.exec(line) ?? [];
    return Object.entries(PCSD_STATES).flatMap(([said, state]) =>
      words.startsWith(said) ? [[node, state] as const] : [],
    );
  });
  if (states.length === 0) throw new Error(text.trim().split('\n').at(-1) || 'pcs printed nothing');
  return Object.fromEntries(states.toSorted(([a], [b]) => a.localeCompare(b)));
}

/** pcs takes most of a second. A fault is checked more often, so that its finding soon follows the fix. */
function isPcsdDue({ answers, last, nowMs }: Schedule): boolean {
  if (last === null || !runsPacemaker(last)) return false;
  const hasFault = Object.values(valueOf(last.pcsd) ?? {}).some((state) => state !== 'online');
  return nowMs - (answers.get('pcsd')?.atMs ?? -Infinity) >= (hasFault ? 120_000 : 270_000);
}

export const PACEMAKER_QUESTIONS: readonly (ScheduledQuestion & {
  readonly after: readonly [];
  readonly needs: 'pacemaker';
})[] = [
  {
    name: 'scheduler',
    command: ASK_SCHEDULER,
    seconds: SCHEDULER_S,
    after: [],
    needs: 'pacemaker',
    isDue: isSchedulerDue,
  },
  { name: 'pcsd', command: ASK_PCSD, seconds: 20, after: [], needs: 'pacemaker', isDue: isPcsdDue },
];
