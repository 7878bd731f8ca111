/** The token timeout must be longer than the pauses of the nodes, and short enough for the watchdog. */
import { bundledTimers, effectiveTimers, parse } from '../../conf/index.ts';
import { setToken } from '../../conf/token-edit.ts';
import { PROXMOX_WATCHDOG, RECOVERY_LIMITS_S } from '../../conf/watchdogs/proxmox-limits.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { clockOf, runningKeysOf, runsPacemaker, usesBundledEngine } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { formatEventTime, isAcknowledged } from '../past-events.ts';
import type { Occurrence } from './fault.ts';
import { confOf, confTextOf, onDemand, seconds, type Hosts } from './on-demand.ts';

const DAY_MS = 86_400_000;
/** Corosync itself warns of a pause from this share of the token timeout on (timer_function_scheduler_timeout in exec/main.c). */
const CLOSE = 0.8;

/** The timeouts that the engine runs with, in milliseconds. */
export function timersOf(host: HostFacts): { token: number; consensus: number } {
  const written = usesBundledEngine(host.observation)
    ? bundledTimers(confOf(host))
    : effectiveTimers(parse(confTextOf(host)));
  const running = (name: 'token' | 'consensus'): number =>
    Number(runningKeysOf(host.observation).get(`runtime.config.totem.${name}`) ?? written[name]);
  return { token: running('token'), consensus: running('consensus') };
}

/** The watchdog of Proxmox VE resets a node while a new membership forms. That of sbd does not. */
const hasWatchdog = ({ observation }: HostFacts): boolean =>
  Object.keys(valueOf(observation.proxmoxHa)?.requested ?? {}).length > 0;

/** Null when the file with this token timeout would stall the cluster for too long. An edit of it would then be refused. */
function adviseToken(hosts: Hosts, token: number): string | null {
  const { lines, text } = setToken(hosts.map(confTextOf).find(Boolean) ?? '', token);
  const timers = effectiveTimers(parse(text));
  const mostS = hosts.some(hasWatchdog) ? RECOVERY_LIMITS_S.most : 60;
  if (lines.length === 0 || timers.token + timers.consensus > mostS * 1000) return null;
  const values = lines.map((line) => line.replace(':', ' to')).join(' and ');
  const dependents = hosts.some(({ observation }) => runsPacemaker(observation) || valueOf(observation.sbd)?.runs)
    ? ' Use the editor, which names the fencing timers that must grow with it.'
    : '';
  return `If such pauses cannot be avoided, raise ${values} in corosync.conf.${dependents}`;
}

function findLongPauses(hosts: Hosts, { acknowledged }: Facts): Occurrence | [] {
  const pauses = hosts
    .flatMap((host) => {
      const { name, observation } = host;
      const { token } = timersOf(host);
      const { pauses: own = [] } = valueOf(observation.engineLog) ?? valueOf(observation.statistics) ?? {};
      return own.map(({ atMs, ms }) => ({
        name,
        atMs,
        ms,
        token,
        counts:
          ms >= token &&
          clockOf(observation) - atMs < DAY_MS &&
          !isAcknowledged(acknowledged, 'token-short', { node: name, atMs }),
      }));
    })
    .filter(({ ms, token }) => ms >= token * CLOSE)
    .sort((a, b) => Number(b.counts) - Number(a.counts) || b.ms - a.ms);
  const [longest] = pauses;
  if (longest === undefined) return [];
  const { counts, ms, name, token } = longest;
  const raise = adviseToken(hosts, Math.ceil((ms * 1.25) / 1000) * 1000);
  return {
    message: `The cluster engine on ${name} was paused for ${seconds(ms)}, and the token timeout is ${seconds(token)}.`,
    detail: 'A node drops out of the cluster if it pauses for longer than the timeout.',
    severity: counts ? 'warning' : 'info',
    nodes: [...new Set(pauses.map((pause) => pause.name))],
    ...(counts && { events: pauses.flatMap((pause) => (pause.counts ? { node: pause.name, atMs: pause.atMs } : [])) }),
    evidence: pauses.map((pause) => ({
      node: pause.name,
      text: `The cluster engine was paused for ${pause.ms} ms, until ${formatEventTime(pause.atMs)}.`,
    })),
    remedy: {
      text: `Find what stalled the node at that time: a backup, swapping, or a snapshot of a virtual node. ${raise ?? 'A token timeout long enough to cover such a pause would be impractical.'}`,
      ...(raise !== null && { action: { kind: 'edit-conf' } }),
    },
  };
}

const TOKEN = { check: 'quorum' } as const;

export const TOKEN_FAULTS = onDemand(TOKEN, {
  'token-long': {
    needs: ['proxmoxHa'],
    explanation: 'The token and consensus timeouts together come close to the watchdog timeout of Proxmox VE.',
    fixSummary: 'Lower `token` or `token_coefficient`. See [Recovery time](ha-and-fencing.md#recovery-time).',
    find(hosts) {
      const host = hosts.find(hasWatchdog);
      if (host === undefined) return [];
      const { by, timeoutS } = PROXMOX_WATCHDOG;
      const { consensus, token } = timersOf(host);
      if (token + consensus <= RECOVERY_LIMITS_S.most * 1000) return [];
      return {
        message: `After a failure, the cluster is blocked for ${seconds(token + consensus)}, but the ${by} watchdog resets a node after ${timeoutS} s.`,
        detail: 'One failure may reset the healthy nodes too.',
        severity: token + consensus >= timeoutS * 1000 ? 'error' : 'warning',
        evidence: [
          {
            node: host.name,
            text: `The cluster engine is running with token ${token} ms and consensus ${consensus} ms.`,
          },
          { node: host.name, text: `The watchdog timeout is ${timeoutS} s.` },
        ],
        remedy: {
          text: `The sum of token and consensus must not exceed ${RECOVERY_LIMITS_S.most} s. Lower token or token_coefficient.`,
          action: { kind: 'edit-conf' },
        },
      };
    },
  },
  'token-short': {
    needs: ['clock'],
    explanation:
      'Corosync or the Ringmaster agent’s bundled engine has stalled for about as long as the token timeout, or longer.',
    fixSummary:
      'Find out what stalled the node, such as a backup, swapping or a snapshot. If you cannot avoid it, [raise the token timeout](guides/token-timeout.md). The warning lasts for a day, unless you click *Acknowledge*.',
    find: findLongPauses,
  },
});
