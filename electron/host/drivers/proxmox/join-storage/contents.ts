/** Asks the nodes what their storages contain (node-scripts/storage-contents.sh), and reads the answers. */
import { folderOf, readStorages, type Storage } from '../../../../../agent/core/guests/conf/storage-conf.ts';
import { quote, quoteAll } from '../../../../../agent/core/shell-word.ts';
import { STORAGE_CONTENTS_SHELL } from '../../../node-scripts/scripts.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { filesIn } from '../guests.ts';
import { readVolumeList } from '../join-volumes.ts';
import { isMounted, isOn, mediumOf, pathOf } from './definition.ts';

const ASK_MS = 300_000;

export const FOLDERS = ['images', 'backup', 'iso'] as const;
export type Folder = (typeof FOLDERS)[number];

interface StoredFile {
  readonly folder: string;
  /** Relative to the folder, and empty for the folder itself. */
  readonly name: string;
  readonly device: string;
  readonly inode: string;
  /** Seconds since 1970, with six decimals: SMB has no nanoseconds. */
  readonly modified: string;
}

export interface StorageContents {
  readonly mount: { readonly type: string; readonly point: string } | null;
  readonly files: readonly StoredFile[];
  /** The UUID of a volume group, or the fsid of a Ceph cluster. */
  readonly id: string | null;
  /** World wide names. */
  readonly disks: readonly string[];
  /** Without the ID of the storage. */
  readonly volumes: readonly string[];
}

export interface NodeStorages {
  readonly name: string;
  /** By ID. A storage that could not be read is missing. */
  readonly contents: ReadonlyMap<string, StorageContents>;
  /** The options of each type of storage that the node knows. Null without an answer. */
  readonly plugins: ReadonlyMap<string, readonly string[]> | null;
  /** From /etc/vzdump.conf. */
  readonly retention: string | null;
}

export interface StorageFacts {
  readonly host: NodeStorages;
  /** What the host finds at the paths of the cluster's directory storages. */
  readonly clusterOnHost: NodeStorages['contents'];
  /** Those that the app is connected to. */
  readonly members: readonly NodeStorages[];
}

export const NOTHING_READ: StorageFacts = {
  host: { name: '', contents: new Map(), plugins: null, retention: null },
  clusterOnHost: new Map(),
  members: [],
};

function formatQuestion(storage: Storage): string {
  const { id, mountPoint, options } = storage;
  const path = pathOf(storage) ?? '';
  switch (mediumOf(storage)) {
    case 'files':
      return [
        `print_file_system ${quoteAll([path, isMounted(storage) ? path : (mountPoint ?? '')])}`,
        ...FOLDERS.map((folder) => `print_folder ${quoteAll([folder, folderOf({ ...storage, path }, folder)])}`),
      ].join(' && ');
    case 'volume-group':
      return `print_volume_group ${quote(options.get('vgname') ?? '')}`;
    case 'luns':
      return `print_luns ${quote(options.get('target') ?? '')}`;
    case 'volumes': {
      const isCeph = isMounted(storage) && !options.has('server') && !options.has('portal');
      const monitors = options.get('monhost')?.replaceAll(/[\s;,]+/g, ',') ?? '';
      const ceph = `print_ceph_cluster ${quoteAll([id, options.get('username') ?? 'admin', monitors])}`;
      return `print_volumes ${quote(id)}${isCeph ? ` && ${ceph}` : ''}`;
    }
  }
}

export const formatContentsQuestions = (storages: readonly Storage[]): string =>
  [
    `${STORAGE_CONTENTS_SHELL}exec 2>/dev/null </dev/null`,
    'echo start; print_plugins; print_default_retention',
    ...storages.map((storage) => `printf '\\f%s\\n' ${quote(storage.id)}; ${formatQuestion(storage)} && echo complete`),
    'exit 0',
  ].join('\n');

const valuesOf = (text: string, key: string): string[] =>
  text.split('\n').flatMap((line) => (line.startsWith(`${key} `) ? line.slice(key.length + 1) : []));

function readContents(text: string): StorageContents {
  const [type, point = ''] = valuesOf(text, 'mount')[0]?.split(' ') ?? [];
  return {
    mount: type === undefined ? null : { type, point },
    files: valuesOf(text, 'file').map((line) => {
      const [folder = '', device = '', inode = '', time = '', ...name] = line.split(' ');
      return { folder, device, inode, modified: time.replace(/(?<=\.\d{6})\d+/, ''), name: name.join(' ') };
    }),
    id: valuesOf(text, 'id')[0] ?? null,
    disks: valuesOf(text, 'disk'),
    volumes: readVolumeList(text).volumes.map((volume) => volume.replace(/^[^:]*:/, '')),
  };
}

export function readNodeStorages(name: string, output: string): NodeStorages {
  const [general = '', ...parts] = output.split('\f');
  const plugins = valuesOf(general, 'plugin').map((line) => line.split(' '));
  const complete = [...filesIn(parts.join('\f'))].filter(([, text]) => /^complete$/m.test(text));
  return {
    name,
    contents: new Map(complete.map(([id, text]) => [id, readContents(text)])),
    plugins: plugins.length === 0 ? null : new Map(plugins.map(([type = '', ...options]) => [type, options])),
    retention: valuesOf(general, 'retention')[0]?.trim() ?? null,
  };
}

type Asked = Readonly<{ name: string; host: TrialHost }>;

/** `texts`: the two storage.cfg files. A node that does not answer leaves its storages unknown. */
export async function readStorageFacts(
  joining: Asked,
  members: readonly Asked[],
  texts: { readonly host: string; readonly cluster: string },
): Promise<StorageFacts> {
  const ask = async ({ host, name }: Asked, storages: readonly Storage[]): Promise<NodeStorages> => {
    const script = formatContentsQuestions(storages.filter((storage) => isOn(storage, name)));
    return readNodeStorages(name, await host.shell(script, ASK_MS).catch(() => ''));
  };
  const own = readStorages(texts.host);
  const cluster = readStorages(texts.cluster).filter((other) =>
    own.some((storage) => mediumOf(storage) === mediumOf(other)),
  );
  const directories = cluster.filter((storage) => mediumOf(storage) === 'files' && !isMounted(storage));
  const [host, onHost, ...answers] = await Promise.all([
    ask(joining, own),
    ask(joining, directories),
    ...members.map((member) => ask(member, cluster)),
  ]);
  return { host, clusterOnHost: onHost.contents, members: answers };
}
