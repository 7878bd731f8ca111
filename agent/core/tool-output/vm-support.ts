/**
 * The machine types, processors and firmware that a node offers to virtual machines, and why it cannot run one. A shell script asks for
 * them. Pure.
 */
import { readScript } from '../../os/read-script.ts';
import { withValues } from '../shell-word.ts';

const V2 = ['cx16', 'lahf_lm', 'popcnt', 'pni', 'sse4.1', 'sse4.2', 'ssse3'];
const V3 = [...V2, 'aes', 'avx', 'avx2', 'bmi1', 'bmi2', 'f16c', 'fma', 'abm', 'movbe', 'xsave'];
const V4 = [...V3, 'avx512f', 'avx512bw', 'avx512cd', 'avx512dq', 'avx512vl'];

/**
 * The levels of the x86-64 psABI are qemu64 with these features, as in Proxmox VE. A model of Intel in their place would ask for
 * features that processors of AMD lack, such as pcid and erms.
 */
export const LEVELS: ReadonlyMap<string, readonly string[]> = new Map([
  ['x86-64-v2', V2],
  ['x86-64-v2-AES', [...V2, 'aes']],
  ['x86-64-v3', V3],
  ['x86-64-v4', V4],
]);

/** The levels of a new machine, the better one first. RHEL 9 and its relatives need x86-64-v2, and every QEMU can emulate both. */
export const USUAL_LEVELS = ['x86-64-v2-AES', 'x86-64-v2'];

/** Prints a line for each fact that it finds, with the name of the fact first. It starts no daemon, and does not open /dev/kvm. */
export const VM_SUPPORT_SCRIPT = withValues(readScript('vm-support.sh', import.meta.url), { features: V4.join('|') });

export interface VmSupport {
  /** ID and VERSION_ID of os-release(5): `debian 13`. */
  readonly system: string;
  /** The machine types with a version. Null while QEMU is not installed. */
  readonly machines: readonly string[] | null;
  /** The models of processors that both libvirt and QEMU know. Null while they are not installed. */
  readonly models: readonly string[] | null;
  /** The features of LEVELS that its processor has. Null without KVM. */
  readonly features: readonly string[] | null;
  /** It has the UEFI firmware of 2 MiB. Null while ovmf is not installed. */
  readonly hasSmallFirmware: boolean | null;
}

/** Null when the text is no answer of the script. */
export function readVmSupport(printed: string): VmSupport | null {
  const lines = printed.split('\n').map((line) => line.trim().split(' '));
  const words = (name: string): string[] | null => lines.find(([first]) => first === name)?.slice(1) ?? null;
  const system = words('system')?.join(' ');
  if (system === undefined) return null;
  return {
    system,
    machines: words('machines'),
    models: words('models'),
    // The kernel writes sse4_1 where libvirt writes sse4.1.
    features: words('features')?.map((name) => name.replace('sse4_', 'sse4.')) ?? null,
    hasSmallFirmware: words('firmware')?.includes('2m') ?? null,
  };
}

/** A node with this system, before it has any package for guests. */
export const freshSystem = (system: string): VmSupport => ({
  system,
  machines: null,
  models: null,
  features: null,
  hasSmallFirmware: null,
});

/** The packages qemu-system-x86 and ovmf that a node gets with its first machine: the range of machine types, and the firmware. */
const PACKAGES: Readonly<Record<string, { oldest: string; newest: string; hasSmallFirmware?: boolean }>> = {
  'debian 12': { oldest: '1.4', newest: '7.2', hasSmallFirmware: true },
  'debian 13': { oldest: '2.4', newest: '10.0', hasSmallFirmware: false },
  'ubuntu 22.04': { oldest: '1.4', newest: '6.2' },
  'ubuntu 24.04': { oldest: '2.0', newest: '8.2' },
};

const byVersion = (one: string, other: string): number => one.localeCompare(other, 'en', { numeric: true });

