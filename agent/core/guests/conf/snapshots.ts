/** Reads and changes the snapshots in a guest's file: a section for each, as Proxmox VE writes them (qm.conf(5)). Pure. */
import { err, ok, type Result } from '../../result.ts';
import { changeGuest, newGuest, readGuest, sectionsOf, withoutSections, type GuestConf } from './guest-conf.ts';
import { quoted } from './lines.ts';
import { isUnusedSlot, namedVolumes, snapshotVolumes, type NamedVolume } from './named-volumes.ts';
import { withUnused } from './unused-disks.ts';

export interface Snapshot {
  readonly name: string;
  /** The options of the guest at that time, and those of the snapshot itself. */
  readonly conf: GuestConf;
  readonly parent: string | null;
  /** Seconds since 1970. */
  readonly time: number | null;
  /** The volume with the guest's memory. */
  readonly vmstate: string | null;
  /** `prepare` or `delete` while the snapshot is not whole. */
  readonly state: string | null;
}

/** These describe a snapshot, and are no options of the guest. */
const OF_SNAPSHOT = /^(?:snaptime|snapstate|vmstate|parent|running(?:machine|cpu|-nets-host-mtu))$/;

export function snapshotsIn(text: string): Snapshot[] {
  return sectionsOf(text).flatMap(({ body, isSnapshot, name }) => {
    if (!isSnapshot) return [];
    const conf = readGuest(body);
    const value = (key: string): string | null => conf.options.get(key) ?? null;
    const time = /^[0-9]{1,12}$/.test(value('snaptime') ?? '') ? Number(value('snaptime')) : null;
    return [{ name, conf, time, parent: value('parent'), vmstate: value('vmstate'), state: value('snapstate') }];
  });
}

export function findSnapshot(text: string, name: string): Result<Snapshot, string> {
  const found = snapshotsIn(text).find((one) => one.name === name);
  return found === undefined ? err(`snapshot '${name}' does not exist`) : ok(found);
}

/** Null when a new snapshot may have this name. */
export function whyNotName(text: string, name: string): string | null {
  if (!/^[a-z][a-z0-9_-]{1,39}$/i.test(name))
    return `snapname: ${quoted(name)} is not a valid name: use 2 to 40 letters, digits, - and _, and start with a letter`;
  if (/^(?:current|pending)$/i.test(name)) return `unable to use snapshot name '${name}' (reserved name)`;
  return findSnapshot(text, name).ok ? `snapshot name '${name}' already used` : null;
}

/** The disks whose contents a snapshot keeps. The variables of UEFI are a raw image here, which can keep none. */
export const snapshotDisks = (conf: GuestConf): NamedVolume[] =>
  namedVolumes(conf, 'vm').filter(
    ({ isCdrom, slot, volume }, index, all) =>
      !isCdrom &&
      !/^(?:unused|vmstate|efidisk)/.test(slot) &&
      all.findIndex((one) => one.volume === volume && !isUnusedSlot(one.slot)) === index,
  );

/** The options that a snapshot keeps, and that a rollback or a clone takes from it. */
export const keptOptions = ({ options }: GuestConf): Map<string, string> =>
  new Map([...options].filter(([key]) => !OF_SNAPSHOT.test(key) && !/^(?:lock|digest|unused[0-9]+)$/.test(key)));

type Section = ReturnType<typeof sectionsOf>[number];

const joined = (top: string, sections: readonly Section[]): string =>
  [top, ...sections.map(({ body, name }) => `[${name}]\n${body}`)].map((part) => `${part.trimEnd()}\n`).join('\n');

/** Sets options in the section of one snapshot, and removes those that are null. */
export const changeSnapshot = (text: string, name: string, changes: ReadonlyMap<string, string | null>): string =>
  joined(
    withoutSections(text),
    sectionsOf(text).map((one) => (one.name === name ? { ...one, body: changeGuest(one.body, changes) } : one)),
  );

/** Adds the section of a snapshot that is being taken. `own`: its description, snaptime and the like. */
export function withPrepared(text: string, name: string, own: ReadonlyMap<string, string>): string {
  const conf = readGuest(text);
  const parent = conf.options.get('parent');
  const options = new Map([...keptOptions(conf), ...own]).set('snapstate', 'prepare');
  if (parent !== undefined) options.set('parent', parent);
  const sections = sectionsOf(text);
  const next = sections.findIndex((one) => one.isSnapshot && one.name > name);
  const added = { name, isSnapshot: true, body: newGuest(options) };
  return joined(withoutSections(text), sections.toSpliced(next === -1 ? sections.length : next, 0, added));
}

/** The snapshot is whole, and the guest descends from it. */
export const withTaken = (text: string, name: string): string =>
  changeGuest(changeSnapshot(text, name, new Map([['snapstate', null]])), new Map([['parent', name]]));

const disksOfStorages = (volumes: readonly NamedVolume[]): string[] =>
  volumes.flatMap(({ isCdrom, slot, volume }) =>
    isCdrom || slot === 'vmstate' || volume.startsWith('/') ? [] : volume,
  );

/** Its children get its parent. A disk that only this snapshot had becomes `unusedN`. */
export function withoutSnapshot(text: string, { conf, name, parent }: Snapshot): string {
  const relinked = (part: string): string =>
    readGuest(part).options.get('parent') === name ? changeGuest(part, new Map([['parent', parent]])) : part;
  const others = sectionsOf(text).filter((one) => one.name !== name);
  const next = joined(
    relinked(withoutSections(text)),
    others.map((one) => ({ ...one, body: relinked(one.body) })),
  );
  const needed = new Set(disksOfStorages(snapshotVolumes(readGuest(next), 'vm')));
  const freed = disksOfStorages(namedVolumes(conf, 'vm')).filter((volume) => !needed.has(volume));
  return withUnused('vm', next, freed);
}

/** The guest gets the options of the snapshot, and keeps its description. A disk that is newer becomes `unusedN`. */
export function rolledBack(text: string, { conf, name }: Snapshot, newGeneration: string): string {
  const present = readGuest(text);
  const removed = [...keptOptions(present).keys()].map((key) => [key, null] as const);
  const changes = new Map<string, string | null>([...removed, ...keptOptions(conf)]).set('parent', name);
  // A new generation tells the guest that it went back in time (qm.conf(5), vmgenid).
  if (changes.get('vmgenid')?.includes('-') === true) changes.set('vmgenid', newGeneration);
  return withUnused('vm', changeGuest(text, changes), disksOfStorages(namedVolumes(present, 'vm')));
}
