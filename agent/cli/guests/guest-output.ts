/** Formats the output of qm and pct in Proxmox VE's columns. */
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { shownValue } from '../../core/guests/conf/pending.ts';
import { readProperties } from '../../core/guests/conf/properties.ts';
import { GIB, readSize } from '../../core/guests/conf/sizes.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import type { LocalGuest } from '../../guests/guest-runner.ts';
import { visibleLine } from '../../core/visible-text.ts';

/** The words of Proxmox VE. */
const STATES: Readonly<Record<LocalGuest['state'], string>> = { running: 'running', paused: 'paused', off: 'stopped' };

export const stateWord = (local: LocalGuest | undefined): string => STATES[local?.state ?? 'off'];

export interface ListedGuest {
  readonly vmid: number;
  readonly name: string;
  readonly status: string;
  readonly lock: string;
  readonly pid: number;
  /** Bytes. */
  readonly maxmem: number;
  readonly maxdisk: number;
}

export function listed({ conf, kind, vmid }: GuestFile, local: LocalGuest | undefined): ListedGuest {
  const { options } = conf;
  const bootDisk = kind === 'container' ? 'rootfs' : bootDiskOf(conf);
  const size = readProperties(options.get(bootDisk) ?? '', 'volume').get('size') ?? '';
  const usual = kind === 'vm' ? `VM ${vmid}` : `CT${vmid}`;
  return {
    vmid,
    name: options.get(kind === 'vm' ? 'name' : 'hostname') ?? usual,
    status: stateWord(local),
    lock: options.get('lock') ?? '',
    pid: local?.pid ?? 0,
    maxdisk: readSize(size) ?? 0,
    maxmem:
      Number.parseInt(readProperties(options.get('memory') ?? '512', 'current').get('current') ?? '0', 10) * 1024 ** 2,
  };
}

function bootDiskOf(conf: GuestFile['conf']): string {
  const settings = vmSettings(conf);
  if (!settings.ok) return '';
  const { bootOrder, disks } = settings.value;
  const hard = new Set(disks.filter(({ isCdrom }) => !isCdrom).map(({ slot }) => slot));
  return bootOrder.find((slot) => hard.has(slot)) ?? [...hard][0] ?? '';
}

const row = (cells: readonly (readonly [text: string, width: number])[]): string =>
  `${cells.map(([text, width]) => (width < 0 ? text.padStart(-width) : text.padEnd(width))).join(' ')}\n`;

export function vmTable(guests: readonly ListedGuest[]): string {
  if (guests.length === 0) return '';
  const line = (
    ...[vmid, name, status, memory, disk, pid]: readonly [string, string, string, string, string, string]
  ) =>
    row([
      [vmid, -10],
      [name, 20],
      [status, 10],
      [memory, 10],
      [disk, -12],
      [pid, 10],
    ]);
  const rows = guests.map(({ maxdisk, maxmem, name, pid, status, vmid }) =>
    line(String(vmid), visibleLine(name), status, String(maxmem / 1024 ** 2), (maxdisk / GIB).toFixed(2), String(pid)),
  );
  return [line('VMID', 'NAME', 'STATUS', 'MEM(MB)', 'BOOTDISK(GB)', 'PID'), ...rows].join('');
}

export function containerTable(guests: readonly ListedGuest[]): string {
  if (guests.length === 0) return '';
  const line = (vmid: string, status: string, lock: string, name: string): string =>
    row([
      [vmid, 10],
      [status, 10],
      [lock, 12],
      [name, 20],
    ]);
  const rows = guests.map(({ lock, name, status, vmid }) => line(String(vmid), status, lock, visibleLine(name)));
  return [line('VMID', 'Status', 'Lock', 'Name'), ...rows].join('');
}

/** Writes one line for each option, sorted by name. A description becomes one line too, as in Proxmox VE's files. */
export function configText({ conf }: Pick<GuestFile, 'conf'>): string {
  const description = conf.description === null ? [] : [['description', encodeURIComponent(conf.description)] as const];
  const lines = [...conf.options, ...description].sort(([a], [b]) => (a < b ? -1 : 1));
  return [...lines, ...conf.raw].map(([key, value]) => `${key}: ${shownValue(key, value)}\n`).join('');
}

export const configValues = ({ conf }: Pick<GuestFile, 'conf'>): Readonly<Record<string, unknown>> => ({
  ...Object.fromEntries([...conf.options].map(([key, value]) => [key, shownValue(key, value)])),
  ...(conf.description !== null && { description: conf.description }),
  ...(conf.raw.length > 0 && { lxc: conf.raw }),
});
