/** Reads the nodes and guests of Proxmox VE for a rolling update or reboot. Pure. */
import { rulesOf, whyNotMigrated } from '../../../../agent/core/health/cluster/ha-placement.ts';
import { RUNNING_GUESTS_SHELL } from '../../../../agent/core/tool-output/proxmox-guests.ts';
import { readGuest, usesHostProcessor, type GuestConf } from '../../../../agent/core/guests/conf/guest-conf.ts';
import { isOn, readProperties } from '../../../../agent/core/guests/conf/properties.ts';
import { textOf, type Question } from '../../../../agent/core/tool-output/sections.ts';
import { ok } from '../../../../agent/core/result.ts';
import type { SeenCluster, SeenGuest, SeenNode } from '../../../../agent/core/rolling/facts.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { GuestView } from '../../api.ts';
import type { NodeLook } from '../adopted/rolling/node-scripts.ts';
import { atNextStart, judgeLines } from '../../../../agent/core/guests/conf/proxmox-lines.ts';
import { memoryOf } from '../../../../agent/core/guests/start-needs.ts';
import { copiedBytes, volumesOf, confOf } from '../../../../agent/core/guests/storages/proxmox-volumes.ts';
import { filesIn } from './guests.ts';
import type { RuledHa } from './ha-rules.ts';
import { serviceOfGuest, type Service } from './ha-status.ts';
import { proxmoxHaView } from './ha-view.ts';
import type { ProxmoxState } from './state.ts';

/** It leaves out the notes, which are comments. */
const PRINTS_FILES = `awk 'FNR == 1 { printf "\\f%s\\n", FILENAME } !/^#/'`;

export const proxmoxQuestions = (node: string): Question[] => [
  // The cluster's list is ten seconds old.
  { name: 'guests', command: RUNNING_GUESTS_SHELL },
  {
    name: 'files',
    // find would fail whenever one of HA's temporary files vanishes under it.
    command: `cd /etc/pve && set -- || exit 1
for file in ./storage.cfg ./replication.cfg ./datacenter.cfg nodes/${quote(node)}/*/[0-9]*.conf; do
  [ ! -e "$file" ] || set -- "$@" "$file"
done
ls -d nodes/${quote(node)}/. >/dev/null && ${PRINTS_FILES} /dev/null "$@"`,
  },
  // The cluster's list repeats the report from before a reboot for some minutes.
  { name: 'storages', command: 'pvesm status', seconds: 60 },
  { name: 'all-memory', command: "grep -E '^(Mem|Swap)Total:' /proc/meminfo" },
  // kvm_user_version in src/PVE/QemuServer/Helpers.pm reads the same line.
  { name: 'qemu', command: 'kvm --version 2>/dev/null; exit 0' },
  { name: 'bridges', command: 'ls /sys/class/net' },
  // This unit starts the guests with onboot (services/pve-guests.service of pve-manager).
  { name: 'start', command: '[ ! -d /run/systemd/system ] || systemctl list-jobs --no-legend pve-guests.service' },
];

export interface ProxmoxNode {
  readonly seen: SeenNode;
  readonly running: readonly number[];
  /** Files of /etc/pve by their paths. */
  readonly files: ReadonlyMap<string, string>;
  readonly activeStorages: readonly string[];
  readonly bridges: readonly string[];
  /** Its memory and swap in bytes; null when unknown. */
  readonly allMemory: number | null;
  /** The first two numbers of the version of its QEMU; null when unknown. */
  readonly qemu: string | null;
}

