/** Shows and changes the jobs of jobs.cfg for the app's form. It writes no job that the nodes could not run. Pure. */
import { err, ok, type Result } from '../../result.ts';
import { visibleText } from '../../visible-text.ts';
import { readJobs, unreadJobs, type BackupJob } from './backup-jobs.ts';
import { nextEvent, readCalendarEvent } from './calendar-event.ts';
import { sectionIn, withChangedSection, withNewSection, withoutSection } from './edit-sections.ts';
import { readSections } from './sections.ts';
import { contentOf, readStorages, usableStorage } from './storage-conf.ts';

type Options = Readonly<Record<string, string>>;

function faultOf({ fault, schedule }: BackupJob): string | null {
  const event = readCalendarEvent(schedule);
  if (!event.ok) return event.error;
  return fault ?? (nextEvent(event.value, 0) === null ? `"${schedule}" specifies a date that never occurs` : null);
}

export function shownJobs(text: string) {
  const { sections, unread } = readSections(text);
  const jobs = readJobs(text).map((job) => ({
    id: job.id,
    options: Object.fromEntries(sections.find(({ id }) => id === job.id)?.options ?? []),
    fault: faultOf(job),
    ignored: job.ignored,
  }));
  return { jobs, unread: unread === null ? null : unreadJobs(unread) };
}

interface JobChange {
  readonly id: string;
  /** Null for a new job. */
  readonly seen: Options | null;
  /** Null removes the job. */
  readonly options: Readonly<Record<string, string | null>> | null;
}

/** Returns the new file. `storageCfg`: the text of storage.cfg. */
export function editJob(file: Buffer, { id, options, seen }: JobChange, storageCfg: string): Result<Buffer, string> {
  const section = sectionIn(file, id);
  if (seen === null && section !== undefined) return err(`The job ${id} already exists. Choose another name.`);
  const isAsSeen =
    section?.type === 'vzdump' &&
    section.options.size === Object.keys(seen ?? {}).length &&
    [...section.options].every(([key, value]) => seen?.[key] === visibleText(value));
  if (seen !== null && !isAsSeen)
    return err(`Someone else has changed or removed the job ${id}. Your changes were not saved. Open the job again.`);
  if (options === null) return ok(section === undefined ? file : withoutSection(file, section));
  const changes = new Map(Object.entries(options));
  const next =
    section === undefined ? withNewSection(file, 'vzdump', id, changes) : withChangedSection(file, section, changes);
  const written = sectionIn(next, id)?.options;
  const [lost] = [...changes].find(([key, value]) => (written?.get(key) ?? null) !== value) ?? [];
  const job = readJobs(next.toString('utf8')).find((one) => one.id === id);
  if (lost !== undefined || job === undefined)
    return err(`This value for ${lost ?? 'the name'} cannot be stored in jobs.cfg.`);
  // A job with a fault can still be switched off.
  if (changes.size === 1 && changes.get('enabled') === '0' && section !== undefined) return ok(next);
  const fault = faultOf(job) ?? storageFault(job, storageCfg);
  return fault === null ? ok(next) : err(`The job would not be able to run: ${fault}.`);
}

function storageFault({ node, options }: BackupJob, storageCfg: string): string | null {
  if (options.has('dumpdir')) return options.has('storage') ? 'it has both a storage and a dumpdir' : null;
  const storages = readStorages(storageCfg);
  const id = options.get('storage') ?? 'local';
  const found = usableStorage(storages, id, node ?? storages.find((one) => one.id === id)?.nodes[0] ?? '');
  if (!found.ok) return found.error;
  return contentOf(found.value).includes('backup') ? null : `the storage ${id} does not allow backups`;
}
