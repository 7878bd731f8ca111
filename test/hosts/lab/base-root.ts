/**
 * The Debian that all hosts start from. debootstrap makes it once, into the cache of this machine. It may be deleted while no
 * host runs.
 */
import { createHash } from 'node:crypto';
import { mkdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { BY_TURNS, COMMIT, DEBIAN, LEFT_OUT } from '../../../build/test-run/environment.ts';
import { lotOf } from '../../../build/test-run/turns.ts';
import { withLock } from '../../../electron/lab/lock.ts';
import { must } from '../../../electron/lab/run.ts';
import { MIRROR_PORT, serveMirror } from './debian-mirror.ts';
import { endsWithUs, IN_OWN_NAMESPACES } from './ends-with-us.ts';

const CACHE = '/var/cache/ringmaster/hosts';

const CODENAMES = { 12: 'bookworm', 13: 'trixie', testing: 'testing' } as const;
export type Debian = keyof typeof CODENAMES;

/**
 * All tests of a run get the same release, so that a fresh machine builds only one. In a landing the commit chooses it. It never
 * chooses testing, which changes from day to day.
 */
export function debianOfRun(): Debian {
  const forced = process.env[DEBIAN] ?? '';
  if (forced === '12') return 12;
  if (forced === '13') return 13;
  if (forced === 'testing') return forced;
  if (forced !== '') throw new Error(`${DEBIAN} is "${forced}", and must be 12, 13 or testing.`);
  return process.env[BY_TURNS] !== undefined && lotOf(process.env[COMMIT] ?? '', 'Debian') % 2 === 0 ? 12 : 13;
}

/** False, or the reason to skip a file that needs Debian testing. An upload to testing must not be able to fail a landing. */
export const whyNoTesting = (): string | false =>
  process.env[BY_TURNS] !== undefined && debianOfRun() !== 'testing' && `${LEFT_OUT}it runs on Debian testing`;

/** The packages of a server on which the Debian installer was told to install an SSH server only. */
const PACKAGES = [
  'systemd',
  'systemd-sysv',
  'libpam-systemd',
  'dbus',
  'openssh-server',
  'sudo',
  'ca-certificates',
  'iproute2',
  'iputils-ping',
  'nftables',
  'procps',
  'less',
  // The agent needs this library. It is preinstalled so that each test host does not have to download it.
  // installation/agent.long.test.ts covers a host without it.
  'libatomic1',
];

/** Resolves to its directory, which is read-only to callers. Makes it when it is missing or damaged: that takes minutes. */
export async function baseRoot(debian: Debian, say: (line: string) => void): Promise<string> {
  const codename = CODENAMES[debian];
  const recipe = createHash('sha256')
    .update([codename, ...PACKAGES].join())
    .digest('hex')
    .slice(0, 8);
  const home = join(CACHE, `${codename}-${recipe}`);
  const root = join(home, 'root');
  const seal = join(home, 'seal');
  const waiting = (holder: string): void => say(`waiting for ${holder}`);
  await withLock(`hosts-base-${codename}`, 'makes the Debian root of the tests', waiting, async () => {
    const sealed = await readFile(seal, 'utf8').catch(() => null);
    if (sealed !== null && sealed === (await inventory(root))) return;
    say(sealed === null ? `making ${root} (some minutes, once)` : `${root} is damaged and is made anew (some minutes)`);
    await rm(home, { recursive: true, force: true });
    await mkdir(home, { recursive: true });
    await make(codename, root);
    await writeFile(`${seal}.new`, await inventory(root));
    await rename(`${seal}.new`, seal);
  });
  return root;
}

/** A checksum of all names, types, modes, sizes, times and links. Contents are not read. */
async function inventory(root: string): Promise<string> {
  const list = `find . ! -type d -printf '%P %y %m %s %T@ %l\\n' -o -printf '%P %m\\n' | LC_ALL=C sort | sha256sum`;
  return must('sh', ['-c', `cd "$1" 2>/dev/null && ${list}`, 'sh', root]).catch(() => 'none');
}

async function make(codename: string, root: string): Promise<void> {
  const mirror = await serveMirror('127.0.0.1', 0);
  try {
    const [program, ...args] = endsWithUs([
      ...IN_OWN_NAMESPACES,
      'debootstrap',
      '--variant=minbase',
      `--include=${PACKAGES.join()}`,
      codename,
      root,
      `http://127.0.0.1:${mirror.port}/`,
    ]);
    await must(program, args);
  } finally {
    mirror.close();
  }
  await writeFile(join(root, 'etc/apt/sources.list'), `deb http://mirror:${MIRROR_PORT}/ ${codename} main\n`);
  // The index of testing expires after a week, and a mirror may serve an older snapshot. Its signature is still checked.
  if (codename === CODENAMES.testing)
    await writeFile(join(root, 'etc/apt/apt.conf.d/90snapshot'), 'Acquire::Check-Valid-Until "false";\n');
  await must('chroot', [root, 'apt-get', 'clean']);
  await must('chroot', [root, 'systemctl', 'enable', 'systemd-networkd.service']);
  // Each host gets its own SSH keys and machine id. There is no console to log in at.
  await must('sh', ['-c', `rm -f "$1"/etc/ssh/ssh_host_*; : > "$1/etc/machine-id"`, 'sh', root]);
  await symlink('/dev/null', join(root, 'etc/systemd/system/console-getty.service'));
}
