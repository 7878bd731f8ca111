/** Reads the nodes and guests of Proxmox VE for a rolling update or reboot, and holds a migration against them. Pure. */
import { z } from 'zod';
import { readGuest, usesHostProcessor, type GuestConf } from '../../../../../agent/guests/conf/guest-conf.ts';
import { namedVolumes } from '../../../../../agent/guests/conf/named-volumes.ts';
import { isOn, readProperties } from '../../../../../agent/guests/conf/properties.ts';
import { readSections } from '../../../../../agent/guests/conf/sections.ts';
import { readStorages } from '../../../../../agent/guests/conf/storage-conf.ts';
import { ownStorages } from '../../../../../agent/guests/storages/own-storages.ts';
import { textOf, type Question } from '../../../../../agent/health/readers/sections.ts';
import type { Forecast } from '../../../../../agent/may-stop/facts.ts';
import { ok } from '../../../../../agent/result.ts';
import type { Seen, SeenGuest, SeenNode } from '../../../../../agent/rolling/facts.ts';
import { quote } from '../../../../../agent/shell-word.ts';
import type { GuestView } from '../../../api.ts';
import type { NodeLook } from '../rolling/node-scripts.ts';
import { confOf, filesIn } from './guests.ts';
import { rulesOf, whyBarred, whyNotMigrated, type RuledHa } from './ha-rules.ts';
import { flag, serviceOfGuest, type Service } from './ha-status.ts';
import { proxmoxHaView } from './ha-view.ts';
import type { ProxmoxState } from './state.ts';

/**
 * Prints the numbers of the guests that run. The cluster's list is ten seconds old, so this looks where Proxmox VE does:
 * vm_running_locally in src/PVE/QemuServer/Helpers.pm, and list_active_containers in src/PVE/LXC.pm.
 */
export const LISTS_GUESTS = `for file in /run/qemu-server/[0-9]*.pid; do
  ! grep -qsaF "/\${file##*/}" "/proc/$(cat "$file" 2>/dev/null)/cmdline" || basename "$file" .pid
done
sed -n 's|.* @/var/lib/lxc/\\([0-9]*\\)/command$|\\1|p' /proc/net/unix | sort -u`;

/** It leaves out the snapshots, and the notes, which are comments. */
const PRINTS_FILES = `awk 'FNR == 1 { printf "\\f%s\\n", FILENAME; own = 1 } /^\\[/ { own = 0 } own && !/^#/'`;

export const proxmoxQuestions = (node: string): Question[] => [
  { name: 'guests', command: LISTS_GUESTS },
  {
    name: 'files',
    command: `cd /etc/pve && ls nodes >/dev/null || exit 1
find . -maxdepth 1 '(' -name storage.cfg -o -name replication.cfg ')' -exec ${PRINTS_FILES} {} + &&
find nodes/${quote(node)} -maxdepth 2 -name '[0-9]*.conf' -exec ${PRINTS_FILES} {} +`,
  },
  // The cluster's list repeats the report from before a reboot for some minutes.
  { name: 'storages', command: 'pvesm status', seconds: 60 },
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
}

