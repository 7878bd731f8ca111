/** The network of one node, as electron/host/node-scripts/address-facts.sh prints it. Pure. */
import { isPlainIpv4 } from '../../conf/address.ts';
import { readStorages, type Storage } from '../../guests/conf/storage-conf.ts';
import { readResources, type Resource } from '../../pacemaker/resource-parameters.ts';
import type { Cidr } from './cidr.ts';
import type { NetworkFile } from './network-file.ts';

export interface NodeAddress extends Cidr {
  readonly device: string;
  /** It comes from DHCP. */
  readonly isDynamic: boolean;
}

interface Nic {
  readonly name: string;
  readonly isUp: boolean;
  /** It has no IPv4 address, belongs to no bridge or bond, and is no port of a guest. */
  readonly isFree: boolean;
  /** `ethernet`, the kernel's DEVTYPE such as `vlan`, `bond` or `bridge`, or `virtual` for other interfaces on top of another. */
  readonly kind: string;
}

export interface Route {
  /** The words that "ip route replace" takes. */
  readonly words: readonly string[];
  readonly device: string | null;
  readonly gateway: string | null;
  /** Null for the route that the kernel makes for an address. */
  readonly source: string | null;
}

export interface Socket {
  readonly isListening: boolean;
  readonly local: { readonly address: string; readonly port: number };
  readonly peer: { readonly address: string; readonly port: number };
  /** Empty for a socket of the kernel, such as that of an NFS mount. */
  readonly program: string;
}

export interface Mention {
  /** An address or a host name. */
  readonly text: string;
  /** The prefix length that follows the address. */
  readonly prefix: number | null;
  readonly path: string;
}

/** A file system whose source is a server. */
interface Mount {
  /** False for an entry of /etc/fstab. */
  readonly isMounted: boolean;
  readonly type: string;
  readonly source: string;
  readonly target: string;
  /** The kernel keeps the address that the server's name had when it was mounted. */
  readonly address: string | null;
}

export interface NodeNetwork {
  readonly nics: readonly Nic[];
  readonly addresses: readonly NodeAddress[];
  readonly routes: readonly Route[];
  /** By interface: its file of systemd-networkd, and the UUID of its NetworkManager profile, which is empty without one. */
  readonly networkdFiles: ReadonlyMap<string, string>;
  readonly managedProfiles: ReadonlyMap<string, string>;
  readonly hasNetplan: boolean;
  /** The files of ifupdown, the main one first. */
  readonly interfaces: readonly NetworkFile[];
  /** Proxmox VE has network changes that are not applied yet. */
  readonly hasStagedChanges: boolean;
  readonly hosts: NetworkFile | null;
  readonly hostname: string;
  /** The node's own address in the SSH connection of the app. */
  readonly loginAddress: string | null;
  /** The address from which the app connects, and the port of the SSH server. */
  readonly loginClient: { readonly address: string; readonly port: number } | null;
  /** `TYPE KEY`, as in known_hosts. */
  readonly hostKeys: readonly string[];
  readonly missingTools: readonly string[];
  readonly hasOpenTrial: boolean;
  /** All addresses of each name that was looked up. Empty for a name that does not resolve. */
  readonly lookups: ReadonlyMap<string, readonly string[]>;
  readonly mentions: readonly Mention[];
  /** What could not be read at all, such as `the CIB`. */
  readonly unsearched: readonly string[];
  /** The files that the search could not open. */
  readonly unreadablePaths: readonly string[];
  readonly storages: readonly Storage[];
  readonly mounts: readonly Mount[];
  readonly resources: readonly Resource[];
  /** The text of datacenter.cfg. */
  readonly datacenter: string;
  readonly runsDlm: boolean;
  /** The version of corosync-qdevice: null unless it runs, and empty if no package has it. */
  readonly qdeviceVersion: string | null;
  readonly sockets: readonly Socket[];
  readonly nameServers: readonly string[];
  readonly hasFirewall: boolean;
  /** Another host responds at the address that this node is to get. */
  readonly isAddressTaken: boolean;
}

const decode = (data: string): string =>
  new TextDecoder('utf-8', { ignoreBOM: true }).decode(Uint8Array.fromBase64(data));

const wordAfter = (words: readonly string[], key: string): string | null =>
  words.includes(key) ? (words[words.indexOf(key) + 1] ?? null) : null;

/** Guests, containers and their firewalls make these. */
const GUEST_PORT = /^(lo$|tap|veth|fw(br|ln|pr)|vnet|docker|virbr|ovs-system|bonding_masters)/;

/** The local address of a socket that listens on all addresses. */
export const ANY_ADDRESS = '0.0.0.0';

function readEndpoint(text = ''): Socket['local'] {
  const [, address = '', port = ''] = /^(?:\[::ffff:)?([\d.]+|\*|\[::)\]?(?:%\S+)?:(\d+)$/.exec(text) ?? [];
  return { address: /^[*[]/.test(address) ? ANY_ADDRESS : address, port: Number(port) };
}

function readMention([word = '', ...path]: readonly string[]): Mention {
  const [text = '', length] = word.split('/');
  return { text, prefix: Number(length) <= 32 ? Number(length) : null, path: path.join(' ') };
}

const readMount = ([table, type = '', source = '', target = '', option]: readonly string[]): Mount => ({
  isMounted: table !== 'fstab',
  type,
  source,
  // getmntent(3) writes a space as \040.
  target: target.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8))),
  address: option?.replace(/.*=/, '') ?? null,
});

