/**
 * Writes the files of a bridge for a person to check and install. They are made from the card's own files, so that nothing in those is lost.
 * Without such files they are made from what the card has now. Pure.
 */
import { configures } from '../../../core/changes/addresses/interfaces-syntax.ts';
import { quote } from '../../../core/shell-word.ts';
import type { Card, CardRoute } from '../card.ts';
import { bridgeOptions, ifupdownByHand, INTERFACES } from './ifupdown.ts';
import { howToApply, netplanByHand } from './netplan.ts';
import { linesOf, textOf, type NetworkFile } from '../../../core/changes/addresses/network-file.ts';
import { iaidLines, NETWORKD_FOLDER, networkdByHand, networkdFiles } from './networkd.ts';

export type NetworkProgram = 'ifupdown' | 'systemd-networkd' | 'netplan' | 'NetworkManager';

/** The present configuration of a card, beside what the kernel knows. */
export interface CardSource {
  readonly program: NetworkProgram;
  /** The files of that program in which the card may be. */
  readonly files: readonly NetworkFile[];
  /** The name of the card in netplan's files, or the UUID of its profile in NetworkManager. */
  readonly id: string | null;
  readonly isIfupdown2: boolean;
  /** That of its lease from systemd-networkd. */
  readonly iaid: number | null;
  /** The resolver's name servers and search domains. */
  readonly servers: readonly string[];
  readonly domains: readonly string[];
}

interface Family {
  readonly family: 4 | 6;
  readonly isDynamic: boolean;
  readonly addresses: readonly string[];
  readonly routes: readonly CardRoute[];
}

function familyOf(card: Card, family: 4 | 6): Family {
  const own = card.addresses.filter(({ cidr }) => cidr.includes(':') === (family === 6));
  const addresses = own.filter(({ isDynamic }) => !isDynamic).map(({ cidr }) => cidr);
  // dhclient does not mark its routes.
  const routes = addresses.length === 0 ? [] : card.routes.filter((one) => one.family === family && !one.isDynamic);
  return { family, isDynamic: own.some(({ isDynamic }) => isDynamic), addresses, routes };
}

const networkOf = ({ family, to }: CardRoute): string => (to !== 'default' ? to : family === 4 ? '0.0.0.0/0' : '::/0');
const when = (condition: boolean, ...lines: string[]): string[] => (condition ? lines : []);

/** The arguments of ip(8) that add this route. */
export const routeCommand = (route: CardRoute, device: string): string[] => [
  `-${route.family}`,
  'route',
  'add',
  route.to,
  ...when(route.via !== null, 'via', `${route.via}`),
  'dev',
  device,
  ...when(route.metric !== null, 'metric', `${route.metric}`),
  ...when(route.table !== 'main', 'table', route.table),
  ...when(route.isOnLink, 'onlink'),
];

type Writer = (card: Card, bridge: string, families: readonly [Family, Family], source: CardSource) => NetworkFile[];

const NO_FILE = 'No configuration file was found for the interface, so this is based on its current settings.';
const isMade = ({ kind }: Card): boolean => kind === 'bond' || kind === 'vlan';
const keepLink = (card: Card): string[] =>
  when(
    isMade(card),
    `# Keep the options of the ${card.kind} ${card.name} as they are: only its addresses and routes move.`,
  );

const ifupdown: Writer = (card, bridge, families, { domains, servers }) => {
  const stanzas = families.flatMap(({ addresses, family, isDynamic, routes }) => {
    const head = `iface ${bridge} ${family === 4 ? 'inet' : 'inet6'}`;
    return [
      ...(isDynamic ? [[`${head} ${family === 4 ? 'dhcp' : 'auto'}`]] : []),
      ...addresses.map((address, index) => [
        `${head} static`,
        `    address ${address}`,
        ...(index === 0 ? routes : []).map((route) => `    up ip ${routeCommand(route, bridge).join(' ')}`),
      ]),
    ];
  });
  const [first = [`iface ${bridge} inet manual`], ...others] = stanzas;
  const lines = [
    `# ${NO_FILE} Add these stanzas. They need the package bridge-utils.`,
    ...keepLink(card),
    `iface ${card.name} inet manual`,
    '',
    `auto ${bridge}`,
    ...first,
    ...bridgeOptions(card),
    ...when(servers.length > 0, `    dns-nameservers ${servers.join(' ')}`),
    ...when(domains.length > 0, `    dns-search ${domains.join(' ')}`),
    ...others.flatMap((stanza) => ['', ...stanza]),
  ];
  return [{ path: INTERFACES, text: textOf(lines) }];
};

