/** Warns where the address of a Proxmox VE node's host name changes. A working Corosync does not bring back migration or the consoles. */
import { plainAddress, specialOf } from '../conf/address.ts';
import { listed } from '../conf/named-node.ts';
import { ADOPT_NODE_ADDRESS } from '../conf/repair-advice.ts';
import { ownsAddress } from './host.ts';
import { nodeNames, type Member } from './roster.ts';
import type { Findings, RepairCause } from './plan-types.ts';
import type { Survey } from './survey.ts';

/** `moved`: the causes that name the nodes whose ring address has changed. */
export function checkNodeAddresses(
  { evidence, nameFixes }: Survey,
  members: readonly Member[],
  moved: readonly RepairCause[],
): Findings {
  const hasNewAddress = ({ entry, name, node }: Member): boolean => {
    const fix = nameFixes.find(({ hostname, member }) => hostname === name && member.name === name);
    const address = fix === undefined ? node.resolved.get(name) : fix.found;
    if (address === undefined || specialOf(address) !== null) return false;
    const isOnRing = entry.addresses.some((own) => plainAddress(own.address) === plainAddress(address));
    return !ownsAddress(node, address) || (isOnRing && moved.some(({ nodes }) => nodes.includes(name)));
  };
  const names = evidence.kind === 'proxmox' ? nodeNames(members.filter(hasNewAddress)) : [];
  if (names.length === 0) return {};
  return {
    warnings: [
      `Migration and consoles may still use the old address of ${listed(names)}. Once /etc/hosts is correct and the cluster has quorum, ${ADOPT_NODE_ADDRESS}`,
    ],
  };
}
