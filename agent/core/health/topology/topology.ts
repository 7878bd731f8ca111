/** The facts that the diagram shows beyond membership, from the assessment of a cluster. Pure. */
import { dialectOfEngine } from '../../conf/engines.ts';
import { model, parse } from '../../conf/index.ts';
import { readLinkPolicy, type LinkPolicy } from '../../conf/link-policy.ts';
import { recoverRunningConf } from '../../conf/running-conf.ts';
import type { Assessment } from '../cluster/assess.ts';
import type { Reporter } from '../cluster/identify.ts';
import { runningKeysOf, corosyncMajorOf } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { dialectOf } from '../observation/versions.ts';
import type { NodeCabling } from './cabling.ts';
import { findCabling } from './node-cabling.ts';
import { describeServices, type NodeServices, type RemoteNode } from './services.ts';
import type { StoppedGroup } from '../presenter/stopped-groups.ts';

interface NodeTopology extends NodeServices {
  readonly nodeId: number;
  readonly cabling: NodeCabling | null;
}

export interface Topology {
  /** That of the running configuration; null when it is unknown. */
  readonly policy: LinkPolicy | null;
  /** The links on which knet has counted data; null when no node has. */
  readonly linksInUse: readonly number[] | null;
  /** `Maintenance mode` or `HA disarmed`; null while HA acts, and without HA. */
  readonly pause: string | null;
  /** The resources that should run, and run on no reachable node. */
  readonly stopped: readonly string[];
  /** The HA workloads that are stopped on purpose, or because they depend on such a one. */
  readonly off?: readonly StoppedGroup[];
  readonly nodes: readonly NodeTopology[];
  readonly remoteNodes?: readonly RemoteNode[];
}

/** Recovering a file from its keys is too slow for every second. */
const policies = new WeakMap<object, LinkPolicy>();

function findPolicy({ observation, status }: Reporter): LinkPolicy | null {
  const keys = valueOf(observation.runningConf);
  if (keys !== null) {
    return policies.getOrInsertComputed(keys, () =>
      readLinkPolicy(
        parse(recoverRunningConf(runningKeysOf(observation), [])),
        dialectOf(corosyncMajorOf(observation)),
      ),
    );
  }
  // Our agent reports no running keys. Its file stands for them while the engine runs that version.
  const text = observation.source === 'agent' ? valueOf(observation.diskConf) : null;
  if (text === null) return null;
  const document = parse(text);
  const isRunning = (model(document).totem.configVersion ?? 0) === status.configVersion;
  return isRunning ? readLinkPolicy(document, dialectOfEngine(status.engine)) : null;
}

export function describeTopology(assessment: Assessment): Topology {
  const { nodes, partitions, primary } = assessment;
  const { ofNode, ...services } = describeServices(assessment);
  const inUse = (partitions[0]?.reporters ?? []).flatMap(
    ({ observation }) => valueOf(observation.statistics)?.linksInUse ?? [],
  );
  return {
    policy: findPolicy(primary),
    linksInUse: inUse.length === 0 ? null : [...new Set(inUse)].sort((a, b) => a - b),
    ...services,
    nodes: nodes.map((node) => ({ nodeId: node.nodeId, cabling: findCabling(node, nodes), ...ofNode(node) })),
  };
}
