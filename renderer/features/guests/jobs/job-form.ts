/** A backup job as a form, and in words. A change names only the options whose fields the person has touched. Pure. */
import { nextEvent, readCalendarEvent } from '../../../../agent/core/guests/conf/calendar-event.ts';
import { isOff, isOn, readProperties, writeProperties } from '../../../../agent/core/guests/conf/properties.ts';
import { wordsOf } from '../../../../agent/core/guests/conf/tables/checks.ts';
import type { BackupJobChange, BackupJobView } from '../../../../electron/host/api.ts';
import { numberProblem } from '../typed.ts';

type Options = BackupJobView['options'];

/** The beginning of a schedule, by its words. */
export const DAYS = new Map([
  ['', 'Every day'],
  ['mon..fri', 'Monday to Friday'],
  ...['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'].map(
    (day) => [day.slice(0, 3).toLowerCase(), `Every ${day}`] as const,
  ),
  ['*-*-01', 'The first of each month'],
]);

/** Null for a schedule that the two fields cannot hold. */
function daysAndTime(schedule: string): { readonly days: string; readonly time: string } | null {
  const [, days = '', time] = /^(?:(\S+) )?([0-9]{1,2}:[0-9]{2})$/.exec(schedule) ?? [];
  return time !== undefined && DAYS.has(days) ? { days, time } : null;
}

export function scheduleWords(schedule: string): string {
  const read = daysAndTime(schedule);
  return read === null ? schedule : `${DAYS.get(read.days) ?? ''} at ${read.time}`;
}

export const MODE_WORDS = {
  snapshot: 'Snapshot (online)',
  suspend: 'Suspend (paused)',
  stop: 'Stop (offline, restarts)',
};

export const KEPT = ['last', 'daily', 'weekly', 'monthly'] as const;

interface JobForm {
  id: string;
  /** A key of `DAYS`, or `other` for the text in `schedule`. */
  days: string;
  time: string;
  schedule: string;
  /** `except`: all but `vmids`. `pool`: the pool that the job names already. */
  guests: 'all' | 'chosen' | 'except' | 'pool';
  vmids: number[];
  /** '' for the folder that the job names already. */
  storage: string;
  mode: string;
  /** '' keeps none by this rule. */
  keep: Record<(typeof KEPT)[number], string>;
  comment: string;
  repeatsMissed: boolean;
}

/** Older jobs have `maxfiles` in the place of keep-last. */
const retentionOf = ({ maxfiles, 'prune-backups': rules }: Options): ReadonlyMap<string, string> =>
  readProperties(rules ?? (maxfiles === undefined ? '' : `keep-last=${maxfiles}`), '');

export function jobForm({ id, options }: Pick<BackupJobView, 'id' | 'options'>): JobForm {
  const { all, comment = '', dumpdir, exclude, mode = 'snapshot', pool, schedule = '', storage, vmid } = options;
  const guests = pool !== undefined ? 'pool' : exclude !== undefined ? 'except' : isOn(all) ? 'all' : 'chosen';
  const rules = retentionOf(options);
  const kept = (rule: string): string => rules.get(`keep-${rule}`) ?? '';
  return {
    id,
    schedule,
    guests,
    mode,
    comment,
    ...(daysAndTime(schedule) ?? { days: 'other', time: '02:00' }),
    vmids: wordsOf((guests === 'chosen' ? vmid : exclude) ?? '')
      .map(Number)
      .filter(Number.isInteger),
    storage: storage ?? (dumpdir === undefined ? 'local' : ''),
    keep: { last: kept('last'), daily: kept('daily'), weekly: kept('weekly'), monthly: kept('monthly') },
    repeatsMissed: isOn(options['repeat-missed']),
  };
}

/** A new job removes no backup unless the person or the storage says so. `vmids`: empty for all guests. */
export const newJobForm = (id: string, vmids: readonly number[]): JobForm =>
  jobForm({ id, options: { schedule: '02:00', ...(vmids.length === 0 ? { all: '1' } : { vmid: vmids.join() }) } });

const scheduleOf = ({ days, schedule, time }: JobForm): string =>
  (days === 'other' ? schedule : `${days} ${time.trim()}`).trim();

