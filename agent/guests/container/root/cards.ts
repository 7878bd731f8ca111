/** Reads what the file of a container asks for each network card, in the form that all network files need. Pure. */
import { isIP } from 'node:net';
import { isInSubnet } from '../../../core/conf/address.ts';
import type { ContainerNetwork } from '../../../core/guests/conf/container-settings.ts';

export type Family = 4 | 6;

export interface StaticAddress {
  readonly family: Family;
  readonly method: 'static';
  readonly address: string;
  readonly prefix: number;
  readonly gateway: string | null;
  /** The gateway lies outside the subnet, as at many hosting providers, so it needs a route of its own. */
  readonly isGatewayOutside: boolean;
}

export type Addressing = StaticAddress | { readonly family: Family; readonly method: 'dhcp' | 'auto' | 'manual' };

export interface Card {
  readonly name: string;
  /** Null leaves this family to the container. */
  readonly v4: Addressing | null;
  readonly v6: Addressing | null;
}

/** Leaves out the cards for which the file asks nothing. `notes`: a sentence for each part that has no effect. */
export function readCards(networks: readonly ContainerNetwork[]): { cards: Card[]; notes: string[] } {
  const notes: string[] = [];
  const cards = networks.map(({ gateway, gateway6, ip, ip6, name, slot }) => {
    const read = (family: Family, text: string | null, router: string | null): Addressing | null => {
      const found = text === null ? null : addressingOf(family, text, router);
      const suffix = family === 4 ? '' : '6';
      if (text !== null && found === null)
        notes.push(`${slot}: ip${suffix}=${text} has no effect: it is not an IPv${family} address with a prefix`);
      if (router !== null && (found?.method !== 'static' || found.gateway === null))
        notes.push(
          `${slot}: gw${suffix}=${router} has no effect: it must be an address, and requires a static ip${suffix}`,
        );
      return found;
    };
    return { name, v4: read(4, ip, gateway), v6: read(6, ip6, gateway6) };
  });
  return { cards: cards.filter(({ v4, v6 }) => v4 !== null || v6 !== null), notes };
}

function addressingOf(family: Family, text: string, router: string | null): Addressing | null {
  if (text === 'dhcp' || text === 'manual' || (text === 'auto' && family === 6)) return { family, method: text };
  const [, address = '', digits] = /^([0-9a-f.:]+)\/([0-9]{1,3})$/i.exec(text) ?? [];
  const prefix = Number(digits);
  if (isIP(address) !== family || prefix > widthOf(family)) return null;
  const gateway = router !== null && isIP(router) === family ? router : null;
  // A link-local address is always on the link (RFC 4861, 5.1).
  const isGatewayOutside =
    gateway !== null && !isInSubnet(gateway, address, prefix) && !isInSubnet(gateway, 'fe80::', 10);
  return { family, method: 'static', address, prefix, gateway, isGatewayOutside };
}

export const widthOf = (family: Family): number => (family === 4 ? 32 : 128);

export const staticsOf = ({ v4, v6 }: Card): StaticAddress[] => [v4, v6].filter((one) => one?.method === 'static');

export const cidrOf = ({ address, prefix }: StaticAddress): string => `${address}/${prefix}`;

/** The arguments of `ip route add` that reach a gateway outside the subnet (ip-route(8)). */
export const routesTo = ({ gateway, isGatewayOutside }: StaticAddress, card: string): string[] =>
  gateway !== null && isGatewayOutside ? [`${gateway} dev ${card}`, `default via ${gateway} dev ${card}`] : [];
