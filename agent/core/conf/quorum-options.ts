/** The quorum options that remain when Corosync has disabled those that conflict (votequorum_readconfig in exec/votequorum.c). */
import { quorumSettingsOf } from '../quorum/settings.ts';
import type { CorosyncConf } from './model.ts';

/** auto_tie_breaker is set, and its auto_tie_breaker_node names a node. Corosync checks that before anything else. */
export const hasTieBreaker = ({ quorum }: CorosyncConf): boolean => quorumSettingsOf(new Map(), quorum).autoTieBreaker;

/** Returns the options that predictions must use instead of those in the file. A disabled two_node has still turned on wait_for_all. */
export function quorumInEffect(conf: CorosyncConf): CorosyncConf['quorum'] {
  const { nodelist, quorum } = conf;
  const isOdd = nodelist.reduce((sum, { votes }) => sum + votes, 0) % 2 === 1;
  return {
    ...quorum,
    // The tie-breaker disables two_node even where it is then disabled itself.
    twoNode: quorum.twoNode && !hasTieBreaker(conf),
    autoTieBreaker: hasTieBreaker(conf) && (!isOdd || quorum.waitForAll),
  };
}
