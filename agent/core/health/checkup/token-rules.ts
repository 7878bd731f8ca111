/** Rules for the token timeout, which must be longer than the pauses of the nodes and short enough for the watchdog. */
import { effectiveTimers, parse } from '../../conf/index.ts';
import { setToken } from '../../conf/token-edit.ts';
import { finding } from '../finding.ts';
import { seconds, type CheckupRule, type Examination } from './facts.ts';

const DAY_MS = 86_400_000;
/** Corosync itself warns of a pause from this share of the token timeout on (timer_function_scheduler_timeout in exec/main.c). */
const CLOSE = 0.8;
const MAX_EVIDENCE = 6;

const weakestWatchdog = (examined: readonly Examination[]) =>
  examined
    .flatMap(({ name, timers, watchdog }) => (watchdog === null ? [] : { ...watchdog, name, timers }))
    .sort((a, b) => a.mostRingS - b.mostRingS)[0];

/** Null when the file with this token timeout would stall the cluster for too long. An edit of it would then be refused. */
function adviseToken(examined: readonly Examination[], token: number): string | null {
  const { lines, text } = setToken(examined.find(({ conf }) => conf !== null)?.conf ?? '', token);
  const timers = effectiveTimers(parse(text));
  if (lines.length === 0 || timers.token + timers.consensus > (weakestWatchdog(examined)?.mostRingS ?? 60) * 1000)
    return null;
  const values = lines.map((line) => line.replace(':', ' to')).join(' and ');
  const dependents = examined.some(({ pacemaker, runsSbd }) => pacemaker !== null || runsSbd)
    ? ' Use the editor, which names the fencing timers that must grow with it.'
    : '';
  return `If such pauses cannot be avoided, raise ${values} in corosync.conf.${dependents}`;
}

const tooShort: CheckupRule = ({ examined }) => {
  const pauses = examined
    .flatMap(({ name, nowMs, pauses: own, timers: { token } }) =>
      own.map(({ atMs, ms }) => ({ name, atMs, ms, token, counts: ms >= token && nowMs - atMs < DAY_MS })),
    )
    .filter(({ ms, token }) => ms >= token * CLOSE)
    .sort((a, b) => Number(b.counts) - Number(a.counts) || b.ms - a.ms);
  const [longest] = pauses;
  if (longest === undefined) return [];
  const { counts, ms, name, token } = longest;
  const raise = adviseToken(examined, Math.ceil((ms * 1.25) / 1000) * 1000);
  const message = `The cluster engine on ${name} was paused for ${seconds(ms)}, and the token timeout is ${seconds(token)}. A node drops out of the cluster if it pauses for longer than the timeout.`;
  return [
    finding('token-short', counts ? 'warning' : 'info', message, {
      nodes: [...new Set(pauses.map((one) => one.name))],
      evidence: pauses.slice(0, MAX_EVIDENCE).map((one) => ({
        node: one.name,
        text: `The cluster engine was paused for ${one.ms} ms, until ${new Date(one.atMs).toISOString().slice(0, 19).replace('T', ' ')} UTC.`,
      })),
      remedy: {
        text: `Find what stalled the node at that time: a backup, swapping, or a snapshot of a virtual node. ${raise ?? 'A token timeout long enough to cover such a pause would be impractical.'}`,
        ...(raise !== null && { action: { kind: 'edit-conf' } }),
      },
    }),
  ];
};

const tooLong: CheckupRule = ({ examined }) => {
  const weakest = weakestWatchdog(examined);
  if (weakest === undefined) return [];
  const { by, mostRingS, name, timeoutS, timers } = weakest;
  const ringMs = timers.token + timers.consensus;
  if (ringMs <= mostRingS * 1000) return [];
  const message = `After a failure, the cluster is blocked for ${seconds(ringMs)}, but the ${by} watchdog resets a node after ${timeoutS} s. One failure may reset the healthy nodes too.`;
  return [
    finding('token-long', ringMs >= timeoutS * 1000 ? 'error' : 'warning', message, {
      evidence: [
        {
          node: name,
          text: `The cluster engine is running with token ${timers.token} ms and consensus ${timers.consensus} ms.`,
        },
        { node: name, text: `The watchdog timeout is ${timeoutS} s.` },
      ],
      remedy: {
        text: `The sum of token and consensus must not exceed ${mostRingS} s. Lower token or token_coefficient.`,
        action: { kind: 'edit-conf' },
      },
    }),
  ];
};

export const TOKEN_RULES = [tooLong, tooShort];
