/**
 * Gives a node its own copies of the folders that Debian's packages of libvirt, QEMU and lxc make in /etc and /var. A node
 * shares the programs with this machine, but its libvirt never sees the virtual machines of this one.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { appendFile, chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../run.ts';

/** Debian runs QEMU as this user, and gives it these folders. */
const QEMU_USER = 'libvirt-qemu';
const QEMU_FOLDERS = ['var/lib/libvirt/qemu', 'var/lib/libvirt/qemu/channel', 'var/lib/libvirt/qemu/channel/target'];
const FOLDERS = [
  ...['etc/libvirt/hooks', 'etc/libvirt/qemu/networks', 'etc/lxc', 'var/lib/lxc', 'var/cache/lxc', 'var/log/lxc'],
  ...['var/lib/libvirt/boot', 'var/lib/libvirt/images', 'var/cache/libvirt/qemu', 'var/log/libvirt/qemu'],
  ...QEMU_FOLDERS,
];

const QEMU_CONF = `# A lab node has no virtlogd, no cgroups and no AppArmor of its own.
stdio_handler = "file"
cgroup_controllers = []
security_driver = "none"
# libvirt enters its own namespaces of mounts by a way that would change /dev of the machine under a changed root.
namespaces = []
`;

/** Nodes of one machine share its hardware id, and libvirt migrates no guest to a host with the same one. */
const libvirtdConf = (): string => `host_uuid = "${randomUUID()}"\nauth_unix_rw = "none"\n`;

/** Creates what is missing, and keeps what the node has written. */
export async function ensureGuestFolders(home: string): Promise<void> {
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
  const namesOf = (text: string): Set<string> => new Set(text.split('\n').map((line) => line.split(':')[0] ?? ''));
  const had = namesOf(readFileSync(node, 'utf8'));
  const missing = readFileSync(machine, 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !had.has(line.split(':')[0] ?? ''));
  if (missing.length > 0) await appendFile(node, `${missing.join('\n')}\n`);
}
