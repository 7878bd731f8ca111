/** Formats the output of pvesm in the columns and fields of Proxmox VE (pve-storage, CLI/pvesm.pm). */
import type { StorageReport, StoredVolume } from '../../core/guests/storages/schemas.ts';
import { visibleLine } from '../../core/visible-text.ts';

export const isEnabled = ({ state }: StorageReport): boolean => state !== 'disabled' && state !== 'elsewhere';

export function statusTable(storages: readonly StorageReport[]): string {
  const width = Math.max(4, ...storages.map(({ id }) => id.length + 1));
  const line = (name: string, ...cells: readonly string[]): string =>
    `${name.padEnd(width)} ${[10, 10, 15, 15, 15, 8].map((size, at) => cells[at]?.padStart(size)).join(' ')}\n`;
  const rows = storages.map((storage) => {
    const { free, id, state, total, type, used } = storage;
    const sizes = [total, used, free].map((bytes) => String(Math.floor(bytes / 1024)));
    if (!isEnabled(storage)) return line(id, type, 'disabled', ...sizes, 'N/A');
    const percent = `${(total > 0 ? (100 * used) / total : 0).toFixed(2)}%`;
    return line(id, type, state === 'active' ? state : 'inactive', ...sizes, percent);
  });
  return [line('Name', 'Type', 'Status', 'Total (KiB)', 'Used (KiB)', 'Available (KiB)', '%'), ...rows].join('');
}

export function statusValues(storage: StorageReport): Readonly<Record<string, unknown>> {
  const { content, free, id, isShared, state, total, type, used, why } = storage;
  return {
    storage: id,
    type,
    content: content.join(','),
    active: Number(state === 'active'),
    enabled: Number(isEnabled(storage)),
    shared: Number(isShared),
    total,
    used,
    avail: free,
    ...(total > 0 && { used_fraction: used / total }),
    ...(why !== null && { error: why }),
  };
}

/** The volumes of guests come first, and then the others by their format. */
export function contentTable(volumes: readonly StoredVolume[]): string {
  const names = volumes.reduce((most, { volume }) => Math.max(most, volume.length), 0);
  const sizes = volumes.reduce((most, { size }) => Math.max(most, String(size).length), 0);
  const line = (volume: string, format: string, type: string, size: string, vmid: string): string =>
    `${`${volume.padEnd(names)} ${format.padEnd(7)} ${type.padEnd(9)} ${size.padStart(sizes)} ${vmid}`.trimEnd()}\n`;
  const others = volumes.filter(({ vmid }) => vmid === null).toSorted((a, b) => a.format.localeCompare(b.format));
  const rows = [...volumes.filter(({ vmid }) => vmid !== null), ...others].map((one) =>
    line(visibleLine(one.volume), one.format, one.content, String(one.size), String(one.vmid ?? '')),
  );
  return [line('Volid', 'Format', 'Type', 'Size', 'VMID'), ...rows].join('');
}

export const volumeValues = (one: StoredVolume): Readonly<Record<string, unknown>> => ({
  volid: one.volume,
  format: one.format,
  content: one.content,
  size: one.size,
  ctime: Math.floor(one.changedMs / 1000),
  ...(one.vmid !== null && { vmid: one.vmid }),
});
