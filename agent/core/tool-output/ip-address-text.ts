/** Reads the text of `ip address` and of /etc/network/interfaces, as a report or a post has them. Pure. */

export interface PrintedDevice {
  readonly name: string;
  /** All its lines in one, as `ip -o` prints them. */
  readonly line: string;
  readonly flags: readonly string[];
  readonly master: string | undefined;
  readonly parent: string | undefined;
  /** Only `ip -details` has the kind for certain. Without it, the name and the ports tell. */
  readonly kind: string | undefined;
  /** The lines that begin with "inet". */
  readonly addresses: readonly string[];
}

const KIND = / \\ (bridge|bond|vlan|veth|tun|vxlan|dummy|openvswitch|wireguard|team|vrf|macvlan|ipoib)(?= |$)/;

function guessKind(name: string, parent: string | undefined, text: string): string | undefined {
  if (/^(?:tap|vnet)\d/.test(name)) return 'tun';
  if (/^(?:veth|fwpr|fwln)/.test(name)) return 'veth';
  if (parent !== undefined) return 'vlan';
  if (/^bond\d+$/.test(name)) return 'bond';
  if (text.includes(` master ${name} `)) return 'bridge';
  // The ports of Open vSwitch all have the master ovs-system.
  return /^vmbr\d+$/.test(name) ? (text.includes('ovs-system') ? 'openvswitch' : 'bridge') : undefined;
}

/** `text`: with trimmed lines. Null where it has a gap or a hidden address, because a device or an address would then seem to be missing. */
export function readDevices(text: string): PrintedDevice[] | null {
  const devices = text
    .trim()
    .split(/\n(?=\d+: )/)
    .map((block): PrintedDevice => {
      const line = block.replaceAll('\n', ' \\ ').replace(/\s+/g, ' ');
      const [, name = '', parent, flags = ''] =
        /^\d+: ([^\s:@]+)(?:@(?!if\d+:|NONE:)([^:]+))?\S* <([^>]*)>/.exec(line) ?? [];
      return {
        name,
        line,
        flags: flags.split(','),
        master: / master (\S+)/.exec(line)?.[1],
        parent,
        kind: KIND.exec(line)?.[1] ?? guessKind(name, parent, text),
        addresses: block.match(/^inet6? .*/gm) ?? [],
      };
    });
  const has = (name: string | undefined): boolean => name === undefined || devices.some((own) => own.name === name);
  const isWhole = ({ addresses, line, master, name }: PrintedDevice): boolean =>
    name !== '' &&
    has(master) &&
    line.includes(' link/') &&
    addresses.every((own) => /^inet (?:\d+\.){3}\d+[/ ]|^inet6 /.test(own));
  return devices[0]?.name === 'lo' && devices.length > 1 && devices.every(isWhole) ? devices : null;
}

/** The global addresses of the devices that are up, as `ip -o addr` prints them. */
export const formatAddresses = (devices: readonly PrintedDevice[]): string =>
  devices
    .filter(({ flags }) => flags.includes('UP'))
    .flatMap(({ addresses, name }) =>
      addresses.flatMap((own) => (/ scope global\b/.test(own) ? `0: ${name} ${own} ` : [])),
    )
    .join('\n');

/** The devices as `ip -d -j address` prints them. */
export const formatDevices = (devices: readonly PrintedDevice[]): string =>
  JSON.stringify(
    devices.map(({ addresses, flags, kind, line, master, name, parent }) => {
      const fieldOf = (key: string): string | undefined =>
        new RegExp(`\\\\ ${kind} [^\\\\]*?\\b${key} (\\S+)`).exec(line)?.[1];
      const data = {
        mode: fieldOf('mode'),
        ad_lacp_rate: fieldOf('ad_lacp_rate'),
        active_slave: fieldOf('active_slave'),
      };
      return {
        ifname: name,
        flags,
        link_type: / link\/(\S+)/.exec(line)?.[1],
        master,
        link: parent,
        linkinfo: { info_kind: kind, info_data: { ...data, id: Number(fieldOf('id')) || undefined } },
        addr_info: addresses.map((own) => ({
          local: /^inet6? ([^\s/]+)/.exec(own)?.[1],
          scope: / scope (\S+)/.exec(own)?.[1],
          dynamic: own.includes(' dynamic '),
        })),
      };
    }),
  );

/** A line "FILE DEVICE PORT..." for each bridge, bond and VLAN of an interfaces file. */
export function listStacks(file: string, text: string): string[] {
  let device = '';
  return text.split('\n').flatMap((line) => {
    const [key = '', ...values] = line.replace(/#.*/, '').trim().split(/\s+/);
    if (key === 'iface') device = values[0] ?? '';
    const isStack = /^(?:bridge[-_]ports|(?:bond[-_])?slaves|vlan[-_]raw[-_]device)$/.test(key);
    return isStack ? [file, device, ...values].join(' ') : [];
  });
}
