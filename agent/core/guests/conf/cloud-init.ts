/** Reads the options of cloud-init in a virtual machine's file, and names its cloud-init drive as Proxmox VE does. Pure. */
import { wordsOf } from './tables/checks.ts';
import type { Reading } from './tables/table.ts';

export const SEED_PARTS = ['user', 'network', 'meta', 'vendor'] as const;
export type SeedPart = (typeof SEED_PARTS)[number];

export interface IpConfig {
  /** The number of the network card. */
  readonly index: number;
  /** An address with its prefix, or dhcp. */
  readonly ip: string | null;
  readonly gateway: string | null;
  /** The same, or auto. */
  readonly ip6: string | null;
  readonly gateway6: string | null;
}

export interface CloudInit {
  readonly user: string | null;
  /** A hash of crypt(3), unless a person has written the file by hand. */
  readonly password: string | null;
  readonly keys: readonly string[];
  readonly upgrades: boolean;
  readonly addresses: readonly IpConfig[];
  /** Null for those of the node. */
  readonly nameservers: readonly string[] | null;
  readonly searchDomains: readonly string[] | null;
  /** Volumes whose contents replace a generated part. */
  readonly snippets: readonly { readonly part: SeedPart; readonly volume: string }[];
}

export const isCloudInitOption = (name: string): boolean =>
  /^(?:ci(?:user|password|custom|type|upgrade)|sshkeys|ipconfig[0-9]+|nameserver|searchdomain)$/.test(name);

/** `local:cloudinit` asks for a new drive, and so does its name on LVM. Returns its storage, or null for any other volume. */
export const wantedDriveStorage = (volume: string): string | null =>
  /^([^:/]+):(?:vm-[0-9]+-)?cloudinit$/.exec(volume)?.[1] ?? null;

/** The volume or path is that of a cloud-init drive. Its contents are generated at each start, so they are nobody's data. */
export const isCloudInitDrive = (volume: string): boolean =>
  /[:/]vm-[0-9]+-cloudinit(?:\.(?:qcow2|raw|vmdk))?$/.test(volume) || wantedDriveStorage(volume) !== null;

export function cloudInitIn(reading: Reading): CloudInit {
  const list = (key: string): string[] | null => {
    const text = reading.text(key);
    return text === null ? null : wordsOf(text);
  };
  if ((reading.text('citype') ?? 'nocloud') !== 'nocloud') reading.drop('citype');
  const custom = reading.parts('cicustom');
  return {
    user: reading.text('ciuser'),
    password: reading.text('cipassword'),
    keys: keysIn(reading.text('sshkeys') ?? ''),
    upgrades: reading.isOn('ciupgrade', true),
    addresses: reading.numbered('ipconfig').map(({ index, slot }) => ipConfigOf(index, reading.parts(slot))),
    nameservers: list('nameserver'),
    searchDomains: list('searchdomain'),
    snippets: SEED_PARTS.flatMap((part) => {
      const volume = custom.text(part);
      return volume === null ? [] : [{ part, volume }];
    }),
  };
}

function ipConfigOf(index: number, part: Reading): IpConfig {
  const ip = part.text('ip');
  const ip6 = part.text('ip6');
  const gateway = part.text('gw');
  const gateway6 = part.text('gw6');
  if (part.faults.length === 0 && gateway !== null && ip?.includes('/') !== true)
    part.fault('a gateway needs a fixed address in ip, as in ip=192.0.2.10/24,gw=192.0.2.1');
  if (part.faults.length === 0 && gateway6 !== null && ip6?.includes('/') !== true)
    part.fault('gw6 needs a fixed address in ip6');
  return { index, ip: ip ?? (ip6 === null ? 'dhcp' : null), ip6, gateway, gateway6 };
}

/** The file has the keys percent-encoded in one line. The app may send them as they are. */
function keysIn(value: string): string[] {
  const lines = (/\s/.test(value.trim()) ? value : percentDecoded(value)).split(/[\r\n]+/).map((line) => line.trim());
  return lines.filter((line) => line !== '' && !line.startsWith('#'));
}

function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** A line of authorized_keys in sshd(8): options may stand before the type. */
const PUBLIC_KEY = /(?:^|\s)(?:ssh|ecdsa|sk)-[\w@.-]{1,64}\s+AAAA[A-Za-z0-9+/]{16,}={0,2}(?:\s|$)/;

/** Null when the value has public keys only. It never quotes the value, which may be a private key. */
export function whyNoKeys(value: string): string | null {
  const keys = keysIn(value);
  if (keys.some((line) => /PRIVATE KEY|^PuTTY-User-Key-File/.test(line)))
    return 'this is a private key: specify the public key, whose file name ends in .pub';
  if (keys.length === 0) return 'it contains no key';
  const wrong = keys.findIndex((line) => !PUBLIC_KEY.test(line));
  return wrong === -1 ? null : `key ${wrong + 1} is not a public key in OpenSSH format`;
}

/** Encodes the same characters as Proxmox VE, whose format "urlencoded" allows no others. */
export const encodedKeys = (value: string): string =>
  encodeURIComponent(`${keysIn(value).join('\n')}\n`.toWellFormed());
