/** Recognizes the hosts that are remote or guest nodes of a Pacemaker cluster. Pure. */
import { familyOf } from '../../conf/address.ts';
import type { RemoteNode } from './services.ts';
import type { Topology } from './topology.ts';

const simplify = (name: string): string => (familyOf(name) === null ? name.toLowerCase().replace(/\..*/, '') : name);

/** `names`: the names and addresses of a host. */
export const findRemoteNode = ({ remoteNodes = [] }: Topology, names: readonly string[]): RemoteNode | undefined =>
  remoteNodes.find((node) => names.some((name) => simplify(name) === simplify(node.name)));

export const describeRemoteKind = ({ container }: RemoteNode): string =>
  container === null ? 'remote node' : 'guest node';
