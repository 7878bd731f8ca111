/** Finds the retention settings of the cluster that would prune backups which a joining host has kept. Pure. */
import { describeGuests } from '../../../../../agent/core/changes/join/guest-import.ts';
import { isOn as isSet } from '../../../../../agent/core/guests/conf/properties.ts';
import { readRetention } from '../../../../../agent/core/guests/conf/retention.ts';
import { readSections } from '../../../../../agent/core/guests/conf/sections.ts';
import { readStorages, type Storage } from '../../../../../agent/core/guests/conf/storage-conf.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { StorageFacts } from './contents.ts';
import { allows, mediumOf } from './definition.ts';

const KEEP_ALL = 'keep-all=1';

type Texts = ReadonlyMap<string, string>;

interface Job {
  /** Null in vzdump.cron. */
  readonly id: string | null;
  readonly options: ReadonlyMap<string, string>;
}

function readCronJob(command: string): Job {
  const [vmids = '', ...words] = command.replaceAll(/['"]/g, '').split(/\s+--?(?=[a-z])/);
  const options = words.map((word) => /^([\w-]+)[ =]*(.*)/.exec(word.trim()) ?? []);
  return {
    id: null,
    options: new Map([['vmid', vmids], ...options.map(([, key = '', value]) => [key, value || '1'] as const)]),
  };
}

/** Includes disabled jobs, which prune too when somebody starts them. */
const readJobs = (texts: Texts): Job[] => [
  ...readSections(texts.get('jobs.cfg') ?? '').sections.filter(({ type }) => type === 'vzdump'),
  ...[...(texts.get('vzdump.cron') ?? '').matchAll(/^[^#\n]*\svzdump(\s.*)/gm)].map(([, command = '']) =>
    readCronJob(command),
  ),
];

const numbersIn = ({ options }: Job, key: string): number[] => options.get(key)?.match(/\d+/g)?.map(Number) ?? [];

const takesAll = ({ options }: Job): boolean =>
  isSet(options.get('all') ?? '0') || (options.has('exclude') && !options.has('pool'));

function backsUp(job: Job, node: string, vmid: number, { folders, id, options }: Storage): boolean {
  const directory = job.options.get('dumpdir')?.replace(/\/+$/, '');
  const isTarget =
    directory === undefined
      ? (job.options.get('storage') ?? 'local') === id
      : directory === `${options.get('path')}/${folders.backup}`;
  const isChosen = takesAll(job) ? !numbersIn(job, 'exclude').includes(vmid) : numbersIn(job, 'vmid').includes(vmid);
  return isTarget && isChosen && (job.options.get('node') ?? node) === node;
}

/** The job decides first, then the storage, and then /etc/vzdump.conf (PVE/VZDump.pm). */
function retentionOf(job: Job | null, { pruneBackups }: Storage, { host }: StorageFacts): string {
  const { options } = job ?? { options: new Map<string, string>() };
  if (!isSet(options.get('remove') ?? '1')) return KEEP_ALL;
  const count = options.has('maxfiles') ? `keep-last=${options.get('maxfiles')}` : null;
  return options.get('prune-backups') ?? count ?? pruneBackups ?? host.retention ?? KEEP_ALL;
}

function keepsAsMany(next: string, present: string): boolean {
  const after = readRetention(next);
  const before = readRetention(present);
  if (next === present || (after.ok && after.value === null)) return true;
  if (!after.ok || !before.ok || before.value === null) return false;
  return [...before.value].every(([rule, count]) => (after.value?.get(rule) ?? 0) >= count);
}

/** The VMIDs that have a backup on the host's storage. Null if it could not be read. */
function listOwners(storage: Storage, { host }: StorageFacts): number[] | null {
  if (!allows(storage, 'backup') || /^(?:volume-group|luns)$/.test(mediumOf(storage))) return [];
  const contents = host.contents.get(storage.id);
  if (contents === undefined) return null;
  const names = [...contents.volumes, ...contents.files.map(({ name }) => name)];
  const owners = names.flatMap((name) => /(?:vzdump-\w+-|^backup\/\w+\/)(\d+)[-/]/.exec(name)?.[1] ?? []);
  return [...new Set(owners)].map(Number).sort((a, b) => a - b);
}

/** Those of the guests that have a backup on the host's storage. Null if it could not be read. */
export const findBackedUp = (storage: Storage, vmids: readonly number[], facts: StorageFacts): number[] | null =>
  listOwners(storage, facts)?.filter((vmid) => vmids.includes(vmid)) ?? null;

export interface BackupFacts {
  readonly node: string;
  /** The imported guests. */
  readonly vmids: readonly number[];
  readonly host: Texts;
  readonly cluster: Texts;
  readonly facts: StorageFacts;
}

function adviseJob(job: Job, vmids: readonly number[]): string {
  if (job.id === null) return 'Exclude them in /etc/pve/vzdump.cron, or raise its retention.';
  const option = takesAll(job)
    ? `--all 1 --exclude ${[...numbersIn(job, 'exclude'), ...vmids].join()}`
    : `--vmid ${
        numbersIn(job, 'vmid')
          .filter((vmid) => !vmids.includes(vmid))
          .join() || 'LIST'
      }`;
  return `Raise its retention, or run on a member: pvesh set /cluster/backup/${job.id} ${option}`;
}

/** `other` takes the place of the host's storage `own`. */
export function whyBackupsArePruned(backups: BackupFacts, own: Storage, other: Storage): string[] {
  const { cluster, facts, host, node } = backups;
  const vmids = findBackedUp(own, backups.vmids, facts) ?? backups.vmids;
  if (vmids.length === 0) return [];
  const before = retentionOf(null, own, facts);
  const after = retentionOf(null, other, facts);
  if (!keepsAsMany(after, before))
    return [
      `The storage ${own.id} has the retention ${before} on ${node}, but ${after} in the cluster, so the next backup could delete older backups of ${describeGuests(vmids)}. To keep them, raise the cluster's retention for this storage to at least ${before}, under Datacenter > Storage. To give them up, run on ${node}: pvesm set ${own.id} --prune-backups ${quote(after)}`,
    ];
  const ownJobs = readJobs(host);
  const listPresent = (vmid: number): string[] => {
    const jobs = ownJobs.filter((job) => backsUp(job, node, vmid, own));
    return jobs.length === 0 ? [before] : jobs.map((job) => retentionOf(job, own, facts));
  };
  return readJobs(cluster).flatMap((job) => {
    const retention = retentionOf(job, other, facts);
    const pruned = vmids.filter(
      (vmid) =>
        backsUp(job, node, vmid, other) && !listPresent(vmid).some((present) => keepsAsMany(retention, present)),
    );
    return pruned.length === 0
      ? []
      : `The cluster's backup job${job.id === null ? '' : ` ${job.id}`} would also back up ${describeGuests(pruned)}, and prune the existing backups on ${own.id} to ${retention}. ${adviseJob(job, pruned)}`;
  });
}

/** Backups of guests that are not imported, such as those that somebody has deleted in order to restore them after the join. */
export function describeOtherBackups(
  { cluster, facts, host, node, vmids }: BackupFacts,
  clusterVmids: readonly number[],
): string[] {
  const others = readStorages(cluster.get('storage.cfg') ?? '');
  return readStorages(host.get('storage.cfg') ?? '').flatMap((own) => {
    const other = others.find(({ id }) => id === own.id);
    if (other === undefined) return [];
    const known = [...vmids, ...(other.isShared ? clusterVmids : [])];
    const owners = listOwners(own, facts)?.filter((vmid) => !known.includes(vmid)) ?? [];
    const jobs = readJobs(cluster).filter((job) => owners.some((vmid) => backsUp(job, node, vmid, other)));
    const retention = [null, ...jobs]
      .map((job) => retentionOf(job, other, facts))
      .find((next) => !keepsAsMany(next, retentionOf(null, own, facts)));
    return owners.length === 0 || retention === undefined
      ? []
      : `The storage ${own.id} on ${node} has backups of ${describeGuests(owners)}. When the cluster backs up a guest with such a VMID there, it prunes them to ${retention}. Mark the backups that you need as protected.`;
  });
}