const networkd: Writer = (card, bridge, families, { domains, iaid, servers }) => {
  const settings = [
    `# ${NO_FILE}`,
    '[Network]',
    ...servers.map((server) => `DNS=${server}`),
    ...when(domains.length > 0, `Domains=${domains.join(' ')}`),
    ...when(families[0].isDynamic, 'DHCP=ipv4'),
    ...families.flatMap(({ addresses }) => addresses.map((address) => `Address=${address}`)),
    ...families
      .flatMap(({ routes }) => routes)
      .flatMap((route) => [
        '',
        '[Route]',
        `Destination=${networkOf(route)}`,
        ...when(route.via !== null, `Gateway=${route.via}`),
        ...when(route.isOnLink, 'GatewayOnLink=yes'),
        ...when(route.metric !== null, `Metric=${route.metric}`),
        ...when(route.table !== 'main', `Table=${route.table}`),
      ]),
    ...iaidLines(iaid),
  ];
  return networkdFiles(card, bridge, settings, { prefix: '00-' });
};

const netplan: Writer = (card, bridge, families, { domains, id, servers }) => {
  const { mac, mtu } = card;
  const name = id ?? card.name;
  const addresses = families.flatMap((one) => one.addresses);
  const routes = families.flatMap((one) => one.routes);
  const lines = [
    `# ${NO_FILE} Remove the addresses, routes and DHCP of ${name} from the other files.`,
    ...keepLink(card),
    `# ${howToApply(card.kind !== 'bond')}`,
    'network:',
    '  version: 2',
    ...when(!isMade(card), '  ethernets:', `    ${JSON.stringify(name)}:`, `      mtu: ${mtu}`),
    '  bridges:',
    `    ${JSON.stringify(bridge)}:`,
    `      interfaces: ${JSON.stringify([name])}`,
    `      macaddress: "${mac}"`,
    `      mtu: ${mtu}`,
    ...when(servers.length + domains.length > 0, '      nameservers:'),
    ...when(servers.length > 0, `        addresses: ${JSON.stringify(servers)}`),
    ...when(domains.length > 0, `        search: ${JSON.stringify(domains)}`),
    ...when(families[0].isDynamic, '      dhcp4: true'),
    ...when(addresses.length > 0, `      addresses: ${JSON.stringify(addresses)}`),
    ...when(routes.length > 0, '      routes:'),
    ...routes.flatMap((route) => [
      `        - to: "${networkOf(route)}"`,
      route.via === null ? '          scope: link' : `          via: "${route.via}"`,
      ...when(route.isOnLink, '          on-link: true'),
      ...when(route.metric !== null, `          metric: ${route.metric}`),
      ...when(route.table !== 'main', `          table: ${route.table}`),
    ]),
  ];
  return [{ path: `/etc/netplan/90-${bridge}.yaml`, text: textOf(lines) }];
};

