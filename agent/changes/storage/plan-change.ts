/** Checks a change of storage.cfg, and makes the new file. Errors have the words of Proxmox VE where it has some. Pure. */
import { posix } from 'node:path';
import { abilitiesOf, USABLE_KINDS } from '../../core/conf/storage-kinds.ts';
import { sectionIn, withChangedSection, withNewSection, withoutSection } from '../../core/guests/conf/edit-sections.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { listed, quoted, withoutComment } from '../../core/guests/conf/lines.ts';
import { namedVolumes, snapshotVolumes } from '../../core/guests/conf/named-volumes.ts';
import { isOn, readProperties } from '../../core/guests/conf/properties.ts';
import { ALL_CONTENT, findVolume, readStorages, type Storage } from '../../core/guests/conf/storage-conf.ts';
import {
  absolutePath,
  each,
  matching,
  oneOf,
  onOff,
  wordsOf,
  type Check,
} from '../../core/guests/conf/tables/checks.ts';
import { STORAGE_TABLE } from '../../core/guests/conf/tables/storage-table.ts';
import { entryOf } from '../../core/guests/conf/tables/table.ts';
import { isWithin } from '../../guests/storages/mounts.ts';
import { err, ok, type Result } from '../../core/result.ts';

/** An empty value removes its option. */
type Options = Readonly<Record<string, string>>;

export type StorageChange =
  | { readonly kind: 'add'; readonly id: string; readonly type: string; readonly options: Options }
  | { readonly kind: 'set'; readonly id: string; readonly options: Options }
  | { readonly kind: 'remove'; readonly id: string };

export interface Surroundings {
  /** The bytes of storage.cfg; none without the file. */
  readonly file: Buffer;
  readonly guests: readonly GuestFile[];
  readonly nodes: readonly string[];
}

export interface PlannedChange {
  readonly file: Buffer;
  /** As it will be; for a removal, as it was. */
  readonly storage: Storage;
}

/** These name the place of the data, so they never change. */
export const FIXED = ['path', 'server', 'export'];
const NO_FOLDERS = ['/etc/pve', '/proc', '/sys', '/dev'];

/** A file that a person has written may have more than a command accepts. */
const CHECKS: Readonly<Record<string, Check>> = {
  path: matching(
    /^(?!.*\/\.\.(?:\/|$))\/+[\w.@-][\w./@-]*$/,
    'a directory like /srv/images, containing only letters, digits and -_.@',
  ),
  content: each(oneOf(...ALL_CONTENT, 'none')),
  server: matching(/^[A-Za-z0-9:][\w.:%-]*$/, 'a name or an address'),
  export: absolutePath,
  options: matching(/^\w\S*$/, 'a list like vers=4.2,soft'),
};

export function planChange(change: StorageChange, around: Surroundings): Result<PlannedChange, string> {
  const { id } = change;
  const { file } = around;
  const storages = readStorages(file.toString('utf8'));
  const unread = storages[0]?.unread ?? null;
  if (unread !== null) return err(`storage.cfg: ${unread} cannot be read: correct that first`);
  const former = storages.find((one) => one.id === id);
  if (change.kind === 'add') {
    if (!abilitiesOf(change.type).isUsable) return err(unsupported(change.type));
    if (!/^[a-z][a-z0-9_.-]{0,98}[a-z0-9]$/i.test(id))
      return err(
        `storage ID ${quoted(id)} is invalid: it must have 2 to 100 letters, digits and -_. and begin with a letter`,
      );
    if (former !== undefined) return err(`storage ID '${id}' already defined`);
    const options = checkedOptions(change.type, change.options, around.nodes);
    return options.ok ? added(withNewSection(file, change.type, id, options.value), id, storages) : options;
  }
  if (former === undefined) return err(`storage '${id}' does not exist`);
  if (!former.abilities.isUsable)
    return err(`${unsupported(former.type)}. The section for ${id} in storage.cfg was not changed`);
  return change.kind === 'set' ? changed(former, change.options, around) : removed(former, around);
}

const unsupported = (type: string): string =>
  `the storage type ${quoted(type)} is not supported. Supported types: ${USABLE_KINDS.join(' and ')}`;

