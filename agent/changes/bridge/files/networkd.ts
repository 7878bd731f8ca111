/** Moves the settings of a card to a bridge in the files of systemd-networkd: systemd.network(5), systemd.netdev(5). Pure. */
import { posix } from 'node:path';
import { err, ok } from '../../../core/result.ts';
import type { Card } from '../card.ts';
import {
  linesOf,
  textOf,
  whyUntouchable,
  type NetworkFile,
  type Rewritten,
} from '../../../core/changes/addresses/network-file.ts';

export const NETWORKD_FOLDER = '/etc/systemd/network';

const ANY = /./;
/** The keys of each section that mean the same for a bridge. */
const MOVES = new Map([
  ['Link', /^(MTUBytes|MACAddress|RequiredForOnline|RequiredFamilyForOnline|Multicast)$/],
  [
    'Network',
    /^(Description|Address|Gateway|DHCP|DNS\w*|Domains|NTP|LLMNR|MulticastDNS|LLDP|EmitLLDP|LinkLocalAddressing|IPv6AcceptRA|IPv6PrivacyExtensions|IPv6DuplicateAddressDetection|IPv6Token|IPv6MTUBytes|IPForward|IPv[46]Forwarding|ConfigureWithoutCarrier|IgnoreCarrierLoss)$/,
  ],
  ...['Address', 'Route', 'DHCP', 'DHCPv4', 'DHCPv6', 'IPv6AcceptRA', 'Neighbor'].map((name) => [name, ANY] as const),
  ['RoutingPolicyRule', /^(?!(Incoming|Outgoing)Interface$)/],
]);

/** The files of a bridge. `settings`: the lines of its .network file behind [Match]. `port`: more lines for the card. */
export function networkdFiles(
  { mac, mtu, name }: Card,
  bridge: string,
  settings: readonly string[],
  {
    prefix,
    portPath,
    port,
  }: { readonly prefix: string; readonly portPath?: string | undefined; readonly port?: readonly string[] },
): NetworkFile[] {
  const stem = `${NETWORKD_FOLDER}/${prefix}${bridge}`;
  const size = mtu === 1500 ? [] : [`MTUBytes=${mtu}`];
  const link = size.length === 0 ? [] : ['[Link]', ...size, ''];
  return [
    {
      path: `${stem}.netdev`,
      text: textOf(['[NetDev]', `Name=${bridge}`, 'Kind=bridge', `MACAddress=${mac}`, ...size]),
    },
    { path: `${stem}.network`, text: textOf(['[Match]', `Name=${bridge}`, '', ...settings]) },
    {
      path: portPath ?? `${stem}-port.network`,
      text: textOf(['[Match]', `Name=${name}`, '', ...link, '[Network]', `Bridge=${bridge}`, ...(port ?? [])]),
    },
  ];
}

/** Reads the IAID from a lease in /run/systemd/netif/leases. A client id of type 255 begins with it (RFC 4361). */
export function iaidIn(lease: string): number | null {
  const digits = /^CLIENTID=ff([0-9a-f]{8})/im.exec(lease)?.[1];
  return digits === undefined ? null : Number.parseInt(digits, 16);
}

/** The IAID follows from the name of the interface. With another one the DHCP server would give another address. */
export const iaidLines = (iaid: number | null, settings: readonly string[] = []): string[] =>
  iaid === null || settings.some((line) => /^\s*IAID\s*=/.test(line))
    ? []
    : ['', '[DHCPv4]', `IAID=${iaid}`, '', '[DHCPv6]', `IAID=${iaid}`];

/** The first file that matches an interface counts. */
const prefixBefore = (path: string, bridge: string): string | undefined =>
  ['05-', '00-', '00-00-'].find((one) => `${one}${bridge}.network` < posix.basename(path));

const NO_ADDRESS = ['[Link]', 'RequiredForOnline=no', '', '[Network]', 'LinkLocalAddressing=no', 'IPv6AcceptRA=no'];

