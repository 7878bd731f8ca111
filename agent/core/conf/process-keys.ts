/** The keys for the Corosync process: logging, scheduling and monitored resources. */
import { choice, number, text, U32, type Row } from './key-facts.ts';

const yesNo = choice('yes', 'no', 'on', 'off');
const LEVELS = choice('alert', 'crit', 'debug', 'emerg', 'err', 'info', 'notice', 'warning');
/** The facilities of libqb (qblog.h). */
const FACILITIES = choice(
  'auth',
  'authpriv',
  'cron',
  'daemon',
  'ftp',
  'kern',
  'lpr',
  'mail',
  'news',
  'syslog',
  'user',
  'uucp',
  'local0',
  'local1',
  'local2',
  'local3',
  'local4',
  'local5',
  'local6',
  'local7',
);
/** corosync_main_config_set and corosync_main_config_format_set (exec/logconfig.c). */
export const LOGGING: readonly Row[] = [
  ['to_stderr', yesNo, 'live', 'yes', 'Logs to standard error.'],
  ['to_syslog', yesNo, 'live', 'yes', 'Logs to syslog.'],
  ['to_logfile', yesNo, 'live', 'no', 'Logs to a file.'],
  ['to_file', yesNo, 'live', null, 'Deprecated name of to_logfile.'],
  ['logfile', text, 'live', null, 'Path of the log file.'],
  ['logfile_priority', LEVELS, 'live', 'info', 'Lowest priority that is written to the log file.'],
  ['syslog_priority', LEVELS, 'live', 'info', 'Lowest priority that is sent to syslog.'],
  ['syslog_facility', FACILITIES, 'live', 'daemon', 'Syslog facility.'],
  ['debug', choice('on', 'off', 'trace'), 'live', 'off', 'Enables debug messages.'],
  ['timestamp', choice('on', 'off', 'hires'), 'live', 'hires', 'Adds a timestamp to each message.'],
  ['syslog_level', LEVELS, 'live', null, 'Deprecated name of syslog_priority.'],
  ['tags', text, 'none', null, 'Corosync 1 option, now ignored.'],
  ['fileline', choice('on', 'off'), 'live', 'off', 'Adds the source file and line to each message.'],
  ['function_name', choice('on', 'off'), 'live', 'off', 'Adds the function name to each message.'],
  ['blackbox', choice('on', 'off'), 'live', 'on', 'Keeps recent messages in memory for corosync-blackbox.'],
];

/** Keys that count for the whole log only. */
const WHOLE_LOG = ['timestamp', 'fileline', 'function_name', 'blackbox', 'tags'];
/** A part of Corosync logs like the whole where its section says nothing, but for these two keys. */
const OWN_STANDARD = ['debug', 'syslog_facility'];
export const SUBSYSTEM: readonly Row[] = LOGGING.map(([name, type, effect, standard, about]) =>
  WHOLE_LOG.includes(name)
    ? [name, type, 'none', null, `${about} Valid only at the top level of the logging section.`]
    : [name, type, effect, standard === null || OWN_STANDARD.includes(name) ? standard : 'as in logging', about],
);

/** main and set_icmap_ro_keys_flag (exec/main.c), get_state_dir (exec/util.c), cs_ipcs_init (exec/ipc_glue.c). */
export const SYSTEM: readonly Row[] = [
  ['qb_ipc_type', choice('native', 'shm', 'socket'), 'restart', 'native', 'IPC mechanism for local clients.'],
  ['sched_rr', choice('yes', 'no'), 'restart', 'yes', 'Real-time scheduling.'],
  ['priority', text, 'restart', '0', 'Scheduling priority.'],
  [
    'move_to_root_cgroup',
    choice('yes', 'no', 'auto'),
    'restart',
    'auto',
    'Moves Corosync to the root cgroup to get real-time scheduling.',
  ],
  [
    'allow_knet_handle_fallback',
    choice('yes', 'no'),
    'restart',
    'no',
    'Lets knet start without privileges, for example in a container.',
  ],
  ['state_dir', text, 'restart', '/var/lib/corosync', 'Directory for state files.'],
];

/** mon_config_changed (exec/mon.c). */
export const MONITORED: readonly Row[] = [
  ['recovery', choice('none', 'reboot', 'shutdown'), 'live', 'none', 'Action when the limit is exceeded.'],
  ['max', text, 'live', null, 'Limit for this resource.'],
  ['poll_period', number(120_000, 500), 'live', '3000', 'Polling interval in milliseconds.'],
];

/** setup_watchdog and wd_top_level_key_changed (exec/wd.c). */
export const RESOURCES: readonly Row[] = [
  ['watchdog_device', text, 'restart', 'off', 'Path of the watchdog device, or off.'],
  [
    'watchdog_timeout',
    number(U32),
    'live',
    '6',
    'Watchdog timeout in seconds, from 2 to 120. Other values select the default.',
  ],
];
