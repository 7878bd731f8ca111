/**
 * The file of a guest in the tree, as Proxmox VE writes it (qm.conf(5), pct.conf(5)): options, a description in lines that begin
 * with #, and below them a section for each snapshot. A change leaves every other line as it is.
 */
import { lineName, linesOf, withoutComment } from './lines.ts';
import { isOn, readProperties } from './properties.ts';

type Option = readonly [key: string, value: string];

export interface GuestConf {
  /** The options above the first section. */
  readonly options: ReadonlyMap<string, string>;
  /** Settings that are passed to lxc unchanged; a key may occur several times. */
  readonly raw: readonly Option[];
  readonly description: string | null;
  readonly snapshots: readonly string[];
  /** The options of all sections. */
  readonly inSections: readonly Option[];
  /** Names the lines that cannot be read, and those that a later one overrules. Nothing is deleted while there is one. */
  readonly unread: readonly string[];
}

/** These match a line without the spaces around it. */
const OPTION = /^([a-z][a-z0-9_-]*)[ \t]*:(.*)$/s;
const RAW = /^(lxc\.[a-z0-9_.-]+)[ \t]*[:=](.*)$/s;
const SECTION = /^\[([^\]]+)\]$/;
/** Sections of Proxmox VE that are no snapshots. */
const SPECIAL = /^(?:pending$|special:)/i;

const sectionOf = (line: string): string | null => SECTION.exec(withoutComment(line.trim()))?.[1] ?? null;

export function readGuest(text: string): GuestConf {
  const lines = linesOf(text);
  const end = endOfOptions(lines);
  const options = new Map<string, string>();
  const lineOfOption = new Map<string, string>();
  const raw: Option[] = [];
  const inSections: Option[] = [];
  const notes: string[] = [];
  const unread: string[] = [];
  for (const [index, whole] of lines.entries()) {
    const line = whole.trim();
    const [, key, value = ''] = OPTION.exec(line) ?? [];
    const [, rawKey, rawValue = ''] = RAW.exec(line) ?? [];
    const isNote = line.startsWith('#');
    if (line === '' || sectionOf(line) !== null) continue;
    if (!isNote && key === undefined && rawKey === undefined) unread.push(lineName(index, line));
    else if (index >= end) inSections.push([key ?? rawKey ?? 'description', withoutComment(value || rawValue).trim()]);
    else if (isNote) notes.push(decoded(whole.trimStart().slice(1)));
    else if (rawKey !== undefined) raw.push([rawKey, rawValue.trim()]);
    else if (key === 'description') notes.push(decoded(value.trim()));
    else if (key !== undefined) {
      const plain = withoutComment(value).trim();
      if ((options.get(key) ?? plain) !== plain) unread.push(lineOfOption.get(key) ?? key);
      options.set(key, plain);
      lineOfOption.set(key, lineName(index, line));
    }
  }
  return {
    options,
    raw,
    inSections,
    unread,
    snapshots: lines.flatMap((line) => sectionOf(line) ?? []).filter((name) => !SPECIAL.test(name)),
    description: notes.length === 0 ? null : notes.join('\n').trimEnd(),
  };
}

/** The text above the first section. */
export function withoutSections(text: string): string {
  const lines = linesOf(text);
  return lines.slice(0, endOfOptions(lines)).join('\n');
}

/** The sections in their order. `body`: the lines below the header. */
export function sectionsOf(text: string): { name: string; isSnapshot: boolean; body: string }[] {
  const sections: ReturnType<typeof sectionsOf> = [];
  for (const line of linesOf(text)) {
    const name = sectionOf(line);
    const last = sections.at(-1);
    if (name !== null) sections.push({ name, isSnapshot: !SPECIAL.test(name), body: '' });
    else if (last !== undefined) last.body += `${line}\n`;
  }
  return sections;
}

/** Gives volumes new names, also in snapshots. */
export const withRenamedVolumes = (text: string, renamed: Readonly<Record<string, string>>): string =>
  linesOf(text)
    .map((line) => {
      const [, before = '', volume = '', after = ''] =
        /^(\s*[a-z]+[0-9]*\s*:\s*(?:(?:.*,)?(?:file|volume)=)?)([^,\s]+)(.*)$/.exec(line) ?? [];
      const name = Object.hasOwn(renamed, volume) ? renamed[volume] : undefined;
      return name === undefined ? line : `${before}${name}${after}`;
    })
    .join('\n');

/** Sets options, and removes those that are null. */
export function changeGuest(text: string, changes: ReadonlyMap<string, string | null>): string {
  const lines = linesOf(text);
  const end = endOfOptions(lines);
  const left = new Map(changes);
  const above = lines.slice(0, end).flatMap((line) => {
    const key = keyOf(line.trim());
    const value = key === null ? undefined : changes.get(key);
    if (key === null || value === undefined) return [line];
    // An old description has several lines: the new one replaces the first, and the others go.
    const isFirst = left.delete(key);
    return value === null || !isFirst ? [] : written(key, value);
  });
  while (above.at(-1)?.trim() === '') above.pop();
  const added = [...left].flatMap(([key, value]) => (value === null ? [] : written(key, value)));
  const notes = added.filter((line) => line.startsWith('#'));
  const below = lines.slice(end);
  const all = [...notes, ...above, ...added.filter((line) => !line.startsWith('#'))];
  return below.length === 0 ? `${all.join('\n')}\n` : [...all, '', ...below].join('\n');
}

/** The text of a new guest's file. */
export const newGuest = (options: ReadonlyMap<string, string>): string =>
  changeGuest('', new Map([...options].sort(([a], [b]) => (a < b ? -1 : 1))));

function endOfOptions(lines: readonly string[]): number {
  const first = lines.findIndex((line) => sectionOf(line) !== null);
  return first === -1 ? lines.length : first;
}

const keyOf = (line: string): string | null =>
  line.startsWith('#') ? 'description' : (OPTION.exec(line)?.[1] ?? RAW.exec(line)?.[1] ?? null);

const written = (key: string, value: string): string[] =>
  key === 'description' ? value.split('\n').map((line) => `#${encoded(line)}`) : [`${key}: ${value}`];

/**
 * Encodes a description so that Proxmox VE reads the same text. Proxmox VE itself does not encode a percent sign, and then
 * reads "%20" as a space.
 */
const encoded = (line: string): string =>
  // eslint-disable-next-line no-control-regex -- they are what is replaced
  line.replace(/[\u0000-\u001f%:\u007f-\u{10ffff}]/gu, (one) => encodeURIComponent(one));

function decoded(line: string): string {
  try {
    return decodeURIComponent(line);
  } catch {
    return line;
  }
}

/** The guest uses all features of its node's processor, so it migrates live only to the same model. */
export function usesHostProcessor({ options }: GuestConf): boolean {
  const model = readProperties(options.get('cpu') ?? '', 'cputype').get('cputype') ?? '';
  return /^(host|max)$/.test(model) && isOn(options.get('kvm') ?? '1');
}
