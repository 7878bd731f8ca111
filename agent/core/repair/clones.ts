/** Finds a second host with the name and the ring address of a node. The ring looks complete while one of the two is in it. */
import { plainAddress } from '../conf/address.ts';
import { valueOf } from '../health/observation/observation.ts';
import type { ClusterEvidence, RepairHost } from './evidence.ts';
import { nameOf, ownsAddress } from './host.ts';
import type { RepairCause } from './plan-types.ts';
import type { Member } from './roster.ts';

const listFixedAddresses = ({ observation }: RepairHost): string =>
  (valueOf(observation.addresses) ?? [])
    .flatMap(({ address, isTransient }) => (isTransient ? [] : plainAddress(address)))
    .sort()
    .join();

const loginOf = (host: RepairHost): string => host.sshArguments.at(-1) ?? nameOf(host);

export const findClones = (members: readonly Member[], { hosts }: ClusterEvidence): RepairCause[] =>
  members.flatMap(({ entry, name, node }) =>
    hosts.flatMap((other): RepairCause | [] => {
      // One machine may have been added as two hosts.
      const isNamesake = nameOf(other) === nameOf(node) && listFixedAddresses(other) !== listFixedAddresses(node);
      const shared = entry.addresses.find(({ address }) => ownsAddress(node, address) && ownsAddress(other, address));
      if (!isNamesake || shared === undefined) return [];
      return {
        kind: 'network',
        nodes: [name],
        title: `The address ${shared.address} of ${name} is in use twice`,
        details: [`The hosts ${loginOf(node)} and ${loginOf(other)} both have this address and the name ${name}.`],
        advice: 'One of them is probably a clone of the other. Shut down the clone.',
      };
    }),
  );
