/** The private directories of a node: like those of a freshly installed machine with the programs of this one. */
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { appendFile, chmod, mkdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { must, run } from '../run.ts';
import type { LabPaths, NodeState } from '../state.ts';
import { ensureKey, knownHostsLine } from '../keys.ts';

/** Debian runs QEMU as this user, and gives it these folders. */
const QEMU_USER = 'libvirt-qemu';
const QEMU_FOLDERS = ['var/lib/libvirt/qemu', 'var/lib/libvirt/qemu/channel', 'var/lib/libvirt/qemu/channel/target'];
const FOLDERS = [
  'etc/libvirt/hooks',
  'etc/libvirt/qemu/networks',
  'etc/lxc',
  'var/lib/lxc',
  'var/cache/lxc',
  'var/log/lxc',
  'var/lib/libvirt/boot',
  'var/lib/libvirt/images',
  'var/cache/libvirt/qemu',
  'var/log/libvirt/qemu',
  ...QEMU_FOLDERS,
];

const QEMU_CONF = `# A lab node has no virtlogd, no cgroups and no AppArmor of its own.
stdio_handler = "file"
cgroup_controllers = []
security_driver = "none"
# In a chroot, the mount namespaces of libvirt would change /dev on the host.
namespaces = []
`;

/** Nodes of one machine share its hardware id, and libvirt migrates no guest to a host with the same one. */
const libvirtdConf = (): string => `host_uuid = "${randomUUID()}"\nauth_unix_rw = "none"\n`;

/**
 * Gives a node its own copies of the folders that Debian's packages of libvirt, QEMU and lxc make in /etc and /var. A
 * node shares the programs with this machine, but its libvirt never sees the virtual machines of this one. Creates
 * what is missing, and keeps what the node has written.
 */
async function ensureGuestFolders(home: string): Promise<void> {
  for (const folder of FOLDERS) await mkdir(join(home, folder), { recursive: true });
  for (const [file, text] of [
    ['etc/libvirt/qemu.conf', QEMU_CONF],
    ['etc/libvirt/libvirtd.conf', libvirtdConf()],
  ] as const)
    if (!existsSync(join(home, file))) await writeFile(join(home, file), text);
  // The packages may have been installed on this machine after the node was made.
  for (const file of ['passwd', 'group']) await addAccounts(join('/etc', file), join(home, 'etc', file));
  const [uid, gid] =
    new RegExp(`^${QEMU_USER}:[^:]*:(\\d+):(\\d+):`, 'm').exec(readFileSync('/etc/passwd', 'utf8'))?.slice(1) ?? [];
  if (uid === undefined || gid === undefined) return;
  const folders = QEMU_FOLDERS.map((folder) => join(home, folder));
  await run('chown', [`${uid}:${gid}`, ...folders]);
  for (const folder of folders) await chmod(folder, 0o750);
}

/** Appends the accounts that the node lacks. */
async function addAccounts(machine: string, node: string): Promise<void> {
  const accountNames = (text: string): Set<string> => new Set(text.split('\n').map((line) => line.split(':')[0] ?? ''));
  const had = accountNames(readFileSync(node, 'utf8'));
  const missing = readFileSync(machine, 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !had.has(line.split(':')[0] ?? ''));
  if (missing.length > 0) await appendFile(node, `${missing.join('\n')}\n`);
}

/** Entries copied from this machine's /etc, which programs need to run. None is secret or specific to this machine. */
const FROM_ETC = [
  'alternatives',
  'bash.bashrc',
  'ca-certificates',
  'debian_version',
  'gai.conf',
  'group',
  'host.conf',
  'inputrc',
  'iproute2',
  'ld.so.cache',
  'ld.so.conf',
  'ld.so.conf.d',
  'locale.alias',
  'localtime',
  'login.defs',
  'mke2fs.conf',
  'nsswitch.conf',
  'os-release',
  'pam.d',
  'passwd',
  'profile',
  'profile.d',
  'protocols',
  'security',
  'services',
  'shells',
  'skel',
  'ssl/certs',
  'ssl/openssl.cnf',
  'terminfo',
  'timezone',
];

const SSHD_CONFIG = `# A lab node's own server: root by key, nothing else.
Port 22
HostKey /etc/ssh/ssh_host_ed25519_key
PermitRootLogin prohibit-password
AuthorizedKeysFile .ssh/authorized_keys
PasswordAuthentication no
KbdInteractiveAuthentication no
UsePAM no
UseDNS no
PrintMotd no
AcceptEnv LANG LC_*
SetEnv PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
Subsystem sftp internal-sftp
PidFile none
`;

/**
 * The resource agents of Pacemaker, to which a node adds one. They are below /usr, which nodes otherwise share with this
 * machine.
 */
export const OCF_AGENTS = 'usr/lib/ocf/resource.d';

/** Creates what is missing, and keeps what the node has written. */
export async function ensureNodeFiles(paths: LabPaths, node: NodeState): Promise<void> {
  const home = paths.node(node.name);
  await mkdir(home, { recursive: true, mode: 0o700 });
  await ensureEtc(home, node.name);
  await ensureKey(join(home, 'etc/ssh/ssh_host_ed25519_key'), `root@${node.name}`);
  // var/lib/corosync: created by Debian's package. Without it Corosync does not start (exit 16, measured).
  for (const path of [
    'var/lib/corosync',
    'var/log',
    'var/cache',
    'var/spool',
    'usr/local/bin',
    'usr/local/share/man',
  ]) {
    await mkdir(join(home, path), { recursive: true });
  }
  // Without it every login on a terminal begins with two complaints.
  await writeFile(join(home, 'var/log/lastlog'), '', { flag: 'a' });
  await mkdir(join(home, 'var/tmp'), { recursive: true });
  await chmod(join(home, 'var/tmp'), 0o1777);
  for (const [link, target] of [
    ['var/run', '/run'],
    ['var/lock', '/run/lock'],
  ] as const) {
    if (!existsSync(join(home, 'var/lib'))) continue;
    await symlink(target, join(home, link)).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error;
    });
  }
  if (existsSync(`/${OCF_AGENTS}`) && !existsSync(join(home, OCF_AGENTS))) {
    await mkdir(dirname(join(home, OCF_AGENTS)), { recursive: true });
    await must('cp', ['-a', `/${OCF_AGENTS}`, join(home, OCF_AGENTS)]);
  }
  await ensureRootHome(paths, home);
  await ensureGuestFolders(home);
}

