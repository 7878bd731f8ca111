/** Plans the files of corosync.conf on the way to new addresses. electron/host/node-scripts/address-links.sh walks along them. Pure. */
import { isIpv6, specialOf } from '../../conf/address.ts';
import { changeLink, model, parse, removeLink, setConfigVersion } from '../../conf/index.ts';
import { bundledTransportOf, spareLink, withLink } from '../../conf/link-edits.ts';
import { ipVersionOf } from '../../engine/settings.ts';
import { err, ok, type Result } from '../../result.ts';
import { resolveIpv4 } from './node-network.ts';
import type { KnownCluster, KnownNode, Move } from './plan-moves.ts';
import { withSpare } from './spare-link.ts';

/** Neighbors in the order 1, 2, 3, vote, final share a link that works, and so do 1 and the present file. */
type LinkFiles = Readonly<Record<'1' | '2' | '3' | 'vote' | 'final', string>>;

export interface LinkPlan {
  /** The link that changes or is added. Null when Corosync uses none of the addresses. */
  readonly link: number | null;
  readonly isNewLink: boolean;
  /** The temporary link. Null unless a link changes, and with our agent, which plans its own. */
  readonly spare: number | null;
  readonly files: LinkFiles;
  /** Higher than the versions of all these files. */
  readonly rollbackVersion: number;
}

export const NO_KNET =
  'The addresses of a running cluster can only change with the knet transport. Set it under Configuration first.';
const NO_NAME = 'Every node needs a name in corosync.conf. Add the missing names under Configuration first.';
const NO_SPARE = 'All links are in use, and this change needs a free one. Remove a link first.';

/** The addresses of a link by node id, with names resolved as that node does. */
function resolveLink(conf: string, link: number, nodes: readonly KnownNode[]): Map<number, string> {
  const { nodelist, totem } = model(parse(conf));
  const prefersIpv6 = ipVersionOf(totem).startsWith('ipv6');
  return new Map(
    nodes.map(({ network, nodeId }) => {
      const written = nodelist.find((node) => node.nodeId === nodeId)?.addresses.find((entry) => entry.link === link);
      const host = written?.address ?? '';
      const ipv6 = network.lookups.get(host)?.find((address) => isIpv6(address) && specialOf(address) === null);
      return [nodeId, (prefersIpv6 ? ipv6 : null) ?? resolveIpv4(network, host) ?? host];
    }),
  );
}

/** The links that use an old address. */
export function findLinks(
  conf: string,
  moves: readonly Pick<Move, 'from' | 'node'>[],
  nodes: readonly KnownNode[],
): number[] {
  return [0, 1, 2, 3, 4, 5, 6, 7].filter((link) => {
    const addresses = resolveLink(conf, link, nodes);
    return moves.some(({ from, node }) => addresses.get(node.nodeId) === from?.address);
  });
}

type Chain = Pick<LinkPlan, 'link' | 'spare'> & { readonly texts: readonly [string, string, string, string] };

function planChain({ conf, manager, nodes }: KnownCluster, moves: readonly Move[]): Result<Chain, string> {
  const targets = new Map(moves.map(({ node, to }) => [node.nodeId, to.address]));
  const isAddition = moves.every(({ from }) => from === null);
  const [link, other] = findLinks(conf, moves, nodes);
  if (other !== undefined) return err(`These addresses are on links ${link} and ${other}. Change one link at a time.`);
  if (!isAddition && link === undefined) return ok({ link: null, spare: null, texts: [conf, conf, conf, conf] });
  if (manager !== 'agent' && bundledTransportOf(conf) !== 'knet') return err(NO_KNET);
  // Pacemaker names such a node after its address on link 0, and Corosync refuses a second link for it.
  if (model(parse(conf)).nodelist.some(({ name }) => name === null)) return err(NO_NAME);
  const spare = spareLink(conf);
  if (link === undefined) {
    const added = spare === null ? err(NO_SPARE) : withLink(conf, spare, targets);
    return added.ok ? ok({ link: spare, spare: null, texts: [conf, conf, added.value, added.value] }) : added;
  }
  const present = resolveLink(conf, link, nodes);
  const stray = moves.find(({ from, node }) => present.get(node.nodeId) !== from?.address);
  if (stray !== undefined)
    return err(`${stray.from?.address} is not the address of ${stray.node.name} on link ${link}.`);
  const final = changeLink(conf, link, targets);
  if (!final.ok) return final;
  if (manager === 'agent') return ok({ link, spare: null, texts: [conf, conf, final.value, final.value] });
  if (spare === null) return err(NO_SPARE);
  const addresses = new Map([...present, ...targets]);
  const first = withSpare(conf, spare, addresses, null);
  if (!first.ok) return first;
  const second = removeLink(first.value, link);
  if (!second.ok) return second;
  const third = withSpare(final.value, spare, addresses, null);
  return third.ok ? ok({ link, spare, texts: [first.value, second.value, third.value, final.value] }) : third;
}

export function planLinks(cluster: KnownCluster, moves: readonly Move[]): Result<LinkPlan, string> {
  const { firstVersion } = cluster;
  const chain = planChain(cluster, moves);
  if (!chain.ok) return chain;
  const { link, spare, texts } = chain.value;
  const [first, second, third, final] = texts;
  const files = {
    1: setConfigVersion(first, firstVersion),
    2: setConfigVersion(second, firstVersion + 1),
    3: setConfigVersion(third, firstVersion + 2),
    vote: setConfigVersion(third, firstVersion + 3),
    final: setConfigVersion(final, firstVersion + 4),
  };
  return ok({
    link,
    isNewLink: moves.every(({ from }) => from === null),
    spare,
    files,
    rollbackVersion: firstVersion + 5,
  });
}
