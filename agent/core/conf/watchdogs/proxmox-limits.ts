/** The time limits that the HA watchdog of Proxmox VE sets for Corosync's timeouts and for a rollback. Pure. */
import { effectiveTimers } from '../defaults.ts';
import { setValue } from '../edits.ts';
import type { ArmedWatchdog } from '../facts.ts';
import { model } from '../model.ts';
import { parse } from '../syntax.ts';
import type { ConfStep } from './quorum-risk.ts';
import { refused, SAFE, type FencingRisk } from './self-fencing.ts';
import { fencingTimes } from './times.ts';

/** CLIENT_WATCHDOG_TIMEOUT in watchdog-mux.c. */
export const PROXMOX_WATCHDOG: ArmedWatchdog = { by: 'Proxmox VE', timeoutS: 60 };

/** For token + consensus. Above them the Proxmox VE guide suggests, recommends and strongly recommends a lower value. */
export const RECOVERY_LIMITS_S = { suggested: 30, recommended: 40, most: 45 } as const;

/** The token_coefficient that pvecm 9.1.6 writes for a new cluster. */
export const LOW_COEFFICIENT = 125;

/** The advice for this recovery time; null when it is short enough. */
export function adviseOnRecovery(ms: number): string | null {
  const { most, recommended, suggested } = RECOVERY_LIMITS_S;
  if (ms > most * 1000) return `With HA, Proxmox strongly recommends at most ${most} s.`;
  if (ms > recommended * 1000) return `With HA, Proxmox recommends at most ${recommended} s.`;
  return ms > suggested * 1000 ? `With HA, Proxmox suggests at most ${suggested} s.` : null;
}

const recoveryMs = (conf: string): number => {
  const { consensus, token } = effectiveTimers(parse(conf));
  return token + consensus;
};

/** Each node lengthens the token timeout a little (token_coefficient). That is worth a warning, and no reason to keep it out. */
function isJoin({ after, before }: Pick<ConfStep, 'after' | 'before'>): boolean {
  const old = model(parse(before));
  const next = model(parse(after));
  const timers = ({ totem }: typeof old): string => [totem.token, totem.consensus, totem.tokenCoefficient].join();
  return next.nodelist.length > old.nodelist.length && timers(old) === timers(next);
}

/** Checks the new timeouts while HA is in use. HA is armed again after a change, so disarming it does not help. */
export function checkProxmoxTimeouts(step: Pick<ConfStep, 'after' | 'before'>): FencingRisk {
  const ms = recoveryMs(step.after);
  const advice = adviseOnRecovery(ms);
  if (advice === null || ms <= recoveryMs(step.before)) return SAFE;
  const lowered = recoveryMs(setValue(step.after, 'totem', 'token_coefficient', String(LOW_COEFFICIENT)));
  const helps = lowered < ms && lowered <= RECOVERY_LIMITS_S.most * 1000;
  const keys = model(parse(step.after)).totem.consensus ? 'token and consensus' : 'token';
  const slow = `After a node failure, the cluster would stall for ${Math.ceil(ms / 1000)} s (token plus consensus), and HA fences healthy nodes after 60 s.`;
  const remedy = `${advice} Lower ${keys}${helps ? `, or set token_coefficient to ${LOW_COEFFICIENT}` : ''}.`;
  const isRefused = ms > RECOVERY_LIMITS_S.most * 1000 && !isJoin(step);
  return isRefused ? refused(slow, remedy) : { refusal: null, warnings: [`${slow} ${remedy}`] };
}

/** The fixed parts of a rollback, in seconds. `npm run bench -- apply` measures their sum. */
const ROLLBACK_S = {
  /** The LRM feeds the watchdog once in each round (work in src/PVE/HA/LRM.pm). */
  sinceLastFeed: 10,
  /** The rollback timer reads the membership every second, and counts whole seconds. */
  polling: 2,
  /** `skew` in restore.sh. */
  beforeReload: 3,
  /** pmxcfs synchronizes after the new membership. */
  fileSystem: 2,
  /** An LRM that has lost its lock sleeps this long between attempts. */
  nextAttempt: 5,
};

/** For a busy node. */
const MARGIN_S = 5;

/**
 * The longest time for which the watchdog is not fed when a reload breaks the ring. Corosync notices that after token + consensus,
 * the rollback timer waits `graceS`, and the old ring forms again within one token timeout.
 */
function worstRollbackS(confs: readonly string[], graceS: number): number {
  const ringS = confs.map((conf) => fencingTimes({ conf }).ringS + effectiveTimers(parse(conf)).token / 1000);
  return Object.values(ROLLBACK_S).reduce((sum, seconds) => sum + seconds, Math.ceil(Math.max(...ringS)) + graceS);
}

/** Why a change that can cut the ring is refused while HA stays armed; null when its rollback ends before the watchdog fires. */
export function whyRollbackTooLate(confs: readonly string[], graceS: number): string | null {
  const worstS = worstRollbackS(confs, graceS);
  return worstS + MARGIN_S <= PROXMOX_WATCHDOG.timeoutS
    ? null
    : `If this change broke cluster communication, the rollback could take ${worstS} s. HA fences a node after 60 s, which leaves no safe margin.`;
}
