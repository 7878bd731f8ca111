/** Prepares this machine for the tests of nodes, hosts and the app: Debian's packages, the agent's bundle, the page. */
import { execFile } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { messageOf } from '../../agent/core/result.ts';
import { GUEST_PROGRAMS } from '../../electron/lab/namespace/requirements.ts';
import { buildAgentBundle } from '../agent-bundle.ts';
import { ensurePackages, type Need } from '../fresh-machine.ts';
import { ensureNotices } from '../notices/app-notices.ts';
import { buildDemo } from '../demo.ts';
import { buildPage } from '../page.ts';
import { project } from '../project.ts';
import { installAllReleasedPackages } from './released-packages.ts';

const TRIPLET = process.arch === 'arm64' ? 'aarch64-linux-gnu' : 'x86_64-linux-gnu';

const NEEDS: readonly Need[] = [
  { file: '/usr/sbin/sshd', debianPackage: 'openssh-server' },
  { command: 'ssh-keygen', debianPackage: 'openssh-client' },
  { command: 'sudo', debianPackage: 'sudo' },
  { command: 'ip', debianPackage: 'iproute2' },
  { command: 'nft', debianPackage: 'nftables' },
  { command: 'nsenter', debianPackage: 'util-linux' },
  { command: 'mount', debianPackage: 'mount' },
  { command: 'ps', debianPackage: 'procps' },
  { command: 'strace', debianPackage: 'strace' },
  { command: 'git', debianPackage: 'git' },
  { command: 'xz', debianPackage: 'xz-utils' },
  { command: 'bzip2', debianPackage: 'bzip2' },
  { command: 'zstd', debianPackage: 'zstd' },
  { command: 'zip', debianPackage: 'zip' },
  { file: '/usr/sbin/corosync', debianPackage: 'corosync' },
  { file: '/usr/bin/chromium', debianPackage: 'chromium' },
  { file: '/usr/share/fonts/truetype/dejavu/DejaVuSans.ttf', debianPackage: 'fonts-dejavu-core' },
];

export const WINE: readonly Need[] = [
  { command: 'wine', debianPackage: 'wine' },
  { file: '/usr/lib/wine/wine64', debianPackage: 'wine64' },
];

/** Electron's libraries, a display, and a panel with a tray and notifications. */
export const DESKTOP: readonly Need[] = [
  // Electron needs GTK and other libraries, which Debian installs with Chromium.
  { file: '/usr/bin/chromium', debianPackage: 'chromium' },
  { command: 'Xvfb', debianPackage: 'xvfb' },
  { command: 'xdotool', debianPackage: 'xdotool' },
  { command: 'dbus-run-session', debianPackage: 'dbus-daemon' },
  { file: '/usr/lib/python3/dist-packages/dbus', debianPackage: 'python3-dbus' },
  { file: '/usr/lib/python3/dist-packages/gi', debianPackage: 'python3-gi' },
  { file: `/usr/lib/${TRIPLET}/libnotify.so.4`, debianPackage: 'libnotify4' },
];

const NEEDS_OF_LONG_TESTS: readonly Need[] = [
  { file: '/usr/sbin/corosync-qdevice', debianPackage: 'corosync-qdevice' },
  { file: '/usr/bin/corosync-qnetd', debianPackage: 'corosync-qnetd' },
  { file: '/lib/systemd/systemd-journald', debianPackage: 'systemd' },
  ...GUEST_PROGRAMS,
  { command: 'ping', debianPackage: 'iputils-ping' },
  { file: '/usr/sbin/lldpd', debianPackage: 'lldpd' },
  { command: 'bindfs', debianPackage: 'bindfs' },
  { file: '/usr/sbin/iptables', debianPackage: 'iptables' },
  { command: 'oathtool', debianPackage: 'oathtool' },
  { command: 'sqlite3', debianPackage: 'sqlite3' },
  { command: 'promtool', debianPackage: 'prometheus' },
  { file: '/usr/sbin/debugfs', debianPackage: 'e2fsprogs' },
  { file: '/usr/sbin/pacemakerd', debianPackage: 'pacemaker' },
  { file: '/usr/sbin/crm_resource', debianPackage: 'pacemaker-cli-utils' },
  { file: '/usr/sbin/fence_ipmilan', debianPackage: 'fence-agents' },
  { command: 'ipmitool', debianPackage: 'ipmitool' },
  ...DESKTOP,
  ...(process.arch === 'x64' ? WINE : []),
  { command: 'ipmi_sim', debianPackage: 'openipmi' },
  { file: `/usr/lib/${TRIPLET}/faketime/libfaketimeMT.so.1`, debianPackage: 'libfaketime' },
];

