/** Finds where a drawn corosync.conf differs from the hosts that are to run it, and corrects the file. */
import { removeLink } from '../edits.ts';
import { protect } from '../encryption.ts';
import { fitTwoNode } from '../fit-quorum.ts';
import { linksOf, model, type ConfNode } from '../model.ts';
import { nameOrId } from '../named-node.ts';
import type { ConfTarget } from '../new-file.ts';
import { nodeSetting, withSetting } from '../setting-edits.ts';
import { parse } from '../syntax.ts';
import { findOwn, isOnNetwork, listFirstAddresses, listSharedNetworks } from './hosts.ts';
import type { BuildHost, SharedNetwork } from './hosts.ts';

export interface Fit {
  /** The corrected file. */
  readonly text: string;
  /** A sentence for each correction. Empty when the file fits. */
  readonly differences: readonly string[];
}

interface Placed {
  readonly index: number;
  readonly node: ConfNode;
  readonly host: BuildHost;
}

const addressOn = ({ node }: Placed, link: number): string | undefined =>
  node.addresses.find((entry) => entry.link === link)?.address;

const findOwnOn = (placed: Placed, link: number) => findOwn(placed.host, addressOn(placed, link) ?? '');

/** A link stays on the network on which it was drawn, if the hosts have that. The other links get the remaining networks in order. */
function assignNetworks(placed: readonly Placed[], links: readonly number[]): Map<number, SharedNetwork> {
  const hosts = placed.map(({ host }) => host);
  const free = new Set(listSharedNetworks(hosts));
  const assigned = new Map<number, SharedNetwork>();
  const assign = (link: number, network: SharedNetwork | undefined): void => {
    if (network === undefined || assigned.has(link)) return;
    assigned.set(link, network);
    free.delete(network);
  };
  const findDrawn = (addresses: readonly string[]): SharedNetwork | undefined =>
    [...free].find((network) => addresses.some((address) => isOnNetwork(address, network)));
  for (const link of links) {
    const own = placed.flatMap((node) => findOwnOn(node, link) ?? []);
    // The nodes of such a link may be in different subnets.
    assign(link, findDrawn(own.map(({ address }) => address)) ?? (own.length === placed.length ? own : undefined));
  }
  for (const link of links) assign(link, findDrawn(placed.flatMap((node) => addressOn(node, link) ?? [])));
  for (const link of links) assign(link, [...free][0]);
  if (assigned.size === 0) assign(links[0] ?? 0, listFirstAddresses(hosts));
  return assigned;
}

/** `hosts`: in the order of the nodelist, with null for a node that has none yet. */
export function fitToHosts(drawn: string, hosts: readonly (BuildHost | null)[], target: ConfTarget): Fit {
  let text = drawn;
  const differences: string[] = [];
  const correct = (corrected: string, difference: string): void => {
    if (corrected === text) return;
    text = corrected;
    differences.push(difference);
  };
  const { nodelist, quorum } = model(parse(drawn));
  const placed = nodelist.flatMap((node, index): Placed | [] => {
    const host = hosts[index] ?? null;
    return host === null ? [] : { index, node, host };
  });
  if (placed.length === 0) return { text, differences };

  for (const { host, index, node } of placed) {
    // Only Pacemaker accepts a name with a domain.
    if ((target === 'pacemaker' ? node.name?.split('.')[0] : node.name) === host.name) continue;
    const renamed = withSetting(text, nodeSetting(index, 'name'), host.name);
    correct(renamed, `The host of node ${nameOrId(node)} is named ${host.name}.`);
  }
  const links = linksOf(drawn);
  const networks = assignNetworks(placed, links);
  for (const [link, network] of [...networks].sort(([a], [b]) => a - b)) {
    if (placed.every((node) => findOwnOn(node, link) !== undefined)) continue;
    for (const [position, node] of placed.entries()) {
      const { address = '' } = network[position] ?? {};
      if (address === '' || isOnNetwork(findOwnOn(node, link)?.address ?? '', network)) continue;
      const written = addressOn(node, link);
      correct(
        withSetting(text, nodeSetting(node.index, `ring${link}_addr`), address),
        `${node.host.name} has ${address} for link ${link}${written === undefined ? '' : `, not ${written}`}.`,
      );
    }
  }
  for (const link of links.filter((drawnLink) => !networks.has(drawnLink))) {
    const removed = removeLink(text, link);
    if (removed.ok) correct(removed.value, `The hosts have no network in common for link ${link}, so it is removed.`);
  }
  correct(protect(text, 'encrypted'), 'A new cluster encrypts its traffic, so encryption is turned on.');
  if (target === 'pacemaker' && nodelist.length === 2 && !quorum.twoNode)
    correct(fitTwoNode(text, true), 'Two Pacemaker nodes without a QDevice need two_node to fail over.');
  return { text, differences };
}