/** True also when nothing is known. */
function hasMachine({ machines, system }: VmSupport, machine: string): boolean {
  // The QEMU of RHEL names its types in another way.
  if (machines !== null) return machines.includes(machine) || !/^pc-\w+-[\d.]+$/.test(machine);
  const range = PACKAGES[system];
  const version = machine.replace(/.*-/, '');
  return range === undefined || (byVersion(range.oldest, version) <= 0 && byVersion(version, range.newest) <= 0);
}

/** The newest type of `own` that all others have too, or else its newest. Null leaves the choice to QEMU. */
export function commonMachine(isQ35: boolean, own: VmSupport, others: readonly VmSupport[]): string | null {
  const types = (own.machines ?? []).filter((type) => type.includes('q35') === isQ35).sort(byVersion);
  return types.findLast((type) => others.every((other) => hasMachine(other, type))) ?? types.at(-1) ?? null;
}

const missingFeatures = ({ features }: VmSupport, level: string): string[] =>
  (LEVELS.get(level) ?? []).filter((name) => features?.includes(name) === false);

/** Null when a node has none of USUAL_LEVELS. */
export const commonLevel = (nodes: readonly VmSupport[]): string | null =>
  USUAL_LEVELS.find((level) => nodes.every((node) => missingFeatures(node, level).length === 0)) ?? null;

export interface VmNeeds {
  /** A type with its version. Null when any will do. */
  readonly machine: string | null;
  /** A model or a level. Null when any will do. */
  readonly model: string | null;
  readonly hasSmallFirmware: boolean;
}

export interface Lack {
  /** The option of the machine that asks for it. */
  readonly option: 'machine' | 'cpu' | 'efidisk0';
  /** A clause. */
  readonly reason: string;
  /** A sentence. */
  readonly remedy: string;
}

/** An emulated machine does not get its model, so a node without KVM need not have it. */
export const neededOn = (needs: VmNeeds, { features }: VmSupport): VmNeeds =>
  features === null ? { ...needs, model: null } : needs;

/** A start takes another type in the place of a missing one. */
export const preventsStart = ({ option }: Lack): boolean => option !== 'machine';

/** Lists what a node is known to lack for a machine. `node` is its name in the sentences. */
export function lacksOf(needs: VmNeeds, support: VmSupport, node: string): Lack[] {
  const { machine, model } = needs;
  const lacks: Lack[] = [];
  if (machine !== null && !hasMachine(support, machine))
    lacks.push({
      option: 'machine',
      reason: `QEMU on ${node} does not support ${machine}`,
      remedy: 'Use --machine to choose a version that all nodes support.',
    });
  const missing = missingFeatures(support, model ?? '');
  if (missing.length > 0)
    lacks.push({
      option: 'cpu',
      reason: `the CPU of ${node} lacks ${missing.join(', ')}, which ${model} needs`,
      remedy: 'Choose a lower CPU level with --cpu.',
    });
  if (
    model !== null &&
    !LEVELS.has(model) &&
    !/^(?:host|max)$/.test(model) &&
    support.models?.includes(model) === false
  ) {
    const related = support.models.filter((one) => one.split('-')[0] === model.split('-')[0] && !/-v\d+$/.test(one));
    lacks.push({
      option: 'cpu',
      reason: `libvirt and QEMU on ${node} do not support the CPU model ${model}`,
      remedy: `Choose another model with --cpu, such as ${[...related, 'x86-64-v2-AES'].join(', ')}.`,
    });
  }
  if (needs.hasSmallFirmware && (support.hasSmallFirmware ?? PACKAGES[support.system]?.hasSmallFirmware) === false)
    lacks.push({
      option: 'efidisk0',
      reason: `the ovmf package on ${node} has no firmware for efitype=2m`,
      remedy: 'Add an EFI disk with efitype=4m. To keep the boot entries, see "From Debian 12 to 13" in the manual.',
    });
  return lacks;
}
