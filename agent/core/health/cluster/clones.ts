/** Finds the hosts that were copied from the disk of a node with our agent. Pure. */
import { shortName } from '../observation/configured-cluster.ts';
import { addressesOf, hasAgent } from '../observation/host-state.ts';
import { hostnameOf, statusOf, valueOf, type Observation } from '../observation/observation.ts';
import type { Facts } from './facts.ts';

interface Clone {
  readonly observation: Observation;
  /** No node has this name. */
  readonly name: string;
  /** The node whose name it still has; null if it was renamed. */
  readonly original: string | null;
  readonly message: string;
  /** It has a cluster address of the node too, so nothing tells which of the two hosts is the copy. */
  readonly isAmbiguous?: boolean;
}

export const listClones = ({ nodes, unlisted }: Pick<Facts, 'nodes' | 'unlisted'>): Clone[] =>
  unlisted.filter(hasAgent).flatMap((observation): Clone | [] => {
    const name = shortName(hostnameOf(observation));
    const { addresses = [], host, nodeId } = nodes.find((node) => node.name === name) ?? {};
    if (nodeId === undefined) {
      const isUnlisted = valueOf(observation.agent)?.findings.some(({ id }) => id === 'not-listed') === true;
      // A node that has lost both its name and its address looks the same, so every node must be accounted for.
      if (!isUnlisted || nodes.some((node) => node.state !== 'member' && node.host?.isLive !== true)) return [];
      const message = `${name} has the files of the cluster but is not one of its nodes, so it is probably a clone.`;
      return { observation, name, original: null, message };
    }
    if (host?.isLive !== true || statusOf(observation)?.localNode !== nodeId) return [];
    const own = addressesOf(host.observation);
    const at = addressesOf(observation).find(({ address }) => !own.some((other) => other.address === address))?.address;
    // One machine may have been added as two hosts.
    if (at === undefined) return [];
    const message = `A second host at ${at} has the name and the cluster files of ${name}, so it is probably a clone.`;
    const isAmbiguous = addresses.some(({ address }) =>
      addressesOf(observation).some((other) => other.address === address),
    );
    return { observation, name: `the clone of ${name}`, original: name, message, isAmbiguous };
  });
