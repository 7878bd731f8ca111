/** Builds images of guests from Debian's packages, once, beside the Debian of the hosts. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { withLock } from '../../../electron/lab/lock.ts';
import { must } from '../../../electron/lab/run.ts';
import { endsWithUs } from './ends-with-us.ts';
import { HostLab } from './host-lab.ts';
import { packageLayer } from './package-layer.ts';

/** The root file system of a machine begins at this byte of its disk, behind a partition with the kernel. */
export const ROOT_OFFSET = 32 * 1024 * 1024;

/** What bootDisk() needs. */
export const BOOT_PACKAGES = ['linux-image-cloud-amd64', 'tiny-initramfs', 'syslinux', 'fdisk'];

/** `no_timer_check`: the emulated timer can be late on a busy machine. INITRD would add a word behind `more`. */
export const syslinuxConf = (more: string): string => `DEFAULT debian
LABEL debian
KERNEL vmlinuz
APPEND initrd=initrd root=/dev/sda2 rw console=ttyS0,115200 quiet no_timer_check mitigations=off cryptomgr.notests ${more}
`;

/** Lines for a shell in the guest's root. They make /tmp/disk, which boots by /tmp/syslinux.cfg. They need no loop device. */
export const bootDisk = (mebibytes: number): string => `cd /tmp
  cp /boot/vmlinuz-* vmlinuz
  mktirfs -o initrd -m no -M no --include-modules=virtio_pci,virtio_scsi,sd_mod "$(ls /lib/modules)"
  truncate -s ${mebibytes}M disk
  printf "2048,${ROOT_OFFSET / 512 - 2048},e,*\\n${ROOT_OFFSET / 512},,83\\n" | sfdisk -q disk
  dd if=/usr/lib/SYSLINUX/mbr.bin of=disk conv=notrunc status=none
  mformat -i disk@@1M -T ${ROOT_OFFSET / 512 - 2048} -h 64 -s 32 -H 2048 ::
  mcopy -i disk@@1M vmlinuz initrd syslinux.cfg ::
  syslinux --offset 1048576 --install disk`;

/** An overlay leaves the Debian below as it is. */
const OVERLAY = `
set -e
below=$1 out=$2
cd "$out/scratch"
mkdir upper work root
mount -t overlay overlay -o "lowerdir=$below,upperdir=upper,workdir=work" root
`;

export interface ImageRecipe {
  readonly packages: readonly string[];
  /** The contents of files, by name. */
  readonly files: Readonly<Record<string, string>>;
  /** Begins in a directory with these files and `root`, a Debian with the packages. It writes the images into `$out`. */
  readonly script: string;
}

/** Resolves to the directory of the images, which is read-only to callers. Building them needs Debian's repository. */
export async function guestImages(
  { packages, files, script }: ImageRecipe,
  say: (line: string) => void,
): Promise<string> {
  const base = await HostLab.prepare(say);
  const recipe = createHash('sha256')
    .update(JSON.stringify([packages, files, script]))
    .digest('hex')
    .slice(0, 8);
  const home = join(dirname(base), `guests-${recipe}`);
  const waiting = (holder: string): void => say(`waiting for ${holder}`);
  await withLock('real-guests', 'builds the guests of the tests', waiting, async () => {
    if (existsSync(home)) return;
    const layer = await packageLayer(base, packages, say);
    say(`making ${home} (once)`);
    const made = `${home}.new`;
    const scratch = join(made, 'scratch');
    await rm(made, { recursive: true, force: true });
    await mkdir(scratch, { recursive: true });
    for (const [name, text] of Object.entries(files)) await writeFile(join(scratch, name), text);
    // In its own namespaces, so that its mounts and processes end with it, also when it is killed.
    const [program, ...args] = endsWithUs([
      'unshare',
      '--mount',
      '--pid',
      '--fork',
      '--kill-child=SIGKILL',
      'sh',
      '-s',
      `${layer}:${base}`,
      made,
    ]);
    await must(program, args, { input: OVERLAY + script });
    await rm(scratch, { recursive: true });
    await rename(made, home);
  });
  return home;
}