/** The sections of a profile, each with its heading. The format is that of nm-settings-keyfile(5). */
const sectionsOf = (file: NetworkFile): string[] =>
  textOf(linesOf(file))
    .split(/^(?=\[)/m)
    .map((section) => section.trimEnd());
const OF_ADDRESSES = /^\[(ipv[46]|proxy|hostname)\]/;
/** These keys of [connection] belong to the interface with the addresses. */
const CONNECTION_KEYS = /^(zone|mdns|llmnr|dns-over-tls|metered|stable-id|secondaries)=.*$/gm;

const addressSections = (families: readonly Family[], { domains, servers }: CardSource): string[] =>
  families.map(({ addresses, family, isDynamic, routes }) => {
    const isOn = isDynamic || addresses.length > 0;
    const own = servers.filter((server) => server.includes(':') === (family === 6));
    return [
      `[ipv${family}]`,
      `method=${isDynamic ? 'auto' : isOn ? 'manual' : family === 6 ? 'link-local' : 'disabled'}`,
      ...addresses.map((address, index) => `address${index + 1}=${address}`),
      ...when(isOn && own.length > 0, `dns=${own.join(';')};`),
      ...when(isOn && domains.length > 0, `dns-search=${domains.join(';')};`),
      ...routes.flatMap((route, index) => {
        const options = [
          ...when(route.isOnLink, 'onlink=true'),
          ...when(route.table !== 'main', `table=${route.table}`),
        ];
        const via = route.via ?? (family === 4 ? '0.0.0.0' : '::');
        return [
          `route${index + 1}=${[networkOf(route), via, ...when(route.metric !== null, `${route.metric}`)].join()}`,
          ...when(options.length > 0, `route${index + 1}_options=${options.join()}`),
        ];
      }),
    ].join('\n');
  });

const networkManager: Writer = (card, bridge, families, source) => {
  const { mac, mtu, name } = card;
  const stem = `/etc/NetworkManager/system-connections/${bridge}`;
  const [profile] = source.files;
  const sections = profile === undefined ? [] : sectionsOf(profile);
  const moved = sections.find((one) => one.startsWith('[connection]'))?.match(CONNECTION_KEYS) ?? [];
  const asPort = `master=${bridge}\nslave-type=bridge`;
  const size = `[ethernet]\nmtu=${mtu}`;
  const fileOf = (path: string, parts: readonly string[]): NetworkFile => ({ path, text: `${parts.join('\n\n')}\n` });
  // The ports of a bond may name it by its UUID, so its profile is changed, and not replaced.
  const isChanged = profile?.path.startsWith('/etc/') === true;
  const byCommand = profile === undefined && isMade(card);
  const port = isChanged || byCommand ? (source.id ?? name) : `${bridge}-port`;
  const modify = byCommand ? `nmcli connection modify ${quote(port)} master ${quote(bridge)} slave-type bridge; ` : '';
  const own = fileOf(`${stem}.nmconnection`, [
    [
      ...when(profile === undefined, `# ${NO_FILE}`, ...keepLink(card)),
      `# Set the mode of each file to 600, and run "nmcli connection reload; ${modify}nmcli connection up ${bridge}; nmcli connection up ${port}".`,
      `[connection]\nid=${bridge}\ntype=bridge\ninterface-name=${bridge}`,
      ...moved,
    ].join('\n'),
    size,
    `[bridge]\nmac-address=${mac}\nstp=false`,
    ...(profile === undefined ? addressSections(families, source) : sections.filter((one) => OF_ADDRESSES.test(one))),
  ]);
  if (byCommand) return [own];
  const renamed = `[connection]\nid=${bridge}-port\nautoconnect-priority=100`;
  if (profile === undefined)
    return [
      own,
      fileOf(`${stem}-port.nmconnection`, [`${renamed}\ntype=ethernet\ninterface-name=${name}\n${asPort}`, size]),
    ];
  const kept = sections
    .filter((one) => !OF_ADDRESSES.test(one) && (isChanged || !one.startsWith('[.nmmeta]')))
    .map((section) => {
      if (!section.startsWith('[connection]')) return section;
      const rest = section.replaceAll(CONNECTION_KEYS, '');
      const head = isChanged
        ? rest
        : rest.replaceAll(/^(id|uuid|autoconnect\S*)=.*$/gm, '').replace('[connection]', () => renamed);
      return `${head}\n${asPort}`.replaceAll(/\n+/g, '\n');
    });
  return [own, fileOf(isChanged ? profile.path : `${stem}-port.nmconnection`, kept)];
};

const WRITERS: Readonly<Record<NetworkProgram, Writer>> = {
  ifupdown,
  'systemd-networkd': networkd,
  netplan,
  NetworkManager: networkManager,
};

function fromOwnFiles(
  { files, iaid, id, isIfupdown2, program }: CardSource,
  card: Card,
  bridge: string,
): NetworkFile[] {
  if (program === 'netplan') return netplanByHand(files, id ?? card.name, card, bridge);
  if (program === 'systemd-networkd' && files.length > 0) return networkdByHand(files, card, bridge, iaid);
  return program === 'ifupdown' && configures(files, card.name) ? ifupdownByHand(files, card, bridge, isIfupdown2) : [];
}

/** The header of cloud-init's own files names this file. */
const WITHOUT_CLOUD_INIT: NetworkFile = {
  path: '/etc/cloud/cloud.cfg.d/99-disable-network-config.cfg',
  text: '# Otherwise cloud-init rewrites its network file.\nnetwork: {config: disabled}\n',
};

export function filesByHand(source: CardSource, card: Card, bridge: string): NetworkFile[] {
  const { iaid, program } = source;
  const families = [familyOf(card, 4), familyOf(card, 6)] as const;
  // A card without an address has no name servers, and DHCP brings its own.
  const names = families[0].isDynamic || card.addresses.length === 0 ? { ...source, servers: [], domains: [] } : source;
  const own = fromOwnFiles(source, card, bridge);
  const files = own.length > 0 ? own : WRITERS[program](card, bridge, families, names);
  // netplan has no key for the IAID.
  const lease = {
    path: `${NETWORKD_FOLDER}/10-netplan-${bridge}.network.d/iaid.conf`,
    text: textOf(iaidLines(iaid).slice(1)),
  };
  return [
    ...files,
    ...(program === 'netplan' && iaid !== null ? [lease] : []),
    ...(files.some(({ path }) => /cloud-init[^/]*$/.test(path)) ? [WITHOUT_CLOUD_INIT] : []),
  ];
}
