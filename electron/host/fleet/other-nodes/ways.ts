/** The ways on which another node may be reached with the login of the first. Pure. */
import { familyOf } from '../../../../agent/core/conf/address.ts';
import { networkOf, plainAddress, type Machine } from '../../../../agent/core/conf/index.ts';
import type { ClusterMember, HostAddress } from '../../api.ts';
import type { ConfigFile } from '../../ssh/config-file.ts';
import { jumpWords } from '../../ssh/log-in.ts';
import { nameUnsafeForShells, type ResolvedTarget } from '../../ssh/target.ts';
import { configuredHosts, settingsFor } from '../../ssh/user-config.ts';

export interface FirstNode {
  readonly entered: HostAddress;
  readonly resolved: ResolvedTarget;
  /** Its name in the cluster. */
  readonly name: string;
  readonly machine: Machine | undefined;
}

/** The names and addresses by which the cluster knows a node; those outside the ring first, because they are meant for SSH. */
export function placesOf(
  { name, addresses }: Pick<ClusterMember, 'name' | 'addresses'>,
  first: FirstNode,
  known: { readonly machine: Machine | undefined; readonly address: string | undefined },
): string[] {
  const entrance = first.machine?.addresses.find(
    ({ address }) => plainAddress(address) === plainAddress(first.resolved.address),
  );
  const beside = (known.machine?.addresses ?? []).filter(
    ({ address, prefix }) =>
      entrance !== undefined && networkOf(address, prefix) === networkOf(entrance.address, entrance.prefix),
  );
  const ofName = first.machine?.resolved?.find((one) => one.name === name)?.addresses ?? [];
  const all = [
    ...beside.map(({ address }) => address),
    ...(known.address === undefined ? [] : [known.address]),
    ...ofName.filter((address) => !/^127\.|^::1$|^fe80:/.test(address)).slice(0, 2),
    ...addresses.map(({ address }) => address),
  ];
  return [...new Set(all)].filter((address) => address !== '' && nameUnsafeForShells({ address, user: '' }) === null);
}

export interface Ways {
  /** From this computer, as the first node is reached. The preferred one first. */
  readonly direct: readonly HostAddress[];
  readonly throughFirst: readonly HostAddress[];
}

/** A setting of ~/.ssh/config for the other node wins over one that the first node got from there, and not over one that was typed. */
export function waysTo(name: string, places: readonly string[], first: FirstNode, config: ConfigFile): Ways {
  const { entered, resolved } = first;
  const aliases = configuredHosts(config)
    .map(({ address }) => address)
    .filter((alias) => {
      const leadsTo = settingsFor({ address: alias, user: '' }, config).get('hostname')?.[0] ?? alias;
      return alias === name || places.includes(leadsTo);
    });
  // The name of a node is tried only where the first one is reached by its own: pve1.example.org suggests pve2.example.org.
  const isByName = familyOf(entered.address) === null && entered.address.split('.')[0] === first.name;
  const sibling = isByName ? [name + entered.address.slice(first.name.length)] : [];
  const at = (address: string, jump: string | null): HostAddress[] => {
    // The cluster names the address, and known_hosts would take these signs for a pattern that covers other hosts.
    if (/[*?!,]/.test(address)) return [];
    const settings = settingsFor({ address, user: '' }, config);
    const isAlias = aliases.includes(address);
    const hasOwnRoute = settings.has('proxyjump') || settings.has('proxycommand');
    const route = jump ?? (hasOwnRoute ? '' : resolved.jumps.map(jumpWords).join(','));
    const user = settings.has('user') && (isAlias || entered.user === '') ? '' : resolved.user;
    const inherited = settings.has('identityfile') ? null : (resolved.identityFiles?.[0] ?? null);
    const identityFile = isAlias && settings.has('identityfile') ? null : (entered.identityFile ?? inherited);
    // The first node's port may be that of a forwarding, which the other nodes do not have.
    const ports = new Set(settings.has('port') && (isAlias || entered.port === 22) ? [22] : [resolved.port, 22]);
    return [...ports].map((port) => ({
      name: '',
      address,
      port,
      user,
      identityFile,
      ...(route !== '' && { jump: route }),
    }));
  };
  return {
    direct: [...new Set([...aliases, ...sibling, ...places])].flatMap((address) => at(address, null)),
    throughFirst: places.flatMap((address) => at(address, jumpWords(entered))),
  };
}
