/** The settings of a corosync.conf as the form shows them: those in the file, and those that can be added. Pure. */
import {
  isBundledKey,
  keysOf,
  linksOf,
  parse,
  type Diagnostic,
  type Dialect,
  type KeyFact,
} from '../../../../agent/core/conf/index.ts';
import { idOf, placesOf, type SettingName } from '../../../../agent/core/conf/setting-edits.ts';

export interface Setting extends SettingName {
  /** The link of an interface section; null elsewhere. */
  readonly link: number | null;
  /** Null where the file leaves it out. */
  readonly value: string | null;
  /** The line in effect; null where the file leaves it out. */
  readonly line: number | null;
  /** Null for an unknown key. */
  readonly fact: KeyFact | null;
}

/** The form adds missing settings to these sections, and to links. */
const OPEN_TO_MORE = ['totem', 'quorum', 'logging', 'system'];

/** The settings in the file in its order, then all others that would have an effect. */
export function settingsOf(text: string, dialect: Dialect): Setting[] {
  const document = parse(text);
  const places = placesOf(document);
  const present = places.flatMap(({ path, suffix, link, sections }): Setting[] => {
    const facts = new Map(keysOf(path).map((fact) => [fact.name, fact]));
    const inEffect = new Map(sections.flatMap(({ entries }) => entries).map((entry) => [entry.name, entry]));
    return [...inEffect.values()].map(({ name, value, line }) => ({
      id: idOf(path, name, suffix),
      path,
      name,
      link,
      value,
      line,
      fact: facts.get(name) ?? null,
    }));
  });
  const known = new Set(present.map(({ id }) => id));
  const missing = (path: string, link: number | null): Setting[] =>
    keysOf(path)
      .filter(({ name, effect }) =>
        dialect === 'bundled' ? isBundledKey(`${path}.${name}`) : effect !== 'none' && name !== 'linknumber',
      )
      .map((fact): Setting => ({
        id: idOf(path, fact.name, link === null ? '' : `#${link}`),
        path,
        name: fact.name,
        link,
        value: null,
        line: null,
        fact,
      }))
      .filter(({ id }) => !known.has(id));
  return [
    ...present,
    ...OPEN_TO_MORE.flatMap((path) => missing(path, null)),
    ...linksOf(document).flatMap((link) => missing('totem.interface', link)),
  ];
}

export interface PlacedProblems {
  /** By the setting's id. */
  readonly ofSetting: ReadonlyMap<string, readonly Diagnostic[]>;
  /** By the node's place in the nodelist. */
  readonly ofNode: ReadonlyMap<number, readonly Diagnostic[]>;
  /** Those that belong to no field: braces, sections, the whole file. */
  readonly others: readonly Diagnostic[];
}

/** The field at which each problem is shown. `settings`: those that have a field. */
export function placeProblems(
  text: string,
  settings: readonly Pick<Setting, 'id'>[],
  problems: readonly Diagnostic[],
): PlacedProblems {
  const known = new Set(settings.map(({ id }) => id));
  const ofSetting = new Map<string, Diagnostic[]>();
  const ofNode = new Map<number, Diagnostic[]>();
  const others: Diagnostic[] = [];
  const add = <Key>(map: Map<Key, Diagnostic[]>, key: Key, problem: Diagnostic): void =>
    void map.getOrInsert(key, []).push(problem);
  const places = placesOf(parse(text));
  const nodes = places.filter(({ path }) => path === 'nodelist.node').flatMap(({ sections }) => sections);
  for (const problem of problems) {
    const { line, key } = problem;
    const node = nodes.findIndex((one) => one.line <= line && (one.closeLine ?? Infinity) >= line);
    const found = places.flatMap(({ path, suffix, sections }) =>
      sections.flatMap(({ entries }) =>
        entries.filter((entry) => entry.line === line).map(({ name }) => idOf(path, name, suffix)),
      ),
    );
    const [id = key] = found;
    if (node >= 0) add(ofNode, node, problem);
    else if (id === null || !known.has(id)) others.push(problem);
    else add(ofSetting, id, problem);
  }
  return { ofSetting, ofNode, others };
}

/** Settings that have all these words in their key, their plain name or their description; by name first. */
export function searchSettings(
  settings: readonly Setting[],
  words: string,
  nameOf: (setting: Setting) => string,
): readonly Setting[] {
  const wanted = words
    .toLowerCase()
    .split(/[\s_]+/)
    .filter((word) => word !== '');
  const matches = (text: string): boolean => wanted.every((word) => text.toLowerCase().includes(word));
  const found = settings.filter((setting) => {
    const { path, name, fact } = setting;
    return matches(`${path}.${name} ${nameOf(setting)} ${fact?.about ?? ''}`);
  });
  const byName = found.filter((setting) => matches(`${nameOf(setting)} ${setting.name}`));
  return [...byName, ...found.filter((setting) => !byName.includes(setting))];
}
