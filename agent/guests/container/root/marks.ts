/** The comments that tell our files and lines in a container from those of its owner. Pure. */

/** Begins a file that its owner may take over. Containers on people's disks have this line, so it must not change. */
export const MARK = '# Written by the node at each start of this container. Remove this line to keep your own changes.';

/** Stands in what we replace whoever wrote it, because Proxmox VE leaves no mark there. */
export const FIRM_MARK = '# Set by the node at each start. An empty file .pve-ignore.NAME beside this file stops that.';

/** These are the marks of Proxmox VE (pct(1)), so a container can come from there and go back. */
const BEGIN = '# --- BEGIN PVE ---';
const END = '# --- END PVE ---';

export const linesOf = (text: string | null): string[] =>
  text === null || text === '' ? [] : text.replace(/\n$/, '').split('\n');

export const textOf = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

export const section = (lines: readonly string[]): string[] => (lines.length === 0 ? [] : [BEGIN, ...lines, END]);

export const hasSection = (lines: readonly string[]): boolean => lines.some((line) => line.trim() === BEGIN);

/** Where the end of a section is missing, only its first mark goes: the lines below may be the owner's. */
export function withoutSections(lines: readonly string[]): string[] {
  const kept: string[] = [];
  let begin: number | null = null;
  for (const line of lines) {
    if (line.trim() === BEGIN) begin = kept.length;
    else if (line.trim() !== END) kept.push(line);
    else [kept.length, begin] = [begin ?? kept.length, null];
  }
  return kept;
}
