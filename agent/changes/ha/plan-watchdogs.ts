/** Plans watchdog fencing: the timeouts for this cluster, and the nodes that need them. Pure. */
import { watchdogWaitOf, type Configuration } from '../../core/pacemaker/configuration.ts';
import { isArmed } from '../../core/conf/watchdogs/self-fencing.ts';
import { isSoftdog, SOFTDOG_LIMIT, whyNoSoftdog } from '../../pacemaker/fencing/softdog.ts';
import { sbdSleepS } from '../../core/conf/watchdogs/pacemaker-values.ts';
import { describeStartTimeout } from '../../core/conf/watchdogs/timer-advice.ts';
import { computeStartTimeoutS, outlastsStartTimeout } from '../../core/conf/watchdogs/timer-limits.ts';
import { fencingTimes, type FencingTimes } from '../../core/conf/watchdogs/times.ts';
import type { Check } from '../../core/procedure.ts';
import type { FencingRequest } from './ha-requests.ts';
import type { HaNodeFacts } from './node-part.ts';

export interface WatchdogWork {
  readonly times: FencingTimes;
  /** The nodes on which sbd is set up. */
  readonly nodes: readonly string[];
  /** Those of them whose sbd is enabled already, so that it starts as soon as the cluster moves to Corosync. */
  readonly enabled: readonly string[];
  /** False when new nodes only get what the others have: Pacemaker's way of fencing then stays. */
  readonly isRequested: boolean;
  /** Some of the nodes rely on softdog, and those without a watchdog load it. */
  readonly softdog: boolean;
}

interface Known {
  readonly conf: string;
  readonly nodes: readonly HaNodeFacts[];
  readonly configuration: Configuration | null;
}

/** Returns null when watchdogs are neither ordered nor in use. `work` is null when nothing is to be done, or can be. */
export function planWatchdogs(
  { conf, configuration, nodes }: Known,
  request: FencingRequest | null,
): { readonly check: Check; readonly work: WatchdogWork | null } | null {
  const armed = nodes.flatMap(({ sbd = null }) => (sbd !== null && isArmed(sbd) ? [sbd] : []));
  const waitS = configuration === null ? 0 : watchdogWaitOf(configuration);
  const isRequested = request?.kind === 'watchdog';
  // A node that has joined later has no Pacemaker yet, and so no configuration.
  if (!isRequested && (configuration === null ? armed.length === 0 : waitS === 0)) return null;
  const said = (state: Check['state'], detail: string, work: WatchdogWork | null = null) => ({
    check: { id: 'watchdog', title: 'Watchdog timeouts', state, detail },
    work,
  });
  // Pacemaker ends on a node without sbd (pcmk__valid_sbd_timeout), so a new node gets it also without a request.
  const lacks = ({ hasPacemaker, sbd }: HaNodeFacts): boolean => (sbd === undefined ? !hasPacemaker : !sbd?.runs);
  const wanted = isRequested ? nodes : nodes.filter(lacks);
  const mayLoad = acceptsSoftdog(request, nodes);
  for (const node of wanted) {
    const why = whyNoSbd(node, mayLoad);
    if (why !== null) return said('fail', why);
  }
  const presentS = (isRequested ? nodes.flatMap(({ sbd }) => sbd ?? []) : armed).map(({ timeoutS }) => timeoutS);
  if (!isRequested && presentS.length === 0 && wanted.length === 0) return null;
  const askedS = isRequested ? request.timeoutS : Math.max(0, ...presentS);
  const times = fencingTimes({ conf, presentS, waitS, askedS });
  const { leastS, ringS, watchdogS, qdeviceS } = times;
  const needs = `The cluster needs ${ringS} s to recover from a failure${qdeviceS === null ? '' : `, and the QDevice ${qdeviceS} s`}.`;
  if (isRequested && watchdogS < leastS)
    return said('fail', `${watchdogS} s is too short: choose ${leastS} s or more. ${needs}`);
  const isTooShort = presentS.length === 0 || Math.min(...presentS) < (qdeviceS ?? 0);
  if (!isRequested && isTooShort)
    return said(
      'fail',
      `sbd is not running with a suitable timeout. ${needs} To set the timeout, choose watchdog fencing in the app, or use --fence watchdog.`,
    );
  const [noStart] = wanted.flatMap((node) => whyNoStart(node, watchdogS) ?? []);
  if (noStart !== undefined) return said('fail', noStart);
  const effect = `A node resets itself ${watchdogS} s after losing quorum, and the others take over after ${times.waitS} s.`;
  if (wanted.length === 0) return said('pass', effect);
  const names = wanted.map(({ node }) => node);
  const soft = wanted.flatMap(({ hasWatchdog, node, watchdog }) => (!hasWatchdog || isSoftdog(watchdog) ? node : []));
  const limit =
    soft.length === 0 ? '' : ` From now on, softdog is loaded on ${soft.join(', ')} at every boot. ${SOFTDOG_LIMIT}`;
  return said(
    'warn',
    `${isRequested ? '' : `sbd will be set up on ${names.join(', ')} before Pacemaker starts there. `}${effect} sbd cannot be disarmed, so changes that may cause a loss of quorum are refused from then on.${limit}`,
    {
      times,
      nodes: names,
      enabled: wanted.flatMap(({ node, sbd }) => (sbd?.isEnabled === true ? [node] : [])),
      isRequested,
      softdog: soft.length > 0,
    },
  );
}

/** A cluster in which a node relies on softdog already has accepted it, also for a node that joins. */
export const acceptsSoftdog = (request: FencingRequest | null, nodes: readonly HaNodeFacts[]): boolean =>
  (request?.kind === 'watchdog' && request.softdog === true) ||
  nodes.some(({ sbd, watchdog }) => isSoftdog(watchdog) && sbd?.runs === true);

/** With SBD_DELAY_START=yes, the delay grows with the watchdog timeout. */
function whyNoStart({ node, sbdStart }: HaNodeFacts, watchdogS: number): string | null {
  if (!sbdStart) return null;
  const delayS = sbdSleepS(sbdStart.delay, watchdogS, undefined);
  return outlastsStartTimeout(delayS, sbdStart.timeoutS)
    ? `sbd and Corosync would not start on ${node}: SBD_DELAY_START would be ${delayS} s, but sbd.service times out after ${sbdStart.timeoutS} s. On that node, first ${describeStartTimeout(computeStartTimeoutS(delayS))}.`
    : null;
}

function whyNoSbd({ hasWatchdog, node, sbd, supervision, watchdog }: HaNodeFacts, mayLoad: boolean): string | null {
  const why = whyNoSoftdog(watchdog);
  if (!hasWatchdog && (why !== null || !mayLoad))
    return `${node} has no /dev/watchdog. sbd requires this device, and Pacemaker would exit there without sbd. ${why === null ? '"pvecm ha add --fence softdog" loads the softdog kernel module on that node.' : `The node ${why}.`}`;
  if (supervision !== 'systemd')
    return `sbd must be started with Corosync by systemd, but ${node} does not use systemd.`;
  if (sbd?.hasDisk === true)
    return `sbd on ${node} uses a disk (SBD_DEVICE), so it would not reset the node when quorum is lost. Remove the disk from the sbd configuration, or use fence_sbd.`;
  if (sbd?.hasTimeoutOption === true) return `SBD_OPTS on ${node} overrides the timeout: remove the -1 option.`;
  return null;
}
