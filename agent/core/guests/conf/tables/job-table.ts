/** The options of vzdump(1), and of a backup job in jobs.cfg, with the names of Proxmox VE. */
import { absolutePath, each, oneOf, whole } from './checks.ts';
import { retention } from './storage-table.ts';
import { carriedOut, kept, named, OFF_ANYWAY, ON_ANYWAY, SWITCH, type Table } from './table.ts';

const guests = { value: 'vmids', check: each(whole(100, 999_999_999)) };

/** A job passes these to vzdump. */
export const VZDUMP_TABLE: Table = {
  all: carriedOut('back up all guests on this node', SWITCH),
  exclude: carriedOut('back up all guests except these, separated by commas', guests),
  pool: carriedOut('back up the guests of this pool in /etc/pve/user.cfg', { value: 'name' }),
  storage: carriedOut('target storage (default: local)', { value: 'storage' }),
  dumpdir: carriedOut('write to this directory instead of a storage', { value: 'directory' }),
  mode: carriedOut(
    'snapshot (the default) keeps the guest running, suspend pauses it, stop shuts it down and restarts it',
    {
      value: 'mode',
      check: oneOf('snapshot', 'suspend', 'stop'),
    },
  ),
  compress: carriedOut(
    'compression: 0 (none, the default), 1 or zstd, or gzip; lzo falls back to zstd with a warning',
    {
      value: 'kind',
      check: oneOf('0', '1', 'gzip', 'zstd', 'lzo'),
    },
  ),
  'prune-backups': carriedOut(
    'backups to keep per guest, such as keep-last=3,keep-daily=7; other backups are removed',
    {
      value: 'rules',
      check: retention,
    },
  ),
  maxfiles: carriedOut('same as keep-last; 0 keeps all backups', { value: 'number', check: whole(0, 100_000) }),
  remove: carriedOut('0 disables pruning of older backups', SWITCH),
  protected: carriedOut('protect the backup from pruning', SWITCH),
  'notes-template': carriedOut('backup notes; may contain {{guestname}}, {{vmid}}, {{node}} and {{cluster}}', {
    value: 'text',
  }),
  'exclude-path': carriedOut('container paths to exclude; may contain * and ? (repeatable)', {
    value: 'pattern',
  }),
  script: carriedOut('hook script, called at each phase of the job', { value: 'path', check: absolutePath }),
  node: carriedOut('run only on this node', { value: 'name' }),
  lockwait: carriedOut('minutes to wait for another backup of the same guest (default: 180)', {
    value: 'minutes',
    check: whole(0, 100_000),
  }),
  quiet: carriedOut('print only errors and warnings', SWITCH),
  mailto: named('mail'),
  mailnotification: named('mail'),
  'notification-mode': named('mail'),
  'notification-policy': named('mail'),
  'notification-target': named('mail'),
  bwlimit: named('bandwidth limit', { anyway: ['0'] }),
  ionice: named('a priority'),
  stopwait: named('maximum time to wait'),
  pigz: named('threads', { anyway: ['0'] }),
  zstd: named('threads', { anyway: ['1'] }),
  performance: named('threads'),
  fleecing: named('backup fleecing for running VMs', { anyway: ['0', 'enabled=0'] }),
  tmpdir: named('directory for temporary files'),
  stdexcludes: named('set to 0 to include temporary files', ON_ANYWAY),
  stop: named('stop running backups first', OFF_ANYWAY),
  'pbs-change-detection-mode': named('for Proxmox Backup Server'),
};

export const JOB_TABLE: Table = {
  schedule: carriedOut("schedule in the node's time zone, such as sat 18:15, mon..fri 02:00, 0/15 or daily"),
  enabled: carriedOut('0 disables the job', SWITCH),
  vmid: carriedOut('guest IDs, separated by commas', guests),
  'repeat-missed': carriedOut('run the job after boot if it was missed while the node was off', SWITCH),
  comment: kept('notes'),
  ...VZDUMP_TABLE,
};
