/** Finds the node that a person names, and offers the name that was meant. Pure. */
import { err, ok, type Result } from '../result.ts';

interface NamedNode {
  readonly nodeId: number | null;
  readonly name: string | null;
  readonly addresses: readonly { readonly address: string }[];
}

/** `wanted`: the node's name or its id. A name of digits wins over the id of another node. */
export function nodeNamed<T extends NamedNode>(nodes: readonly T[], wanted: string): Result<T, string> {
  const found = nodes.find(({ name }) => name === wanted) ?? nodes.find(({ nodeId }) => String(nodeId) === wanted);
  if (found !== undefined) return ok(found);
  const atAddress = nodes.find(({ addresses }) => addresses.some(({ address }) => address === wanted));
  const names = nodes.map(nameOrId);
  const offer = atAddress === undefined ? offerOf(names, wanted) : `Did you mean ${nameOrId(atAddress)}?`;
  return err(`no node of the cluster is named ${wanted}. ${offer}`);
}

/** A word that `nodeNamed` finds the node by. */
export const nameOrId = ({ name, nodeId }: Pick<NamedNode, 'name' | 'nodeId'>): string => name ?? String(nodeId);

/** Proxmox VE takes `ring0_addr` for the name of an entry without one (parse_conf in PVE/Corosync.pm). */
export const proxmoxName = (node: {
  readonly name: string | null;
  readonly addresses: readonly { readonly link: number; readonly address: string }[];
}): string | null => node.name ?? node.addresses.find(({ link }) => link === 0)?.address ?? null;

/** A sentence that offers the name which `wanted` matches without regard to case or domain, or else lists all names. */
export function offerOf(names: readonly string[], wanted: string): string {
  const [host = ''] = wanted.split('.');
  const meant = names.filter((name) => plain(name) === plain(wanted) || plain(name) === plain(host));
  const [only] = meant;
  return only !== undefined && meant.length === 1 ? `Did you mean ${only}?` : `The nodes are ${names.join(', ')}`;
}

/** PVE2, pve-2 and "pve2 " are pve2. */
const plain = (name: string): string => name.toLowerCase().replaceAll(/[^a-z0-9]/g, '');

/** "pve1, pve2 and pve3" */
export const listed = (names: readonly string[], conjunction: 'and' | 'or' = 'and'): string =>
  // The first use of Intl takes 10 ms, and most commands would have no other.
  names.length < 2 ? names.join() : `${names.slice(0, -1).join(', ')} ${conjunction} ${names.at(-1)}`;

export const listNames = (nodes: readonly { readonly name: string }[]): string => listed(nodes.map(({ name }) => name));
