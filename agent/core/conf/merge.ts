/**
 * Three-way merge of corosync.conf. Lines are merged as diff3 does it, so comments and layout survive. Keys decide what is a
 * conflict: one key with two new values is one wherever it stands, and two keys on neighbouring lines are none.
 * config_version never is: the merged file gets a version above both.
 */
import { diff3Merge } from 'node-diff3';
import { err, ok, type Result } from '../result.ts';
import { countComments, keepComments } from './comments.ts';
import { applyEdits, configVersionOf, setConfigVersion } from './edits.ts';
import { editsBetween } from './line-changes.ts';
import { parse, type Entry, type Line, type Section } from './syntax.ts';

export interface Conflict {
  /** 1-based line of our text where the conflict begins. */
  readonly line: number;
  /** The section of a key in conflict, such as `totem` or `node 2`. Null where whole lines collide. */
  readonly section: string | null;
  readonly ours: readonly string[];
  readonly theirs: readonly string[];
}

export type Side = 'ours' | 'theirs';

/**
 * `base` is the text from which both sides started. `winner` decides every conflict. The merge still fails if that would
 * lose another change, or leave half of a node.
 */
export function mergeConf(
  base: string,
  ours: string,
  theirs: string,
  winner: Side | null = null,
): Result<string, readonly Conflict[]> {
  const versions = [ours, base, theirs].map(configVersionOf);
  const highest = Math.max(...versions.map((version) => version ?? 0));
  const keys = mergeKeys(keysIn(base), keysIn(ours), keysIn(theirs), winner);
  if (winner === null && keys.conflicts.length > 0) return err(keys.conflicts);
  // With the same config_version on all sides it cannot conflict.
  const [a = [], o = [], b = []] = [ours, base, theirs].map((text, side) =>
    inPlace((versions[side] === null ? text : setConfigVersion(text, highest)).split('\n')),
  );
  const collisions: Conflict[] = [];
  const lines = diff3Merge<string>(a, o, b).flatMap(({ conflict, ok: agreed = [] }) => {
    if (conflict === undefined) return agreed.map(bare);
    const sides = { ours: conflict.a.map(bare), theirs: conflict.b.map(bare) };
    const joined = joinNeighbours(conflict.o.map(bare), sides, winner ?? 'ours');
    if (joined !== null) return joined;
    collisions.push({ line: conflict.aIndex + 1, section: null, ...sides });
    return winner === null ? [] : sides[winner];
  });
  if (winner === null && collisions.length > 0) return err(collisions);
  const text = withoutRepeats(lines, keys.ofBoth);
  if (text === null) return err([...keys.ofBoth.values()].map((key) => conflictOf(key, key)));
  const lost = differing(keysIn(text), keys.wanted);
  if (lost.length > 0) return err([keys.conflicts, collisions].find((some) => some.length > 0) ?? lost);
  return ok(keepMergedComments(base, ours, theirs, highest === 0 ? text : setConfigVersion(text, highest + 1)));
}

/** A conflict is about values, so the comments of the side that loses it stay. Only a side that deletes a comment removes it. */
export function keepMergedComments(base: string, ours: string, theirs: string, merged: string): string {
  const inBase = countComments(base);
  const inOurs = countComments(ours);
  const inTheirs = countComments(theirs);
  const wanted: typeof inBase = (comment) => {
    const was = inBase(comment);
    const our = inOurs(comment);
    const their = inTheirs(comment);
    return Math.min(our + their - was, Math.max(our, their));
  };
  return [ours, theirs].reduce((text, side) => {
    const edits = editsBetween(side, text);
    const inMerged = countComments(text);
    const kept = keepComments(side, edits, (comment) => wanted(comment) - inMerged(comment));
    return kept.length === edits.length ? text : applyEdits(side, kept);
  }, merged);
}

/** A key of the file. Its last entry is in effect. */
interface Key {
  readonly section: string;
  readonly entries: Entry[];
}
type Keys = ReadonlyMap<string, Key>;

/** These sections are repeated, and the first of these keys that one has tells it from the others. */
const NAMED_BY = new Map([
  ['nodelist.node', ['nodeid', 'name', 'ring0_addr']],
  ['totem.interface', ['linknumber', 'ringnumber']],
  ['totem.interface.member', ['memberaddr']],
  ['logging.logger_subsys', ['subsys']],
  ['logging.logging_daemon', ['name', 'subsys']],
  ['uidgid', ['uid', 'gid']],
  ['service', ['name']],
]);

/** All keys but config_version, by their whole path. */
function keysIn(text: string): Keys {
  const keys = new Map<string, Key>();
  const next: { inside: Section; path: string; section: string }[] = [
    { inside: parse(text).root, path: '', section: '' },
  ];
  for (const { inside, path, section } of next) {
    for (const entry of inside.entries) {
      const id = path + entry.name;
      const key = keys.getOrInsert(id, { section, entries: [] });
      key.entries.push(entry);
    }
    for (const child of inside.sections) {
      const namers = NAMED_BY.get(child.path) ?? [];
      const [namer] = namers.flatMap((name) => child.entries.findLast((entry) => entry.name === name) ?? []);
      const name = namer === undefined ? child.name : `${child.name} ${namer.value}`;
      next.push({ inside: child, path: `${path}${name}.`, section: name });
    }
  }
  keys.delete('totem.config_version');
  return keys;
}

const valueOf = (key: Key | undefined): string | undefined => key?.entries.at(-1)?.value;

