/**
 * Recovers the configuration that Corosync runs from its keys (cmap_keys(7)). The file on disk may have been edited or broken
 * since Corosync read it.
 */
import { lookupTable } from '../lookup-table.ts';
import { cmapOf, storedEntries } from './cmap.ts';
import { findEngineErrors, syntaxErrorOf } from './diagnose.ts';
import { setValue, whyNotValue } from './edits.ts';
import { keyFact } from './keys.ts';
import { linkOfKey } from './model.ts';
import { parse } from './syntax.ts';

type Keys = ReadonlyMap<string, string>;

/** A key of cmap, by the section of the file that it comes from. `instance` tells the nodes, links and subsystems apart. */
interface Setting {
  readonly section: string;
  readonly instance: string | null;
  readonly name: string;
  readonly value: string;
}

const REPEATED = /^(totem\.interface|nodelist\.node|logging\.logger_subsys)\.([^.]+)\.([^.]+)$/;
const SINGLE = /^((?:totem|quorum|logging|system|resources|nozzle)(?:\.[a-z]+)*)\.([^.]+)$/;
/** Corosync derives these from the nodelist or the cluster name, or hides them. */
const DERIVED = /^totem\.(interface\.\d+\.(bindnetaddr|mcastaddr|member\.\d+)|key)$/;

function settingOf(key: string, value: string, all: Keys): Setting | null {
  const repeated = REPEATED.exec(key);
  const [section = '', name = ''] = repeated === null ? (SINGLE.exec(key)?.slice(1) ?? []) : [repeated[1], repeated[3]];
  const isKnown =
    keyFact(section, name) !== null ||
    (section === 'nodelist.node' && linkOfKey(name) !== null) ||
    (section === 'quorum.device.heuristics' && name.startsWith('exec_'));
  // With multicast, Corosync stores the default port too.
  const isDefaultPort = name === 'mcastport' && value === '5405' && all.get('totem.transport') === 'udp';
  if (!isKnown || isDefaultPort || DERIVED.test(key) || name === 'subsys') return null;
  return { section, instance: repeated?.[2] ?? null, name, value };
}

const settingsOf = (keys: Keys): ReadonlyMap<string, Setting> =>
  new Map(
    [...keys].flatMap(([key, value]) => {
      const setting = settingOf(key, value, keys);
      return setting === null ? [] : [[key, setting] as const];
    }),
  );

/** Only these sections follow a reload. The others keep their keys in cmap when the file loses them (exec/cfg.c). */
const RELOADED = /^(totem|nodelist|quorum|logging)\./;

/** Corosync 3 does not use these, such as rrp_mode, and keeps their old values after a reload (measured). */
function isIgnored(key: string): boolean {
  const name = /^totem\.(\w+)$/.exec(key)?.[1] ?? '';
  return name !== 'config_version' && keyFact('totem', name)?.effect === 'none';
}

/** The keys that a file and the running Corosync do not agree on. */
export function findDrift(text: string, cmap: Keys): string[] {
  const wanted = settingsOf(cmapOf(text));
  const running = settingsOf(cmap);
  return [...new Set([...wanted.keys(), ...running.keys()])].filter((key) => {
    const should = wanted.get(key)?.value;
    const is = running.get(key)?.value;
    // Without knet, Corosync generates a missing nodeid.
    if (!RELOADED.test(key) || (should === undefined && key.endsWith('.nodeid'))) return false;
    return should !== is && !isIgnored(key);
  });
}

const EMPTY_NODE = /^[ \t]*node[ \t]*\{\s*\}[ \t]*\r?\n/gm;

export const isRunningConf = (text: string, cmap: Keys): boolean =>
  syntaxErrorOf(findEngineErrors(text)) === null && findDrift(text, cmap).length === 0;

/**
 * Returns a file with the settings that Corosync runs. To keep comments and layout, it is the first of `texts` that has these
 * settings or can be edited to have them, and is written from the keys only when there is none.
 */