/** The first IPv4 address of a name that other hosts can reach. An address stands for itself. */
export const resolveIpv4 = ({ lookups }: NodeNetwork, host: string): string | null =>
  (lookups.get(host) ?? [host]).find((address) => isPlainIpv4(address) && !address.startsWith('127.')) ?? null;

export function readNodeNetwork(output: string): NodeNetwork {
  const lines = output.split('\n').map((line) => line.trimEnd().split(' '));
  const exact = (keyword: string): string[][] => lines.flatMap(([first, ...rest]) => (first === keyword ? [rest] : []));
  const all = (keyword: string): string[][] => exact(keyword).map((words) => words.filter((word) => word !== ''));
  const has = (keyword: string): boolean => exact(keyword).length > 0;
  const pairs = (keyword: string) => new Map(all(keyword).map(([key = '', ...value]) => [key, value.join(' ')]));
  const files = (keyword: string): NetworkFile[] => {
    const found = exact(keyword).map(([data = '', ...path]) => ({ path: path.join(' '), text: decode(data) }));
    return [...new Map(found.map((file) => [file.path, file])).values()];
  };
  const addresses = all('address').flatMap((words): NodeAddress[] => {
    const [address = '', prefix = '32'] = wordAfter(words, 'inet')?.split('/') ?? [];
    return [{ address, prefix: Number(prefix), device: words[1] ?? '', isDynamic: words.includes('dynamic') }];
  });
  const textOf = (keyword: string): string => decode(all(keyword).at(-1)?.[0] ?? '');
  const resources = has('cib') ? readResources(textOf('cib')) : [];
  const [client, , server, sshPort] = all('login')[0]?.map((word) => word.replace(/^::ffff:/, '')) ?? [];
  const kinds = pairs('kind');
  const nics = all('link').map((words): Nic => {
    const name = words[1]?.replace(/[@:].*/, '') ?? '';
    const isUsed = words.includes('master') || addresses.some(({ device }) => device === name);
    const isFree = !isUsed && words.includes('link/ether') && !GUEST_PORT.test(name);
    // A container's interface has the index of its peer after the "@".
    const isVirtual = /@(?!if\d+:)/.test(words[1] ?? '') || /[<,]MASTER[,>]/.test(words[2] ?? '');
    const kind = kinds.get(name) ?? (isVirtual ? 'virtual' : 'ethernet');
    return { name, isUp: /[<,]UP[,>]/.test(words[2] ?? ''), isFree, kind };
  });
  return {
    nics,
    addresses,
    routes: all('route').map((words) => ({
      words: words.filter((word) => !/^(linkdown|dead|offload|rt_offload|trap|rt_trap)$/.test(word)),
      device: wordAfter(words, 'dev'),
      gateway: wordAfter(words, 'via'),
      source: wordAfter(words, 'proto') === 'kernel' && !words.includes('via') ? null : wordAfter(words, 'src'),
    })),
    networkdFiles: pairs('networkd'),
    managedProfiles: pairs('networkmanager'),
    hasNetplan: has('netplan'),
    interfaces: files('interfaces'),
    hasStagedChanges: has('staged'),
    hosts: files('hosts')[0] ?? null,
    hostname: all('hostname')[0]?.[0] ?? '',
    loginAddress: server ?? null,
    loginClient: client === undefined ? null : { address: client, port: Number(sshPort) },
    hostKeys: all('hostkey').flatMap(([type = '', key = '']) =>
      /^[\w@.-]+ [\w+/=]+$/.test(`${type} ${key}`) ? `${type} ${key}` : [],
    ),
    missingTools: all('missing').flat(),
    hasOpenTrial: has('trial'),
    lookups: new Map(all('resolved').map(([name = '', ...found]) => [name, found])),
    mentions: all('file').map(readMention),
    unsearched: [
      ...all('unsearched').map((words) => words.join(' ') || '/etc'),
      ...(resources === null ? ['the CIB'] : []),
    ],
    unreadablePaths: all('unreadable').map((words) => words.join(' ')),
    storages: readStorages(textOf('storage.cfg')),
    mounts: all('mount').map(readMount),
    resources: resources ?? [],
    datacenter: textOf('datacenter.cfg'),
    runsDlm: has('dlm'),
    qdeviceVersion: has('qdevice-client') ? (all('qdevice-client')[0]?.[0] ?? '') : null,
    sockets: all('socket').map(([, state, , , local, peer, users = '']) => ({
      isListening: state === 'LISTEN' || state === 'UNCONN',
      local: readEndpoint(local),
      peer: readEndpoint(state === 'ESTAB' ? peer : ''),
      program: /"([^"]+)/.exec(users)?.[1] ?? '',
    })),
    nameServers: all('nameserver').flat(),
    hasFirewall: has('firewall'),
    isAddressTaken: has('taken'),
  };
}
