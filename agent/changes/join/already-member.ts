/** Recognises a repeated `pvecm create` or `pvecm add`, so that scripts can run them again. */
import type { EngineKind } from '../../core/conf/engines.ts';
import { modelOf } from '../../core/conf/read-model.ts';
import { isExampleConf } from '../../node/conf-write.ts';
import type { LinkAddress } from '../../core/changes/join/new-node.ts';
import type { Node } from '../../node/node.ts';

/** The settings that the command asks for. A null, or a link that is left out, accepts any setting. */
export interface WantedMembership {
  readonly clusterName: string | null;
  readonly engine: EngineKind | null;
  readonly addresses: readonly LinkAddress[];
  readonly nodeId: number | null;
  readonly votes: number | null;
}

/**
 * Returns false when this node is in no cluster, and true when it is a member with these settings. Throws a sentence with the
 * difference otherwise, because neither command changes a member.
 */
export function isMemberAsWanted(
  node: Pick<Node, 'engine' | 'files' | 'hostname' | 'leftCluster'>,
  { clusterName, engine, addresses, nodeId, votes }: WantedMembership,
): boolean {
  const text = node.files.readConf();
  // A node that was removed may join again.
  if (text === null || node.leftCluster()?.state === 'removed') return false;
  const conf = modelOf(text);
  if (isExampleConf(conf)) return false;
  const name = conf.totem.clusterName ?? 'without a name';
  if (clusterName !== null && clusterName !== name) {
    throw new Error(`this node is already in the cluster ${name}. A node can be in one cluster only.`);
  }
  const self = conf.nodelist.find((one) => one.name === node.hostname);
  const addressOn = (link: number): string | undefined => self?.addresses.find((one) => one.link === link)?.address;
  const differences = [
    differs('engine', engine, node.engine.choice()),
    differs('node id', nodeId, self?.nodeId),
    differs('number of votes', votes, self?.votes),
    ...addresses.map(({ link, address }) => differs(`address on link ${link}`, address, addressOn(link))),
  ].flatMap((one) => one ?? []);
  if (differences.length === 0) return true;
  throw new Error(
    `this node is already in the cluster ${name}, but with different settings: ${differences.join('; ')}. To change a member's settings, use "pvecm conf apply".`,
  );
}

const differs = (what: string, wanted: string | number | null, is: string | number | null | undefined): string | null =>
  wanted === null || wanted === is ? null : `its ${what} is ${is ?? 'not set'}, not ${wanted}`;
