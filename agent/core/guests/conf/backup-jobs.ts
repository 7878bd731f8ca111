/**
 * Reads the backup schedule, /etc/pve/jobs.cfg, and finds the jobs that are due. Other jobs of Proxmox VE stay in the file.
 * Pure.
 */
import { nextEvent, readCalendarEvent } from './calendar-event.ts';
import { linesOf, listed } from './lines.ts';
import { readSections, type Section } from './sections.ts';
import { wordsOf } from './tables/checks.ts';
import { JOB_TABLE, VZDUMP_TABLE } from './tables/job-table.ts';
import { Reading } from './tables/table.ts';

export interface BackupJob {
  readonly id: string;
  readonly schedule: string;
  readonly isEnabled: boolean;
  /** The only node that runs it; null for all. */
  readonly node: string | null;
  /** Numbers of the guests; null when `options` chooses them: all, exclude or pool. */
  readonly vmids: readonly number[] | null;
  /** Run a job later when the node was off at its time. */
  readonly repeatsMissed: boolean;
  /** The options of vzdump(1) that it carries out: storage, mode, compress, prune-backups and so on. */
  readonly options: ReadonlyMap<string, string>;
  /** Why its section is wrong, so that it cannot run; null when it is right. */
  readonly fault: string | null;
  /** Its options that have no effect here. */
  readonly ignored: readonly string[];
  /** The lines of the whole file that cannot be read. No job removes a backup while there is one. */
  readonly unread: string | null;
}

export function readJobs(text: string): BackupJob[] {
  const { sections, unread } = readSections(text);
  return sections.filter(({ type }) => type === 'vzdump').map((section) => jobOf(section, unread));
}

/** The job itself decides about these. */
const NOT_PASSED = ['node', 'quiet'];
const PASSED = Object.keys(VZDUMP_TABLE).filter(
  (name) => VZDUMP_TABLE[name]?.handling === 'carried out' && !NOT_PASSED.includes(name),
);

function jobOf({ id, options: written }: Section, unread: string | null): BackupJob {
  const reading = new Reading(JOB_TABLE, written);
  const options = new Map(
    PASSED.flatMap((name) => {
      const value = reading.text(name);
      return value === null ? [] : [[name, value] as const];
    }),
  );
  const isChosen = reading.isOn('all') || options.has('exclude') || options.has('pool');
  const vmids = isChosen ? null : wordsOf(reading.text('vmid') ?? '').map(Number);
  if (vmids?.length === 0 && reading.faults.length === 0) reading.fault('one of vmid, pool or all is required');
  if (options.get('compress') === 'lzo') reading.drop('compress lzo');
  // A job never prints.
  reading.text('quiet');
  return {
    id,
    options,
    vmids,
    unread,
    schedule: reading.text('schedule') ?? '',
    isEnabled: reading.isOn('enabled', true),
    node: reading.text('node'),
    repeatsMissed: reading.isOn('repeat-missed'),
    fault: reading.faults[0] ?? null,
    ignored: reading.unused(),
  };
}

export const unreadJobs = (unread: string): string =>
  `jobs.cfg: ${unread} cannot be parsed: no job prunes backups until this is fixed`;

/** A node remembers for each job the time from which its next run is counted. */
export interface JobMemory {
  readonly schedule: string;
  readonly sinceMs: number;
}

export interface DueView {
  readonly jobs: readonly BackupJob[];
  readonly node: string;
  readonly nowMs: number;
  /** By the id of the job. */
  readonly memory: Readonly<Record<string, JobMemory>>;
  /** The node has just started. It skips the jobs that it missed while it was off, unless a job has repeat-missed. */
  readonly isFirst: boolean;
}

/**
 * After the clock was set back by less than this, no job runs twice. After a larger step the jobs count from the new time, because they
 * would otherwise wait for a time that may be years away. cron(8) draws the same line.
 */
const SET_BACK_MS = 3 * 3_600_000;

/** `memory`: to be kept before the jobs run, so that none runs twice. `faults`: sentences about all that has no effect. */
export function dueJobs({ isFirst, jobs, memory, node, nowMs }: DueView): {
  readonly due: readonly BackupJob[];
  readonly memory: Readonly<Record<string, JobMemory>>;
  readonly faults: readonly string[];
} {
  const due: BackupJob[] = [];
  const faults: string[] = [];
  const next: Record<string, JobMemory> = {};
  const unread = jobs[0]?.unread ?? null;
  if (unread !== null) faults.push(unreadJobs(unread));
  for (const job of jobs) {
    if (job.fault !== null) faults.push(`jobs.cfg: ${job.id}: ${job.fault}`);
    if (job.ignored.length > 0) faults.push(`jobs.cfg: ${job.id}: ${listed(job.ignored)} has no effect here`);
    const event = readCalendarEvent(job.schedule);
    if (!event.ok) {
      faults.push(`jobs.cfg: ${job.id}: ${event.error}`);
      continue;
    }
    const known = Object.hasOwn(memory, job.id) ? memory[job.id] : undefined;
    const isNew = known?.schedule !== job.schedule || (isFirst && !job.repeatsMissed);
    const sinceMs = known === undefined || isNew || known.sinceMs > nowMs + SET_BACK_MS ? nowMs : known.sinceMs;
    const at = nextEvent(event.value, sinceMs);
    const isDue = at !== null && at <= nowMs;
    next[job.id] = { schedule: job.schedule, sinceMs: isDue ? nowMs : sinceMs };
    if (isDue && job.isEnabled && (job.node === null || job.node === node)) due.push(job);
  }
  return { due, faults, memory: next };
}

/** The arguments of vzdump(1) that do the job. */
export function commandOf({ options, unread, vmids }: BackupJob): string[] {
  const passed = unread === null ? options : new Map([...options, ['remove', '0']]);
  return [
    ...(vmids ?? []).map(String),
    ...[...passed].flatMap(([name, values]) => values.split('\n').flatMap((value) => [`--${name}`, value])),
    '--quiet',
    '1',
  ];
}

/** The text of jobs.cfg without this guest. A job that had no other one is removed. */
export function withoutGuest(text: string, vmid: number): string {
  const lines: (string | null)[] = linesOf(text);
  for (const section of readSections(text).sections) {
    const own = section.type === 'vzdump' ? (jobOf(section, null).vmids ?? []) : [];
    if (!own.includes(vmid)) continue;
    const left = own.filter((one) => one !== vmid);
    const last = Math.max(...section.lineOf.values());
    const isEmptyBelow = lines[last + 1] === '' && last + 2 < lines.length;
    if (left.length === 0) lines.fill(null, section.line, last + (isEmptyBelow ? 2 : 1));
    else lines[section.lineOf.get('vmid') ?? last] = `\tvmid ${left.join(',')}`;
  }
  return lines.filter((line) => line !== null).join('\n');
}

/** The guests of a pool, from the text of user.cfg: `pool:NAME:COMMENT:100,101:STORAGES:`. Null without such a pool. */
export function guestsOfPool(userCfg: string, pool: string): number[] | null {
  const line = linesOf(userCfg)
    .map((one) => one.trim().split(':'))
    .find(([kind, name]) => kind === 'pool' && name === pool);
  return line === undefined ? null : wordsOf(line[3] ?? '').map(Number);
}