/** Writes the names and host keys of all nodes to each node. Repeated when nodes are added. */
export async function writeHostsFiles(paths: LabPaths, nodes: readonly NodeState[]): Promise<void> {
  const hosts = nodes.map(({ name, address }) => `${address} ${name}\n`).join('');
  const known = nodes.map(({ name, address }) => knownHostsLine([address, name], 22, hostKey(paths, name))).join('');
  for (const { name } of nodes) {
    const home = paths.node(name);
    await writeWhole(join(home, 'etc/hosts'), `127.0.0.1 localhost\n::1 localhost ip6-localhost\n${hosts}`);
    await writeWhole(join(home, 'root/.ssh/known_hosts'), known);
  }
  await writeWhole(paths.knownHosts, known);
}

const hostKey = (paths: LabPaths, name: string): string =>
  readFileSync(join(paths.node(name), 'etc/ssh/ssh_host_ed25519_key.pub'), 'utf8');

/** Built in a temporary directory and renamed, so that an existing etc is complete. */
async function ensureEtc(home: string, name: string): Promise<void> {
  const etc = join(home, 'etc');
  if (existsSync(etc)) return;
  const partial = join(home, 'etc.new');
  await rm(partial, { recursive: true, force: true });
  await mkdir(join(partial, 'ssh'), { recursive: true });
  for (const path of ['pve', 'corosync', 'default', 'systemd']) await mkdir(join(partial, path));
  const present = FROM_ETC.filter((path) => existsSync(join('/etc', path)));
  await must('cp', ['-a', '--parents', '--', ...present, partial], { cwd: '/etc' });
  await writeFile(join(partial, 'passwd'), withPlainRoot(readFileSync('/etc/passwd', 'utf8')));
  // `*` means no password but not locked; sshd refuses locked accounts (`!`).
  await writeFile(join(partial, 'shadow'), 'root:*:20000:0:99999:7:::\n', { mode: 0o600 });
  await writeFile(join(partial, 'hostname'), `${name}\n`);
  await writeFile(
    join(partial, 'resolv.conf'),
    '# A lab node reaches the other nodes and its machine, by /etc/hosts.\n',
  );
  await writeFile(join(partial, 'ssh/sshd_config'), SSHD_CONFIG);
  await rename(partial, etc);
}

/** root on this machine may have a shell and home that the node lacks. Pure. */
function withPlainRoot(passwd: string): string {
  const others = passwd.split('\n').filter((line) => line !== '' && !line.startsWith('root:'));
  return [`root:x:0:0:root:/root:/bin/bash`, ...others, ''].join('\n');
}

async function ensureRootHome(paths: LabPaths, home: string): Promise<void> {
  const ssh = join(home, 'root/.ssh');
  await mkdir(ssh, { recursive: true, mode: 0o700 });
  await chmod(join(home, 'root'), 0o700);
  const publicKey = readFileSync(`${paths.clientKey}.pub`, 'utf8');
  await writeWhole(join(ssh, 'authorized_keys'), publicKey, 0o600);
  // Nodes log in to each other with the same key as the app, so that "pvecm add" works.
  await writeWhole(join(ssh, 'id_ed25519'), readFileSync(paths.clientKey, 'utf8'), 0o600);
}

async function writeWhole(file: string, text: string, mode = 0o644): Promise<void> {
  await writeFile(`${file}.new`, text, { mode });
  await rename(`${file}.new`, file);
}
