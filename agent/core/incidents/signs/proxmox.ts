/** The messages of Proxmox VE: pmxcfs (pve-cluster: src/pmxcfs), HA (pve-ha-manager: src/PVE/HA, src/watchdog-mux.c), and tasks. */
import { guestName, mark, trigger, type Pattern, type Sign } from './sign.ts';

export const PMXCFS: readonly Pattern[] = [
  [
    /^\[dcdb\] notice: members: ([\d/, ]+)$/,
    (list) => ({ kind: 'members', members: list.split(',').map((one) => parseInt(one)), of: 'files' }),
  ],
  // This hourly line is often all that shows that the node was a member before a boot.
  [/^\[dcdb\] notice: data verification successful/, { kind: 'identity' }],
  [/^\[dcdb\] notice: starting data syncronisation/, { kind: 'sync', isOver: false }],
  [/^\[dcdb\] notice: (?:received all states|start cluster connection)/, { kind: 'sync', isOver: true }],
  [/notice: (?:received sync request|received log)/, mark('files-routine')],
  [/notice: node (lost|has) quorum/, (state) => ({ kind: 'quorum', has: state === 'has' })],
  [/crit: (?:cpg|quorum|cmap)_dispatch failed: (?:2|CS_ERR_LIBRARY)/, { kind: 'orphan' }],
  [/crit: (?:cpg|quorum|cmap)_initialize failed/, { kind: 'no-engine' }],
  [
    /crit: (Unable to (?:get local IP address|resolve node name \S+)|fuse_mount error: .*|memdb_open failed)/,
    (why) => ({ kind: 'bad-config', daemon: 'pmxcfs', why }),
  ],
  [
    /^\[database\] crit: (found entry with duplicate name '[^']*'|missing directory inode|parent is not a directory|DB load failed)/,
    (why) => ({ kind: 'bad-config', daemon: 'pmxcfs', why: `config.db is damaged: ${why}` }),
  ],
  // pmxcfs tries ten times a second, and gives up after a hundred tries (dfsm.c).
  [
    /cpg_send_message (?:retry (?:[3-9]|10)0|retried 100 times|failed: (?:6|CS_ERR_TRY_AGAIN))\b/,
    { kind: 'writes', work: false, isLong: true },
  ],
  [/cpg_(?:send_message|join) retry \d+/, { kind: 'writes', work: false }],
  [/notice: resolved node name/, { kind: 'start', daemon: 'pmxcfs' }],
  [/unable to acquire pmxcfs lock/, { kind: 'second-copy', daemon: 'pmxcfs' }],
  [/notice: (?:teardown filesystem|exit proxmox configuration filesystem \(0\))/, { kind: 'stop', daemon: 'pmxcfs' }],
  [/crit: .*(?:database or disk is full|No space left on device)/, { kind: 'disk', fault: 'full', hits: true }],
  [
    /crit: .*(?:disk I\/O error|disk image is malformed|readonly database|Read-only file system|Input\/output error)/,
    { kind: 'disk', fault: 'failing', hits: true },
  ],
  [/^\[\w+\] notice: /, mark('routine')],
];

export const HA: readonly Pattern[] = [
  [/^(?:client (?:\(PID \d+\) )?)?(?:watchdog expired|did not stop watchdog)/i, { kind: 'watchdog', state: 'expired' }],
  [
    /watchdog is about to expire/,
    { kind: 'watchdog', state: 'armed', why: 'an HA service had stopped updating the watchdog' },
  ],
  [
    /lost lock 'ha_(?:agent_\S+|manager)_lock|=> lost_(?:agent|manager)_lock/,
    { kind: 'watchdog', state: 'armed', why: 'HA had lost its lock in /etc/pve' },
  ],
  [/watchdog was updated before expiring|lost_(?:agent|manager)_lock => (?:active|master)/, { kind: 'fed' }],
  [/(?:unable to open watchdog socket -|^watchdog open:) (.*)/, trigger('no-watchdog')],
  [/^(?:shutdown|reboot) LRM, /, { kind: 'shutdown' }],
  [/node '([^']+)': state changed from '\w+' => 'fence'/, (peer) => ({ kind: 'fence', peer, state: 'assumed' })],
  [
    /node '([^']+)': state changed from 'online' => 'unknown'/,
    (name) => ({ kind: 'peer', name, isMember: false, by: 'ha' }),
  ],
  [
    /node '([^']+)': state changed from '(?:unknown|fence)' => 'online'/,
    (name) => ({ kind: 'peer', name, isMember: true, by: 'ha' }),
  ],
  [/deleting gone node '([^']+)'/, (node) => ({ kind: 'change', change: 'remove', name: '', node })],
  // Releases before March 2026 write "take".
  [/^loop t(?:ook|ake) too long \((\d+) seconds/, trigger('slow-ha-loop')],
  [
    /^unable to (start|stop) service (\S+)/,
    (action, id) => ({ kind: 'resource', name: guestName(id), on: null, action, result: 'error', isRecalled: false }),
  ],
  [
    /^recovery policy for service (\S+) failed, entering error state\. Failed nodes: ([^\s,]+)/,
    (id, on) => ({ kind: 'resource', name: guestName(id), on, action: 'start', result: 'error', isRecalled: true }),
  ],
  [/^stopping service (?:vm|ct):/, { kind: 'guest-stop' }],
  [/fencing: acknowledged - got agent lock for node '([^']+)'/, (peer) => ({ kind: 'fence', peer, state: 'assumed' })],
  [
    /recover service '([^']+)' from fenced node '([^']+)' to node '([^']+)'/,
    (id, from, to) => ({ kind: 'guest', name: guestName(id), from, to }),
  ],
];

const job = (name: string, isOver: boolean): Sign => ({ kind: 'job', name, isOver });

export const FIREWALL: readonly Pattern[] = [[/^starting server/, () => trigger('firewall-loaded')('pve-firewall')]];

/** The patterns below are tried only on lines with one of these words: pvedaemon logs each login and each console. */
export const TASK_WORDS = /networking:|ackup |[Ss]top|shutdown:|cleanup |igrate:/;

export const TASKS: readonly Pattern[] = [
  [/starting task UPID:(?:[^:]*:){4}srvreload:networking:/, trigger('network-restart')],
  [/starting new backup job: .*--bwlimit [1-9]/, mark('bwlimit')],
  [
    /^Stopping (?:VM|CT) \d+|all VMs and CTs stopped|UPID:(?:[^:]*:){4}(?:(?:qm|vz)(?:stop|shutdown)|stopall):|^Starting cleanup for \d+/,
    { kind: 'guest-stop' },
  ],
  [/(Starting|Finished) Backup of VM (\d+)/, (state, id) => job(`the backup of VM ${id}`, state === 'Finished')],
  [/Backup of VM (\d+) failed/, (id) => job(`the backup of VM ${id}`, true)],
  [
    /(starting|end) task UPID:(?:[^:]*:){4}(qm|vz)m?igrate:(\d+):/,
    (state, type, id) => job(`the migration of ${type === 'qm' ? 'VM' : 'CT'} ${id}`, state === 'end'),
  ],
];
