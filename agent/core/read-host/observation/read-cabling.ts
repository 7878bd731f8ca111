/** Reads the network devices of a host from ip(8), sysfs and a running lldpd. Pure. */
import * as z from 'zod/mini';
import { readScript } from '../../../os/read-script.ts';
import { withValues } from '../../shell-word.ts';
import { plainAddress } from '../../conf/address.ts';
import type { Cabling, Device, Neighbor } from '../../health/topology/cabling.ts';

/** The firmware of AWS, Google Cloud and Azure. */
const CLOUD_SIGNS = 'Amazon EC2|Google|7783-7084-3265-9085-8269-3286-77';

/** Changes nothing, and starts no daemon. `host` is a key of the QDevice only (corosync-qdevice(8)). */
export const CABLING_SHELL = withValues(readScript('cabling.sh', import.meta.url), { cloud_signs: CLOUD_SIGNS });

const interfaces = z.array(
  z.looseObject({
    ifname: z._default(z.string(), ''),
    flags: z._default(z.array(z.string()), []),
    link_type: z.optional(z.string()),
    master: z.optional(z.string()),
    link: z.nullish(z.string()),
    linkinfo: z.optional(
      z.looseObject({ info_kind: z.optional(z.string()), info_data: z.optional(z.record(z.string(), z.unknown())) }),
    ),
    addr_info: z._default(
      z.array(
        z.looseObject({
          local: z.optional(z.string()),
          scope: z.optional(z.string()),
          dynamic: z.optional(z.boolean()),
        }),
      ),
      [],
    ),
  }),
);
type Interface = z.infer<typeof interfaces>[number];

const values = z._default(z.array(z.looseObject({ value: z.optional(z.string()), type: z.optional(z.string()) })), []);
const lldp = z.looseObject({
  lldp: z.array(
    z.looseObject({
      interface: z._default(
        z.array(
          z.looseObject({
            name: z.string(),
            chassis: z._default(z.array(z.looseObject({ id: values, name: values })), []),
            port: z._default(z.array(z.looseObject({ id: values, descr: values })), []),
          }),
        ),
        [],
      ),
    }),
  ),
});

const routes = z.array(z.looseObject({ dev: z.string(), gateway: z.optional(z.string()) }));

function parseOrNull<T>(schema: z.ZodMiniType<T>, text: string): T | null {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

/** Null when no lldpd answers. A NIC that hears several chassis is behind a switch that forwards LLDP, so its own is unknown. */
function readNeighbors(text: string): Map<string, Neighbor> | null {
  const heard = parseOrNull(lldp, text)?.lldp.flatMap((entry) => entry.interface);
  if (heard === undefined) return null;
  const all = heard.flatMap(({ chassis: [chassis], name: nic, port: [port] }) => {
    const id = chassis?.id[0]?.value;
    // Many switches identify a port by its MAC address, and have its name in the description.
    const named = port?.id[0]?.type === 'mac' ? (port.descr[0] ?? port.id[0]) : port?.id[0];
    return id === undefined
      ? []
      : { nic, neighbor: { id, name: chassis?.name[0]?.value ?? id, port: named?.value ?? '' } };
  });
  const isAlone = ({ nic, neighbor }: (typeof all)[number]): boolean =>
    all.every((other) => other.nic !== nic || other.neighbor.id === neighbor.id);
  return new Map(all.filter(isAlone).map(({ nic, neighbor }) => [nic, neighbor]));
}

/** These ports of a bridge lead to guests or to their firewall bridges, and not to a switch. */
const isGuestPort = ({ ifname, linkinfo }: Interface): boolean =>
  linkinfo?.info_kind === 'tun' || (linkinfo?.info_kind === 'veth' && /^(veth|fwpr|fwln|vnet)/.test(ifname));

function classify({ link_type: type, linkinfo }: Interface): Device['kind'] {
  const kind = linkinfo?.info_kind;
  if (kind === 'bridge' || kind === 'vlan' || kind === 'bond') return kind;
  // A veth is the NIC of a container, and ipoib that of an InfiniBand port.
  return (kind === undefined && type !== 'loopback') || kind === 'veth' || kind === 'ipoib' ? 'nic' : 'other';
}

/** The kernel nests at most eight devices (MAX_NEST_DEV). */
const MAX_DEPTH = 8;

/** `output`: that of CABLING_SHELL. Throws when ip has printed no list. */
export function readCabling(output: string): Cabling {
  const [listed = '', speedLines = '', lldpText = '', routeText = ''] = output.split(/^#(?:speed|lldp|route)$/m);
  const all = parseOrNull(interfaces, listed);
  if (all === null) throw new Error('"ip -d -j address" printed no list of interfaces');
  const speeds = new Map(
    [...speedLines.matchAll(/([^/\n]+)\/speed:(\d+)$/gm)].map(([, name, mbit]) => [name, Number(mbit)]),
  );
  const neighbors = readNeighbors(lldpText);

  function describe(own: Interface, depth: number): Device {
    const { flags, ifname: name, link, linkinfo } = own;
    const kind = classify(own);
    const data = linkinfo?.info_data ?? {};
    const textOf = (key: string): string | null => (typeof data[key] === 'string' ? data[key] : null);
    const isBelow = (other: Interface): boolean =>
      kind === 'bridge' || kind === 'bond' ? other.master === name && !isGuestPort(other) : other.ifname === link;
    const below = kind === 'nic' || depth >= MAX_DEPTH ? [] : (all ?? []).filter(isBelow);
    const speedMbit = speeds.get(name);
    const neighbor = neighbors?.get(name);
    const mode = textOf('mode') ?? 'unknown';
    const lacpRate = mode === '802.3ad' ? textOf('ad_lacp_rate') : null;
    return {
      name,
      kind,
      hasCarrier: flags.includes('LOWER_UP'),
      ...(!flags.includes('UP') && { isUp: false }),
      ...(kind === 'vlan' && typeof data['id'] === 'number' && { vlanId: data['id'] }),
      ...(kind === 'bond' && { bond: { mode, lacpRate, activeMember: textOf('active_slave') } }),
      ...(kind === 'nic' && speedMbit !== undefined && speedMbit > 0 && { speedMbit }),
      ...(kind === 'nic' && neighbor !== undefined && { neighbor }),
      below: below.map((lower) => describe(lower, depth + 1)),
    };
  }

  // A cloud binds the address to the NIC, and hands it out by DHCP.
  const isInCloud = /^in a cloud$/m.test(speedLines);
  const addresses = all.flatMap(({ addr_info: own, ifname: device, linkinfo }) =>
    own.flatMap(({ dynamic = false, local, scope }) =>
      local === undefined || scope !== 'global'
        ? []
        : {
            address: plainAddress(local),
            device,
            isDynamic: dynamic && !(isInCloud && linkinfo?.info_kind === undefined),
          },
    ),
  );
  const [route] = parseOrNull(routes, routeText) ?? [];
  const used = new Set([...addresses.map(({ device }) => device), route?.dev]);
  return {
    addresses,
    devices: all.filter(({ ifname }) => used.has(ifname)).map((own) => describe(own, 1)),
    hasLldp: neighbors !== null,
    qdeviceRoute: route === undefined ? null : { device: route.dev, gateway: route.gateway ?? null },
  };
}
