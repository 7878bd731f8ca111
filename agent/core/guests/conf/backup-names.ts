/** The names of backups: vzdump-qemu-100-2026_12_24-18_30_00.vma.zst, as Proxmox VE has them. Pure. */
import type { GuestKind } from './guest-file.ts';

const KINDS: Readonly<Record<GuestKind, { readonly word: string; readonly ending: string }>> = {
  vm: { word: 'qemu', ending: 'vma' },
  container: { word: 'lxc', ending: 'tar' },
};

const ENDINGS = { none: '', gzip: '.gz', zstd: '.zst' } as const;

export interface BackupName {
  readonly name: string;
  readonly kind: GuestKind;
  readonly vmid: number;
  /** When it was begun, by the clock of its node. Milliseconds since 1970. */
  readonly atMs: number;
}

/** The name of a backup without its ending. Its log and its notes have the same beginning. */
export function backupStem(kind: GuestKind, vmid: number, atMs: number): string {
  const at = new Date(atMs);
  const two = (value: number): string => String(value).padStart(2, '0');
  const date = [at.getFullYear(), two(at.getMonth() + 1), two(at.getDate())].join('_');
  const time = [at.getHours(), at.getMinutes(), at.getSeconds()].map(two).join('_');
  return `vzdump-${KINDS[kind].word}-${vmid}-${date}-${time}`;
}

export const archiveEnding = (kind: GuestKind, compress: keyof typeof ENDINGS): string =>
  `.${KINDS[kind].ending}${ENDINGS[compress]}`;

/** Null for a file that is no backup of a guest. */
export function readBackupName(name: string): BackupName | null {
  const [, word, vmid, ...time] =
    /^vzdump-(qemu|lxc)-([1-9][0-9]{2,8})-(\d{4})_(\d\d)_(\d\d)-(\d\d)_(\d\d)_(\d\d)\.(?:tgz|(?:vma|tar)(?:\.(?:gz|lzo|zst|bz2))?)$/.exec(
      name,
    ) ?? [];
  if (word === undefined) return null;
  const [year = 0, month = 1, day = 1, hour = 0, minute = 0, second = 0] = time.map(Number);
  const atMs = new Date(year, month - 1, day, hour, minute, second).getTime();
  return { name, kind: word === 'qemu' ? 'vm' : 'container', vmid: Number(vmid), atMs };
}
