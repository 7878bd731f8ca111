/** Finds the addresses at which another node is tried, and their order. Pure. */
import { model, parse, remembered } from '../../conf/index.ts';
import type { EngineStatus } from '../../engine/engine.ts';

export interface Ways {
  /** The name under which the cluster keeps the node's host key; null where corosync.conf gives it none. */
  readonly name: string | null;
  readonly addresses: readonly string[];
}

interface Listed {
  readonly nodeId: number | null;
  readonly name: string | null;
  readonly addresses: readonly { readonly address: string }[];
}

const nodelistOf = remembered((text): readonly Listed[] => model(parse(text)).nodelist);

const RANK = { up: 0, untested: 1, down: 2 } as const;

/**
 * `node`: its name, or for a node without one its first address or `node ID`. Null when it is no node of the cluster. The file counts
 * beside the engine, which may be down or not have loaded it yet. A link that is down comes last: only the ring's port may be blocked.
 */
export function waysTo(node: string, status: EngineStatus | null, conf: string | null): Ways | null {
  const isIt = ({ addresses, name, nodeId }: Listed): boolean =>
    name === null ? node === `node ${nodeId}` || node === addresses[0]?.address : name === node;
  const found = [...(status?.members ?? []), ...nodelistOf(conf ?? '')].filter(isIt);
  if (found[0] === undefined) return null;
  const rank = (address: string): number =>
    RANK[status?.links.find((link) => link.address === address)?.state ?? 'untested'];
  const addresses = new Set(found.flatMap((one) => one.addresses.map(({ address }) => address)));
  return { name: found[0].name, addresses: [...addresses].sort((one, other) => rank(one) - rank(other)) };
}
