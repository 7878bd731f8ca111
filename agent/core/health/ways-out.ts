/**
 * The way out of each finding of the assessment. `repair`: the repair has steps for it, or names the network fault. `commands`: the
 * repair prints the commands for this cluster. `remedy`: the finding has a button or a command of its own. A test checks that every error is here.
 */
import type { Finding } from './finding.ts';

const WAYS_OUT = {
  address: 'repair',
  drift: 'repair',
  'forked-nodelist': 'repair',
  'invalid-conf': 'repair',
  'key-invalid': 'repair',
  'keys-differ': 'repair',
  'link-down': 'repair',
  masked: 'repair',
  'no-quorum': 'repair',
  'no-quorum-provider': 'repair',
  'not-a-member': 'repair',
  'pacemaker-stopped': 'repair',
  'qdevice-leftover': 'repair',
  'repair-cause': 'repair',
  'restart-risk': 'repair',
  'split-brain': 'repair',
  stale: 'repair',
  stopped: 'repair',
  stranded: 'repair',
  'tree-drift': 'repair',
  'tree-emptied': 'repair',
  'witness-no-vote': 'repair',
  'ha-frozen': 'commands',
  'no-ha-manager': 'commands',
  'ha-failed': 'commands',
  'ha-not-running': 'commands',
  'ha-paused': 'commands',
  'ha-stopped': 'commands',
  'no-fencing': 'commands',
  'no-tree': 'commands',
  'ring-faulty': 'commands',
  'running-twice': 'commands',
  'mixed-majors': 'remedy',
  'set-aside': 'remedy',
  'store-failed': 'remedy',
  'timer-stopped': 'remedy',
} as const;

type Id = keyof typeof WAYS_OUT;
export type IdWithCommands = { [Key in Id]: (typeof WAYS_OUT)[Key] extends 'commands' ? Key : never }[Id];

export const findWayOut = (id: string): (typeof WAYS_OUT)[Id] | undefined => new Map(Object.entries(WAYS_OUT)).get(id);

/** Name resolution findings. Repair is offered only when they are errors, which means that corosync.conf uses the name as an address. */
const NAME_FAULTS = new Set(['unresolvable', 'local-address-loopback', 'name-differs']);

/** Maintenance mode and a disarmed HA may be on purpose, so only errors lead to the commands. Two have their own buttons. */
export const isRepairable = ({ id, severity }: Finding): boolean =>
  findWayOut(id) === 'repair' ||
  (severity === 'error' &&
    (NAME_FAULTS.has(id) || (findWayOut(id) === 'commands' && id !== 'no-fencing' && id !== 'ha-frozen')));