export function readProxmoxNode({ answers, node }: NodeLook): ProxmoxNode {
  const text = (question: string): string => textOf(answers, question) ?? '';
  const words = (question: string): string[] => text(question).match(/\S+/g) ?? [];
  const files = new Map([...filesIn(text('files'))].map(([path, own]) => [path.replace(/^\.\//, ''), own]));
  // The columns are name, type and status (print_status in src/PVE/CLI/pvesm.pm).
  const storages = [...text('storages').matchAll(/^(\S+) +\S+ +(active|inactive) /gm)];
  const named = (state: string): string[] => storages.flatMap(([, id = '', own]) => (own === state ? id : []));
  const running = words('guests').map(Number);
  const stray = running.find((vmid) => ![...files.keys()].some((path) => path.endsWith(`/${vmid}.conf`)));
  const seen = {
    ...node,
    isStarting: text('start').includes('pve-guests'),
    busyWith: stray === undefined ? null : `guest ${stray} runs there without its file`,
    storagesDown: named('inactive'),
  };
  return { seen, running, files, activeStorages: named('active'), bridges: words('bridges') };
}

export interface ProxmoxLook {
  readonly state: ProxmoxState;
  readonly nodes: ReadonlyMap<string, ProxmoxNode>;
}

export function confIn({ nodes }: ProxmoxLook, guest: GuestView): GuestConf | null {
  const text = nodes.get(guest.node)?.files.get(confOf(guest));
  return text === undefined ? null : readGuest(text);
}

/** The nodes that have a recent copy of all local disks of the guest. A migration there sends only the changes. */
function replicasOf({ nodes }: ProxmoxLook, { node, vmid }: GuestView): string[] {
  const { sections } = readSections(nodes.get(node)?.files.get('replication.cfg') ?? '');
  return sections.flatMap(({ id, options }) => (id.startsWith(`${vmid}-`) ? (options.get('target') ?? []) : []));
}

const othersOf = ({ nodes }: RuledHa, { node }: Service): string[] =>
  nodes.flatMap(({ name }) => (name === node ? [] : name));

function haOf(ha: RuledHa, vmid: number): SeenGuest['ha'] {
  const service = serviceOfGuest(ha, vmid);
  if (service === undefined) return null;
  const lasting = ha.nodes.flatMap(({ name }) => (whyNotMigrated(ha, service, name) === null ? name : []));
  const hasPartner = rulesOf(ha, service.sid).some(({ kind }) => kind === 'together');
  return {
    id: service.sid,
    // An HA rule ties this guest to another guest or to this node. If we migrated it, HA would move the other guest too, or move it back.
    isRuled: hasPartner || !othersOf(ha, service).some((name) => lasting.includes(name)),
    prefers: lasting.length === 1 ? (lasting[0] ?? null) : null,
  };
}

/** qm.conf(5) and pct.conf(5) have the same default. */
const USUAL_MEMORY_MIB = 512;

function guestOf(look: ProxmoxLook, guest: GuestView): SeenGuest {
  const { kind, memoryUsed, name, node, vmid } = guest;
  const [own, known] = [look.nodes.get(node), confIn(look, guest)];
  const conf = known ?? readGuest('');
  const { options } = conf;
  const mib = Number(readProperties(options.get('memory') ?? '', 'current').get('current')) || USUAL_MEMORY_MIB;
  const isReplicated = replicasOf(look, guest).length > 0 && !/replicate=0/.test([...options.values()].join());
  const lock = options.get('lock') ?? null;
  return {
    vmid,
    kind,
    node,
    name: options.get(kind === 'vm' ? 'name' : 'hostname') ?? name,
    // A guest's file may move between the reads of two nodes, and then neither of them reports it.
    state: own === undefined || known === null ? 'unknown' : own.running.includes(vmid) ? 'running' : 'off',
    memory: mib * 2 ** 20,
    memoryUsed: memoryUsed ? Math.min(memoryUsed, mib * 2 ** 20) : null,
    onBoot: isOn(options.get('onboot')) && !isOn(options.get('template')),
    // A machine that is suspended to disk keeps its lock until it starts.
    busyWith: lock === 'suspended' ? null : lock,
    ownStorages: isReplicated ? [] : ownStorages(conf, kind, readStorages(own?.files.get('storage.cfg') ?? '')),
    needsSameProcessor: usesHostProcessor(conf),
    ha: haOf(look.state.ha, vmid),
  };
}

export function workloadsIn(look: ProxmoxLook): Pick<Seen, 'guests' | 'ha'> {
  const { isPaused, nodes, resources } = proxmoxHaView(look.state);
  // A request that HA has yet to take up counts as work.
  const busy = resources.map((one) =>
    one.doubt === 'queued' ? { ...one, state: one.isWanted ? 'starting' : 'stopping' } : one,
  );
  return {
    guests: look.state.guests.map((guest) => guestOf(look, guest)),
    ha: resources.length === 0 ? null : ok({ isPaused, nodes, resources: busy }),
  };
}

/** It names no target: among nodes of equal priority the manager chooses by its own score (select_service_node in Manager.pm). */
export function forecastOf({ ha }: ProxmoxState, node: string): Forecast {
  const isTied = (service: Service): boolean =>
    othersOf(ha, service).every((name) => whyBarred(ha, service, name) !== null);
  return { moves: [], stops: ha.services.flatMap((one) => (one.node === node && isTied(one) ? one.sid : [])) };
}

/** Why the guest cannot run on that node, as far as the files and HA tell; null when it can. */
export function whyNoTarget(look: ProxmoxLook, guest: GuestView, target: string): string | null {
  const [conf, there, { ha }] = [confIn(look, guest), look.nodes.get(target), look.state];
  if (conf === null || there === undefined) return `${conf === null ? guest.node : target} does not answer.`;
  for (const { isCdrom, isSharedPath, slot, volume } of namedVolumes(conf, guest.kind)) {
    const [, storage] = /^([^/:]+):/.exec(volume) ?? [];
    if (storage !== undefined && !there.activeStorages.includes(storage))
      return `${target} does not have the storage ${storage}.`;
    // prepare in src/PVE/LXC/Migrate.pm, and scan_local_volumes in src/PVE/QemuMigrate.pm.
    if (storage === undefined && !isSharedPath)
      return `Its ${slot} is ${isCdrom ? 'a drive' : volume} of ${guest.node}.`;
  }
  const cards = [...conf.options].filter(([key]) => /^net\d+$/.test(key));
  const bridges = cards.flatMap(([, card]) => readProperties(card, 'model').get('bridge') ?? []);
  const lacking = bridges.find((bridge) => !there.bridges.includes(bridge));
  if (lacking !== undefined) return `${target} has no bridge ${lacking}.`;
  // migrate_vm in src/PVE/API2/Qemu.pm refuses other targets.
  const replicas = replicasOf(look, guest);
  if (replicas.length > 0 && !replicas.includes(target)) return `It is replicated to ${replicas.join(', ')} only.`;
  const service = serviceOfGuest(ha, guest.vmid);
  const nodes = ha.nodes.map((one) => (one.name === guest.node ? { ...one, state: 'standby' as const } : one));
  return service === undefined ? null : whyNotMigrated({ ...ha, nodes }, service, target);
}

export const preconditionScript = ({ node, vmid }: GuestView): string =>
  `limited 40 pvesh get ${quote(`/nodes/${node}/qemu/${vmid}/migrate`)} --output-format json`;

/** migrate_vm_precondition in src/PVE/API2/Qemu.pm of qemu-server 9.2.6. Older versions lack some of the fields. */
const precondition = z.looseObject({
  local_resources: z.array(z.string()).default([]),
  local_disks: z.array(z.looseObject({ volid: z.string(), cdrom: flag.optional() })).default([]),
  'mapped-resources': z.array(z.string()).default([]),
  'mapped-resource-info': z.record(z.string(), z.looseObject({ 'live-migration': flag.optional() })).default({}),
  not_allowed_nodes: z
    .record(z.string(), z.looseObject({ 'unavailable-resources': z.array(z.string()).optional() }))
    .default({}),
});

/** Why Proxmox VE would refuse the live migration of a machine; null when it names no reason. Throws on another answer. */
export function whyNotLive(printed: string, target: string): string | null {
  const told = precondition.parse(JSON.parse(printed));
  const isLive = (key: string): boolean => told['mapped-resource-info'][key]?.['live-migration'] === true;
  const devices = [...new Set([...told.local_resources, ...told['mapped-resources']])].filter((key) => !isLive(key));
  if (devices.length > 0) return `It uses ${devices.join(', ')} of its node.`;
  const image = told.local_disks.find(({ cdrom, volid }) => cdrom === true && !/cloudinit/.test(volid));
  if (image !== undefined) return `Its drive has the local image ${image.volid}. Eject it.`;
  const missing = told.not_allowed_nodes[target]?.['unavailable-resources'] ?? [];
  return missing.length === 0 ? null : `${target} has no mapping for ${missing.join(', ')}.`;
}
