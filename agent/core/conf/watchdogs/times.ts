/** Computes the timeouts of watchdog fencing, which follow from those of the ring and of the QDevice. Pure. */
import { effectiveTimers } from '../defaults.ts';
import { restingHost } from '../device.ts';
import { model, wholeNumber } from '../model.ts';
import { entryAt, parse } from '../syntax.ts';
import { DEFAULT_FENCING_TIMEOUT_S } from './fencing-properties.ts';

export interface TimesInput {
  /** The cluster's corosync.conf. */
  readonly conf: string;
  /** The watchdog timeouts that the nodes have, in seconds. */
  readonly presentS?: readonly number[];
  /** Pacemaker's present stonith-watchdog-timeout, in seconds. */
  readonly waitS?: number;
  /** The watchdog timeout that a person asks for, in seconds. */
  readonly askedS?: number | undefined;
}

/** All in seconds. */
export interface FencingTimes {
  /** token + consensus: the ring stands still for this long after a node has failed. */
  readonly ringS: number;
  /** sync_timeout of the QDevice; null while none votes. */
  readonly qdeviceS: number | null;
  /** The shortest watchdog timeout that is set up for this file. */
  readonly leastS: number;
  /** SBD_WATCHDOG_TIMEOUT */
  readonly watchdogS: number;
  /** stonith-watchdog-timeout: after this time Pacemaker takes a lost node for reset. */
  readonly waitS: number;
  /** stonith-timeout: after this time Pacemaker gives fencing up. */
  readonly giveUpS: number;
}

/** corosync-qdevice(8) */
const SYNC_TIMEOUT_MS = 30_000;
/** The margin above sync_timeout and the formula of stonith-timeout are those of crmsh (SBDTimeout in crmsh/sbd.py). */
const MARGIN_S = 5;

/** msgwait and Pacemaker's wait for a watchdog: the time after which a node with this watchdog timeout may count as fenced. */
export const leastWaitS = (watchdogS: number): number => 2 * watchdogS;

/** stonith-timeout, where sbd needs `waitS` to fence a node. */
export const fencingTimeoutS = (waitS: number, ringS: number): number =>
  Math.max(DEFAULT_FENCING_TIMEOUT_S, Math.ceil((waitS * 6) / 5)) + ringS;

export function fencingTimes({ askedS, conf, presentS = [], waitS: presentWaitS = 0 }: TimesInput): FencingTimes {
  const document = parse(conf);
  const { consensus, token } = effectiveTimers(document);
  const ringS = Math.ceil((token + consensus) / 1000);
  const syncS = Math.floor(
    (wholeNumber(entryAt(document, 'quorum.device', 'sync_timeout')?.value ?? null) ?? SYNC_TIMEOUT_MS) / 1000,
  );
  const qdeviceS = model(document).quorum.device === null ? null : syncS;
  // A QDevice that rests votes again after the next join or removal.
  const restingS = restingHost(conf) === null ? 0 : Number(RESTING_SYNC.exec(conf)?.[1] ?? SYNC_TIMEOUT_MS) / 1000;
  const leastS = Math.ceil(Math.max(ringS, qdeviceS ?? restingS)) + MARGIN_S;
  const watchdogS = askedS ?? Math.max(leastS, ...presentS);
  // Pacemaker ends on a node whose watchdog timeout is longer than this (pcmk__valid_sbd_timeout in lib/common/watchdog.c).
  // Nodes keep their present timeout until they restart.
  const waitS = Math.max(presentWaitS, leastWaitS(Math.max(watchdogS, ...presentS)));
  return { ringS, qdeviceS, leastS, watchdogS, waitS, giveUpS: fencingTimeoutS(waitS, ringS) };
}

const RESTING_SYNC = /^[ \t]*#[ \t]*sync_timeout:[ \t]*(\d+)/m;
