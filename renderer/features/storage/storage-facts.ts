/** Joins what the nodes say into one entry for each storage. Pure. */
import type { UsableKind } from '../../../agent/core/conf/storage-kinds.ts';
import { capitalizeCommonWord, withFullStop } from '../../../agent/core/typography.ts';
import type { ClusterStorages, SharedProof, StorageReport } from '../../../electron/host/api.ts';

export interface ShownStorage extends Pick<StorageReport, 'id' | 'type' | 'isShared' | 'content' | 'options'> {
  readonly kind: 'usable' | 'disabled' | 'unsupported';
  /** The nodes that have it. */
  readonly reports: readonly (StorageReport & { readonly node: string })[];
}

/** A storage on one node, or on all nodes that share it. */
export interface StorageLocation extends Pick<StorageReport, 'state' | 'why' | 'total' | 'used' | 'free'> {
  /** The node that is asked. */
  readonly node: string;
  readonly label: string;
}

/** Sorted by name; those that cannot be used come last. */
export function shownStorages({ nodes }: ClusterStorages): ShownStorage[] {
  const all = nodes.flatMap(({ node, storages }) => storages.map((one) => ({ ...one, node })));
  const shown = [...Map.groupBy(all, ({ id }) => id).values()].flatMap((reports): ShownStorage[] => {
    const own = reports.filter(({ state }) => state !== 'elsewhere');
    const first = own[0] ?? reports[0];
    if (first === undefined) return [];
    const { content, id, isShared, options, state, type } = first;
    const kind = state === 'disabled' || state === 'unsupported' ? state : 'usable';
    return [{ id, type, isShared, content, options, kind, reports: kind === 'usable' ? own : [] }];
  });
  return shown.sort((a, b) => Number(b.kind === 'usable') - Number(a.kind === 'usable') || a.id.localeCompare(b.id));
}

/** The nodes that share the storage are one place. `nodeCount`: of the cluster. */
export function placesOf(storage: ShownStorage, proof: SharedProof | null, nodeCount: number): StorageLocation[] {
  const each = storage.reports.map((one) => ({ ...one, label: one.node }));
  const active = each.filter(({ state }) => state === 'active');
  const [first] = active;
  if (!storage.isShared || proof?.verdict === 'refuted' || first === undefined || active.length === 1) return each;
  const label = active.length === nodeCount ? 'All nodes' : active.map(({ node }) => node).join(', ');
  return [{ ...first, label }, ...each.filter(({ state }) => state !== 'active')];
}

const named = (names: Readonly<Record<string, string>>, key: string): string =>
  Object.hasOwn(names, key) ? (names[key] ?? key) : key;

export const CONTENT_WORDS = {
  images: 'VM disks',
  rootdir: 'Container disks',
  import: 'Cloud images',
  iso: 'ISO images',
  vztmpl: 'Container templates',
  backup: 'Backups',
  snippets: 'Snippets',
};

export const contentWords = (content: string): string => named(CONTENT_WORDS, content);
export const CONTENTS = Object.keys(CONTENT_WORDS);
export const TYPE_WORDS: Readonly<Record<UsableKind, string>> = { dir: 'Directory', nfs: 'NFS' };

/** `Folder /srv/data · ISO images, Backups` */
export function summaryOf({ content, options, type }: ShownStorage): string {
  const { export: folder = '', path = '', server } = options;
  const where = `${named(TYPE_WORDS, type)} ${type === 'nfs' && server !== undefined ? `${server}:${folder}` : path}`;
  const isAll = CONTENTS.every((one) => content.includes(one));
  return [where.trim(), isAll ? 'All content' : content.map(contentWords).join(', ')].filter(Boolean).join(' · ');
}

/** The agent's sentences begin in lower case, and have no full stop. */
export const asSentence = (text: string): string => withFullStop(capitalizeCommonWord(text));

export type ImageContent = 'import' | 'iso' | 'vztmpl';

/** Null for a name that no image has. */
export function contentByName(name: string): ImageContent | null {
  if (/\.iso$/i.test(name)) return 'iso';
  if (/\.(?:qcow2|img|raw|vmdk)$/i.test(name)) return 'import';
  return /\.tar(?:\.(?:gz|xz|zst|bz2))?$/.test(name) ? 'vztmpl' : null;
}

const ALGORITHMS = { md5: 32, sha1: 40, sha224: 56, sha256: 64, sha384: 96, sha512: 128 } as const;
type Algorithm = keyof typeof ALGORITHMS;

/** The length of a checksum tells its algorithm. A whole line of a publisher's list may be pasted. Null for another text. */
export function readChecksum(text: string): { readonly algorithm: Algorithm; readonly sum: string } | null {
  const sum = text.split(/[\s:=]+/).find((word) => /^[0-9a-f]{32,}$/i.test(word)) ?? '';
  const algorithm = (Object.keys(ALGORITHMS) as Algorithm[]).find((one) => ALGORITHMS[one] === sum.length);
  return algorithm === undefined ? null : { algorithm, sum };
}
