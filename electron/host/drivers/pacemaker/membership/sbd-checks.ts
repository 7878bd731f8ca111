/** Checks a change of the membership against sbd on the members. Pure. */
import { quorumInEffect } from '../../../../../agent/core/conf/quorum-options.ts';
import { model, parse } from '../../../../../agent/core/conf/index.ts';
import { whyNoNewcomer } from '../../../../../agent/core/pacemaker/fencing/newcomer.ts';
import type { Sbd } from '../../../../../agent/core/pacemaker/fencing/sbd.ts';
import type { Check } from '../../../api.ts';

/** The settings of a member on which sbd runs; null when the cluster does not use sbd. */
export const findClusterSbd = (members: readonly (Sbd | null)[]): Sbd | null =>
  members.find((sbd) => sbd?.runs === true) ?? null;

/** Corosync reads auto_tie_breaker only when it starts, so a join or a removal cannot turn it on. */
export function checkTieBreaker(cluster: Sbd | null, after: string, state: 'fail' | 'warn'): Check[] {
  const { nodelist, quorum } = model(parse(after));
  if (cluster === null || cluster.hasDisk || nodelist.length % 2 === 1) return [];
  if (quorum.device !== null || quorumInEffect(model(parse(after))).autoTieBreaker) return [];
  const detail = `The cluster uses sbd without a disk, and would have ${nodelist.length} nodes. If half of them fail or are cut off, the watchdog resets all the others too. Add a QDevice first, or stop the cluster and set auto_tie_breaker: 1 in the quorum section of corosync.conf.`;
  return [{ id: 'tie-breaker', title: 'sbd has a tie breaker', state, detail }];
}

interface SbdJoin {
  readonly cluster: Sbd | null;
  readonly after: string;
  /** stonith-watchdog-timeout in seconds. */
  readonly waitS: number;
  readonly startsPacemaker: boolean;
}

/** For a join without pcs or crmsh, which would copy the settings of sbd to the host. */
export function checkHostSbd(
  name: string,
  sbd: Sbd | null,
  { after, cluster, startsPacemaker, waitS }: SbdJoin,
): Check[] {
  const lacksDisk = startsPacemaker && cluster?.hasDisk === true && (sbd?.isEnabled !== true || !sbd.hasDisk);
  const detail = lacksDisk
    ? `The cluster fences through a shared sbd disk, but ${name} is not set up to use it. Install sbd there with the settings of the other nodes, including SBD_DEVICE, and run "systemctl enable sbd".`
    : whyNoNewcomer({ name, sbd, startsPacemaker }, { keeper: 'administrator', conf: after, waitS });
  return detail === null
    ? []
    : [{ id: 'sbd', title: 'The sbd configuration matches that of the members', state: 'fail', detail }];
}