function checkedOptions(
  type: string,
  options: Options,
  nodes: readonly string[],
): Result<ReadonlyMap<string, string | null>, string> {
  const checked = new Map<string, string | null>();
  for (const [key, typed] of Object.entries(options)) {
    const entry = entryOf(STORAGE_TABLE, key);
    if (entry === undefined) return err(`no such option '${key}'`);
    const value = typed.trim();
    checked.set(key, null);
    if (value === '') continue;
    if (key === 'shared' && abilitiesOf(type).isAlwaysShared && isOn(value)) continue;
    const owner = USABLE_KINDS.find((kind) => abilitiesOf(kind).ownOptions.includes(key)) ?? type;
    if (owner !== type) return err(`${key}: only valid for the storage type ${owner}`);
    const isLine = !/[\p{Cc}\u2028\u2029]/u.test(value) && value.length <= 4096;
    if (!isLine || (key !== 'comment' && withoutComment(` ${value}`) !== ` ${value}`))
      return err(`${key}: the value must be one line without a comment`);
    const wrong = entry.check?.(value) ?? CHECKS[key]?.(value) ?? null;
    if (wrong !== null) return err(`${key}: ${quoted(value)} ${wrong}`);
    const stranger = key === 'nodes' ? wordsOf(value).find((node) => !nodes.includes(node)) : undefined;
    if (stranger !== undefined) return err(`nodes: no such cluster node '${stranger}'`);
    checked.set(key, entry.check === onOff ? (isOn(value) ? '1' : '0') : written(key, value));
  }
  return ok(checked);
}

function written(key: string, value: string): string | null {
  if (key === 'path') return posix.resolve(value);
  return key === 'content' || key === 'nodes' ? [...new Set(wordsOf(value))].join(',') || null : value;
}

function readBack(file: Buffer, id: string): Result<PlannedChange, string> {
  const storage = readStorages(file.toString('utf8')).find((one) => one.id === id);
  if (storage === undefined) throw new Error(`internal error: the new storage.cfg lacks ${id}`);
  return storage.fault === null ? ok({ file, storage }) : err(`storage '${id}': ${storage.fault}`);
}

function added(file: Buffer, id: string, others: readonly Storage[]): Result<PlannedChange, string> {
  const planned = readBack(file, id);
  if (!planned.ok) return planned;
  const { nfs, path: own } = planned.value.storage;
  const path = own ?? '';
  if (NO_FOLDERS.some((folder) => isWithin(path, folder)) && !isWithin(path, '/dev/shm'))
    return err(`path: ${path} is a system directory and cannot hold disks`);
  const hidden = nfs === null ? undefined : others.find((one) => one.path !== null && isWithin(one.path, path));
  return hidden === undefined ? planned : err(`path: a mount at ${path} would hide the storage ${hidden.id}`);
}

function changed(former: Storage, options: Options, around: Surroundings): Result<PlannedChange, string> {
  const { id, type } = former;
  const checked = checkedOptions(type, options, around.nodes);
  if (!checked.ok) return checked;
  if (checked.value.size === 0) return err('no options specified');
  const present = (key: string): string | null | undefined => (key === 'path' ? former.path : former.options.get(key));
  // A section that lacks one of them may get it.
  const fixed = FIXED.find(
    (key) => checked.value.has(key) && (present(key) ?? checked.value.get(key)) !== checked.value.get(key),
  );
  if (fixed !== undefined) return err(`can't change value of fixed parameter '${fixed}'`);
  const section = sectionIn(around.file, id);
  // The storage `local` exists without a section.
  const file =
    section === undefined
      ? withNewSection(around.file, type, id, new Map([...former.options, ...checked.value]))
      : withChangedSection(around.file, section, checked.value);
  const planned = readBack(file, id);
  if (!planned.ok) return planned;
  // A person may disable a storage whose server is away, although guests use it.
  const [before, after] = [former, planned.value.storage].map((one) => [{ ...one, isDisabled: false }]);
  for (const guest of around.guests)
    for (const volume of volumesOf(guest, former)) {
      const was = findVolume(before ?? [], volume, guest.node);
      const is = findVolume(after ?? [], volume, guest.node);
      if (was.ok && !(is.ok && is.value.path === was.value.path))
        return err(
          `guest ${guest.vmid} on ${guest.node} would lose access to ${volume}${is.ok ? '' : `: ${is.error}`}`,
        );
    }
  return planned;
}

function removed(storage: Storage, { file, guests }: Surroundings): Result<PlannedChange, string> {
  const { id } = storage;
  const users = guests.filter((guest) => volumesOf(guest, storage).length > 0).map(({ vmid }) => String(vmid));
  if (users.length > 0)
    return err(
      `can't remove storage '${id}': ${users.length === 1 ? 'guest' : 'guests'} ${listed(users)} use${users.length === 1 ? 's' : ''} it`,
    );
  const section = sectionIn(file, id);
  if (id === 'local' || section === undefined)
    return err('the storage local cannot be removed: disable it with "pvesm set local --disable 1"');
  return ok({ file: withoutSection(file, section), storage });
}

/** What the guest has on the storage: disks, discs and snippets, also those of snapshots, and paths on a mount of NFS. */
function volumesOf({ conf, kind }: GuestFile, { id, nfs, path }: Storage): string[] {
  const named = [...namedVolumes(conf, kind), ...snapshotVolumes(conf, kind)].map(({ volume }) => volume);
  const snippets = readProperties(conf.options.get('cicustom') ?? '', 'user').values();
  return [...named, ...snippets].filter(
    (volume) => volume.startsWith(`${id}:`) || (nfs !== null && path !== null && isWithin(volume, path)),
  );
}