export function recoverRunningConf(cmap: Keys, texts: readonly string[]): string {
  const unchanged = texts.find((text) => isRunningConf(text, cmap));
  if (unchanged !== undefined) return unchanged;
  for (const text of texts) {
    const matched = editToMatch(text, cmap);
    // A node that only the file has leaves its section empty. Removing that shifts later nodes, which the check below notices.
    const shorter = matched.replace(EMPTY_NODE, '');
    const edited = findDrift(shorter, cmap).length === 0 ? shorter : matched;
    const isSound = findEngineErrors(edited).length === 0;
    if (isSound && findDrift(edited, cmap).length === 0) return edited;
  }
  const key = texts.map((text) => cmapOf(text).get('totem.key')).find((value) => value !== undefined);
  return writeFromKeys(cmap, key);
}

function editToMatch(text: string, cmap: Keys): string {
  const drift = new Set(findDrift(text, cmap));
  if (drift.size === 0) return text;
  const lines: (string | null)[] = text.split('\n');
  for (const { entry, key } of storedEntries(parse(text))) {
    if (key === null || !drift.has(key)) continue;
    const value = cmap.get(key);
    const start = lines[entry.line - 1]?.slice(0, entry.nameColumn - 1) ?? '';
    lines[entry.line - 1] = value === undefined ? null : `${start}${entry.name}: ${value}`;
  }
  const edited = lines.filter((line) => line !== null).join('\n');
  const present = cmapOf(edited);
  return [...settingsOf(cmap)].reduce(
    (result, [key, { instance, name, section, value }]) =>
      drift.has(key) && !present.has(key) && instance === null && whyNotValue(value) === null
        ? setValue(result, section, name, value)
        : result,
    edited,
  );
}

interface Block {
  readonly name: string;
  readonly lines: string[];
  readonly blocks: Map<string, Block>;
}

/** The line that identifies one of several sections of the same name. */
const INSTANCE_KEYS: Readonly<Record<string, string>> = lookupTable({
  interface: 'linknumber',
  logger_subsys: 'subsys',
});

function writeFromKeys(cmap: Keys, inlineKey: string | undefined): string {
  const root: Block = { name: '', lines: [], blocks: new Map() };
  const blockAt = (section: string, instance: string | null): Block =>
    section.split('.').reduce((parent, name, index, path) => {
      const own = index === path.length - 1 ? instance : null;
      const identity = own === null ? undefined : INSTANCE_KEYS[name];
      const lines = identity === undefined ? [] : [`${identity}: ${own}`];
      return parent.blocks.getOrInsert(`${name} ${own}`, { name, lines, blocks: new Map() });
    }, root);
  const settings = [...settingsOf(cmap).values()];
  // The position in the nodelist is part of each key, and an empty section has one too.
  const lastNode = Math.max(
    -1,
    ...settings.flatMap(({ instance, section }) => (section === 'nodelist.node' ? Number(instance) : [])),
  );
  for (let position = 0; position <= lastNode; position++) blockAt('nodelist.node', `${position}`);
  for (const { instance, name, section, value } of settings) blockAt(section, instance).lines.push(`${name}: ${value}`);
  // Proxmox VE needs a section for each link, which leaves no key behind when it has only its number.
  const links = settings.flatMap(({ name }) => linkOfKey(name) ?? []);
  if ((cmap.get('totem.transport') ?? 'knet') === 'knet')
    for (const link of links) blockAt('totem.interface', `${link}`);
  if (inlineKey !== undefined) blockAt('totem', null).lines.push(`key: ${inlineKey}`);
  for (const key of cmap.keys()) {
    const [, kind, id] = /^uidgid\.config\.([ug]id)\.(\d+)$/.exec(key) ?? [];
    if (id !== undefined) blockAt('uidgid', key).lines.push(`${kind}: ${id}`);
  }
  const print = ({ blocks, lines, name }: Block): string[] => [
    `${name} {`,
    ...[...lines, ...[...blocks.values()].flatMap(print)].map((line) => `  ${line}`),
    '}',
  ];
  return `${[...root.blocks.values()].map((block) => print(block).join('\n')).join('\n\n')}\n`;
}
