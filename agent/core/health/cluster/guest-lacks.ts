/** Finds what a node lacks for the start of a guest of Proxmox VE. The Failover check and the rolling plan both use it. Pure. */
import { LEVELS } from '../../tool-output/vm-support.ts';
import { storageOf, type NodeMeans, type StartNeeds, type StorageNeed } from '../observation/guest-needs.ts';

export type Lack =
  | { readonly kind: 'storage'; readonly storage: StorageNeed }
  | {
      readonly kind: 'inactive' | 'read-only' | 'bridge' | 'disk' | 'image' | 'file' | 'script' | 'mapping' | 'cpu';
      readonly name: string;
    }
  | { readonly kind: 'size' | 'processors' };

function toFileLack(name: string): Lack {
  if (/^[^/]+:(\d+\/|[^/]+$)/.test(name)) return { kind: 'disk', name: storageOf(name) };
  return { kind: /^[^/]+:iso\//.test(name) ? 'image' : 'file', name };
}

/** The kernel writes sse4_1 where QEMU writes sse4.1. */
const lacksLevel = (cpu: string, { cpuFlags }: NodeMeans): boolean =>
  (LEVELS.get(cpu.split(' ')[0] ?? '') ?? []).some((flag) => cpuFlags?.includes(flag.replace('.', '_')) === false);

/** The first thing that the node is known to lack. */
export function findLack(needs: Partial<StartNeeds>, node: string, means: NodeMeans): Lack | null {
  const { bridges = [], files = [], mappings = [], memory, processors = 0, storages = [] } = needs;
  const storage = storages.find(
    ({ fault, nodes }) => fault !== undefined || (nodes.length > 0 && !nodes.includes(node)),
  );
  if (storage !== undefined) return { kind: 'storage', storage };
  const inactive = storages.find(({ id }) => means.storages?.[id] === false);
  if (inactive !== undefined) return { kind: 'inactive', name: inactive.id };
  const file = files.find(({ name }) => means.files?.[name] === false);
  if (file !== undefined) return toFileLack(file.name);
  const disk = files.find(
    ({ name }) => toFileLack(name).kind === 'disk' && means.readOnlyStorages?.includes(storageOf(name)),
  );
  if (disk !== undefined) return { kind: 'read-only', name: storageOf(disk.name) };
  const script = files.find(({ name, slot }) => slot === 'hookscript' && means.notExecutable?.includes(name));
  if (script !== undefined) return { kind: 'script', name: script.name };
  const bridge = bridges.find((name) => means.bridges?.includes(name) === false);
  if (bridge !== undefined) return { kind: 'bridge', name: bridge };
  const mapping = mappings.find((name) => means.mappings?.[name] === 0);
  if (mapping !== undefined) return { kind: 'mapping', name: mapping };
  if ((memory?.most ?? 0) > (means.allMemory ?? Infinity)) return { kind: 'size' };
  if (needs.cpu !== undefined && lacksLevel(needs.cpu, means)) return { kind: 'cpu', name: needs.cpu };
  return processors > (means.processors ?? Infinity) ? { kind: 'processors' } : null;
}

export const nameMapping = (mapping: string): string =>
  mapping.replace(/^(\w+):/, (_, kind: string) => `the ${kind === 'directory' ? kind : kind.toUpperCase()} mapping `);

/** Only QEMU knows the features of a named model. The guest runs on `home`, so a processor with all the flags of that one has them too. */
function isCpuProven(cpu: string, { cpuFlags }: NodeMeans, home: NodeMeans): boolean {
  if (cpuFlags === undefined) return false;
  if (LEVELS.has(cpu)) return true;
  const flags = new Set(cpuFlags);
  return home.cpuFlags?.every((flag) => flags.has(flag)) === true;
}

/** The first thing that the node has not reported, in words; null when all is known. `home`: the present node of the guest. */
export function findUnreported(needs: StartNeeds, means: NodeMeans, home: NodeMeans): string | null {
  if (means.bridges === undefined || means.allMemory === undefined) return 'its bridges and memory';
  const storage = needs.storages.find(({ id }) => means.storages?.[id] === undefined);
  if (storage !== undefined) return `whether the storage ${storage.id} is active`;
  if (needs.files.some(({ name }) => means.files?.[name] === undefined)) return 'whether the files of the guest exist';
  if (needs.cpu !== undefined && !isCpuProven(needs.cpu, means, home))
    return `whether its processor supports the CPU type ${needs.cpu}`;
  if (needs.processors > 0 && home.hasKvm && !means.hasKvm)
    return 'the device /dev/kvm, so virtualization may be disabled in its firmware';
  // A local volume group of the same name makes the storage active too.
  const group = needs.storages.find(({ id }) =>
    home.physicalVolumes?.[id]?.every((volume) => means.physicalVolumes?.[id]?.includes(volume) === false),
  );
  if (group !== undefined) return `the same disks for the shared storage ${group.id}`;
  const mapping = needs.mappings.find((name) => means.mappings?.[name] === undefined);
  return mapping === undefined ? null : `the devices of ${nameMapping(mapping)}`;
}

function describeStorage({ content, fault, id }: StorageNeed): string {
  if (fault === 'content') return `the storage ${id} does not allow the content type ${content}`;
  return `the storage ${id} is ${fault === 'undefined' ? 'not defined' : (fault ?? 'not enabled')}`;
}

/** A clause that holds on the node. */
export function describeLack(lack: Lack): string {
  switch (lack.kind) {
    case 'storage':
      return describeStorage(lack.storage);
    case 'inactive':
      return `the storage ${lack.name} is not active`;
    case 'read-only':
      return `the storage ${lack.name} is mounted read-only`;
    case 'bridge':
      return `the bridge ${lack.name} is missing`;
    case 'disk':
      return `its disk is missing from the storage ${lack.name}`;
    case 'image':
      return `the ISO image ${lack.name} is missing`;
    case 'file':
      return `${lack.name} is missing`;
    case 'script':
      return `the hook script ${lack.name} is not executable`;
    case 'mapping':
      return `${nameMapping(lack.name)} has no usable ${lack.name.startsWith('directory:') ? 'path' : 'device'}`;
    case 'cpu':
      return `the processor does not support the CPU type ${lack.name}`;
    case 'size':
      return 'the node has less memory than the guest';
    case 'processors':
      return 'the node has fewer processors than the guest';
  }
}
