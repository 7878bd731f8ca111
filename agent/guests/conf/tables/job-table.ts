/** The options of vzdump(1), and of a backup job in jobs.cfg, with the names of Proxmox VE. */
import { absolutePath, each, oneOf, whole } from './checks.ts';
import { retention } from './storage-table.ts';
import { carriedOut, kept, named, OFF_ANYWAY, ON_ANYWAY, SWITCH, type Table } from './table.ts';

const guests = { value: 'vmids', check: each(whole(100, 999_999_999)) };

/** A job passes these to vzdump. */
export const VZDUMP_TABLE: Table = {
  all: carriedOut('all guests of this node', SWITCH),
  exclude: carriedOut('all but these, separated by commas', guests),
  pool: carriedOut('the guests of this pool in /etc/pve/user.cfg', { value: 'name' }),
  storage: carriedOut('where the backup goes; local when not given', { value: 'storage' }),
  dumpdir: carriedOut('a folder in place of a storage', { value: 'folder' }),
  mode: carriedOut(
    'snapshot (when not given): it runs on. suspend: it is paused. stop: it is shut down, and started again',
    {
      value: 'mode',
      check: oneOf('snapshot', 'suspend', 'stop'),
    },
  ),
  compress: carriedOut('0 (when not given), 1 or zstd, gzip; lzo is named, and becomes zstd', {
    value: 'kind',
    check: oneOf('0', '1', 'gzip', 'zstd', 'lzo'),
  }),
  'prune-backups': carriedOut('which backups of the guest stay: keep-last=3,keep-daily=7; the others are removed', {
    value: 'rules',
    check: retention,
  }),
  maxfiles: carriedOut('the same as keep-last; 0 keeps all', { value: 'number', check: whole(0, 100_000) }),
  remove: carriedOut('0 removes no older backup', SWITCH),
  protected: carriedOut('no pruning removes this backup', SWITCH),
  'notes-template': carriedOut('notes; {{guestname}}, {{vmid}}, {{node}} and {{cluster}} are replaced', {
    value: 'text',
  }),
  'exclude-path': carriedOut('files of containers that stay out; may be repeated, and have * and ?', {
    value: 'pattern',
  }),
  script: carriedOut('a program that is called at each phase of the job', { value: 'path', check: absolutePath }),
  node: carriedOut('only this node does it', { value: 'name' }),
  lockwait: carriedOut('minutes to wait for another backup of the same guest; 180 when not given', {
    value: 'minutes',
    check: whole(0, 100_000),
  }),
  quiet: carriedOut('print failures only', SWITCH),
  mailto: named('mail'),
  mailnotification: named('mail'),
  'notification-mode': named('mail'),
  'notification-policy': named('mail'),
  'notification-target': named('mail'),
  bwlimit: named('a limit of speed', { anyway: ['0'] }),
  ionice: named('a priority'),
  stopwait: named('how long to wait'),
  pigz: named('threads', { anyway: ['0'] }),
  zstd: named('threads', { anyway: ['1'] }),
  performance: named('threads'),
  fleecing: named('a cache for running machines', { anyway: ['0', 'enabled=0'] }),
  tmpdir: named('a folder for temporary files'),
  stdexcludes: named('0 takes temporary files too', ON_ANYWAY),
  stop: named('end running backups first', OFF_ANYWAY),
  'pbs-change-detection-mode': named('for Proxmox Backup Server'),
};

export const JOB_TABLE: Table = {
  schedule: carriedOut('sat 18:15, mon..fri 02:00, 0/15 or daily, in the time of the node'),
  enabled: carriedOut('0: it does not run', SWITCH),
  vmid: carriedOut('the guests, separated by commas', guests),
  'repeat-missed': carriedOut('run it after a boot when the node was off at its time', SWITCH),
  comment: kept('notes'),
  ...VZDUMP_TABLE,
};
