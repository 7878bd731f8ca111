/** Sizes as Proxmox VE writes them: 32G, 528K, 1.5T. Pure. */
const UNITS = ['', 'K', 'M', 'G', 'T'] as const;

export const GIB = 1024 ** 3;

/** In bytes; null for another text. */
export function readSize(text: string): number | null {
  const [, digits, unit = ''] = /^([0-9]+(?:\.[0-9]+)?)([KMGT])?$/.exec(text.trim()) ?? [];
  if (digits === undefined) return null;
  const bytes = Math.ceil(Number(digits) * 1024 ** UNITS.findIndex((one) => one === unit));
  return Number.isSafeInteger(bytes) ? bytes : null;
}

/** In the largest unit that is exact. */
export function writeSize(bytes: number): string {
  const power = UNITS.findLastIndex((_, index) => bytes % 1024 ** index === 0);
  return bytes === 0 ? '0' : `${bytes / 1024 ** power}${UNITS[power] ?? ''}`;
}

/** For people: 12MB, 1.50GB. */
export function aboutSize(bytes: number): string {
  if (bytes < 1024 ** 2) return `${Math.ceil(bytes / 1024)}KB`;
  return bytes < GIB ? `${Math.floor(bytes / 1024 ** 2)}MB` : `${(bytes / GIB).toFixed(2)}GB`;
}
