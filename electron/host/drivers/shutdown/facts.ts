/** The questions that the plan of a cluster shutdown asks each node, and their answers. Pure. */
import { ASK_OSDS, readOsdMap, tracesIn } from '../../../../agent/core/ceph/maps.ts';
import { cephScript, Output } from '../../../../agent/core/ceph/script.ts';
import { readStartup, type Startup } from '../../../../agent/core/guests/conf/startup.ts';
import type { PacemakerStatus } from '../../../../agent/core/health/observation/observation.ts';
import { readPacemakerStatus } from '../../../../agent/core/pacemaker/status.ts';
import { err, messageOf, ok, type Result } from '../../../../agent/core/result.ts';
import { ASK_GUEST_LOCKS, readGuestLocks, type GuestLock } from '../../../../agent/core/tool-output/guest-locks.ts';
import { textOf, type Answers, type Question } from '../../../../agent/core/tool-output/sections.ts';

/** In the order of their start. The job starts Pacemaker in any case, but later. */
const BOOT_UNITS = [
  'pve-cluster',
  'ringmaster-pmxcfs',
  'corosync',
  'corosync-qdevice',
  'ringmaster-guests',
  'pve-ha-crm',
  'pve-ha-lrm',
];

export const SHUTDOWN_QUESTIONS: readonly Question[] = [
  {
    name: 'guest-options',
    command: `for file in /etc/pve/local/qemu-server/*.conf /etc/pve/local/lxc/*.conf; do
  [ ! -e "$file" ] || awk '/^\\[/ { exit } /^startup:/ { print FILENAME, $0 }' "$file" || exit
done`,
  },
  {
    name: 'resource-status',
    command: '! systemctl --quiet is-active pacemaker || crm_mon --one-shot --inactive --output-as=xml',
  },
  { name: 'guest-locks', command: `[ -d /etc/pve/local ] || exit 0\n${ASK_GUEST_LOCKS}` },
  {
    name: 'boot-units',
    command: `for unit in ${BOOT_UNITS.join(' ')}; do
  ! systemctl --quiet is-active "$unit" || echo "$unit $(systemctl is-enabled "$unit")"
done`,
  },
  { name: 'ceph-flags', command: cephScript([ASK_OSDS]), seconds: 40 },
  {
    name: 'wake-addresses',
    command: `grep -s '^wakeonlan:' /etc/pve/local/config
ip -o -4 addr show scope global | while read -r _ nic _ address _; do echo "\${address%/*} $(cat "/sys/class/net/$nic/address")"; done`,
  },
];

export interface NodeFacts {
  /** The guests that have this option. */
  readonly guests: readonly { readonly vmid: number; readonly startup: Startup }[];
  readonly locks: readonly GuestLock[];
  /** Null where Pacemaker does not run. */
  readonly pacemaker: PacemakerStatus | null;
  /** The cluster services that run, and are not enabled at boot. */
  readonly disabledUnits: readonly { readonly unit: string; readonly isMasked: boolean }[];
  /** Pacemaker has fencing enabled. */
  readonly fences: boolean;
  /** Null on a node without daemons of Ceph. The error says why its flags are unknown. */
  readonly ceph: { readonly isMonitor: boolean; readonly hasNoout: Result<boolean, string> } | null;
  readonly nics: readonly { readonly address: string; readonly mac: string }[];
}

const MAC = /\b(?:[0-9a-f]{2}:){5}[0-9a-f]{2}\b/i;

const readGuests = (text: string): NodeFacts['guests'] =>
  [...text.matchAll(/\/(\d+)\.conf startup: *(.*)$/gm)].map(([, vmid, option]) => {
    const startup = readStartup(option);
    return { vmid: Number(vmid), startup: startup.ok ? startup.value : { order: null, up: 0, down: null } };
  });

/** systemd calls a disabled unit indirect while it has an alias. */
const readDisabledUnits = (text: string): NodeFacts['disabledUnits'] =>
  [...text.matchAll(/^(\S+) (disabled|indirect|enabled-runtime|masked)$/gm)].map(([, unit = '', state]) => ({
    unit,
    isMasked: state === 'masked',
  }));

function readCeph(text: string): NodeFacts['ceph'] {
  const output = new Output(text);
  const daemons = [...tracesIn(output).keys()];
  if (daemons.length === 0) return null;
  const isMonitor = daemons.some((name) => name.startsWith('mon.'));
  try {
    return { isMonitor, hasNoout: ok(readOsdMap(output).flags.split(',').includes('noout')) };
  } catch (error) {
    return { isMonitor, hasNoout: err(messageOf(error)) };
  }
}

function readNics(text: string): NodeFacts['nics'] {
  const configured = MAC.exec(/^wakeonlan:.*/m.exec(text)?.[0] ?? '')?.[0];
  return [...text.matchAll(/^(\d+\.\d+\.\d+\.\d+) (.*)$/gm)].flatMap(([, address = '', rest = '']) => {
    const mac = configured ?? MAC.exec(rest)?.[0];
    return mac === undefined ? [] : { address, mac };
  });
}

/** Throws a sentence when an answer is missing. */
export function readNodeFacts(name: string, answers: Answers): NodeFacts {
  const text = (question: string): string => {
    const found = textOf(answers, question);
    if (found === null) throw new Error(`${name} did not report its ${question.replace('-', ' ')}.`);
    return found;
  };
  const status = text('resource-status').trim();
  return {
    guests: readGuests(text('guest-options')),
    pacemaker: status === '' ? null : readPacemakerStatus(status),
    locks: readGuestLocks(text('guest-locks')),
    disabledUnits: readDisabledUnits(text('boot-units')),
    fences: /<cluster_options .*(stonith|fencing)-enabled="true"/.test(status),
    ceph: readCeph(text('ceph-flags')),
    nics: readNics(textOf(answers, 'wake-addresses') ?? ''),
  };
}