export function jobProblems(
  form: JobForm,
  isNew: boolean,
): Readonly<Record<'guests' | 'id' | 'keep' | 'schedule', string | null>> {
  const event = readCalendarEvent(scheduleOf(form));
  const isTime = form.days === 'other' ? form.schedule.trim() !== '' : /^[0-9]{1,2}:[0-9]{2}$/.test(form.time.trim());
  const wrongTime =
    form.days === 'other' ? 'Enter a schedule such as "sat 18:15" or "0/30".' : 'Enter a time such as 02:30.';
  const never = event.ok && nextEvent(event.value, Date.now()) === null ? 'This schedule never runs.' : null;
  const keeps = Object.values(form.keep).filter((typed) => typed.trim() !== '');
  return {
    id:
      !isNew || /^[a-z][\w-]{1,49}$/i.test(form.id.trim())
        ? null
        : 'Use 2 to 50 letters, digits, - and _, starting with a letter.',
    schedule: isTime && event.ok ? never : wrongTime,
    guests: form.guests === 'chosen' && form.vmids.length === 0 ? 'Select at least one guest.' : null,
    keep: keeps.map((typed) => numberProblem(typed, 0, 100_000)).find((one) => one !== null) ?? null,
  };
}

function pruneRules({ keep }: JobForm, options: Options): string | null {
  const rules = new Map(retentionOf(options));
  for (const rule of KEPT) {
    if (keep[rule].trim() === '') rules.delete(`keep-${rule}`);
    else rules.set(`keep-${rule}`, `${Number(keep[rule])}`);
  }
  if (rules.size > 1) rules.delete('keep-all');
  return writeProperties(rules, '') || null;
}

/** `job`: null for a new one. */
export function jobChange(job: BackupJobView | null, form: JobForm): BackupJobChange {
  const before = job === null ? null : jobForm(job);
  const present = job?.options ?? {};
  const differs = (...keys: readonly (keyof JobForm)[]): boolean =>
    keys.some((key) => JSON.stringify(form[key]) !== JSON.stringify(before?.[key]));
  const { guests, vmids } = form;
  const list = vmids.toSorted((a, b) => a - b).join() || null;
  const wanted: Readonly<Record<string, string | null>> = {
    ...(differs('days', 'time', 'schedule') && { schedule: scheduleOf(form) }),
    ...(differs('guests', 'vmids') &&
      guests !== 'pool' && {
        all: guests === 'chosen' ? null : '1',
        vmid: guests === 'chosen' ? list : null,
        exclude: guests === 'except' ? list : null,
        pool: null,
      }),
    ...(differs('storage') && { storage: form.storage, dumpdir: null }),
    ...(differs('mode') && { mode: form.mode }),
    ...(job === null && { compress: 'zstd' }),
    ...(differs('keep') && { 'prune-backups': pruneRules(form, present), maxfiles: null }),
    ...(differs('repeatsMissed') && { 'repeat-missed': form.repeatsMissed ? '1' : null }),
    ...(differs('comment') && { comment: form.comment.trim() || null }),
  };
  const options = Object.fromEntries(Object.entries(wanted).filter(([key, value]) => (present[key] ?? null) !== value));
  return { id: job?.id ?? form.id.trim(), seen: job?.options ?? null, options };
}

/** `nameOf`: names the guests with these numbers. */
export function guestWords(job: BackupJobView, nameOf: (vmids: readonly number[]) => string): string {
  const { guests, vmids } = jobForm(job);
  const { node, pool = '' } = job.options;
  const chosen = guests === 'pool' ? `Pool ${pool}` : guests === 'chosen' ? nameOf(vmids) || 'No guests' : 'All guests';
  const others = guests !== 'chosen' && vmids.length > 0 ? ` except ${nameOf(vmids)}` : '';
  return `${chosen}${others}${node === undefined ? '' : ` (only on ${node})`}`;
}

export function retentionWords({ options }: BackupJobView): string {
  const rules = [...retentionOf(options)];
  if (rules.length === 0 && !isOff(options['remove'])) return 'Storage default';
  const counts = rules.filter(([rule, count]) => rule !== 'keep-all' && Number(count) > 0);
  if (counts.length === 0 || isOff(options['remove'])) return 'All';
  return counts
    .map(([rule, count]) => (rule === 'keep-last' ? `Last ${count}` : `${count} ${rule.replace('keep-', '')}`))
    .join(', ');
}

export const isEnabled = ({ options }: BackupJobView): boolean => !isOff(options['enabled']);
