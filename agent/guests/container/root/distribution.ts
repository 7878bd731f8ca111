/** Finds out which distribution a root holds: from os-release(5), else from older files, else from the container's ostype. */
import type { RootFiles } from './root-files.ts';

type Kind = 'debian' | 'ubuntu' | 'alpine' | 'rhel' | 'fedora' | 'suse' | 'arch';

export interface Distribution {
  /** Null for a distribution that we do not know. */
  readonly kind: Kind | null;
  /** The major version; null when the root does not say it. */
  readonly version: number | null;
}

/** `names`: values of ID, ID_LIKE and ostype. Fedora stands before RHEL, because it has /etc/redhat-release too. */
const KINDS: readonly { readonly kind: Kind; readonly names: readonly string[]; readonly signs: readonly string[] }[] =
  [
    { kind: 'ubuntu', names: ['ubuntu'], signs: [] },
    { kind: 'debian', names: ['debian', 'devuan'], signs: ['/etc/debian_version', '/etc/devuan_version'] },
    { kind: 'alpine', names: ['alpine'], signs: ['/etc/alpine-release'] },
    { kind: 'fedora', names: ['fedora'], signs: ['/etc/fedora-release'] },
    { kind: 'rhel', names: ['rhel', 'centos', 'rocky', 'almalinux', 'ol'], signs: ['/etc/redhat-release'] },
    { kind: 'suse', names: ['suse', 'opensuse', 'sles'], signs: ['/etc/SuSE-release'] },
    { kind: 'arch', names: ['arch', 'archlinux'], signs: ['/etc/arch-release'] },
  ];

export function distributionOf(files: RootFiles, osType: string | null): Distribution {
  const release = files.read('/etc/os-release') ?? files.read('/usr/lib/os-release') ?? '';
  const field = (key: string): string => new RegExp(`^${key}=["']?([^"'\\n]*)`, 'm').exec(release)?.[1] ?? '';
  const named = (name: string): Kind[] => KINDS.filter(({ names }) => names.includes(name)).map(({ kind }) => kind);
  const [kind = null] = [
    ...[field('ID'), ...field('ID_LIKE').split(' ')].flatMap(named),
    ...KINDS.filter(({ signs }) => signs.some((path) => files.has(path))).map((one) => one.kind),
    ...named(osType ?? ''),
  ];
  const digits = /[0-9]+/.exec(field('VERSION_ID') || (files.read('/etc/redhat-release') ?? ''))?.[0];
  return { kind, version: digits === undefined ? null : Number(digits) };
}
