/** The rules of the gate: which operation may change a guest in which state, and which one waits for another. Pure. */
import type { GuestConf } from '../../core/guests/conf/guest-conf.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { isProtected } from '../deletion/may-delete.ts';
import { nameOf } from '../guest-files.ts';
import type { Intent, Operation } from './held-guest.ts';

interface Rule {
  /** Its kind in the log of tasks. */
  readonly task: string;
  /** It does not change the guest's file. */
  readonly worksWithoutQuorum?: true;
  /** The values of `lock:` that do not stop it. */
  passes?(lock: string, guest: Pick<SeenGuest, 'conf' | 'isOff' | 'kind'>): boolean;
  /** It removes this value of `lock:` before it begins. */
  readonly ends?: string;
  /** It does not wait for the turn while one of these has it. */
  readonly overtakes?: readonly Operation[] | 'all';
}

/**
 * Proxmox VE starts a container that "pct mount" has locked, and a machine that it has hibernated. libvirt cannot load the memory that it
 * has saved then, and a boot would lose that memory.
 */
const STARTS = {
  passes: (lock, { conf, kind }) =>
    kind === 'vm' ? lock === 'suspended' && !conf.options.has('vmstate') : lock === 'mounted',
  ends: 'suspended',
} as const satisfies Partial<Rule>;

const ALWAYS = { passes: () => true, overtakes: 'all' } as const;

/**
 * The exceptions are those of Proxmox VE: _do_vm_stop() and destroy_vm() in QemuServer.pm, vm_suspend() and vm_resume() in QemuServer/RunState.pm, and
 * API2/LXC/Status.pm. Unlike there, a backup keeps a machine from starting and a container from resuming, because it reads their disks.
 */
export const RULES: Readonly<Record<Operation, Rule>> = {
  create: { task: 'create-guest' },
  restore: { task: 'restore-guest' },
  // An interrupted destruction leaves its lock, which must not stop the next one.
  destroy: {
    task: 'destroy-guest',
    passes: (lock, { kind }) => lock === 'destroyed' || (kind === 'vm' && lock === 'suspended'),
  },
  clone: { task: 'clone-guest' },
  template: { task: 'template-guest' },
  migrate: { task: 'move-guest' },
  // The last step of a migration, whose own process may have the turn.
  arrive: { task: 'end-guest-move', ...ALWAYS },
  backup: { task: 'back-up-guest' },
  start: { task: 'start-guest', ...STARTS },
  // A start by Pacemaker or at a boot. These two may copy an image for an hour, and do not touch the disks in use.
  recover: { task: 'start-guest', overtakes: ['set', 'import'], ...STARTS },
  // ha/take-over.ts decides about each lock, by the node that has taken it.
  takeover: { task: 'start-guest', passes: () => true, overtakes: ['set', 'import'] },
  shutdown: { task: 'shut-down-guest', worksWithoutQuorum: true, passes: (_, { isOff }) => isOff },
  stop: {
    task: 'stop-guest',
    worksWithoutQuorum: true,
    passes: (lock, { isOff, kind }) => isOff || (kind === 'container' && lock === 'mounted'),
    // These may take long, and a stop does them no harm.
    overtakes: ['shutdown', 'reboot', 'set', 'import', 'resize', 'cloudinit'],
  },
  // Without quorum the guest would shut down, and not start again.
  reboot: { task: 'reboot-guest' },
  reset: { task: 'reset-guest', worksWithoutQuorum: true, overtakes: ['shutdown', 'reboot'] },
  suspend: {
    task: 'suspend-guest',
    worksWithoutQuorum: true,
    passes: (lock, { kind }) => kind === 'vm' && lock === 'backup',
  },
  resume: {
    task: 'resume-guest',
    worksWithoutQuorum: true,
    passes: (lock, { kind }) => (kind === 'vm' ? lock === 'backup' : lock !== 'backup'),
    // A paused machine does not shut down until it resumes.
    overtakes: ['shutdown', 'reboot'],
  },
  set: { task: 'change-guest' },
  // A destruction looks at the protection again before it deletes anything.
  protect: { task: 'change-guest', overtakes: ['destroy'] },
  unlock: { task: 'unlock-guest', ...ALWAYS },
  resize: { task: 'resize-disk' },
  import: { task: 'import-disk' },
  cloudinit: { task: 'update-cloud-init', worksWithoutQuorum: true },
  push: { task: 'push-file', worksWithoutQuorum: true, ...ALWAYS },
  pull: { task: 'pull-file', worksWithoutQuorum: true, ...ALWAYS },
  snapshot: { task: 'snapshot-guest' },
  rollback: { task: 'rollback-guest' },
  delsnapshot: { task: 'delete-snapshot' },
};

export interface SeenGuest {
  readonly kind: GuestKind;
  readonly vmid: number;
  readonly conf: GuestConf;
  /** It is known not to run. */
  readonly isOff: boolean;
}

/** Says in Proxmox VE's words why the guest's file forbids the operation; null when it does not. */
export function whyRefused({ operation, removesDisk, skipLock }: Intent, guest: SeenGuest): string | null {
  const name = nameOf(guest);
  if (isProtected(guest.conf)) {
    if (operation === 'restore') return `unable to restore ${name} - protection mode enabled`;
    if (operation === 'destroy' || removesDisk !== undefined)
      return `can't remove ${removesDisk ?? name} - protection mode enabled`;
  }
  const lock = guest.conf.options.get('lock');
  if (lock === undefined || skipLock === true || RULES[operation].passes?.(lock, guest) === true) return null;
  if (lock !== RULES[operation].ends || guest.kind !== 'vm') return `${name} is locked (${lock})`;
  return (
    `${name} is locked (${lock}): Proxmox VE has hibernated it, and only Proxmox VE can load its saved memory. ` +
    `If you no longer need the saved memory, discard it so that the VM can boot: run "qm set ${guest.vmid} --delete vmstate --skiplock"`
  );
}

/** These may last for hours, so a command gets its answer at once, as in Proxmox VE. A backup's hook script may be that command. */
const LONG_LOCKS: readonly string[] = ['backup', 'migrate'];

/** Whether the operation waits while another one has the turn. `holder`: null when that one does not say what it is. */
export function waits({ isPatient, operation, skipLock }: Intent, holder: string | null, lock?: string): boolean {
  const { overtakes = [] } = RULES[operation];
  if (overtakes === 'all' || (isPatient !== true && overtakes.some((one) => one === holder))) return false;
  if (skipLock === true && (lock !== undefined || operation === 'stop')) return false;
  return lock === undefined || !LONG_LOCKS.includes(lock);
}
