/** The programs that run guests, such as libvirt and lxc, and the Debian packages that contain them. */
import { existsSync } from 'node:fs';
import { readFileOrNull } from '../../os/durable-file.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';

export const GUEST_PACKAGES: Readonly<Record<GuestKind, readonly string[]>> = {
  // libvirtd starts only with the user that libvirt-daemon-system makes.
  vm: ['libvirt-daemon-system', 'libvirt-clients', 'qemu-system-x86', 'qemu-utils', 'genisoimage'],
  container: ['lxc', 'lxcfs'],
};

const FILES: Readonly<Record<GuestKind, readonly string[]>> = {
  vm: ['/usr/sbin/libvirtd', '/usr/bin/virsh', '/usr/bin/qemu-system-x86_64', '/usr/bin/qemu-img'],
  container: ['/usr/bin/lxc-start'],
};

export const canRun = (kind: GuestKind): boolean => FILES[kind].every((file) => existsSync(file));

export const canWriteIso = (): boolean => existsSync('/usr/bin/genisoimage');

/** Red Hat's family has QEMU here. Ringmaster was never tried with that build, and does not use it. */
export const OTHER_QEMU = '/usr/libexec/qemu-kvm';

export function whyNoPrograms(kind: GuestKind, node: string): string {
  const lack = `${kind === 'vm' ? 'libvirt and QEMU are' : 'lxc is'} not installed on ${node}`;
  if (existsSync('/usr/bin/apt-get')) return `${lack}: "apt-get install ${GUEST_PACKAGES[kind].join(' ')}"`;
  const missing = `${node} lacks ${FILES[kind].filter((file) => !existsSync(file)).join(', ')}`;
  return kind === 'vm' && existsSync(OTHER_QEMU) ? `${missing}, and Ringmaster cannot use ${OTHER_QEMU}` : missing;
}

export const canMountNfs = (): boolean => ['/sbin/mount.nfs', '/usr/sbin/mount.nfs'].some((file) => existsSync(file));

/** lxc reads the same file (lsm/apparmor.c). With `no tools` no container starts, and Debian's lxc only recommends them. */
export function appArmorState(root = ''): 'off' | 'no tools' | 'ready' {
  if (readFileOrNull(`${root}/sys/module/apparmor/parameters/enabled`)?.toString().trim() !== 'Y') return 'off';
  return ['/usr/sbin', '/sbin'].some((folder) => existsSync(`${root}${folder}/apparmor_parser`)) ? 'ready' : 'no tools';
}
