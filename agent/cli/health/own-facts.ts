/** The facts of the cluster as a command has them: from the report of one node, where the app has those of all. */
import { collectFacts } from '../../health/cluster/collect.ts';
import type { Facts } from '../../health/cluster/facts.ts';
import type { Node } from '../../node/node.ts';
import { diskVersionOf } from '../../rpc/report.ts';
import type { NodeState } from '../pvecm-context.ts';

/** `underWay`: the open change of the cluster, from a command that may wait for /etc/pve. */
export function ownReport(node: Node, state: NodeState, underWay: string | null = node.onTrial() && ON_TRIAL) {
  const { findings, status, tree, trouble } = state;
  return {
    hostname: node.hostname,
    engine: status,
    fileSystem: tree,
    services: [],
    localConfigVersion: diskVersionOf(node),
    trouble,
    findings,
    underWay,
  };
}

export type OwnReport = ReturnType<typeof ownReport>;

export function ownFacts(node: Node, state: NodeState, underWay?: string | null): Facts {
  const own = {
    nodeId: state.status.localNode,
    isLive: true,
    report: ownReport(node, state, underWay),
    inspection: null,
  };
  return collectFacts({ shown: own, all: [own] });
}

const ON_TRIAL = 'A change of the cluster is on trial. Wait for its end.';
