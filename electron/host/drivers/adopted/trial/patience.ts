/** How long a trial's rollback timer lets a ring be without a node or without quorum. Pure. */
import { effectiveTimers, parse } from '../../../../../agent/conf/index.ts';

/** For the restart of a service on a busy machine, in seconds. */
const RESTART_S = 12;

/**
 * In seconds. Corosync forms a ring within one token timeout (2.7 s of 3.7 with three nodes, 7.5 of 7.6 with nine,
 * measured). With the rollback, another restart and another ring, a cluster of nine is whole within 35 s: Proxmox VE
 * resets a node 60 s after it lost quorum.
 */
export const patienceS = (before: string, after: string): number =>
  Math.ceil(Math.max(...[before, after].map((text) => effectiveTimers(parse(text)).token)) / 1000) + RESTART_S;
