/** The interfaces of a simulated server, as its tools print them. Pure. */
import type { SimulatedCluster } from './cluster.ts';
import type { Server } from './servers.ts';

/** By network. A new link can use the address on eno4, or give eno5 its first one. */
export const INTERFACES = ['eno3', 'vmbr0', 'eno4', 'eno5'];
/** The switch and the network of each NIC. The first two form the bond. */
const NICS = [
  { name: 'eno1', chassis: 'switch-a', network: 1 },
  { name: 'eno2', chassis: 'switch-b', network: 1 },
  { name: 'eno3', chassis: 'switch-b', network: 0 },
  { name: 'eno4', chassis: 'switch-a', network: 2 },
  { name: 'eno5', chassis: 'switch-a', network: 3 },
];

/** The output of `ip -d -j address` and `lldpcli -f json0`. */
export function formatCabling({ addresses, cutLinks, machine }: Server): string {
  const describe = (ifname: string, network: number, more: object) => ({
    ifname,
    flags: cutLinks.includes(network) ? ['UP'] : ['UP', 'LOWER_UP'],
    addr_info:
      INTERFACES[network] === ifname && network < addresses.length
        ? [{ local: addresses[network], scope: 'global' }]
        : [],
    ...more,
  });
  const devices = [
    ...NICS.map(({ name, network }) => describe(name, network, network === 1 ? { master: 'bond0' } : {})),
    describe('bond0', 1, {
      master: 'vmbr0',
      linkinfo: { info_kind: 'bond', info_data: { mode: 'active-backup', active_slave: 'eno1' } },
    }),
    describe('vmbr0', 1, { linkinfo: { info_kind: 'bridge' } }),
  ];
  const neighbors = NICS.filter(({ network }) => !cutLinks.includes(network)).map(({ chassis, name, network }) => ({
    name,
    chassis: [{ id: [{ value: chassis }], name: [{ value: chassis }] }],
    port: [{ id: [{ value: `Eth${[2, 1, 3, 4][network]}/${machine.slice(3)}` }] }],
  }));
  const speeds = NICS.map(({ name, network }) => `/sys/class/net/${name}/speed:${network === 1 ? 10_000 : 1000}\n`);
  return `${JSON.stringify(devices)}\n#speed\n${speeds.join('')}#lldp\n${JSON.stringify({ lldp: [{ interface: neighbors }] })}\n#route\n`;
}

/** The output of `ip -o link show`. */
export function formatNics({ cutLinks }: Server): string {
  const devices = [
    ...NICS.map(({ name, network }) => ({ network, name, master: network === 1 ? 'master bond0' : '' })),
    { network: 1, name: 'bond0', master: 'master vmbr0' },
    { network: 1, name: 'vmbr0', master: '' },
  ];
  return devices
    .map(({ master, name, network }, index) => {
      const carrier = cutLinks.includes(network) ? 'NO-CARRIER' : 'LOWER_UP';
      return `${index + 2}: ${name}: <UP,${carrier}> mtu 1500 ${master} link/ether\n`;
    })
    .join('');
}

const formatCidr = ({ addresses, prefixes }: Server, network: number): string =>
  `${addresses[network]}/${prefixes[network]}`;

/** The output of `ip -o address`. */
export const formatAddresses = (server: Server): string =>
  INTERFACES.slice(0, server.addresses.length)
    .map(
      (device, network) => `${network + 2}: ${device}    inet ${formatCidr(server, network)} scope global ${device}\n`,
    )
    .join('');

export const formatHosts = ({ servers }: SimulatedCluster): string =>
  servers.map(({ addresses, name }) => `${addresses[1]} ${name}\n`).join('');

/** The output of print_network and print_setup in electron/host/node-scripts/address-facts.sh. */
export function formatAddressFacts(cluster: SimulatedCluster, server: Server): string {
  const { addresses, name } = server;
  const stanzas = INTERFACES.map((device, network) =>
    network < addresses.length
      ? `auto ${device}\niface ${device} inet static\n\taddress ${formatCidr(server, network)}\n${network === 1 ? '\tbridge-ports bond0\n' : ''}`
      : `iface ${device} inet manual\n`,
  );
  return `${formatNics(server).replace(/^(?=.)/gm, 'link ')}${formatAddresses(server).replace(/^(?=.)/gm, 'address ')}
interfaces ${btoa(stanzas.join('\n'))} /etc/network/interfaces
hosts ${btoa(formatHosts(cluster))} /etc/hosts
hostname ${name}
resolved ${name} ${addresses[1]}
`;
}
