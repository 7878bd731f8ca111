/** Generates the files of cloud-init's data source NoCloud, with the contents that Proxmox VE gives them. Pure. */
import { createHash } from 'node:crypto';
import type { IpConfig, SeedPart } from '../../core/guests/conf/cloud-init.ts';
import type { VmSettings } from '../../core/guests/conf/vm-settings.ts';
import { idOf, macOfCard, type Identity } from '../vm/domain-xml.ts';

export type Seed = Readonly<Record<SeedPart, string>>;

export interface Resolver {
  readonly servers: readonly string[];
  readonly domains: readonly string[];
}

const NO_RESOLVER: Resolver = { servers: [], domains: [] };

/** `resolver`: that of the node. `custom`: the texts of the snippets. */
export function seedOf(settings: VmSettings, guest: Identity, resolver: Resolver, custom: Partial<Seed> = {}): Seed {
  const user = custom.user ?? userData(settings, guest);
  // With a new id, cloud-init sets the guest up again and replaces its SSH host keys. So the id ignores which node starts it.
  const id = createHash('sha1')
    .update([idOf(settings, guest), user, custom.network ?? networkConfig(settings, guest, NO_RESOLVER)].join('\n'))
    .digest('hex');
  return {
    user,
    network: custom.network ?? networkConfig(settings, guest, resolver),
    meta: custom.meta ?? `instance-id: ${scalar(id)}\n`,
    vendor: custom.vendor ?? '',
  };
}

/** Quotes a text unless YAML 1.1 reads it as the same string. JSON's quotes are those of YAML, apart from a few code points. */
function scalar(text: string): string {
  const isPlain =
    /^[A-Za-z$][\w$./+=@-]*(?: [\w$./+=@-]+)*$/.test(text) || /^(?=.*[a-f].*[a-f])[0-9a-f]{40}$/.test(text);
  if (isPlain && !/^(?:y|n|yes|no|on|off|true|false|null)$/i.test(text)) return text;
  return JSON.stringify(text).replace(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

const textOf = (lines: readonly string[]): string => `${lines.join('\n')}\n`;

function userData({ cloudInit, name }: VmSettings, { vmid }: Identity): string {
  const { keys, password, searchDomains, upgrades, user } = cloudInit;
  const whole = name ?? `VM${vmid}`;
  const [host = whole] = whole.split('.');
  const [domain] = searchDomains ?? [];
  return textOf([
    '#cloud-config',
    `hostname: ${scalar(host)}`,
    'manage_etc_hosts: true',
    `fqdn: ${scalar(whole === host && domain !== undefined ? `${host}.${domain}` : whole)}`,
    ...(user === null ? [] : [`user: ${scalar(user)}`]),
    ...(user === 'root' ? ['disable_root: False'] : []),
    ...(password === null ? [] : [`password: ${scalar(password)}`]),
    ...(keys.length === 0 ? [] : ['ssh_authorized_keys:', ...keys.map((key) => `  - ${scalar(key)}`)]),
    'chpasswd:',
    '  expire: False',
    ...(user === 'root' ? [] : ['users:', '  - default']),
    ...(upgrades ? ['package_upgrade: true'] : []),
  ]);
}

/** Version 1 of cloud-init's network configuration, which all its renderers understand. */
function networkConfig(settings: VmSettings, guest: Identity, resolver: Resolver): string {
  const { cloudInit, networks } = settings;
  const configured = networks.flatMap((card) =>
    cloudInit.addresses.filter(({ index }) => index === card.index).map((address) => ({ card, address })),
  );
  // Without any ipconfig, a guest would have no network. cloud-init itself then asks DHCP on the first card.
  const fallback = networks.slice(0, 1).map((card) => ({ card, address: DHCP }));
  const cards = (configured.length > 0 ? configured : fallback).flatMap(({ address, card }) => [
    '    - type: physical',
    `      name: eth${card.index}`,
    `      mac_address: '${macOfCard(settings, guest, card).toLowerCase()}'`,
    ...(card.mtu === null ? [] : [`      mtu: ${card.mtu}`]),
    '      subnets:',
    ...subnetsOf(address).map((line) => `      ${line}`),
  ]);
  const servers = cloudInit.nameservers ?? resolver.servers;
  const domains = cloudInit.searchDomains ?? resolver.domains;
  const list = (key: string, values: readonly string[]): string[] =>
    values.length === 0 ? [`      ${key}: []`] : [`      ${key}:`, ...values.map((one) => `      - ${inQuotes(one)}`)];
  const names =
    servers.length + domains.length === 0
      ? []
      : ['    - type: nameserver', ...list('address', servers), ...list('search', domains)];
  return textOf(['version: 1', cards.length + names.length === 0 ? 'config: []' : 'config:', ...cards, ...names]);
}

const DHCP: IpConfig = { index: 0, ip: 'dhcp', gateway: null, ip6: null, gateway6: null };

const inQuotes = (text: string): string => `'${text.replaceAll("'", "''")}'`;

function subnetsOf({ gateway, gateway6, ip, ip6 }: IpConfig): string[] {
  const through = (address: string | null): string[] => (address === null ? [] : [`  gateway: '${address}'`]);
  const [address, prefix] = ip?.split('/') ?? [];
  const fixed = ['- type: static', `  address: '${address}'`, `  netmask: '${netmaskOf(Number(prefix))}'`];
  const fixed6 = ['- type: static6', `  address: '${ip6}'`, ...through(gateway6)];
  return [
    ...(ip === null ? [] : prefix === undefined ? ['- type: dhcp4'] : [...fixed, ...through(gateway)]),
    ...(ip6 === null ? [] : ip6.includes('/') ? fixed6 : [`- type: ${ip6 === 'auto' ? 'ipv6_slaac' : 'dhcp6'}`]),
  ];
}

const netmaskOf = (prefix: number): string =>
  [0, 8, 16, 24].map((before) => 256 - 2 ** (8 - Math.min(8, Math.max(0, prefix - before)))).join('.');
