/** Asks Proxmox VE for the facts about a node that is to stop which only its nodes know. Changes nothing. */
import { readGuest } from '../../../../agent/core/guests/conf/guest-conf.ts';
import { readStorages } from '../../../../agent/core/guests/conf/storage-conf.ts';
import { readStartNeeds } from '../../../../agent/core/guests/start-needs.ts';
import { ownStoragesIn } from '../../../../agent/core/guests/storages/own-storages.ts';
import { describeLack, findLack } from '../../../../agent/core/health/cluster/guest-lacks.ts';
import type { Effect, NodeLoss } from '../../../../agent/core/health/forecast/effects.ts';
import { describeScene, forecastLoss, reportForecast } from '../../../../agent/core/health/forecast/forecast.ts';
import { shutdownOf } from '../../../../agent/core/health/forecast/membership.ts';
import type { NodeMeans } from '../../../../agent/core/health/observation/guest-needs.ts';
import { freeMemory } from '../../../../agent/core/may-stop/measured.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { GuestLimits, GuestView, StopDetails } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { assessFacts } from '../../read-host/ask-forecast.ts';
import { askMembers } from '../../read-host/ask-members.ts';
import { membersOf } from '../adopted/members.ts';
import { whyRefused } from './guest-progress.ts';
import { judgeLines } from '../../../../agent/core/guests/conf/proxmox-lines.ts';
import { whyVolumesStay, confOf, listFullReplicas } from '../../../../agent/core/guests/storages/proxmox-volumes.ts';
import { testMigrationNetwork } from './migration-network.ts';
import { filesIn } from './guests.ts';
import { serviceOfGuest } from './ha-status.ts';
import { proxmoxState } from './ha.ts';
import type { ProxmoxState } from './state.ts';

/**
 * Finds what keeps a guest of Proxmox VE from leaving its node. `files`: of /etc/pve, by their paths. `others`: the other nodes.
 * `effects`: what HA would do without its node. `targets`: what the nodes have for guests. `unreached`: why
 * no migration reaches a node.
 */
export function limitsOf(
  state: ProxmoxState,
  guest: GuestView,
  files: ReadonlyMap<string, string>,
  others: readonly string[],
  effects: readonly Effect[],
  targets: ReadonlyMap<string, NodeMeans> = new Map(),
  unreached: ReadonlyMap<string, string> = new Map(),
): GuestLimits {
  const conf = readGuest(files.get(confOf(guest)) ?? '');
  const { devices, unchecked } = judgeLines(conf, guest.kind);
  // A migration copies the local disks, so they need not be there yet.
  const needs = { ...readStartNeeds(conf, guest.kind, readStorages(files.get('storage.cfg') ?? '')), files: [] };
  const whyNotThere = (target: string): string | null => {
    const lack = findLack(needs, target, targets.get(target) ?? {});
    return lack === null ? null : `On ${target}, ${describeLack(lack)}.`;
  };
  const isOff = guest.state === 'off';
  const blocking = devices.filter(({ isMapped }) => !isMapped || !isOff).map(({ key }) => key);
  // Proxmox VE migrates more volumes of a guest that is off.
  const findObstacle = (target: string): string | null =>
    unreached.get(target) ?? (isOff ? null : (whyVolumesStay(files, guest, target) ?? whyNotThere(target)));
  const refusals = others.map(
    (target) => whyRefused(state, guest.vmid, { kind: 'move', target }) ?? findObstacle(target),
  );
  const ofNodes = refusals.includes(null) ? null : [...new Set(refusals)].join(' ') || null;
  const ofLock = guest.lock === null ? null : `It is locked: ${guest.lock}.`;
  const ofGuest = blocking.length > 0 ? `It uses ${blocking.join(', ')} on its node.` : ofLock;
  const obstacles = others.flatMap((target) => {
    const reason = ofGuest ?? findObstacle(target);
    return reason === null ? [] : [[target, reason] as const];
  });
  const replicas = listFullReplicas(files, guest).filter((node) => others.includes(node));
  const { sid } = serviceOfGuest(state.ha, guest.vmid) ?? {};
  const recovery = effects.find(({ name }) => name === sid);
  return {
    unmovable: ofGuest ?? ofNodes,
    ...(obstacles.length > 0 && { obstacles: Object.fromEntries(obstacles) }),
    barred: others.filter((_, index) => refusals[index] !== null),
    ...(recovery !== undefined && { recovery }),
    ...(replicas.length > 0 && { replicas }),
    ...(unchecked.length > 0 && { unchecked }),
  };
}

