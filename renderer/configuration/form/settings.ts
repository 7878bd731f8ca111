/** The settings of a corosync.conf as the form shows them: those in the file, and those that can be added. Pure. */
import {
  addInterface,
  isBundledKey,
  keysOf,
  linksOf,
  parse,
  setValue,
  type ConfDocument,
  type Diagnostic,
  type Dialect,
  type KeyFact,
} from '../../../agent/conf/index.ts';
import { removeKeyFrom, setInSection } from '../../../agent/conf/edits.ts';
import { wholeNumber } from '../../../agent/conf/model.ts';
import { allSections, type Section } from '../../../agent/conf/syntax.ts';

export interface Setting {
  /** `totem.token`; the settings of a link, a node or another repeated section end in `#` and its number. */
  readonly id: string;
  readonly path: string;
  readonly name: string;
  /** The link of an interface section; null elsewhere. */
  readonly link: number | null;
  /** Null where the file leaves it out. */
  readonly value: string | null;
  /** The line in effect; null where the file leaves it out. */
  readonly line: number | null;
  /** Null for an unknown key. */
  readonly fact: KeyFact | null;
}

/** Each of these sections counts by itself. Others with the same name merge. */
const REPEATED = new Set(['nodelist.node', 'uidgid', 'nozzle', 'logging.logger_subsys', 'logging.logging_daemon']);
/** The form adds missing settings to these sections, and to links. */
const OPEN_TO_MORE = ['totem', 'quorum', 'logging', 'system'];

/** One section, or several that merge. */
interface Place {
  readonly path: string;
  /** The suffix of the ids of its settings. */
  readonly suffix: string;
  readonly link: number | null;
  readonly sections: Section[];
}

function placesOf(document: ConfDocument): Place[] {
  const places = new Map<string, Place>();
  const seen = new Map<string, number>();
  for (const section of [document.root, ...allSections(document.root)]) {
    const { path, entries } = section;
    const valueOf = (name: string): string | null => entries.findLast((entry) => entry.name === name)?.value ?? null;
    const link =
      path === 'totem.interface'
        ? (wholeNumber(valueOf('linknumber')) ?? wholeNumber(valueOf('ringnumber')) ?? 0)
        : null;
    const index = seen.get(path) ?? 0;
    seen.set(path, index + 1);
    const suffix = link !== null ? `#${link}` : REPEATED.has(path) ? `#${index}` : '';
    const place = places.get(path + suffix) ?? { path, suffix, link, sections: [] };
    places.set(path + suffix, place);
    place.sections.push(section);
  }
  return [...places.values()];
}

const idOf = (path: string, name: string, suffix: string): string => `${path}.${name}${suffix}`;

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

/** Changes only the line of the setting, or adds one. Null removes it. Throws when whyNotValue refuses the value. */
export function withSetting(
  text: string,
  setting: Pick<Setting, 'id' | 'path' | 'name'>,
  value: string | null,
): string {
  const { id, path, name } = setting;
  const place = placesOf(parse(text)).find((one) => idOf(one.path, name, one.suffix) === id);
  const sections = place?.sections ?? [];
  if (value === null) return removeKeyFrom(text, sections, name);
  const section = sections.findLast(({ entries }) => entries.some((entry) => entry.name === name)) ?? sections[0];
  if (section !== undefined) return setInSection(text, section, name, value);
  const link = wholeNumber(id.split('#')[1] ?? null);
  return link === null ? setValue(text, path, name, value) : addInterface(text, link, { [name]: value });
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
    void map.set(key, [...(map.get(key) ?? []), problem]);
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
