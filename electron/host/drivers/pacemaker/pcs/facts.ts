/** The state of pcs and pcsd on one host, as node-scripts/pcs.sh prints it. Pure. */
import type { TrialHost } from '../../adopted/trial/trial-host.ts';

const ACCOUNTS = ['missing', 'no-password', 'locked', 'has-password'] as const;

/** How the pcsd of another host responds to this host's token. `unknown`: this host has no token for it. */
export type PcsdStatus = 'online' | 'offline' | 'rejected' | 'unknown';

export interface PcsFacts {
  /** Null when pcs is not installed. */
  readonly version: string | null;
  readonly hasSystemd: boolean;
  readonly hasApt: boolean;
  readonly pcsd: { readonly isActive: boolean; readonly isEnabled: boolean; readonly port: number };
  /** The user hacluster. */
  readonly account: (typeof ACCOUNTS)[number];
  /** By the name of the other host. Has no entry for `unknown`. */
  readonly peers: ReadonlyMap<string, PcsdStatus>;
  readonly addresses: readonly string[];
  /** The address that the name of each other host resolves to here. Empty if it does not resolve. */
  readonly resolved: ReadonlyMap<string, string>;
  readonly hasQDeviceCertificates: boolean;
  readonly sbd: { readonly devices: readonly string[]; readonly watchdog: string | null };
}

export interface PcsHost {
  /** The name by which pcs knows the host: a node's name, or the `host` of a QDevice. */
  readonly name: string;
  /** The address at which the other hosts reach its pcsd. */
  readonly address: string;
  readonly host: TrialHost;
  readonly facts: PcsFacts;
}

export function readPcsFacts(output: string): PcsFacts {
  const lines = output.split('\n');
  const values = (key: string): string[] =>
    lines.flatMap((line) => (line.startsWith(`${key} `) ? line.slice(key.length + 1).trim() || [] : []));
  const has = (key: string): boolean => values(key).length > 0;
  const readStatus = (name: string): PcsdStatus => {
    if (values('status').includes(`${name}: Online`)) return 'online';
    return values('status').includes(`${name}: Unable to authenticate`) ? 'rejected' : 'offline';
  };
  return {
    version: values('version')[0] ?? null,
    hasSystemd: has('systemd'),
    hasApt: has('apt'),
    pcsd: { isActive: has('pcsd-active'), isEnabled: has('pcsd-enabled'), port: Number(values('port')[0]) },
    account: ACCOUNTS.find((state) => values('account').includes(state)) ?? 'has-password',
    peers: new Map(values('known').map((name) => [name, readStatus(name)])),
    addresses: values('address'),
    resolved: new Map(values('resolves').map((line) => [line.replace(/ .*/, ''), line.split(' ')[1] ?? ''])),
    hasQDeviceCertificates: values('certificates').includes('qdevice/net'),
    sbd: {
      devices: (values('SBD_DEVICE')[0] ?? '').split(';').flatMap((device) => device.trim() || []),
      watchdog: values('SBD_WATCHDOG_DEV')[0] ?? null,
    },
  };
}

export const statusOf = ({ facts }: PcsHost, peer: string): PcsdStatus => facts.peers.get(peer) ?? 'unknown';

/** False when the version cannot be read. */
export function isAtLeast(version: string | null, minimum: string): boolean {
  const number = /^\d+\.\d+\.\d+/.exec(version ?? '')?.[0];
  return number !== undefined && number.localeCompare(minimum, 'en', { numeric: true }) >= 0;
}
