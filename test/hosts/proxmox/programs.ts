/** Chooses the programs of a Proxmox VE test host: the real ones if the environment names their directory, otherwise the stand-ins. */
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { debianOfRun, type Debian } from '../lab/base-root.ts';

const VARIABLE = 'RINGMASTER_TEST_PROXMOX';

/** The major release of Proxmox VE. Only the HA manager and the reported versions differ. */
export type Release = 8 | 9;

const PACKAGES = ['corosync', 'corosync-qdevice', 'corosync-qnetd', 'python3', 'sqlite3', 'openssl', 'rsync'];

const HA_ROUND_SECONDS = 10;

const VERSIONS = {
  8: { 'pve-manager': '8.4.1', 'pve-cluster': '8.1.0', 'pve-ha-manager': '4.0.7' },
  9: { 'pve-manager': '9.1.6', 'pve-cluster': '9.1.6', 'pve-ha-manager': '5.2.0' },
} as const;

export interface Programs {
  readonly isReal: boolean;
  /** The daemons, `pvesh`, `pvesm`, the firewall and `qm` are real too, and guests run in QEMU. */
  readonly hasRealManager: boolean;
  readonly description: string;
  readonly release: Release;
  /** The time between two rounds of an active HA service. */
  readonly haRoundSeconds: number;
  readonly debian: Debian;
  readonly packages: readonly string[];
  /** The directories that lie over Debian, the uppermost first. */
  readonly overlays: readonly string[];
  /** Holds all files of pvecm. */
  readonly pvecmDirectory: string;
  /** The packages that dpkg is to list, with their versions. */
  readonly versions: Readonly<Record<string, string>>;
}

export function choosePrograms(release: Release, hasShortHaRounds = false): Programs {
  const directory = process.env[VARIABLE] ?? '';
  const versions = VERSIONS[release];
  if (directory === '') {
    const description = `the stand-ins for Proxmox VE ${release} (${VARIABLE} is not set)`;
    const pvecmDirectory = join(import.meta.dirname, 'pvecm-stand-in');
    const debian = debianOfRun();
    const haRoundSeconds = hasShortHaRounds ? 2 : HA_ROUND_SECONDS;
    return {
      isReal: false,
      hasRealManager: false,
      description,
      release,
      haRoundSeconds,
      debian,
      packages: PACKAGES,
      overlays: [],
      pvecmDirectory,
      versions,
    };
  }
  const find = (name: string): string => {
    const path = join(resolve(directory), name);
    if (!existsSync(path))
      throw new Error(`${VARIABLE} is set, but ${path} does not exist. See test/hosts/proxmox/README.md.`);
    return path;
  };
  const readLines = (name: string): string[] => readFileSync(find(name), 'utf8').split('\n').filter(Boolean);
  const replaced = readLines('versions').map((line) => line.split(' ') as [string, string]);
  // The daemons of Proxmox VE 9 do not start with the HA modules of 8.
  const hasRealManager = release === 9 && existsSync(join(directory, 'manager'));
  const installed = { ...versions, ...Object.fromEntries(replaced), ...(release === 8 && versions) };
  const guests = hasRealManager ? 'the daemons and QEMU' : 'stand-ins for the daemons and qm';
  return {
    isReal: true,
    hasRealManager,
    description: `the real programs in ${directory}, with pve-ha-manager ${installed['pve-ha-manager']}, ${guests}`,
    release,
    haRoundSeconds: HA_ROUND_SECONDS,
    debian: 13,
    packages: [...PACKAGES, ...readLines('packages')],
    overlays: [...(hasRealManager ? ['manager'] : []), `release-${release}`, 'root'].map(find),
    pvecmDirectory: find('root'),
    versions: installed,
  };
}
