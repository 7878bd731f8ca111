/** A newer corosync.conf that the nodes of our agent do not use, because it cannot work. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { withoutFullStop } from '../../typography.ts';
import type { HostFacts } from '../cluster/facts.ts';
import { valueOf, type RejectedConf } from '../observation/observation.ts';
import type { Fault } from './fault.ts';

export interface ConfRejection extends RejectedConf {
  /** The names of the nodes that reject this version. */
  readonly nodes: readonly string[];
}

/** The newest rejected corosync.conf. Only the hosts that answer now count. */
export function findRejectedConf(hosts: readonly HostFacts[]): ConfRejection | null {
  const told = hosts.flatMap(({ isLive, name, observation }) => {
    const conf = valueOf(observation.agent)?.rejectedConf;
    return isLive && conf !== undefined ? { name, conf } : [];
  });
  const [newest] = told
    .map(({ conf }) => conf)
    .sort((a, b) => (b.version ?? 0) - (a.version ?? 0) || b.sinceMs - a.sinceMs);
  if (newest === undefined) return null;
  return { ...newest, nodes: told.flatMap(({ conf, name }) => (conf.version === newest.version ? name : [])).sort() };
}

export function describeRejection({ line, nodes, reason, runs, version }: ConfRejection): {
  readonly message: string;
  readonly detail: string;
} {
  const where = line === null ? '' : `, line ${line}`;
  return {
    message: `Version ${version ?? '?'} of corosync.conf cannot be used: ${withoutFullStop(reason)}${where}.`,
    detail: `${listed(nodes)} ${isOrAre(nodes)} running version ${runs ?? '?'}.`,
  };
}

export const CONF_REJECTED: Fault = {
  id: 'conf-rejected',
  check: 'configuration',
  needs: ['agent'],
  severity: 'error',
  impact: 'redundancy',
  during: ['files'],
  // Its fix is a change.
  allowsChanges: true,
  explanation: 'The Ringmaster agent has rejected a newer corosync.conf, and the nodes keep running the previous one.',
  fixSummary:
    'Correct the file under *Configuration*, or restore an earlier version. A file that was written by hand is kept as `/etc/pve/corosync.conf.refused`.',
  find(hosts) {
    const rejection = findRejectedConf(hosts);
    if (rejection === null) return [];
    return {
      ...describeRejection(rejection),
      nodes: rejection.nodes,
      remedy: { text: 'Correct the file, or restore an earlier version.', action: { kind: 'edit-conf' } },
    };
  },
};