/** `file`: the one that configures the card, or null. `iaid`: that of its DHCP lease, or null. */
export function bridgeByNetworkd(file: NetworkFile | null, card: Card, bridge: string, iaid: number | null): Rewritten {
  if (file === null) return ok({ files: networkdFiles(card, bridge, NO_ADDRESS, { prefix: '05-' }), aliases: [] });
  const untouchable = whyUntouchable(file);
  if (untouchable !== null) return err(untouchable);
  const settings: string[] = [];
  const matches: string[] = [];
  let section = '';
  for (const [index, line] of linesOf(file).entries()) {
    const isComment = /^\s*([#;]|$)/.test(line);
    const header = /^\s*\[(\w+)\]\s*$/.exec(line)?.[1];
    const key = /^\s*(\w+)\s*=.*(?<!\\)$/.exec(line)?.[1];
    section = header ?? section;
    const keys = section === 'Match' ? ANY : MOVES.get(section);
    const isKnown = keys !== undefined && (header !== undefined || (key !== undefined && keys.test(key)));
    if (!isComment && !isKnown) return err(`line ${index + 1} of ${file.path} cannot be parsed: ${line.trim()}`);
    if (section !== 'Match') settings.push(line);
    else if (key !== undefined) matches.push(line.replaceAll(/\s*=\s*/g, '=').trim());
  }
  settings.push(...iaidLines(iaid, settings));
  const prefix = prefixBefore(file.path, bridge);
  if (prefix === undefined) return err(`could not find a file name for ${bridge} that sorts before ${file.path}`);
  // A file that may serve other cards too stays as it is.
  const isOwn = posix.dirname(file.path) === NETWORKD_FOLDER && matches.join() === `Name=${card.name}`;
  const files = networkdFiles(card, bridge, settings, { prefix, portPath: isOwn ? file.path : undefined });
  return ok({ files, aliases: [] });
}

/** The sections and keys that belong to the link itself, and not to its addresses. */
const LINK_SECTION =
  /^(SR-IOV|LLDP|CAN|IPoIB|QDisc|TrafficControlQueueingDiscipline|NetworkEmulator|TokenBucketFilter|CAKE|FairQueueing\w*|HierarchyTokenBucket\w*)$/;
const LINK_KEY = /^\s*(VLAN|MACsec|BindCarrier|LLDP|EmitLLDP)\s*=/;

/**
 * The files for a person, whatever the card's own hold: no line is lost. They sort before those, which stay as the way back.
 * `files`: the file that configures the card, and its drop-ins.
 */
export function networkdByHand(
  files: readonly NetworkFile[],
  card: Card,
  bridge: string,
  iaid: number | null,
): NetworkFile[] {
  const settings: string[] = [];
  const portKeys: string[] = [];
  const portSections: string[] = [];
  for (const file of files) {
    let section = 'Match';
    for (const line of linesOf({ ...file, text: file.text.replaceAll(/^([^#;\n].*)\\\r?\n/gm, '$1 ') })) {
      section = /^\s*\[([\w-]+)\]\s*$/.exec(line)?.[1] ?? section;
      if (section === 'Match') continue;
      if (LINK_SECTION.test(section)) portSections.push(line);
      else if (section === 'Network' && LINK_KEY.test(line)) portKeys.push(line);
      else {
        const [, key, value] = /^\s*((?:Incoming|Outgoing)Interface)\s*=\s*(\S+)/.exec(line) ?? [];
        settings.push(value === card.name ? `${key}=${bridge}` : line);
        if (section === 'Link' && !/^\s*Required/.test(line)) portSections.push(line);
      }
    }
  }
  const port = [...portKeys, ...(portSections.length > 0 ? ['', ...portSections] : [])];
  const prefix = prefixBefore(files[0]?.path ?? '', bridge) ?? '0-';
  return networkdFiles(card, bridge, [...settings, ...iaidLines(iaid, settings)], { prefix, port });
}
