/** The facts of a cluster that the checks and the consequences of a draft take. */
import { dialectOfEngine } from '../../agent/conf/engines.ts';
import type { ConfFacts } from '../../agent/conf/index.ts';
import type { ClusterView } from '../../electron/host/api.ts';

/** The caller adds `running`, the file that the draft was made from. The last known state of a silent cluster refuses nothing. */
export function knownFactsOf(cluster: ClusterView): Omit<ConfFacts, 'running'> {
  const { adopted, capabilities, engine, engineState, members, quorum, reportedBy, watchdog } = cluster;
  const reporter = members.find(({ hostId }) => hostId !== null && hostId === reportedBy);
  const isKnown = reporter !== undefined && engineState.kind === 'operational';
  return {
    dialect: adopted?.dialect ?? dialectOfEngine(engine),
    hasTree: adopted === null,
    proxmox: capabilities.proxmoxConfRules,
    watchdog,
    ring: isKnown ? { members, quorum, localNode: reporter.nodeId } : undefined,
  };
}