export async function askProxmox(
  fleet: Fleet,
  clusterId: string,
  lost: NodeLoss['lost'][number],
  alongWith: readonly number[],
): Promise<StopDetails> {
  const { name: node } = lost;
  const [printed, state] = await Promise.all([
    askMembers(membersOf(fleet, clusterId), proxmoxScript([node]), (text) => text),
    proxmoxState(fleet, clusterId, true),
  ]);
  const files = filesIn(printed);
  const others = fleet
    .cluster(clusterId)
    .members.flatMap(({ name, nodeId }) => (name === node || alongWith.includes(nodeId) ? [] : [name]));
  const facts = assessFacts(fleet.observed(clusterId));
  const observed = describeScene(facts);
  const { unreached, untested } = await testMigrationNetwork(
    fleet,
    clusterId,
    facts,
    node,
    files.get('datacenter.cfg') ?? '',
  );
  const [, shutdownPolicy] = /^ha:.*\bshutdown_policy=(\w+)/m.exec(files.get('datacenter.cfg') ?? '') ?? [];
  const scene = { ...observed, proxmox: observed.proxmox && { ...observed.proxmox, shutdownPolicy } };
  const { effects } = reportForecast(scene, forecastLoss(scene, shutdownOf([lost.nodeId, ...alongWith])));
  const limits = state.guests
    .filter((guest) => guest.node === node)
    .map(
      (guest) =>
        [guest.vmid, limitsOf(state, guest, files, others, effects, observed.proxmox?.targets, unreached)] as const,
    );
  return {
    ...readProxmox(printed),
    limits: Object.fromEntries(limits),
    ...(shutdownPolicy === 'migrate' && { migratesAtShutdown: { untested } }),
    ...predictReboot(
      shutdownPolicy,
      state.ha.nodes.some((own) => own.name === node && own.state === 'standby'),
    ),
  };
}

/** Only "conditional" tells a reboot from a power-off. It is the default, and HA also uses it for a policy that it does not know. */
export function predictReboot(policy: string | undefined, isInMaintenance: boolean): Pick<StopDetails, 'atReboot'> {
  // A node in maintenance mode freezes nothing.
  if (isInMaintenance || policy === 'migrate' || policy === 'freeze') return {};
  return { atReboot: policy === 'failover' ? 'recovers' : 'freezes' };
}

/**
 * Prints the files of the guests and storages. A form feed and its path come before each file, because no line of these files
 * has a form feed.
 */
const proxmoxScript = (nodes: readonly string[]): string =>
  `cd /etc/pve && limited 5 ls nodes >/dev/null || exit 1
for file in .rrd datacenter.cfg storage.cfg replication.cfg ${nodes.map((node) => `nodes/${quote(node)}/qemu-server/*.conf nodes/${quote(node)}/lxc/*.conf`).join(' ')}; do
  [ -f "$file" ] && printf '\\f%s\\n' "$file" && timeout -k 1 5 cat "$file"
done; exit 0`;

export function readProxmox(printed: string): StopDetails {
  const files = filesIn(printed);
  const own = [...files].flatMap(([path, text]) => {
    const [, folder, vmid] = /\/(qemu-server|lxc)\/(\d+)\.conf$/.exec(path) ?? [];
    const kind = folder === 'lxc' ? 'container' : 'vm';
    return vmid === undefined ? [] : [[vmid, ownStoragesIn(text, kind, files.get('storage.cfg') ?? '')] as const];
  });
  return {
    pacemaker: null,
    ownStorages: Object.fromEntries(own),
    free: Object.fromEntries(freeMemory(files.get('.rrd') ?? '')),
  };
}
