/** A check passes only on fresh evidence. Pure. */
import type { Facts } from '../cluster/facts.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import type { CheckId } from '../finding.ts';
import { isProxmox } from '../observation/host-state.ts';
import type { FactName } from '../observation/observation.ts';
import type { Check, CheckResult } from './answers.ts';

/**
 * The facts that can change without a sign, so that they are as old as their last reading. The others are as old as the shell's last
 * look at the signs, which is the time of `clock`. Beside our agent, that shell may stall while the agent still reports the quorum.
 */
const MEASURED: Readonly<Record<CheckId, readonly FactName[]>> = {
  quorum: [],
  configuration: ['clock'],
  workloads: ['clock'],
  recovery: ['clock', 'guestMeans', 'nodeStatus', 'startChecks'],
  management: ['clock', 'nodeStatus', 'peerLogins', 'pcsd'],
  reboot: ['clock', 'hostNames'],
};

/** Only the checks of Proxmox VE use these facts, so their age does not count on other hosts. */
const OF_PROXMOX: readonly FactName[] = ['guestMeans', 'nodeStatus'];

/** Evidence that is younger than this counts as current. */
const CURRENT_MS = 60_000;
/** Evidence expires at this age. The slowest measurement is repeated every four minutes. */
export const EXPIRED_MS = 600_000;

/** Gives each "yes" the time of its oldest evidence, and turns it into "unknown" once that has expired. */
export function withEvidenceAges(results: readonly CheckResult[], facts: Facts): CheckResult[] {
  const live = listLiveNodes(facts);
  const findOldest = (names: readonly FactName[]) =>
    live
      .flatMap(({ name: node, observation }) =>
        names.flatMap((name) => {
          const fact = OF_PROXMOX.includes(name) && !isProxmox(observation) ? undefined : observation[name];
          return fact?.state === 'known' ? { node, atMs: fact.atMs, ageMs: observation.atMs - fact.atMs } : [];
        }),
      )
      .sort((a, b) => b.ageMs - a.ageMs)[0];
  const oldest = new Map(Object.entries(MEASURED).map(([check, names]) => [check, findOldest(names)]));
  return results.map((result) => {
    const evidence = oldest.get(result.check);
    if (result.answer !== 'yes' || evidence === undefined || evidence.ageMs < CURRENT_MS) return result;
    if (evidence.ageMs < EXPIRED_MS) return { ...result, measuredMs: evidence.atMs };
    const message = `The last measurement on ${evidence.node} is more than ${EXPIRED_MS / 60_000} minutes old.`;
    return { ...result, answer: 'unknown', message };
  });
}

/**
 * Replaces unknown answers by those of a health check that passed at `measuredMs`. A command needs this, because it has only its own
 * node's report.
 */
export const withPassedCheckup = (checks: readonly Check[], measuredMs: number): Check[] =>
  checks.map(({ id, results }) => {
    const passed = { check: id, answer: 'yes', message: 'It passed in the last health check.', measuredMs } as const;
    const filled = results.map((result) =>
      result.answer === 'unknown' && result.finding === undefined ? { ...passed, subjects: result.subjects } : result,
    );
    return {
      id,
      answer: filled[0]?.answer ?? 'yes',
      results: filled.length > 0 ? filled : [{ ...passed, subjects: [] }],
    };
  });
