/** Builds a container template and a machine's disk from Debian's packages, once, beside the Debian of the hosts. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { withLock } from '../../electron/lab/lock.ts';
import { must } from '../../electron/lab/run.ts';
import { endsWithUs } from '../hosts/lab/ends-with-us.ts';
import { HostLab, whyNoHosts } from '../hosts/lab/host-lab.ts';
import { packageLayer } from '../hosts/lab/package-layer.ts';
import { WRITER } from './guest-records.ts';

/** False, or why this machine cannot build the guests: the reason of a skip. */
export const whyNoRealGuests =
  whyNoHosts() ||
  (process.arch !== 'x64' && 'the real guests are built from packages for amd64') ||
  (!['/usr/bin/zstd', '/usr/sbin/debugfs'].every((program) => existsSync(program)) &&
    "Debian's packages zstd and e2fsprogs are not installed");

export interface RealGuests {
  /** Has systemd, ifupdown and sshd. A service writes to both files of records, and acknowledges into a file in memory. */
  readonly template: string;
  /**
   * A raw image that boots with SeaBIOS from a virtio-scsi controller. Emulation is slow, so the writer is its first process. It
   * writes to the root's file of records, and acknowledges on the serial port.
   */
  readonly disk: string;
}

export const ROOT_RECORDS = '/var/lib/records';
export const SRV_RECORDS = '/srv/records';
/** The root file system of the machine begins at this byte of its disk, behind a partition with the kernel. */
export const ROOT_OFFSET = 32 * 1024 * 1024;

const PACKAGES = ['ifupdown', 'linux-image-cloud-amd64', 'tiny-initramfs', 'syslinux', 'fdisk'];

const WRITER_UNIT = `[Service]
ExecStart=/usr/local/bin/writer ${ROOT_RECORDS} ${SRV_RECORDS}
StandardOutput=append:/run/acknowledged

[Install]
WantedBy=multi-user.target
`;

/**
 * `no_timer_check`: the emulated timer can be late on a busy machine. INITRD would add a word behind `--`, where the writer's
 * arguments are.
 */
const SYSLINUX_CONF = `DEFAULT debian
LABEL debian
KERNEL vmlinuz
APPEND initrd=initrd root=/dev/sda2 rw console=ttyS0,115200 quiet no_timer_check mitigations=off cryptomgr.notests init=/usr/local/bin/writer -- ${ROOT_RECORDS}
`;

/** Works in an overlay, which leaves the Debian below as it is. Needs no loop device. */
const BUILD = `
set -e
below=$1 out=$2
cd "$out/scratch"
mkdir upper work root
mount -t overlay overlay -o "lowerdir=$below,upperdir=upper,workdir=work" root
install -m 755 writer root/usr/local/bin/
install -m 644 writer.service root/etc/systemd/system/
cp syslinux.cfg root/tmp/
cd root

mount -t proc proc proc
chroot . sh -ec '
  systemctl -q enable writer.service
  systemctl -q disable systemd-networkd.service apt-daily.timer apt-daily-upgrade.timer
  # An unprivileged container may not mount these.
  systemctl -q mask sys-kernel-config.mount sys-kernel-debug.mount
  ssh-keygen -A
  : > /etc/resolv.conf
  echo debian > /etc/hostname
  cd /tmp
  cp /boot/vmlinuz-* vmlinuz
  mktirfs -o initrd -m no -M no --include-modules=virtio_pci,virtio_scsi,sd_mod "$(ls /lib/modules)"
  truncate -s 384M disk
  printf "2048,${ROOT_OFFSET / 512 - 2048},e,*\\n${ROOT_OFFSET / 512},,83\\n" | sfdisk -q disk
  dd if=/usr/lib/SYSLINUX/mbr.bin of=disk conv=notrunc status=none
  mformat -i disk@@1M -T ${ROOT_OFFSET / 512 - 2048} -h 64 -s 32 -H 2048 ::
  mcopy -i disk@@1M vmlinuz initrd syslinux.cfg ::
  syslinux --offset 1048576 --install disk
'
umount proc
mv tmp/disk "$out/debian.raw"

# No guest needs these, and each test would copy them.
rm -rf tmp/* boot/* vmlinuz* initrd.img* usr/lib/modules usr/share/doc/* usr/share/locale/* usr/share/man/*
tar --create --zstd --numeric-owner --xattrs --xattrs-include=security.capability --file "$out/debian.tar.zst" .
mke2fs -q -F -t ext4 -b 4096 -d . -E offset=${ROOT_OFFSET},nodiscard "$out/debian.raw" 352M
`;

/** Resolves to the files, which are read-only to callers. Builds them when they are missing, which needs Debian's repository. */
export async function realGuests(say: (line: string) => void): Promise<RealGuests> {
  const base = await HostLab.prepare(say);
  const files = { writer: WRITER, 'writer.service': WRITER_UNIT, 'syslinux.cfg': SYSLINUX_CONF };
  const recipe = createHash('sha256')
    .update(JSON.stringify([PACKAGES, files, BUILD]))
    .digest('hex')
    .slice(0, 8);
  const home = join(dirname(base), `guests-${recipe}`);
  const waiting = (holder: string): void => say(`waiting for ${holder}`);
  await withLock('real-guests', 'builds the guests of the tests', waiting, async () => {
    if (existsSync(home)) return;
    const layer = await packageLayer(base, PACKAGES, say);
    say(`making ${home} (once)`);
    const made = `${home}.new`;
    const scratch = join(made, 'scratch');
    await rm(made, { recursive: true, force: true });
    await mkdir(scratch, { recursive: true });
    for (const [name, text] of Object.entries(files)) await writeFile(join(scratch, name), text);
    // In its own namespaces, so that its mounts and processes end with it, also when it is killed.
    const [program, ...args] = endsWithUs([
      ...['unshare', '--mount', '--pid', '--fork', '--kill-child=SIGKILL'],
      ...['sh', '-s', `${layer}:${base}`, made],
    ]);
    await must(program, args, { input: BUILD });
    await rm(scratch, { recursive: true });
    await rename(made, home);
  });
  return { template: join(home, 'debian.tar.zst'), disk: join(home, 'debian.raw') };
}
