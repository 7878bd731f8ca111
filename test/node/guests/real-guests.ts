/** Builds a container template and a machine's disk from Debian's packages, once, beside the Debian of the hosts. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { BOOT_PACKAGES, bootDisk, guestImages, ROOT_OFFSET, syslinuxConf } from '../../hosts/lab/guest-images.ts';
import { whyNoHosts } from '../../hosts/lab/host-lab.ts';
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

const WRITER_UNIT = `[Service]
ExecStart=/usr/local/bin/writer ${ROOT_RECORDS} ${SRV_RECORDS}
StandardOutput=append:/run/acknowledged

[Install]
WantedBy=multi-user.target
`;

const BUILD = `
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
  ${bootDisk(384)}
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
  const boot = syslinuxConf(`init=/usr/local/bin/writer -- ${ROOT_RECORDS}`);
  const files = { writer: WRITER, 'writer.service': WRITER_UNIT, 'syslinux.cfg': boot };
  const home = await guestImages({ packages: ['ifupdown', ...BOOT_PACKAGES], files, script: BUILD }, say);
  return { template: join(home, 'debian.tar.zst'), disk: join(home, 'debian.raw') };
}
