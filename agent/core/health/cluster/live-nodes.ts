/** The nodes of a cluster under their names in the nodelist, which a renamed host no longer has. Pure. */
import { isProxmox } from '../observation/host-state.ts';
import type { Observation } from '../observation/observation.ts';
import type { Facts } from './facts.ts';
import type { AssessedNode } from './nodes.ts';

export interface LiveNode extends AssessedNode {
  readonly observation: Observation;
}

/** The nodes whose hosts answer now. */
export const listLiveNodes = ({ nodes }: Pick<Facts, 'nodes'>): LiveNode[] =>
  nodes.flatMap((node) => (node.host?.isLive === true ? { ...node, observation: node.host.observation } : []));

export const listProxmoxNodes = (facts: Pick<Facts, 'nodes'>): LiveNode[] =>
  listLiveNodes(facts).filter(({ observation }) => isProxmox(observation));
