/**
 * Finds the lines that Proxmox VE ignores in its files of sections (parse_config in PVE/SectionConfig.pm). It is stricter than our
 * agent's reader in sections.ts, and knows no option. Pure.
 */
import { STORAGE_KINDS } from '../../conf/storage-kinds.ts';

/** In these files, a section header has an ID and no type. */
const UNTYPED_FILES = ['directory', 'pci', 'usb'].map((name) => `mapping/${name}.cfg`);

/** The files that the health check reads. It does not read SECRET_FILES. */
const PROXMOX_SECTION_FILES = [
  ...['storage', 'jobs', 'replication', 'domains', 'status', 'notifications'].map((name) => `${name}.cfg`),
  ...['resources', 'groups', 'rules'].map((name) => `ha/${name}.cfg`),
  ...['zones', 'vnets', 'subnets', 'controllers', 'ipams', 'dns'].map((name) => `sdn/${name}.cfg`),
  'virtual-guest/cpu-models.conf',
  ...UNTYPED_FILES,
];
const SECRET_FILES = ['priv/notifications.cfg', 'priv/acme/plugins.cfg'];

/** Prints `PATH:LINE`. Only the layout leaves the node, because an option may hold a password, also one that has lost its indentation. */
export const SECTION_LAYOUT_SCRIPT = String.raw`grep -asH '' ${PROXMOX_SECTION_FILES.join(' ')} | sed -E 's/^([^:]*:[[:space:]]*#).*/\1/;t
s/^([^:]*:[[:space:]]+)[^[:space:]].*/\1-/;t
s/^([^:]*:)[^[:space:]:]+[[:space:]]+[^[:space:]].*/\1- -/'`;

const MAX_MISTAKES = 5;

/** A clause for each mistake. It quotes no value. Empty for a file of another format. */
export function findIgnoredLines(path: string, text: string): string[] {
  if (![...PROXMOX_SECTION_FILES, ...SECRET_FILES].includes(path)) return [];
  const isUntyped = UNTYPED_FILES.includes(path);
  const header = isUntyped ? /^()(\S+)\s*$/ : /^(\S+):\s*(\S+)\s*$/;
  const ids = new Set<string>();
  const mistakes: string[] = [];
  /** `lost`: the header was not read, and that is reported already. */
  let place: 'between' | 'section' | 'lost' = 'between';
  const lines = text.split('\n');
  for (const [index, line] of lines.entries()) {
    const report = (clause: string): number => mistakes.push(`line ${index + 1} ${clause}`);
    const id = header.exec(line)?.[2];
    if (line === '') place = 'between';
    else if (/^\s*(#|$)/.test(line) || place === 'lost') continue;
    else if (place === 'section') {
      if (/^\s/.test(line)) continue;
      if (id === undefined) report('is not indented, so that option is ignored');
      else {
        const cause = /^\s+$/.test(lines[index - 1] ?? '') ? ' (that line has a space or a Windows line ending)' : '';
        report(`has no empty line above it${cause}, so the section "${id}" is ignored`);
      }
    } else if (id === undefined) {
      place = 'lost';
      if (/^\s/.test(line))
        report('is indented, but follows no section header, so it is ignored up to the next empty line');
      else report(`is not a section header (${isUntyped ? 'ID' : 'TYPE: ID'}), so its whole section is ignored`);
    } else {
      place = 'section';
      if (ids.has(id)) report(`repeats the ID "${id}", so the earlier section is ignored`);
      ids.add(id);
    }
  }
  return mistakes.length > MAX_MISTAKES ? [...mistakes.slice(0, MAX_MISTAKES), 'more lines are ignored'] : mistakes;
}

const SECTION_TYPES = new Map<string, readonly string[]>([
  ['storage.cfg', STORAGE_KINDS],
  ['jobs.cfg', ['vzdump', 'realm-sync']],
  ['replication.cfg', ['local']],
  ['ha/resources.cfg', ['vm', 'ct']],
  ['ha/groups.cfg', ['group']],
  ['ha/rules.cfg', ['node-affinity', 'resource-affinity']],
]);

/** A clause for each unknown type that an edit adds. The health check cannot tell one from that of a plugin or a newer release. */
export function findNewTypes(path: string, before: string, after: string): string[] {
  const known = SECTION_TYPES.get(path);
  if (known === undefined) return [];
  const listTypes = (text: string) => new Set(text.toLowerCase().match(/^[\w-]+(?=:)/gm));
  return [...listTypes(after).difference(listTypes(before)).difference(new Set(known))].map(
    (type) => `"${type}" is not a known type, so its section is ignored unless a plugin provides it`,
  );
}
