/** Checks for a plan on Proxmox VE whether a guest can migrate to a node, and whether it would start again on its own. Changes nothing. */
import * as z from 'zod';
import { readMigration } from '../../../../agent/core/conf/datacenter.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { readGuest, type GuestConf } from '../../../../agent/core/guests/conf/guest-conf.ts';
import { readStorages } from '../../../../agent/core/guests/conf/storage-conf.ts';
import { mayChoose, whyNotMigrated } from '../../../../agent/core/health/cluster/ha-placement.ts';
import {
  forbiddingSetting,
  forwardingScript,
  noForwardingWords,
} from '../../../../agent/core/tool-output/ssh-forwarding.ts';
import { quote, quoteAll } from '../../../../agent/core/shell-word.ts';
import type { GuestView } from '../../api.ts';
import {
  atNextStart,
  judgeLines,
  needsOf,
  pendingIn,
  type Needs,
} from '../../../../agent/core/guests/conf/proxmox-lines.ts';
import { listStorageNeeds, memoryOf } from '../../../../agent/core/guests/start-needs.ts';
import { describeLack, findLack } from '../../../../agent/core/health/cluster/guest-lacks.ts';
import { storageOf } from '../../../../agent/core/health/observation/guest-needs.ts';
import { isLocal, volumesOf, whyVolumesStay, confOf } from '../../../../agent/core/guests/storages/proxmox-volumes.ts';
import { shutdownSeconds } from './guests.ts';
import { flag, serviceOfGuest } from './ha-status.ts';
import { confOnArrival, schedulerOf, type ProxmoxLook, type ProxmoxNode } from './rolling-facts.ts';
import { readStorageContent } from './storages.ts';

/** Runs a script on a node. The same script may get the same answer until the next look. */
export type AskNode = (node: string, script: string) => Promise<string>;

/** HA gives a container so long to shut down for a migration: migrate in src/PVE/HA/Resources/PVECT.pm. */
const HA_SHUTDOWN_S = 60;

/** Why the guest cannot run on that node, as far as the files and HA tell; null when it can. */
export function whyNoTarget(look: ProxmoxLook, guest: GuestView, target: string): string | null {
  const { ha } = look.state;
  const files = look.nodes.get(guest.node)?.files;
  const text = files?.get(confOf(guest));
  const there = look.nodes.get(target);
  if (files === undefined || text === undefined) return `${guest.node} is not responding.`;
  if (there === undefined) return `${target} is not responding.`;
  const conf = confOnArrival(text, guest.kind);
  const devices = guest.kind === 'vm' ? judgeLines(conf, 'vm').devices.filter(({ isMapped }) => !isMapped) : [];
  if (devices.length > 0) return `It uses ${devices.map(({ key }) => key).join(', ')} on its node.`;
  const disks = guest.kind === 'vm' ? 'images' : 'rootdir';
  const migrated = volumesOf(files, guest).map(({ volume }) => volume);
  const why =
    whyNotThere(target, there, needsOf(conf, guest.kind), disks, migrated) ?? whyVolumesStay(files, guest, target);
  const service = serviceOfGuest(ha, guest.vmid);
  if (why !== null || service === undefined) return why;
  const seconds = shutdownSeconds(conf) ?? 0;
  if (guest.kind === 'container' && seconds > HA_SHUTDOWN_S)
    return `The guest may take ${seconds} s to shut down, but HA allows only ${HA_SHUTDOWN_S} s during a migration.`;
  const nodes = ha.nodes.map((one) => (one.name === guest.node ? { ...one, state: 'standby' as const } : one));
  return whyNotMigrated({ ...ha, nodes }, service, target);
}

