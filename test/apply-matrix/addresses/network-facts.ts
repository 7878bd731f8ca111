/** The facts of a node's network, and what a change of addresses makes of them. */
import type { AddressChangeRequest } from '../../../electron/host/api.ts';
import { PRIVATE_NETWORKS } from '../../hosts/lab/rack.ts';
import type { Facts, NodeState } from '../node-state.ts';

export const NETWORK_FACTS = String.raw`
ip -o -4 address show scope global | awk '{ all[$2] = all[$2] " " $4 } END { for (nic in all) print "address on " nic "=" substr(all[nic], 2) }'
echo "gateway=$(ip route show default | awk '{ print $3 }' | xargs)"
echo "stored=$(cat /etc/network/interfaces /etc/systemd/network/*.network 2>/dev/null | sed -n 's/^\s*[Aa]ddress[ =]\([0-9.]*\).*/\1/p' | sort | xargs)"
echo "hosts=$(awk '/example.com/ { print $1 }' /etc/hosts | xargs)"
echo "nodelist=$(sed -n 's/^\s*\(ring._addr\): */\1 /p' /etc/corosync/corosync.conf | sort | xargs)"
echo "ballot=$(timeout 5 ls /etc/pve | grep ringmaster-address)"`;

export const sortWords = (text: string): string => text.split(' ').sort().join(' ');

/** The facts of a node after these replacements of addresses. */
function replaceAddresses(facts: Facts, replacements: ReadonlyMap<string, string>): Facts {
  const replace = (value: string): string =>
    value.replaceAll(/\d+(\.\d+){3}/g, (address) => replacements.get(address) ?? address);
  return Object.fromEntries(Object.entries(facts).map(([name, value]) => [name, replace(value)]));
}

export function expectFacts(before: readonly NodeState[], request: AddressChangeRequest, isKept: boolean): Facts[] {
  return before.map(({ facts }, index) => {
    if (!isKept) return facts;
    if (request.kind === 'change') {
      const replacements = new Map(request.nodes.map(({ from, to }) => [from, to.replace(/\/.*/, '')]));
      if (request.gateway !== null) replacements.set(facts['gateway'] ?? '', request.gateway);
      return replaceAddresses(facts, replacements);
    }
    const own = `${PRIVATE_NETWORKS.net20}.${index + 1}`;
    const added = request.nodes.map(({ to }) => `ring1_addr ${to.replace(/\/.*/, '')}`).join(' ');
    return {
      ...facts,
      'address on net20': `${own}/24`,
      stored: `${facts['stored']} ${own}`,
      nodelist: `${facts['nodelist']} ${added}`,
      ...(facts['link 0'] !== undefined && { 'link 1': facts['link 0'], ports: '5405 5406' }),
    };
  });
}
