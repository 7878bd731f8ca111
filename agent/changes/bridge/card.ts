/** A network card as the kernel has it, read from the JSON of ip(8), and what a bridge must take over from it. Pure. */
import * as z from 'zod/mini';

export interface CardAddress {
  /** With its prefix: 192.0.2.1/24. */
  readonly cidr: string;
  /** It comes from DHCP or from a router's advertisement. */
  readonly isDynamic: boolean;
}

export interface CardRoute {
  readonly family: 4 | 6;
  /** A network, or `default`. */
  readonly to: string;
  readonly via: string | null;
  readonly table: string;
  readonly metric: number | null;
  readonly isOnLink: boolean;
  readonly isDynamic: boolean;
}

export interface Card {
  readonly name: string;
  readonly index: number;
  readonly mac: string;
  readonly mtu: number;
  /** `bridge`, `bond`, `vlan` and so on; null for hardware. */
  readonly kind: string | null;
  /** The bridge or bond of which it is a port. */
  readonly master: string | null;
  readonly addresses: readonly CardAddress[];
  readonly routes: readonly CardRoute[];
}

const text = z.optional(z.string());
const flag = z.optional(z.boolean());
const ipAddress = z.object({
  local: z.string(),
  prefixlen: z.number(),
  scope: text,
  dynamic: flag,
  temporary: flag,
  tentative: flag,
  deprecated: flag,
});
const ipLink = z.object({
  ifindex: z.number(),
  ifname: z.string(),
  link_type: text,
  address: text,
  mtu: z.number(),
  master: text,
  linkinfo: z.optional(z.object({ info_kind: text })),
  addr_info: z.array(ipAddress),
});
const ipRoute = z.object({
  type: text,
  dst: z.string(),
  gateway: text,
  dev: text,
  table: text,
  protocol: text,
  metric: z.optional(z.number()),
  flags: z.optional(z.array(z.string())),
});

/** `links`: the output of `ip -j -d address`. `routes`: that of `ip -j route show table all`, for IPv4 and IPv6. */
export function readCards(links: string, routes: Readonly<Record<4 | 6, string>>): Card[] {
  const all = ([4, 6] as const).flatMap((family) =>
    z
      .array(ipRoute)
      .parse(JSON.parse(routes[family] || '[]'))
      // The kernel's own routes follow from the addresses.
      .filter(({ protocol, type }) => type === undefined && protocol !== 'kernel')
      // A route through a gateway can be added only after the route to that gateway.
      .sort((one, other) => Number(one.gateway !== undefined) - Number(other.gateway !== undefined))
      .map((route) => ({ ...route, family })),
  );
  return z
    .array(ipLink)
    .parse(JSON.parse(links))
    .filter((link) => link.link_type === 'ether')
    .map((link) => ({
      name: link.ifname,
      index: link.ifindex,
      mac: link.address ?? '',
      mtu: link.mtu,
      kind: link.linkinfo?.info_kind ?? null,
      master: link.master ?? null,
      addresses: link.addr_info
        // Temporary addresses change by design (RFC 8981), and a tentative one cannot be used yet.
        .filter((one) => one.scope === 'global' && !one.temporary && !one.tentative && !(one.deprecated && one.dynamic))
        .map((one) => ({ cidr: `${one.local}/${one.prefixlen}`, isDynamic: one.dynamic === true })),
      routes: all
        .filter(({ dev }) => dev === link.ifname)
        .map((route) => ({
          family: route.family,
          to: route.dst,
          via: route.gateway ?? null,
          table: route.table ?? 'main',
          metric: route.metric ?? null,
          isOnLink: route.flags?.includes('onlink') === true,
          isDynamic: route.protocol === 'dhcp' || route.protocol === 'ra',
        })),
    }));
}

/** Can it become the port of a new bridge? */
export const isFree = ({ kind, master }: Card): boolean => master === null && kind !== 'bridge' && kind !== 'tun';

export const withoutPrefix = ({ cidr }: CardAddress): string => cidr.replace(/\/\d+$/, '');

const routeWords = ({ family, table, to, via }: CardRoute): string =>
  `the IPv${family} route to ${to}${via === null ? '' : ` via ${via}`}${table === 'main' ? '' : ` in table ${table}`}`;

/** Names all that the card had and `now` lacks. */
export function lostSettings(before: Card, now: Card): string[] {
  const routes = new Set(now.routes.map(routeWords));
  return [
    ...before.addresses
      .filter(({ cidr }) => !now.addresses.some((one) => one.cidr === cidr))
      .map(({ cidr }) => `the address ${cidr}`),
    ...before.routes.map(routeWords).filter((route) => !routes.has(route)),
    ...(now.mtu === before.mtu ? [] : [`the MTU ${before.mtu}`]),
    ...(now.mac === before.mac ? [] : [`the MAC address ${before.mac}`]),
  ];
}
