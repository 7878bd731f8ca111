/** The kernels of a node and the versions of its programs. The questions are cheap, so the check-up asks them too. */
import { readScript } from '../../os/read-script.ts';
import type { Versions } from '../health/observation/on-demand.ts';
import { MANAGER_SHELL } from './node-shell.ts';

/** Prints a line for each program that is installed, with its name first. */
export const VERSIONS_SCRIPT = readScript('versions.sh', import.meta.url);

/** pveversion loads much of Proxmox VE, which takes a second. */
export const MANAGER_VERSIONS_SCRIPT = `exec 2>/dev/null
pacemakerd --version | sed -n 's/^Pacemaker \\([0-9][^ ]*\\).*/pacemaker \\1/p'
pveversion | sed -n 's|^pve-manager/\\([^/ ]*\\).*|proxmox \\1|p'
exit 0`;

const valuesOf = (printed: string, name: string): string[] =>
  printed.split('\n').flatMap((line) => (line.startsWith(`${name} `) ? line.slice(name.length).trim() || [] : []));

export function readVersions(printed: string): Versions {
  const of = (name: keyof Versions): string | null => valuesOf(printed, name)[0] ?? null;
  return {
    kernel: of('kernel'),
    system: of('system'),
    corosync: of('corosync'),
    qemu: of('qemu'),
    pacemaker: of('pacemaker'),
    proxmox: of('proxmox'),
  };
}

/**
 * proxmox-boot-tool pins a kernel in the files that are read here (proxmox-kernel-helper, src/proxmox-boot/functions). Debian may replace a
 * kernel under the same name, and then only `uname -v` has the version of the package that runs.
 */
export const KERNELS_SCRIPT = `${MANAGER_SHELL}\n${readScript('kernels.sh', import.meta.url)}`;

export interface Kernel {
  readonly running: string;
  /** The pinned kernel, or else the newest that is installed. Null where none is installed, as in a container. */
  readonly next: string | null;
  readonly isPinned: boolean;
}

/** Rescue images, copies, and the compressed vmlinux that SUSE puts beside its kernel. */
const NO_KERNEL = /rescue|\.(gz|xz|old|bak|dpkg-\w+|hmac|sig|efi\.signed)$/;
/** `-cloud-amd64`, `-pve`, `+debug`. */
const FLAVOUR = /(-[a-z][a-z0-9_]*)+$|\+(debug|rt|64k)$/;

/** Orders by runs of digits and of letters, as rpmvercmp does: a number is newer than a word. Flavours of one version are equal. */
function byAge(one: string, other: string): number {
  const [ours = [], theirs = []] = [one, other].map((name) => name.replace(FLAVOUR, '').match(/\d+|[a-z]+/gi) ?? []);
  for (const [at, part] of ours.entries()) {
    const against = theirs[at];
    if (against === undefined) return 1;
    const isNumber = /^\d/.test(part);
    const isOtherNumber = /^\d/.test(against);
    const order = isNumber === isOtherNumber ? part.localeCompare(against, 'en', { numeric: true }) : isNumber ? 1 : -1;
    if (order !== 0) return order;
  }
  return ours.length - theirs.length;
}

/** `rebootReason` is a sentence, or null when nothing asks for a reboot. */
export function readKernels(printed: string): { kernel: Kernel; rebootReason: string | null } | null {
  const [running] = valuesOf(printed, 'running');
  if (running === undefined) return null;
  const installed = valuesOf(printed, 'installed').filter((name) => !NO_KERNEL.test(name));
  const pinned = valuesOf(printed, 'pinned').find((name) => installed.includes(name));
  // A Proxmox VE that was installed on Debian may still have Debian's kernel.
  const candidates = installed.filter((name) => !running.endsWith('-pve') || name.endsWith('-pve'));
  const newest = candidates.sort((a, b) => byAge(a, b) || Number(a === running) - Number(b === running)).at(-1);
  const kernel = { running, next: pinned ?? newest ?? null, isPinned: pinned !== undefined };
  return { kernel, rebootReason: whyReboot(kernel, printed) };
}

function whyReboot({ isPinned, next, running }: Kernel, printed: string): string | null {
  if (next !== null && (isPinned ? next !== running : byAge(next, running) > 0))
    return `Kernel ${next} is ${isPinned ? 'pinned' : 'installed'}, but ${running} is running.`;
  const [built] = valuesOf(printed, 'built');
  const [packaged] = valuesOf(printed, 'packaged');
  if (built !== undefined && packaged !== undefined && built !== packaged)
    return `Version ${packaged} of kernel ${running} is installed, but ${built} is running.`;
  if (valuesOf(printed, 'flag').length === 0) return null;
  const asking = [...new Set(valuesOf(printed, 'asks'))];
  if (asking.length === 0) return 'An update requires a reboot.';
  // Each new kernel sets the flag, though a reboot would start the pinned one again.
  const others = asking.filter((name) => !isPinned || !/^(linux-image|proxmox-kernel|pve-kernel)-/.test(name));
  return others.length === 0 ? null : `The update of ${others.join(', ')} requires a reboot.`;
}
