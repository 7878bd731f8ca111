/** Tells whether a value that was typed in the diagram of a running cluster needs new addresses on the interfaces. Pure. */
import { isPlainIpv4 } from '../../../../agent/core/conf/address.ts';
import { contains } from '../../../../agent/core/changes/addresses/cidr.ts';
import { model, parse } from '../../../../agent/core/conf/index.ts';
import type { Machine } from '../../addresses/address-offers.ts';
import type { AddressSubject } from '../../../shared/stores/dialog-kinds.ts';

const isRunning = (running: string, link: number, nodeId?: number): boolean =>
  model(parse(running)).nodelist.some(
    (node) => (nodeId === undefined || node.nodeId === nodeId) && node.addresses.some((entry) => entry.link === link),
  );

/** Null where an edit of corosync.conf is enough, because the node has that address already or the link is still a draft. */
export function findNodeSubject(
  running: string,
  machine: Machine | undefined,
  link: number,
  typed: string,
): AddressSubject | null {
  const [address = ''] = typed.split('/');
  const nodeId = machine?.node.nodeId ?? null;
  const isMissing = machine?.addresses?.every((own) => own.address !== address) === true;
  return nodeId !== null && isMissing && isPlainIpv4(address) && isRunning(running, link, nodeId)
    ? { kind: 'node', nodeId, link, typed }
    : null;
}

export function findSubnetSubject(
  running: string,
  machines: readonly Machine[],
  link: number,
  typed: string,
): AddressSubject | null {
  const [, address = '', prefix] = /^(.+)\/([12]?\d|3[01])$/.exec(typed) ?? [];
  const isMissing = ({ addresses }: Machine): boolean =>
    addresses?.every((own) => !contains({ address, prefix: Number(prefix) }, own.address)) === true;
  return isPlainIpv4(address) && machines.every(isMissing) && isRunning(running, link)
    ? { kind: 'subnet', link, typed }
    : null;
}
