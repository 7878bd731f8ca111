/** Decides whether the fencing delays let the other node win, when one of two nodes is isolated and both keep quorum. Pure. */
import { modelOf } from '../conf/read-model.ts';
import { ELECTION_S } from '../conf/watchdogs/failure-timeline.ts';
import type { Facts } from '../health/cluster/facts.ts';
import { findPacemaker } from '../health/cluster/pacemaker.ts';
import { clusterFencingOf } from '../health/observation/fencing.ts';
import { listLevels } from '../health/pacemaker/fencing-levels.ts';
import { err, ok, type Result } from '../result.ts';

/** The race is decided when the power is off, long before the fence agent has switched it on again. */
const POWER_OFF_S = 5;
/** In this time the winner must become the DC and switch the other node off. */
const NEEDED_LEAD_S = ELECTION_S + POWER_OFF_S;

/** The seconds by which the fencing of `winner` begins later than that of `loser`, at least. Both are names in Pacemaker. */
function computeLeadS({ hosts }: Facts, winner: string, loser: string): number {
  const live = hosts.filter(({ isLive }) => isLive);
  const [ofWinner, ofLoser] = [winner, loser].map((target) => clusterFencingOf(live, target));
  if (ofWinner?.manager !== 'pacemaker' || ofLoser?.manager !== 'pacemaker') return 0;
  if (ofWinner.devices.length === 0 || ofLoser.devices.length === 0) return 0;
  // The priorities of the resources are not read, so their delay may protect either node.
  const latestS = Math.max(...ofLoser.devices.map(({ mostDelayS }) => mostDelayS)) + ofLoser.priorityDelayS;
  return Math.min(...ofWinner.devices.map(({ leastDelayS }) => leastDelayS)) - latestS;
}

/** Returns a warning for the plan if the other node wins, and otherwise the refusal. */
export function decideRace(facts: Facts, conf: string, victim: string): Result<string, string> {
  const race = `${victim} would keep quorum too, so either side could fence the other.`;
  const pacemaker = findPacemaker(facts);
  const nodes = (pacemaker?.status.nodes ?? []).filter(({ nodeId }) => nodeId !== null).map(({ name }) => name);
  const loser = nodes.find((name) => pacemaker?.nameOf(name) === victim);
  const winner = nodes.find((name) => name !== loser);
  if (pacemaker === null || nodes.length !== 2 || loser === undefined || winner === undefined)
    return err(`${race} Cut its power instead.`);
  const other = pacemaker.nameOf(winner);
  const leadS = computeLeadS(facts, winner, loser);
  if (computeLeadS(facts, loser, winner) >= NEEDED_LEAD_S)
    return err(`The fencing delay favors ${victim}, so it would fence ${other}. Isolate ${other} instead.`);
  if (leadS < NEEDED_LEAD_S)
    return err(
      `${race} Cut its power instead, or use pcmk_delay_base to make the fencing of ${other} wait at least ${NEEDED_LEAD_S} s longer than any fencing of ${victim}.`,
    );
  if (listLevels(pacemaker.cib?.constraints?.fencingLevels ?? [], loser).length > 0)
    return err(
      `${victim} has fencing levels, which may take longer than the delay that protects ${other}. Cut its power instead.`,
    );
  if (!modelOf(conf).quorum.waitForAll)
    return err(`wait_for_all is off, so ${victim} could fence ${other} after its reboot. Cut its power instead.`);
  return ok(
    `Both nodes keep quorum, and the fencing delay gives ${other} a lead of ${leadS} s. If it cannot fence ${victim} in that time, ${victim} fences ${other} and interrupts its workloads.`,
  );
}
