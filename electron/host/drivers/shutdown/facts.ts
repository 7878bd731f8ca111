/** The questions that the plan of a cluster shutdown asks each node, and their answers. Pure. */
import { ASK_OSDS, readOsdMap, tracesIn } from '../../../../agent/core/ceph/maps.ts';
import { cephScript, Output } from '../../../../agent/core/ceph/script.ts';
import { readStartup, type Startup } from '../../../../agent/core/guests/conf/startup.ts';
import type { PacemakerStatus } from '../../../../agent/core/health/observation/observation.ts';
import { readPacemakerStatus } from '../../../../agent/core/pacemaker/status.ts';
import { err, messageOf, ok, type Result } from '../../../../agent/core/result.ts';
import { textOf, type Answers, type Question } from '../../../../agent/core/tool-output/sections.ts';

export const SHUTDOWN_QUESTIONS: readonly Question[] = [
  {
    name: 'guest-options',
    command: `for file in /etc/pve/local/qemu-server/*.conf /etc/pve/local/lxc/*.conf; do
  [ ! -e "$file" ] || awk '/^\\[/ { exit } /^(startup|lock):/ { print FILENAME, $0 }' "$file" || exit
done`,
  },
  {
    name: 'resource-status',
    command: '! systemctl --quiet is-active pacemaker || crm_mon --one-shot --inactive --output-as=xml',
  },
  { name: 'qdevice-unit', command: '! systemctl --quiet is-active corosync-qdevice || echo active' },
  { name: 'ceph-flags', command: cephScript([ASK_OSDS]), seconds: 40 },
  {
    name: 'wake-addresses',
    command: `grep -s '^wakeonlan:' /etc/pve/local/config
ip -o -4 addr show scope global | while read -r _ nic _ address _; do echo "\${address%/*} $(cat "/sys/class/net/$nic/address")"; done`,
  },
];

export interface NodeFacts {
  /** The guests that have one of these options. */
  readonly guests: readonly { readonly vmid: number; readonly startup: Startup; readonly lock: string | null }[];
  /** Null where Pacemaker does not run. */
  readonly pacemaker: PacemakerStatus | null;
  readonly runsQDevice: boolean;
  /** Null on a node without daemons of Ceph. The error says why its flags are unknown. */
  readonly ceph: { readonly isMonitor: boolean; readonly hasNoout: Result<boolean, string> } | null;
  readonly nics: readonly { readonly address: string; readonly mac: string }[];
}

const MAC = /\b(?:[0-9a-f]{2}:){5}[0-9a-f]{2}\b/i;

function readGuests(text: string): NodeFacts['guests'] {
  const lines = [...text.matchAll(/\/(\d+)\.conf (startup|lock): *(.*)$/gm)];
  return [...Map.groupBy(lines, ([, vmid]) => Number(vmid))].map(([vmid, own]) => {
    const option = (key: string): string | undefined => own.find(([, , name]) => name === key)?.[3];
    const startup = readStartup(option('startup'));
    return {
      vmid,
      startup: startup.ok ? startup.value : { order: null, up: 0, down: null },
      lock: option('lock') ?? null,
    };
  });
}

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
    runsQDevice: text('qdevice-unit').trim() === 'active',
    ceph: readCeph(text('ceph-flags')),
    nics: readNics(textOf(answers, 'wake-addresses') ?? ''),
  };
}