function conflictOf(ours: Key | undefined, theirs: Key | undefined): Conflict {
  const shown = (key: Key | undefined): string[] =>
    key?.entries.slice(-1).map(({ name, value }) => `${name}: ${value}`) ?? [];
  const key = ours ?? theirs;
  const line = key?.entries.at(-1)?.line ?? 1;
  const section = key?.section ?? null;
  return { line, section, ours: shown(ours), theirs: shown(theirs) };
}

/** Finds the keys that the merged file must have. `ofBoth` are those of them that both sides have changed. */
function mergeKeys(
  base: Keys,
  ours: Keys,
  theirs: Keys,
  winner: Side | null,
): { wanted: Keys; ofBoth: Keys; conflicts: Conflict[] } {
  const wanted = new Map<string, Key>();
  const ofBoth = new Map<string, Key>();
  const conflicts: Conflict[] = [];
  for (const id of new Set([...ours.keys(), ...theirs.keys()])) {
    const was = valueOf(base.get(id));
    const our = ours.get(id);
    const their = theirs.get(id);
    const isOfBoth = valueOf(our) !== was && valueOf(their) !== was;
    if (isOfBoth && valueOf(our) !== valueOf(their)) conflicts.push(conflictOf(our, their));
    const key = valueOf(our) === was || (isOfBoth && winner === 'theirs') ? their : our;
    if (key === undefined) continue;
    wanted.set(id, key);
    if (isOfBoth) ofBoth.set(id, key);
  }
  return { wanted, ofBoth, conflicts };
}

const differing = (found: Keys, wanted: Keys): Conflict[] =>
  [...new Set([...found.keys(), ...wanted.keys()])]
    .filter((id) => valueOf(found.get(id)) !== valueOf(wanted.get(id)))
    .map((id) => conflictOf(wanted.get(id), found.get(id)));

/** Merges colliding lines of one section key by key. Null if they open or close a section, or both sides rewrote a comment. */
function joinNeighbours(
  base: readonly string[],
  sides: Readonly<Record<Side, readonly string[]>>,
  winner: Side,
): string[] | null {
  const read = (lines: readonly string[]): readonly Line[] => (lines.length === 0 ? [] : parse(lines.join('\n')).lines);
  const was = read(base);
  const first = read(sides[winner]);
  const second = read(sides[winner === 'ours' ? 'theirs' : 'ours']);
  if ([...was, ...first, ...second].some(({ kind }) => kind === 'open' || kind === 'close' || kind === 'bad'))
    return null;
  const nameOf = (line: Line): string => (line.kind === 'key' ? line.name : line.text);
  const contentOf = (line: Line): string => (line.kind === 'key' ? `${line.name}: ${line.value}` : line.text);
  const named = (lines: readonly Line[], name: string): Line[] => lines.filter((line) => nameOf(line) === name);
  const changes = (lines: readonly Line[], name: string): boolean =>
    named(lines, name).map(contentOf).join('\n') !== named(was, name).map(contentOf).join('\n');
  const isRewritten = (line: Line): boolean =>
    line.kind === 'comment' && changes(first, line.text) && changes(second, line.text);
  if (was.some(isRewritten)) return null;
  const names = [...new Set(first.map(nameOf))];
  // A comment stays above the line that it explains.
  for (const [index, line] of [...second.entries()].toReversed()) {
    if (names.includes(nameOf(line))) continue;
    const below = second[index + 1];
    names.splice(below === undefined ? names.length : names.indexOf(nameOf(below)), 0, nameOf(line));
  }
  return names.flatMap((name) => named(changes(first, name) ? first : second, name).map(({ text }) => text));
}

/**
 * Both sides may have added a key at different places. Only the entry with the wanted value stays. Null if both have added
 * the same node or link at different places.
 */
function withoutRepeats(lines: readonly string[], ofBoth: Keys): string | null {
  const found = ofBoth.size === 0 ? ofBoth : keysIn(lines.join('\n'));
  const repeats = [...ofBoth].flatMap(([id, key]) => {
    const entries = found.get(id)?.entries ?? [];
    const kept = entries.findLast(({ value }) => value === valueOf(key));
    return entries.length > key.entries.length ? entries.filter((entry) => entry !== kept) : [];
  });
  if (repeats.some(({ name }) => name === 'nodeid' || name === 'linknumber')) return null;
  return lines.filter((_, index) => !repeats.some(({ line }) => line === index + 1)).join('\n');
}

/** Separates a line from its place. */
const PLACE = '\0';

/**
 * Writes behind each line which node it is about, if any. Otherwise `quorum_votes: 1` of one node would be compared with
 * that of every other, which takes seconds for the 384 nodes that Corosync can have.
 */
function inPlace(lines: readonly string[]): string[] {
  const places = lines.map(() => '');
  let begin: number | null = null;
  let id = '';
  for (const [index, line] of lines.entries()) {
    if (/^\s*node\s*\{/.test(line)) [begin, id] = [index, ''];
    if (begin === null) continue;
    id = /^\s*nodeid\s*:\s*(\S+)/.exec(line)?.[1] ?? id;
    if (!/^\s*\}/.test(line)) continue;
    places.fill(id, begin, index + 1);
    begin = null;
  }
  return lines.map((line, index) => `${line}${PLACE}${places[index] ?? ''}`);
}

const bare = (line: string): string => line.slice(0, line.lastIndexOf(PLACE));