/** `disks`: the content type that Proxmox VE requires of a disk's storage. `more`: further volumes whose storages must be active. */
function whyNotThere(
  name: string,
  node: ProxmoxNode,
  { bridges, volumes }: Needs,
  disks: 'images' | 'rootdir' | null,
  more: readonly string[] = [],
): string | null {
  const defined = readStorages(node.files.get('storage.cfg') ?? '');
  const storages = [
    ...listStorageNeeds(
      volumes.map(({ volume }) => volume),
      defined,
      disks,
    ),
    ...listStorageNeeds(more, defined, null),
  ];
  const active = Object.fromEntries(storages.map(({ id }) => [id, node.activeStorages.includes(id)]));
  const lack = findLack({ storages, bridges }, name, { storages: active, bridges: node.bridges });
  return lack === null ? null : `On ${name}, ${describeLack(lack)}.`;
}

/** A storage may list a linked clone with or without its base in front. */
const fileOf = (volume: string): string => volume.replace(/^.*[:/]/, '');

/** A running guest keeps a deleted file open, so only the node can tell whether a volume or a path still exists. */
async function whyMissing(
  ask: AskNode,
  node: string,
  { paths, volumes }: Omit<Needs, 'bridges'>,
): Promise<string | null> {
  for (const need of volumes) {
    const path = quote(`/nodes/${node}/storage/${storageOf(need.volume)}/content`);
    const content = readStorageContent(await ask(node, `limited 40 pvesh get ${path} --output-format json`));
    if (!content.some(({ volume }) => fileOf(volume) === fileOf(need.volume)))
      return `${node} does not have ${need.volume}, which the guest uses as ${need.slot}.`;
  }
  if (paths.length === 0) return null;
  const script = `for path in ${quoteAll(paths.map(({ path }) => path))}; do
  if limited 10 test -e "$path"; then echo there; else echo missing; fi
done`;
  const answers = (await ask(node, script)).split('\n');
  const missing = paths.find((_, index) => answers[index] !== 'there');
  return missing === undefined
    ? null
    : `${node} does not have ${missing.path}, which the guest uses as ${missing.slot}.`;
}

export async function whyNoMigration(
  look: ProxmoxLook,
  ask: AskNode,
  guest: GuestView,
  target: string,
): Promise<string | null> {
  const refusal = whyNoTarget(look, guest, target);
  const files = look.nodes.get(guest.node)?.files;
  if (refusal !== null || files === undefined) return refusal;
  const conf = confOnArrival(files.get(confOf(guest)) ?? '', guest.kind);
  // Proxmox VE refuses the question about a locked guest. The run waits for the lock, and checks again.
  const canAsk = guest.kind === 'vm' && !conf.options.has('lock');
  const told = canAsk ? whyNotLive(await ask(guest.node, preconditionScript(guest)), target) : null;
  const { paths, volumes } = needsOf(conf, guest.kind);
  const copied = volumesOf(files, guest).flatMap((one) => (isLocal(one) ? one.volume : []));
  const closed = guest.kind === 'vm' ? await whyNoTunnel(ask, files, guest.node, target) : null;
  return (
    told ??
    closed ??
    (guest.kind === 'vm' ? await whyQemuIsOld(look, ask, guest, target) : null) ??
    whyMissing(ask, target, { paths, volumes: volumes.filter(({ volume }) => !copied.includes(volume)) })
  );
}

/**
 * A running machine keeps the machine type of its start, which an older QEMU does not have. vmstatus in src/PVE/QemuServer.pm tells it,
 * such as pc-q35-9.2+pve1.
 */
async function whyQemuIsOld(
  { nodes }: ProxmoxLook,
  ask: AskNode,
  { node, vmid }: GuestView,
  target: string,
): Promise<string | null> {
  const here = nodes.get(node)?.qemu ?? null;
  const there = nodes.get(target)?.qemu ?? null;
  if (here === null || there === null) return null;
  const isTooNew = (version: string): boolean => version.localeCompare(there, 'en', { numeric: true }) > 0;
  if (!isTooNew(here)) return null;
  const path = quote(`/nodes/${node}/qemu/${vmid}/status/current`);
  const status = await ask(node, `limited 40 pvesh get ${path} --output-format json`);
  const version = /"running-machine"\s*:\s*"[^"]*?-(\d+\.\d+)/.exec(status)?.[1] ?? here;
  return isTooNew(version)
    ? `The guest is running with the machine version of QEMU ${version}, but ${target} has QEMU ${there}.`
    : null;
}

