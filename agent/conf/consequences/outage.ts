/** The recovery time after a node failure, and whether a watchdog fires first. */
import { effectiveTimers, timersOf } from '../defaults.ts';
import { changesNodelist, isKeyOf } from '../difference.ts';
import type { ArmedWatchdog } from '../facts.ts';
import { model } from '../model.ts';
import { entryAt, sectionsAt } from '../syntax.ts';
import { adviseOnRecovery, RECOVERY_LIMITS_S } from '../watchdogs/proxmox-limits.ts';
import { type Judgement, type Topic } from './topic.ts';

const KEYS = ['token', 'consensus', 'token_coefficient'];

interface Outage extends Judgement {
  /** token + consensus. */
  readonly ms: number;
  /** The timeouts as the file gives them. */
  readonly given: string;
  /** Healthy nodes may reset themselves meanwhile. */
  readonly outlastsWatchdog: boolean;
}

const seconds = (ms: number): string => `${Number((ms / 1000).toFixed(ms < 2000 ? 2 : 1))} s`;

const outlasts = (ms: number, { by, timeoutS }: ArmedWatchdog): boolean =>
  ms > 1000 * (by === 'Proxmox VE' ? RECOVERY_LIMITS_S.most : timeoutS);

function describeWatchdog(ms: number, watchdog: ArmedWatchdog | null, isProxmox: boolean): string | null {
  const advice = isProxmox || watchdog?.by === 'Proxmox VE' ? adviseOnRecovery(ms) : null;
  if (watchdog === null) return advice;
  const subject = `The ${watchdog.by} watchdog (${watchdog.timeoutS} s)`;
  if (outlasts(ms, watchdog)) return `${subject} may reset healthy nodes first.`;
  return advice ?? `${subject} is long enough for this recovery time.`;
}

export const OUTAGE: Topic<Outage> = {
  topic: 'outage',
  title: 'Recovery time after a node failure',
  concerns: (change) => isKeyOf(change, 'totem', ...KEYS) || changesNodelist(change),
  judge(document, { dialect, proxmox, watchdog = null }) {
    const { token, consensus } = dialect === 'bundled' ? timersOf(document) : effectiveTimers(document, dialect);
    const ms = token + consensus;
    const { totem } = model(document);
    const [place = sectionsAt(document, 'totem')[0]] = KEYS.flatMap((name) => entryAt(document, 'totem', name) ?? []);
    const outlastsWatchdog = watchdog !== null && outlasts(ms, watchdog);
    const detail = describeWatchdog(ms, watchdog, proxmox === true);
    const given = [totem.token, totem.consensus, totem.tokenCoefficient].join();
    return { words: seconds(ms), detail, line: place?.line ?? null, ms, given, outlastsWatchdog };
  },
  harm(before, after) {
    // Each node lengthens the token timeout a little (token_coefficient). That alone is no loss.
    if (after.ms <= before.ms || (after.given === before.given && !after.outlastsWatchdog)) return null;
    return {
      message: `Recovery after a node failure would take ${after.words} instead of ${before.words}.`,
      why: (after.outlastsWatchdog ? after.detail : null) ?? 'Writes and failovers are blocked during recovery.',
    };
  },
};
