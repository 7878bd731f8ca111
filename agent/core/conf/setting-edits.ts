/** Changes one setting of a file, a node or a link. The ring, the form and the quick fixes of the editor all edit through these. */
import { err, ok, type Result } from '../result.ts';
import { addInterface, removeKey, removeKeyFrom, setInSection, setValue, whyNotValue } from './edits.ts';
import { model, wholeNumber } from './model.ts';
import { allSections, parse, type ConfDocument, type Section } from './syntax.ts';

export interface SettingName {
  /** `totem.token`; the settings of a link, a node or another repeated section end in `#` and its number. */
  readonly id: string;
  readonly path: string;
  readonly name: string;
}

/** Each of these sections counts by itself. Others with the same name merge. */
const REPEATED = new Set(['nodelist.node', 'uidgid', 'nozzle', 'logging.logger_subsys', 'logging.logging_daemon']);

/** One section, or several that merge. */
interface Place {
  readonly path: string;
  /** The suffix of the ids of its settings. */
  readonly suffix: string;
  readonly link: number | null;
  readonly sections: Section[];
}

export function placesOf(document: ConfDocument): Place[] {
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
    const place = places.getOrInsert(path + suffix, { path, suffix, link, sections: [] });
    place.sections.push(section);
  }
  return [...places.values()];
}

export const idOf = (path: string, name: string, suffix: string): string => `${path}.${name}${suffix}`;

/** Changes only the line of the setting, or adds one. Null removes it. Throws when whyNotValue refuses the value. */
export function withSetting(text: string, setting: SettingName, value: string | null): string {
  const { id, path, name } = setting;
  const place = placesOf(parse(text)).find((one) => idOf(one.path, name, one.suffix) === id);
  const sections = place?.sections ?? [];
  if (value === null) return removeKeyFrom(text, sections, name);
  const section = sections.findLast(({ entries }) => entries.some((entry) => entry.name === name)) ?? sections[0];
  if (section !== undefined) return setInSection(text, section, name, value);
  const link = wholeNumber(id.split('#')[1] ?? null);
  return link === null ? setValue(text, path, name, value) : addInterface(text, link, { [name]: value });
}

/** For a value that somebody has typed. Blanks around it are dropped, and an empty one removes the line. */
export function withTyped(text: string, setting: SettingName, typed: string): Result<string, string> {
  const value = typed.trim();
  const fault = whyNotValue(value);
  return fault === null ? ok(withSetting(text, setting, value === '' ? null : value)) : err(fault);
}

const settingAt = (path: string, name: string, suffix: string): SettingName => ({
  id: idOf(path, name, suffix),
  path,
  name,
});

/** `index` is the node's place in the nodelist: while one types, its nodeid may be missing or stand twice. */
export const nodeSetting = (index: number, name: string): SettingName => settingAt('nodelist.node', name, `#${index}`);
export const linkSetting = (link: number, name: string): SettingName => settingAt('totem.interface', name, `#${link}`);

/** The switches that make the rule of quorum (votequorum(5)), with their names in the model. */
export const QUORUM_FLAGS = {
  two_node: 'twoNode',
  auto_tie_breaker: 'autoTieBreaker',
  last_man_standing: 'lastManStanding',
  wait_for_all: 'waitForAll',
} as const;
export type QuorumFlag = keyof typeof QUORUM_FLAGS;

/** Removes the line where the default gives the wanted value, so that switching twice leaves the text as it was. */
export function withQuorumFlag(text: string, flag: QuorumFlag, isOn: boolean): string {
  const without = removeKey(text, 'quorum', flag);
  const isDefault = model(parse(without)).quorum[QUORUM_FLAGS[flag]] === isOn;
  const made = isDefault ? without : setValue(text, 'quorum', flag, isOn ? '1' : '0');
  return flag === 'auto_tie_breaker' && !isOn ? removeKey(made, 'quorum', 'auto_tie_breaker_node') : made;
}
