/** The remedies for an HA guest of Proxmox VE that would not start on another node. Pure. */
import { listed } from '../../conf/named-node.ts';
import { quote } from '../../shell-word.ts';
import type { Facts } from '../cluster/facts.ts';
import { nameMapping } from '../cluster/guest-lacks.ts';
import type { PlacedService } from '../cluster/ha-placement.ts';
import type { Recovery } from '../cluster/ha-recovery.ts';
import type { HaScene } from '../cluster/ha-scene.ts';
import type { Hindered } from '../cluster/ha-targets.ts';
import { remedyText, type Remedy } from '../finding.ts';
import type { StorageNeed } from '../observation/guest-needs.ts';
import { restoreConfiguration, startHaServices } from './proxmox-ha-fixes.ts';

const OBSTACLES = {
  // Proxmox VE 8 has only groups, and no "ha-manager rules". Proxmox VE 9 refuses "groupconfig" once it has converted them.
  group:
    'Add another online node to the group, or turn off its option "restricted". "ha-manager groupconfig" lists the groups.',
  rule: 'Change the rule so that it allows another online node, or remove it. "ha-manager rules config" lists the rules.',
  storage: 'Move its disks to shared storage, or replicate them.',
  memory: 'Free memory on the other nodes, reduce the memory of the guests, or add a node.',
  devices: 'Add devices of the other nodes to the mapping, or run these guests on different nodes.',
};

function enableStorage({ content, fault, id, nodes: enabled }: StorageNeed, nodes: readonly string[]): Remedy | string {
  if (fault === 'undefined') return `Define the storage ${id} again, or remove its volumes from the guest.`;
  if (fault === 'disabled') return { text: 'Enable the storage.', commands: [`pvesm set ${quote(id)} --disable 0`] };
  if (fault === 'content') return `Add the content type ${content} to the storage ${id}.`;
  return {
    text: `Move the volumes to a storage that all nodes have. Or, if ${listed(nodes)} can reach this one, enable it there.`,
    commands: [`pvesm set ${quote(id)} --nodes ${quote([...enabled, ...nodes].toSorted().join())}`],
  };
}

function adviseOn({ hindrance, nodes }: Hindered): Remedy | string {
  const names = listed(nodes);
  switch (hindrance.kind) {
    case 'directory':
      return { text: `Create the directories in /etc/pve on ${names}.`, commands: ['pvecm updatecerts'] };
    case 'lrm':
      return `Start or restart pve-ha-lrm on ${names}.`;
    case 'watchdog':
      return `Start watchdog-mux on ${names}.`;
    case 'replica':
      return `Replicate its disks to ${names}.`;
    case 'storage':
      return enableStorage(hindrance.storage, nodes);
    case 'inactive':
      return {
        text: `Restore the storage on ${names}. Its status there has the cause.`,
        commands: [`pvesm status --storage ${quote(hindrance.name)}`],
      };
    case 'read-only':
      return `Find out from "dmesg" and /etc/fstab on ${names} why the storage ${hindrance.name} is read-only, and mount it writable again.`;
    case 'bridge':
      return `Create the bridge ${hindrance.name} on ${names}, or connect the guest to a bridge that all nodes have.`;
    case 'disk':
      return `Mount the storage ${hindrance.name} on ${names}. If its directory is not shared, move the disks to shared storage.`;
    case 'image':
      return `Eject the ISO image, or upload it on ${names}.`;
    case 'file':
      return `Provide ${hindrance.name} on ${names}, or remove it from the guest.`;
    case 'script':
      return `Make the script executable on ${names}. "pvesm path ${hindrance.name}" prints its path.`;
    case 'mapping':
      return `Add or correct the entry for ${names} in ${nameMapping(hindrance.name)}, under Datacenter > Resource Mappings or Directory Mappings. No other guest may be using the device.`;
    case 'cpu':
      return `Give the guest a CPU type that the processor of ${names} supports.`;
    case 'size':
      return `Reduce the memory of the guest to what is installed on ${names}.`;
    case 'processors':
      return `Reduce the cores of the guest to the number on ${names}.`;
  }
}

/** `alternative` is a further sentence. Only a single sentence can introduce commands, so several have theirs inline. */
export function adviseOnHindered(hindered: readonly Hindered[], alternative = ''): Remedy {
  const all = hindered.map(adviseOn).map((advice) => (typeof advice === 'string' ? { text: advice } : advice));
  const only = all.length === 1 && alternative === '' ? all[0] : undefined;
  return only ?? { text: [...all.map(remedyText), alternative].join(' ').trim() };
}

/** `verb` begins the sentence. */
export const adviseOnMaintenance = (nodes: readonly string[], verb = 'End'): Remedy => ({
  text: `${verb} the maintenance mode of ${nodes.join(' or ')}${nodes.length > 1 ? ', for example' : ''}.`,
  commands: [`ha-manager crm-command node-maintenance disable ${quote(nodes[0] ?? '')}`],
});

/** Gets the guests that share a finding. */
export type GroupRemedy = (services: readonly PlacedService[]) => Remedy;

const ejectImage =
  (ha: HaScene, image: string, text: string): GroupRemedy =>
  (services) => ({
    text,
    steps: services.flatMap(({ node, sid }) =>
      (ha.ties?.[sid]?.needs?.files ?? []).flatMap(({ name, slot }) => {
        const command = `qm set ${quote(sid.slice('vm:'.length))} --${quote(slot)} none,media=cdrom`;
        return name === image && node !== null ? { node, title: `Eject the ISO image from ${sid}`, command } : [];
      }),
    ),
    confirmation: `${image} is no longer in use in ${listed(services.map(({ sid }) => sid))}.`,
  });

export function allowRecovery(
  facts: Facts,
  ha: HaScene,
  sid: string,
  { hindered = [], inMaintenance, isAtRisk, obstacle }: Recovery,
): GroupRemedy | Remedy | string {
  if (inMaintenance !== undefined) return adviseOnMaintenance(inMaintenance);
  const first = hindered[0]?.hindrance;
  if (first !== undefined) {
    const restrict =
      'Alternatively, restrict the guest to the nodes that can run it, with a strict HA rule or a restricted group.';
    const remedy = adviseOnHindered(hindered, isAtRisk ? restrict : '');
    return first.kind === 'image' ? ejectImage(ha, first.name, remedyText(remedy)) : remedy;
  }
  if (obstacle === 'configuration') return restoreConfiguration(sid);
  if (obstacle !== 'crm') return obstacle === undefined ? 'Check the HA status for the cause.' : OBSTACLES[obstacle];
  const stopped = facts.nodes.flatMap(({ name }) => (ha.crms.includes(name) ? [] : name));
  return startHaServices(facts, stopped, 'Another node must run pve-ha-crm to take over as the manager.');
}
