/** Finds addresses in corosync.conf that their nodes do not have. Such a link fails although the network works. */
import { familyOf } from '../../conf/address.ts';
import { model, parse, plainAddress } from '../../conf/index.ts';
import { valueOf, type Observation } from '../observation/observation.ts';

export interface StrangeAddress {
  readonly nodeId: number;
  readonly name: string;
  readonly link: number;
  readonly address: string;
  /** The addresses that the node has. */
  readonly own: readonly string[];
}

export function strangeAddresses(
  conf: string,
  nodes: readonly { readonly nodeId: number; readonly name: string; readonly observation: Observation }[],
): StrangeAddress[] {
  const { nodelist } = model(parse(conf));
  return nodes.flatMap(({ nodeId, name, observation }) => {
    const own = (valueOf(observation.addresses) ?? []).map(({ address }) => address);
    const has = new Set(own.map(plainAddress));
    const listed = nodelist.find((node) => node.nodeId === nodeId)?.addresses ?? [];
    return listed.flatMap(({ link, address }) =>
      // Skip names, which may have another address on that node, and nodes that reported no address.
      own.length === 0 || familyOf(address) === null || address.startsWith('127.') || has.has(plainAddress(address))
        ? []
        : [{ nodeId, name, link, address, own }],
    );
  });
}
