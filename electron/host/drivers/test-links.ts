/** The network test of an apply, on every type of cluster. */
import { dialectOfEngine } from '../../../agent/core/conf/engines.ts';
import { dependsOnChangedPaths, type LinkChange, type LinkVerdict } from '../../../agent/core/probe/changed-paths.ts';
import { testDemoLinks } from '../../demo/link-test.ts';
import type { ApplyConfRequest } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { testChangedLinks } from '../network/ssh-probe/changed-links.ts';

function describeChange(fleet: Fleet, clusterId: string, running: string, conf: string): LinkChange {
  const { adopted, capabilities, engine, members, quorum } = fleet.cluster(clusterId);
  const reader = { dialect: adopted?.dialect ?? dialectOfEngine(engine), hasTree: capabilities.ackByMajority };
  return { running, conf, reader, ring: { members, quorum, localNode: 0 } };
}

/** Tests the links that `conf` adds or changes. */
export async function testLinks(fleet: Fleet, clusterId: string, running: string, conf: string): Promise<LinkVerdict> {
  const change = describeChange(fleet, clusterId, running, conf);
  const { members, simulated } = fleet.cluster(clusterId);
  if (simulated === true) return testDemoLinks(change);
  const nodes = members.flatMap(({ nodeId, hostId }) =>
    hostId === null ? [] : [{ nodeId, link: fleet.host(hostId) }],
  );
  return testChangedLinks(change, nodes);
}

/** Tests again at the start of an apply, because the network may have changed since the plan. Rejects on a loss of quorum. */
export async function requireWorkingLinks(
  fleet: Fleet,
  clusterId: string,
  running: string,
  { allowQuorumLoss, text }: ApplyConfRequest,
): Promise<void> {
  if (allowQuorumLoss === true || !dependsOnChangedPaths(describeChange(fleet, clusterId, running, text))) return;
  const { quorumLoss, warnings } = await testLinks(fleet, clusterId, running, text);
  if (quorumLoss !== undefined) throw new Error([quorumLoss, ...warnings].join(' '));
}
