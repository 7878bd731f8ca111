/** Reads datacenter.cfg(5) of Proxmox VE: one `key: value` in each line. */
import { err, ok, type Result } from '../result.ts';
import { isInSubnet, isIpv6, plainAddress } from './address.ts';
import { linesOf, withoutComment } from './saved-lines.ts';

export const DATACENTER_FILE = 'datacenter.cfg';

/** A line may be indented, and the last one of a key counts, as in parse_config of PVE::JSONSchema. Null without such a line. */
export function datacenterValue(text: string, key: string): string | null {
  const values = linesOf(text).flatMap((line) => {
    const [, found, value = ''] = /^\s*([^\s:]+)\s*:(.*)$/.exec(line) ?? [];
    return found === key ? [withoutComment(value).trim()] : [];
  });
  return values.at(-1) ?? null;
}

export interface MigrationSetting {
  /** The network for guests' data, as a CIDR; null when none was chosen. */
  readonly network: string | null;
  /** The data was asked to travel without encryption. */
  readonly isInsecure: boolean;
}

/** Reads `migration:`, and the older `migration_unsecure`. The error is a sentence. */
export const readMigration = (text: string): Result<MigrationSetting, string> =>
  readTransfer(text, 'migration', /^(?:1|on|yes|true)$/i.test(datacenterValue(text, 'migration_unsecure') ?? ''));

/** Reads `replication:`. Where it names no network, that of `migration:` is used (datacenter.cfg(5)). */
export const readReplication = (text: string): Result<MigrationSetting, string> =>
  readTransfer(text, 'replication', false);

/** The settings for the transfer of guest data between the nodes. */
export type Transfers = Readonly<Record<'migration' | 'replication', Result<MigrationSetting, string>>>;

export const readTransfers = (text: string): Transfers => ({
  migration: readMigration(text),
  replication: readReplication(text),
});

/** The networks in which every node needs an address. Only Proxmox VE replicates. */
export const listNetworks = (
  transfers: Partial<Transfers>,
  isProxmox: boolean,
): { key: keyof Transfers; cidr: string }[] =>
  (isProxmox ? (['migration', 'replication'] as const) : (['migration'] as const)).flatMap((key) => {
    const setting = transfers[key];
    return setting?.ok === true && setting.value.network !== null ? { key, cidr: setting.value.network } : [];
  });

/** Reads `NAME: [type=]secure|insecure[,network=CIDR]`. */
function readTransfer(text: string, name: string, isInsecure: boolean): Result<MigrationSetting, string> {
  const value = datacenterValue(text, name) ?? '';
  const refused = (why: string) => err(`invalid setting "${name}: ${value}" in /etc/pve/${DATACENTER_FILE}: ${why}`);
  const parts = new Map<string, string>();
  for (const part of value.split(',').map((one) => one.trim())) {
    if (part === '') continue;
    const [, key = 'type', word = ''] = /^(?:([^=]*?)\s*=\s*)?(.*)$/s.exec(part) ?? [];
    if (key !== 'type' && key !== 'network') return refused(`the valid keys are type and network, not "${key}"`);
    if (parts.has(key)) return refused(`${key} is set twice`);
    parts.set(key, word);
  }
  const type = parts.get('type');
  const network = parts.get('network') ?? null;
  if (type !== undefined && type !== 'secure' && type !== 'insecure')
    return refused(`the type must be secure or insecure, not "${type}"`);
  if (network !== null && !isCidr(network)) return refused('write the network in CIDR notation, such as 10.1.2.0/24');
  return ok({ network, isInsecure: type === undefined ? isInsecure : type === 'insecure' });
}

/** Rejects spellings like `10.1/16` and `010.0.0.0/8`, which programs read differently. */
export function isCidr(text: string): boolean {
  const [, address = '', prefix = ''] = /^([^/%]+)\/([0-9]{1,3})$/.exec(text) ?? [];
  if (isIpv6(address)) return Number(prefix) <= 128;
  const bytes = address.split('.');
  const isDotted = bytes.length === 4 && bytes.every((byte) => /^[0-9]{1,3}$/.test(byte) && Number(byte) < 256);
  return isDotted && plainAddress(address) === address && Number(prefix) <= 32;
}

export function isInNetwork(address: string, cidr: string): boolean {
  const [first = '', prefix] = cidr.split('/');
  return isInSubnet(address, first, Number(prefix));
}
