/** Reads the addresses of a guest from the output of other programs. Pure. */
import * as z from 'zod/mini';

export interface SeenAddress {
  readonly address: string;
  /** The MAC address of its interface, in capitals. */
  readonly mac: string;
}

const ipAddress = z.union([z.ipv4(), z.ipv6()]);
const OF_NO_USE = /^(?:127\.|0\.|169\.254\.|::|fe[89ab].:)/i;

/** A guest may report any text, and the address becomes part of a command that a person copies. */
export const isUsable = (address: string): boolean => ipAddress.safeParse(address).success && !OF_NO_USE.test(address);

const seen = (address: string, mac = ''): SeenAddress[] =>
  isUsable(address) ? [{ address, mac: mac.toUpperCase() }] : [];

/** `virsh domifaddr --full`: a name, which may have spaces, the MAC address, the protocol, and the address with its prefix. */
export const readDomifaddr = (printed: string): SeenAddress[] =>
  [...printed.matchAll(/\s([0-9a-f:]{17})\s+ipv[46]\s+([^\s/]+)/gi)].flatMap(([, mac, address = '']) =>
    seen(address, mac),
  );

const ipInterfaces = z.array(
  z.object({
    address: z.optional(z.string()),
    addr_info: z._default(z.array(z.object({ local: z.optional(z.string()) })), []),
  }),
);

/** `ip --json address`. Throws on other text. */
export const readIpAddress = (printed: string): SeenAddress[] =>
  ipInterfaces
    .parse(JSON.parse(printed))
    .flatMap(({ addr_info: own, address: mac }) => own.flatMap(({ local = '' }) => seen(local, mac)));

const agentInterfaces = z.array(
  z.object({
    'hardware-address': z.optional(z.string()),
    'ip-addresses': z._default(z.array(z.object({ 'ip-address': z.string() })), []),
  }),
);

/** GuestNetworkInterface in qga/qapi-schema.json of QEMU, as `qm guest cmd` prints it. Throws on other text. */
export const readAgentInterfaces = (printed: string): SeenAddress[] =>
  agentInterfaces
    .parse(JSON.parse(printed))
    .flatMap((one) => one['ip-addresses'].flatMap((own) => seen(own['ip-address'], one['hardware-address'])));

/** /proc/net/arp (proc(5)). The flags of an entry without an answer are 0x0. */
export const readArpTable = (text: string): SeenAddress[] =>
  text.split('\n').flatMap((line) => {
    const [address = '', , flags, mac] = line.trim().split(/\s+/);
    return flags === '0x0' ? [] : seen(address, mac);
  });
