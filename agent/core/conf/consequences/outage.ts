/** The time for which a node failure stalls the cluster, and whether a watchdog fires first. watchdogs/failure-timeline.ts adds fencing. */
import { effectiveTimers, timersOf } from '../defaults.ts';
import { changesNodelist, isKeyOf } from '../difference.ts';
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

export const OUTAGE: Topic<Outage> = {
  topic: 'outage',
  title: 'Cluster stall after a node failure',
  concerns: (change) => isKeyOf(change, 'totem', ...KEYS) || changesNodelist(change),
  judge(document, { dialect, proxmox, watchdog = null }) {
    const { token, consensus } = dialect === 'bundled' ? timersOf(document) : effectiveTimers(document, dialect);
    const ms = token + consensus;
    const { totem } = model(document);
    const [place = sectionsAt(document, 'totem')[0]] = KEYS.flatMap((name) => entryAt(document, 'totem', name) ?? []);
    // sbd keeps feeding its watchdog while a membership forms.
    const isArmed = watchdog?.by === 'Proxmox VE';
    const outlastsWatchdog = isArmed && ms > 1000 * RECOVERY_LIMITS_S.most;
    const advice = isArmed || proxmox === true ? adviseOnRecovery(ms) : null;
    const detail = outlastsWatchdog
      ? `The Proxmox VE watchdog (${watchdog.timeoutS} s) may reset healthy nodes first.`
      : advice;
    const given = [totem.token, totem.consensus, totem.tokenCoefficient].join();
    return { words: seconds(ms), detail, line: place?.line ?? null, ms, given, outlastsWatchdog };
  },
  harm(before, after) {
    // Each node lengthens the token timeout a little (token_coefficient). That alone is no loss.
    if (after.ms <= before.ms || (after.given === before.given && !after.outlastsWatchdog)) return null;
    return {
      message: `A node failure would stall the cluster for ${after.words} instead of ${before.words}.`,
      why:
        (after.outlastsWatchdog ? after.detail : null) ??
        'Writes and failovers wait until a new membership has formed.',
    };
  },
};