/** A machine migrates there and back through sockets that SSH forwards (fork_tunnel in src/PVE/QemuMigrate.pm). */
async function whyNoTunnel(
  ask: AskNode,
  files: ProxmoxNode['files'],
  home: string,
  target: string,
): Promise<string | null> {
  const migration = readMigration(files.get('datacenter.cfg') ?? '');
  if (migration.ok && migration.value.isInsecure) return null;
  const there = forbiddingSetting(await ask(target, forwardingScript(home)));
  if (there !== null) return `The guest could not be migrated away: ${noForwardingWords(target, there)}.`;
  const here = forbiddingSetting(await ask(home, forwardingScript(target)));
  return here === null ? null : `The guest could not be migrated back: ${noForwardingWords(home, here)}.`;
}

/** Why the guest would not start on its own node; null when it would. */
export async function whyNoStart(look: ProxmoxLook, ask: AskNode, guest: GuestView): Promise<string | null> {
  const { kind, node } = guest;
  const own = look.nodes.get(node);
  const text = own?.files.get(confOf(guest));
  if (own === undefined || text === undefined) return `${node} is not responding.`;
  const conf = atNextStart(text);
  // The guest has started with its other lines before.
  const { devices, unchecked } = judgeLines(pendingIn(text), kind);
  const untried = [...devices.map(({ key }) => key), ...unchecked].filter((key) => key !== 'delete');
  if (untried.length > 0)
    return `A pending change to ${listed(untried)} takes effect when the guest next starts, and cannot be checked in advance. Revert the change, or restart the guest first.`;
  if (kind === 'vm' && own.allMemory !== null && memoryOf(conf) > Math.max(own.allMemory, memoryOf(readGuest(text))))
    return `A pending change to ${memoryOf(conf) / 2 ** 20} MiB of memory takes effect when the guest next starts, but ${node} does not have that much memory.`;
  const needs = needsOf(conf, kind);
  const why =
    whyNotThere(node, own, needs, kind === 'vm' ? 'images' : null) ?? whyHaStartsElsewhere(look, own, guest, conf);
  return why ?? whyMissing(ask, node, needs);
}

/** With ha-rebalance-on-start, HA moves a stopped guest before it starts it, with `force`: next_state_request_start in Manager.pm. */
function whyHaStartsElsewhere(
  { state: { ha } }: ProxmoxLook,
  own: ProxmoxNode,
  guest: GuestView,
  conf: GuestConf,
): string | null {
  const service = serviceOfGuest(ha, guest.vmid);
  if (service === undefined || !schedulerOf(own).rebalancesOnStart) return null;
  const online = ha.nodes.map((one) => (one.name === guest.node ? { ...one, state: 'online' as const } : one));
  const others = mayChoose({ ...ha, nodes: online }, service).filter((node) => node !== guest.node);
  const { devices, unchecked } = judgeLines(conf, guest.kind);
  const keys = [...devices.map(({ key }) => key), ...unchecked];
  return others.length === 0 || keys.length === 0
    ? null
    : `With ha-rebalance-on-start, HA may start the guest on ${others.join(' or ')}, where ${listed(keys)} may not work. Add an HA rule that prefers ${guest.node}.`;
}

const preconditionScript = ({ node, vmid }: GuestView): string =>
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
  if (devices.length > 0) return `It uses ${devices.join(', ')} on its node.`;
  const image = told.local_disks.find(({ cdrom, volid }) => cdrom === true && !/cloudinit/.test(volid));
  if (image !== undefined) return `The guest's CD/DVD drive contains the local image ${image.volid}. Eject the image.`;
  const missing = told.not_allowed_nodes[target]?.['unavailable-resources'] ?? [];
  return missing.length === 0 ? null : `${target} has no mapping for ${missing.join(', ')}.`;
}
