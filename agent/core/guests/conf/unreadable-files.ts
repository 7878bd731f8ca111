/** Finds what the services of a node cannot read in the files of the tree, for the check-up and the log of tasks. Pure. */
import { DATACENTER_FILE, datacenterValue } from '../../conf/datacenter.ts';
import { guestOfPath, nextIdRange } from '../../conf/guest-numbers.ts';
import { CLUSTER_FILE, diagnoseFirewall, kindOfFile } from '../../firewall/conf/index.ts';
import { withoutFullStop } from '../../typography.ts';
import { guestsOfPool, readJobs } from './backup-jobs.ts';
import { readCalendarEvent } from './calendar-event.ts';
import { readGuest } from './guest-conf.ts';
import { linesOf, listed } from './lines.ts';
import { readSections } from './sections.ts';
import { readStorages } from './storage-conf.ts';

/** Every node reads these. It also reads its host.fw, and the file and the firewall of each of its guests. */
export const CLUSTER_FILES = ['jobs.cfg', 'storage.cfg', DATACENTER_FILE, CLUSTER_FILE];

/** The file whose text the reader of this one needs too; null without one. */
export const fileBehind = (path: string): string | null =>
  path.endsWith('.fw') ? CLUSTER_FILE : path === 'jobs.cfg' ? 'user.cfg' : null;

/** A clause for each fault, with its consequence. `behind`: the text of `fileBehind(path)`. */
export function faultsOfFile(path: string, text: string, behind: string): string[] {
  if (path === 'jobs.cfg') return jobFaults(text, behind);
  if (path === 'storage.cfg') return storageFaults(text);
  if (path === DATACENTER_FILE) return datacenterFaults(text);
  if (path.endsWith('.fw')) {
    const wrong = diagnoseFirewall(text, { file: kindOfFile(path), cluster: behind }).find(
      ({ severity }) => severity === 'error',
    );
    return wrong === undefined
      ? []
      : [`the file cannot take effect because of line ${wrong.line}: ${withoutFullStop(wrong.message)}`];
  }
  // A line may hold a password, and findings go into the report for support.
  const lines = guestOfPath(path) === null ? [] : readGuest(text).unread.map((line) => line.replace(/ \(.*/s, ''));
  return lines.length === 0
    ? []
    : [`${listed(lines)} cannot be parsed, so this guest cannot be cloned, and none of its disks can be deleted`];
}

function jobFaults(text: string, userCfg: string): string[] {
  const { unread } = readSections(text);
  const ofJobs = readJobs(text).flatMap(({ fault, id, isEnabled, options, schedule }) => {
    const event = readCalendarEvent(schedule);
    const pool = options.get('pool');
    const noPool =
      pool !== undefined && guestsOfPool(userCfg, pool) === null ? `the pool ${pool} is not defined in user.cfg` : null;
    const why = fault ?? (event.ok ? noPool : event.error);
    return why === null || !isEnabled ? [] : [`the job ${id} creates no backups: ${why}`];
  });
  return [
    ...(unread === null ? [] : [`${unread} cannot be parsed, so a job may be missing, and no job prunes backups`]),
    ...ofJobs,
  ];
}

function storageFaults(text: string): string[] {
  const { unread } = readSections(text);
  return [
    ...(unread === null
      ? []
      : [`${unread} cannot be parsed, so a storage may be missing, and disks and backups cannot be deleted`]),
    ...readStorages(text).flatMap(({ fault, id, isDisabled }) =>
      fault === null || isDisabled ? [] : [`the storage ${id} cannot be used: ${fault}`],
    ),
  ];
}

/** The check-up has a finding of its own for `migration:`. */
function datacenterFaults(text: string): string[] {
  const range = nextIdRange(datacenterValue(text, 'next-id') ?? '');
  // Only the number: the address of a proxy may hold a password.
  const lines = linesOf(text).flatMap((line, index) =>
    /^\s*(?:#|$|[\w-]+\s*:)/.test(line) ? [] : [`line ${index + 1}`],
  );
  return [
    ...(lines.length === 0 ? [] : [`${listed(lines)} cannot be parsed and has no effect`]),
    ...(range.ok ? [] : [`no VMID can be chosen for a new guest: ${range.error}`]),
  ];
}
