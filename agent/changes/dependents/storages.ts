/** Says how each change of the cluster affects its storages. */
import { isInSubnet } from '../../core/conf/address.ts';
import { plainAddress, STORAGE_RISK, withPrefixes } from '../../core/conf/index.ts';
import { listed } from '../../core/conf/named-node.ts';
import { readStorages, type Storage } from '../../core/guests/conf/storage-conf.ts';
import type { AddressChange } from '../../core/changes/dependents/change.ts';
import { follows, givenUp, idsOf, unconcernedBy, warns } from './dependent.ts';
import type { Dependent, Facts, Said } from './dependent.ts';

const storagesOf = async ({ text }: Facts): Promise<Storage[]> => readStorages(await text('storage.cfg'));
export const sharedOf = async (facts: Facts): Promise<Storage[]> =>
  (await storagesOf(facts)).filter(({ isShared }) => isShared);

/** The storages whose NFS server has one of these names or addresses. */
const servedBy = async (facts: Facts, places: readonly string[]): Promise<Storage[]> =>
  (await storagesOf(facts)).filter(({ nfs }) => nfs !== null && places.includes(nfs.server));

const limitedTo = async (facts: Facts, name: string): Promise<Storage[]> =>
  (await storagesOf(facts)).filter(({ nodes }) => nodes.includes(name));

async function storagesOfRemoved(name: string, facts: Facts): Promise<Said[]> {
  const addresses = facts.status.members.find((one) => one.name === name)?.addresses.map(({ address }) => address);
  const served = await servedBy(facts, [name, ...(addresses ?? [])]);
  const limited = await limitedTo(facts, name);
  const shared = (await sharedOf(facts)).filter(({ nodes }) => nodes.length === 0 || nodes.includes(name));
  return [
    ...(shared.length === 0
      ? []
      : warns(
          `${name} keeps its access to ${idsOf(shared)}. Two clusters on the same storage can damage each other's guests: revoke that access first.`,
        )),
    ...(served.length === 0 ? [] : warns(`${name} is the NFS server of ${idsOf(served)}. Keep it running.`)),
    // A reinstalled server usually rejoins under the same name.
    ...(limited.length === 0
      ? []
      : follows(
          `${name} remains in the node list of ${idsOf(limited)}, so that a new node with the same name can use the storage.`,
        )),
  ];
}

/** A link that is added gets no warning: as a fallback, any second network is better than none. */
async function linksMovedToStorage(changes: readonly AddressChange[], facts: Facts): Promise<Said[]> {
  const known = withPrefixes((await facts.nodes()).flatMap(({ interfaces = [] }) => interfaces));
  const sharesSubnet = (address: string, server: string): boolean =>
    known.some(
      (own) =>
        plainAddress(own.address) === plainAddress(address) &&
        own.prefix > 0 &&
        isInSubnet(server, address, own.prefix),
    );
  return (await storagesOf(facts)).flatMap(({ id, nfs }) => {
    const moved = changes.find(
      ({ from, to }) =>
        nfs !== null && from !== null && to !== null && sharesSubnet(to, nfs.server) && !sharesSubnet(from, nfs.server),
    );
    return moved === undefined
      ? []
      : warns(
          `Link ${moved.link} would share its subnet with ${nfs?.server}, the NFS server of ${id}. ${STORAGE_RISK}`,
        );
  });
}

export const STORAGES: Dependent = {
  id: 'storages',
  title: 'Storages',
  to: {
    ...unconcernedBy('bridge', 'conf', 'engine', 'key', 'rename-cluster', 'restart', 'upgrade', 'qdevice'),
    join: async ({ names }, facts) => {
      const folders = (await storagesOf(facts)).filter(
        ({ abilities, isShared, nodes }) =>
          abilities.isSharedByHand && isShared && (nodes.length === 0 || names.some((name) => nodes.includes(name))),
      );
      return folders.flatMap(({ id, path }) =>
        warns(`${id} is marked as shared. Mount it at ${path} on ${listed(names)} too, before guests are moved there.`),
      );
    },
    remove: async ({ nodes }, facts) =>
      (await Promise.all(nodes.map(({ name }) => storagesOfRemoved(name, facts)))).flat(),
    dissolve: async (_change, facts) => {
      const shared = await sharedOf(facts);
      return shared.length === 0 ? [] : warns(`Only one of the hosts may continue to use ${idsOf(shared)}.`);
    },
    'leave-alone': async (_change, facts) => {
      const shared = await sharedOf(facts);
      return shared.length === 0
        ? []
        : warns(`This host disables ${idsOf(shared)} and does not start guests stored there.`);
    },
    'rename-node': async ({ from, to }, facts) => {
      const served = await servedBy(facts, [from]);
      const limited = await limitedTo(facts, from);
      return [
        ...(limited.length === 0
          ? []
          : follows(`The node list of ${idsOf(limited)} is updated with the new node name ${to}.`)),
        ...(served.length === 0
          ? []
          : warns(`The NFS server for ${idsOf(served)} is still configured as ${from}: keep that name in DNS.`)),
      ];
    },
    'edit-nodes': async ({ renamed }, facts) => {
      const limited = (await Promise.all(renamed.map(({ from }) => limitedTo(facts, from)))).flat();
      return limited.length === 0 ? [] : warns(`The node list of ${idsOf(limited)} keeps the old name.`);
    },
    addresses: async ({ changes }, facts) => {
      const served = await servedBy(facts, givenUp(changes));
      const mounted = served.flatMap(({ id, nfs }) =>
        warns(`${id} stays mounted from ${nfs?.server}, so do not remove that address from its network interface.`),
      );
      return [...mounted, ...(await linksMovedToStorage(changes, facts))];
    },
  },
};