export function readProxmoxNode({ answers, node }: NodeLook): ProxmoxNode {
  const text = (question: string): string => textOf(answers, question) ?? '';
  const words = (question: string): string[] => text(question).match(/\S+/g) ?? [];
  const files = new Map([...filesIn(text('files'))].map(([path, own]) => [path.replace(/^\.\//, ''), own]));
  // The columns are name, type, status, and the total, used and available KiB (print_status in src/PVE/CLI/pvesm.pm).
  const storages = [...text('storages').matchAll(/^(\S+) +\S+ +(active|inactive) (?: *\d+ +\d+ +(\d+) )?/gm)];
  const named = (state: string): string[] => storages.flatMap(([, id = '', own]) => (own === state ? id : []));
  const running = words('guests').map(Number);
  const stray = running.find((vmid) => ![...files.keys()].some((path) => path.endsWith(`/${vmid}.conf`)));
  const seen = {
    ...node,
    isStarting: text('start').includes('pve-guests'),
    busyWith: stray === undefined ? null : `guest ${stray} is running there without a configuration file`,
    storagesDown: named('inactive'),
    freeSpace: Object.fromEntries(storages.flatMap(([, id = '', , kib]) => (kib ? [[id, Number(kib) * 1024]] : []))),
  };
  const allMemory = (text('all-memory').match(/\d+/g) ?? []).reduce((sum, kib) => sum + Number(kib) * 1024, 0) || null;
  const qemu = /emulator version (\d+\.\d+)/.exec(text('qemu'))?.[1] ?? null;
  return { seen, running, files, activeStorages: named('active'), bridges: words('bridges'), allMemory, qemu };
}

export interface ProxmoxLook {
  readonly state: ProxmoxState;
  readonly nodes: ReadonlyMap<string, ProxmoxNode>;
}

export function confIn({ nodes }: ProxmoxLook, guest: GuestView): GuestConf | null {
  const text = nodes.get(guest.node)?.files.get(confOf(guest));
  return text === undefined ? null : readGuest(text);
}

/** A container is restarted for a migration, and so gets its pending changes. */
export const confOnArrival = (text: string, kind: GuestView['kind']): GuestConf =>
  kind === 'vm' ? readGuest(text) : atNextStart(text);

/** The option `crs` of datacenter.cfg: update_crs_scheduler_mode and load_balance in src/PVE/HA/Manager.pm. */
export function schedulerOf(node: ProxmoxNode | undefined): Record<'rebalances' | 'rebalancesOnStart', boolean> {
  const crs = readProperties(/^crs:(.*)$/m.exec(node?.files.get('datacenter.cfg') ?? '')?.[1]?.trim() ?? '', 'ha');
  return {
    rebalances: isOn(crs.get('ha-auto-rebalance')) && /^(static|dynamic)$/.test(crs.get('ha') ?? ''),
    rebalancesOnStart: isOn(crs.get('ha-rebalance-on-start')),
  };
}

const rebalances = ({ nodes }: ProxmoxLook): boolean =>
  [...nodes.values()].some((node) => schedulerOf(node).rebalances);

const othersOf = ({ nodes }: RuledHa, { node }: Service): string[] =>
  nodes.flatMap(({ name }) => (name === node ? [] : name));

function haOf(look: ProxmoxLook, vmid: number): SeenGuest['ha'] {
  const { ha } = look.state;
  const service = serviceOfGuest(ha, vmid);
  if (service === undefined) return null;
  const lasting = ha.nodes.flatMap(({ name }) => (whyNotMigrated(ha, service, name) === null ? name : []));
  const hasPartner = rulesOf(ha, service.sid).some(({ kind }) => kind === 'together');
  return {
    id: service.sid,
    // An HA rule ties this guest to another guest or to this node. If we migrated it, HA would move the other guest too, or move it back.
    // HA that rebalances may move any guest back.
    isRuled: hasPartner || rebalances(look) || !othersOf(ha, service).some((name) => lasting.includes(name)),
    prefers: lasting.length === 1 ? (lasting[0] ?? null) : null,
  };
}

/** Every server of the last fifteen years has these models. `host` goes only to the same processor. */
const PORTABLE_PROCESSOR = /^(cputype=)?(kvm(32|64)|qemu(32|64)|x86-64-v2(-AES)?)$/;

function uncheckedOf({ nodes }: ProxmoxLook, guest: GuestView): string[] {
  const conf = confOnArrival(nodes.get(guest.node)?.files.get(confOf(guest)) ?? '', guest.kind);
  const { devices, unchecked } = judgeLines(conf, guest.kind);
  const areAlike = new Set([...nodes.values()].map(({ seen }) => seen.processor)).size === 1;
  const isFit = areAlike || usesHostProcessor(conf) || PORTABLE_PROCESSOR.test(conf.options.get('cpu') ?? 'kvm64');
  // Proxmox VE judges the devices of a machine. The same path on another node may be another device for a container.
  return [...(guest.kind === 'vm' ? [] : devices.map(({ key }) => key)), ...unchecked, ...(isFit ? [] : ['cpu'])];
}

function guestOf(look: ProxmoxLook, guest: GuestView): SeenGuest {
  const { kind, memoryUsed, name, node, vmid } = guest;
  const own = look.nodes.get(node);
  const known = confIn(look, guest);
  const conf = known ?? readGuest('');
  const { options } = conf;
  const memory = memoryOf(conf);
  const lock = options.get('lock') ?? null;
  const copied = copiedBytes(own === undefined ? [] : volumesOf(own.files, guest));
  const ignored = look.state.ha.services.find((one) => one.vmid === vmid && one.wanted === 'ignored');
  const startup = readProperties(options.get('startup') ?? '', 'order');
  return {
    vmid,
    kind,
    node,
    name: options.get(kind === 'vm' ? 'name' : 'hostname') ?? name,
    // A guest's file may move between the reads of two nodes, and then neither of them reports it.
    state: own === undefined || known === null ? 'unknown' : own.running.includes(vmid) ? 'running' : 'off',
    memory,
    memoryUsed: memoryUsed ? Math.min(memoryUsed, memory) : null,
    onBoot: isOn(options.get('onboot')) && !isOn(options.get('template')),
    startup: {
      order: startup.has('order') ? Number(startup.get('order')) || 0 : null,
      up: Number(startup.get('up')) || 0,
    },
    // A machine that is suspended to disk keeps its lock until it starts.
    busyWith: lock === 'suspended' ? null : lock,
    ownStorages: Object.keys(copied),
    copiedBytes: copied,
    unchecked: uncheckedOf(look, guest),
    needsSameProcessor: usesHostProcessor(conf),
    ...(ignored && { backToHa: ['ha-manager', 'set', ignored.sid, '--state', 'started'] }),
    ha: haOf(look, vmid),
  };
}

export function workloadsIn(look: ProxmoxLook): Pick<SeenCluster, 'guests' | 'ha'> {
  const { isPaused, nodes, resources } = proxmoxHaView(look.state);
  // A request that HA has yet to take up counts as work.
  const busy = resources.map((one) =>
    one.doubt === 'queued' ? { ...one, state: one.isWanted ? 'starting' : 'stopping' } : one,
  );
  return {
    guests: look.state.guests.map((guest) => guestOf(look, guest)),
    ha: resources.length === 0 ? null : ok({ isPaused, nodes, resources: busy, rebalances: rebalances(look) }),
  };
}