const run = promisify(execFile);

/**
 * Unpacks Debian's packages into a folder of the cache, unless it exists. Resolves to that folder, or to null when they cannot be
 * downloaded. A test of nodes has no network, and finds what the run has unpacked before.
 */
async function unpack(name: string, packages: () => Promise<readonly string[]>): Promise<string | null> {
  const folder = `/var/cache/ringmaster/${name}`;
  if (!existsSync(folder) && process.getuid?.() === 0) {
    await mkdir(dirname(folder), { recursive: true });
    const cwd = await mkdtemp(`${folder}-`);
    try {
      await run('apt-get', ['-qq', '-o', 'APT::Sandbox::User=root', 'download', ...(await packages())], { cwd });
      for (const file of globSync('*.deb', { cwd })) await run('dpkg-deb', ['-x', file, 'files'], { cwd });
      await rename(join(cwd, 'files'), folder);
    } catch (error) {
      console.log(`Could not unpack ${name}: ${messageOf(error)}`);
    }
    await rm(cwd, { recursive: true, force: true });
  }
  return existsSync(folder) ? folder : null;
}

/** Resolves to the path of pam_oath.so. The postinst of its package would rewrite the PAM files of this machine. */
export async function unpackPamOath(): Promise<string | null> {
  const folder = await unpack('libpam-oath', async () => ['libpam-oath']);
  return folder === null ? null : (globSync(join(folder, '**/pam_oath.so'))[0] ?? null);
}

/**
 * Resolves to a folder with Ceph's daemons, its command line, and the libraries that this machine lacks for them (50 MB to download).
 * An installation would also bring LVM, smartmontools and a web framework, and give `ceph` to the nodes of every lab.
 */
export const unpackCeph = (): Promise<string | null> =>
  unpack('ceph', async () => {
    const daemons = ['ceph-common', 'ceph-base', 'ceph-mon', 'ceph-mgr', 'ceph-osd', 'ceph-mds'];
    const { stdout } = await run('apt-get', ['--simulate', '--no-install-recommends', 'install', ...daemons]);
    const needed = /^Inst (lib(?!rgw|lvm|cephfs)\S+|python3-(?:rados|ceph-argparse|prettytable|wcwidth)) (?!\[)/gm;
    return [...daemons, ...[...stdout.matchAll(needed)].map(([, name = '']) => name)];
  });

/** Resolves to the packages that are still missing. */
export async function installPackages(forLongTests: boolean): Promise<string[]> {
  const missing = await ensurePackages('the tests', forLongTests ? [...NEEDS, ...NEEDS_OF_LONG_TESTS] : NEEDS);
  if (forLongTests && (await unpackPamOath()) === null) missing.push('libpam-oath');
  if (forLongTests && (await unpackCeph()) === null) missing.push('ceph');
  return missing;
}

/** Rejects when the agent or the page cannot be built. */
export async function prepare(forLongTests: boolean): Promise<void> {
  const [missing] = await Promise.all([
    installPackages(forLongTests),
    buildAgentBundle([process.arch === 'arm64' ? 'arm64' : 'x64']),
    buildPage(project).then(ensureNotices),
    buildDemo(),
    // A shallow clone has no releases. The tests that need them say so.
    forLongTests && installAllReleasedPackages().catch((error: unknown) => console.log(messageOf(error))),
  ]);
  if (missing.length > 0) console.log(`missing: ${missing.join(', ')}; the tests that need them say so`);
}
