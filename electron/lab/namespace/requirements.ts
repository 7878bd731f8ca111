/** The requirements of a lab of namespaces. */
import { existsSync } from 'node:fs';
import { run } from '../run.ts';

/** Required commands, each with its Debian package. */
export const NAMESPACE_COMMANDS = [
  { command: 'ip', debianPackage: 'iproute2' },
  { file: '/usr/sbin/sshd', debianPackage: 'openssh-server' },
  { command: 'ssh', debianPackage: 'openssh-client' },
  { command: 'nsenter', debianPackage: 'util-linux' },
  { command: 'unshare', debianPackage: 'util-linux' },
  { command: 'setpriv', debianPackage: 'util-linux' },
  { command: 'mount', debianPackage: 'mount' },
  { command: 'nft', debianPackage: 'nftables' },
] as const;

/** Also required for nodes that run virtual machines and containers. */
export const GUEST_PROGRAMS = [
  { file: '/usr/sbin/libvirtd', debianPackage: 'libvirt-daemon-system' },
  { command: 'virsh', debianPackage: 'libvirt-clients' },
  { command: 'qemu-system-x86_64', debianPackage: 'qemu-system-x86' },
  { command: 'qemu-img', debianPackage: 'qemu-utils' },
  { command: 'genisoimage', debianPackage: 'genisoimage' },
  { command: 'lxc-start', debianPackage: 'lxc' },
  { command: 'lxcfs', debianPackage: 'lxcfs' },
] as const;

/** Also required for `--engine corosync`, which does not install it. */
export const COROSYNC_PROGRAM = '/usr/sbin/corosync';

/** Nodes need these for high availability, and cannot install them. A lab with guests also runs without them. */
export const HA_PROGRAMS = [
  { file: COROSYNC_PROGRAM, debianPackage: 'corosync' },
  { file: '/usr/sbin/pacemakerd', debianPackage: 'pacemaker' },
  { file: '/usr/sbin/crm_resource', debianPackage: 'pacemaker-cli-utils' },
] as const;

/**
 * The kernel's reason why this process cannot create namespaces; null when it can. Root in an ordinary container
 * cannot, because it lacks CAP_SYS_ADMIN.
 */
export async function whyNoNamespaces(): Promise<string | null> {
  if (process.platform !== 'linux') return 'network namespaces are available only on Linux';
  if (process.getuid?.() !== 0) return 'creating network namespaces needs root';
  const tried = await run('unshare', ['--mount', '--net', '--uts', '--ipc', '--pid', '--fork', 'true']);
  return tried.code === 0 ? null : tried.stderr.trim().split('\n')[0] || 'unshare failed';
}

/** One sentence for each missing requirement. */
export async function missingForNamespaces(): Promise<string[]> {
  const missing: string[] = [];
  const packages = new Set<string>();
  for (const need of NAMESPACE_COMMANDS) {
    const there = 'file' in need ? existsSync(need.file) : await inPath(need.command);
    if (there) continue;
    packages.add(need.debianPackage);
    missing.push('file' in need ? need.file : need.command);
  }
  const sentences: string[] = [];
  if (missing.length > 0) {
    sentences.push(
      `The lab needs ${missing.join(', ')}. On Debian: apt-get install --no-install-recommends ${[...packages].join(' ')}`,
    );
  }
  if (!existsSync('/dev/fuse')) {
    await run('modprobe', ['fuse']).catch(() => undefined);
    if (!existsSync('/dev/fuse')) sentences.push('The lab needs /dev/fuse, and "modprobe fuse" did not create it.');
  }
  return sentences;
}

async function inPath(command: string): Promise<boolean> {
  return (await run('sh', ['-c', 'command -v "$1"', 'sh', command])).code === 0;
}
