/** Names the checks that a health check could not make, because a fact of a node is unreadable. Pure. */
import { usesBundledEngine } from '../observation/host-state.ts';
import { NOT_COLLECTED, valueOf, type FactName, type Observation } from '../observation/observation.ts';

export interface Unchecked {
  /** The subject of the check: `disks`. */
  readonly check: string;
  readonly node: string;
  /** A clause. */
  readonly reason: string;
}

const PINGS = 'large packets';

export const UNCHECKED_SUBJECTS: Readonly<Partial<Record<FactName, string>>> = {
  diskConf: 'corosync.conf',
  keyDigest: 'the key',
  runningConf: "Corosync's runtime settings and its record of scheduling pauses",
  lookups: 'names',
  interfaces: 'MTU and shared NICs',
  pings: PINGS,
  disks: 'free space',
  diskWait: 'disk speed',
  programs: 'versions',
  pendingCorosync: 'pending updates of Corosync',
  vmSupport: 'machine types, processors and firmware',
  cephFlags: 'Ceph flags',
  treeSettings: 'the files in /etc/pve',
  treeFiles: 'errors in files in /etc/pve',
  backups: 'backups',
  failedReplication: 'replication',
  clockOffset: 'the clock',
  processes: 'fencing',
  pacemaker: 'fencing',
  cib: 'fencing',
};

export function listUnchecked(node: string, observation: Observation): Unchecked[] {
  const { engine, pings, runningConf, statistics } = observation;
  const reasons = new Map<string, string>();
  for (const [name, check] of Object.entries(UNCHECKED_SUBJECTS)) {
    const fact = observation[name as FactName];
    // The others are not collected where they do not apply.
    const isNeeded = name === 'diskConf' || name === 'keyDigest';
    if (fact?.state === 'unreadable' && (isNeeded || fact.reason !== NOT_COLLECTED)) reasons.set(check, fact.reason);
  }
  if (engine.state === 'unreadable') reasons.set('links and votes', 'its cluster engine has not reported its status');
  if (!usesBundledEngine(observation) && runningConf.state !== 'unreadable' && !valueOf(statistics)?.ring)
    reasons.set(
      'pauses',
      runningConf.state === 'absent'
        ? 'Corosync is not running'
        : 'this Corosync version does not record scheduling pauses',
    );
  const unanswered = (valueOf(pings) ?? []).flatMap(({ address, passes }) => (passes === 'none' ? address : []));
  if (unanswered.length > 0) reasons.set(PINGS, `pings to ${unanswered.join(', ')} returned no result`);
  return [...reasons].map(([check, reason]) => ({ check, node, reason }));
}
