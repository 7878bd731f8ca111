/** Reads the settings in a virtual machine's file that libvirt and QEMU carry out here. tables/vm-table.ts lists them all. Pure. */
import type { VmNeeds } from '../../tool-output/vm-support.ts';
import type { Result } from '../../result.ts';
import { cloudInitIn, type CloudInit } from './cloud-init.ts';
import type { GuestConf } from './guest-conf.ts';
import { withGuestSettings, type GuestSettings } from './guest-settings.ts';
import { isOff, readProperties } from './properties.ts';
import { Reading } from './tables/table.ts';
import { CARD_MODELS, VM_TABLE } from './tables/vm-table.ts';
import { disksIn, formatOf, type VmDisk } from './vm-disks.ts';

export interface VmNetwork {
  readonly slot: string;
  readonly index: number;
  readonly model: (typeof CARD_MODELS)[number];
  /** Null when nobody has given an address: the first start then makes one. */
  readonly mac: string | null;
  readonly bridge: string | null;
  readonly vlan: number | null;
  readonly isDown: boolean;
  readonly hasFirewall: boolean;
  /** Null for that of the bridge. */
  readonly mtu: number | null;
}

interface VmProcessor {
  /** "host", or the name of a model. */
  readonly model: string | null;
  /** Features that are switched on or off, by their names. */
  readonly flags: Readonly<Record<string, boolean>>;
  readonly hidesKvm: boolean;
}

export interface VmSettings extends GuestSettings {
  readonly name: string | null;
  /** Mebibytes. */
  readonly memory: number;
  readonly hasBalloon: boolean;
  readonly cores: number;
  readonly sockets: number;
  readonly cpu: VmProcessor;
  /** False when the file asks for an emulated processor. */
  readonly wantsKvm: boolean;
  readonly hasAcpi: boolean;
  readonly hasTablet: boolean;
  readonly isUefi: boolean;
  readonly isQ35: boolean;
  /** The type of machine with the version that the file pins: pc-q35-7.2. Null for the newest. */
  readonly pinnedMachine: string | null;
  readonly scsiController: (typeof CONTROLLERS)[keyof typeof CONTROLLERS];
  readonly disks: readonly VmDisk[];
  /** The disk on which UEFI firmware keeps its settings; null when the guest has none. */
  readonly efiDisk: string | null;
  /** The firmware of 2 MiB that older guests of Proxmox VE have. */
  readonly hasSmallFirmware: boolean;
  readonly hasSecureBoot: boolean;
  readonly networks: readonly VmNetwork[];
  /** Slots in the order in which the firmware tries them. */
  readonly bootOrder: readonly string[];
  /** The QEMU guest agent runs in the guest. */
  readonly hasAgent: boolean;
  /** A backup asks that agent to freeze the file systems. */
  readonly freezes: boolean;
  readonly uuid: string | null;
  /** The generation id; '' for a new one at each start, null for none. */
  readonly generation: string | null;
  readonly hasLocalClock: boolean;
  /** Windows from Vista on, which runs faster with the interfaces of Hyper-V. */
  readonly usesHyperV: boolean;
  readonly isWindows: boolean;
  readonly cloudInit: CloudInit;
  /** The storage for the memory of snapshots; null for that of the disks. */
  readonly stateStorage: string | null;
}

/** The names that libvirt has for the controllers of Proxmox VE. */
const CONTROLLERS = {
  lsi: 'lsilogic',
  'virtio-scsi-pci': 'virtio-scsi',
  'virtio-scsi-single': 'virtio-scsi',
  megasas: 'lsisas1078',
  pvscsi: 'vmpvscsi',
} as const;

/** The flags of qm.conf(5) that are features of the processor. */
const FLAGS = [
  'aes',
  'amd-no-ssb',
  'amd-ssbd',
  'ibpb',
  'md-clear',
  'pcid',
  'pdpe1gb',
  'spec-ctrl',
  'ssbd',
  'virt-ssbd',
];

/** More need an IOMMU in the guest. */
const MAX_PROCESSORS = 255;

/** Fails with a sentence that names the option. */
export function vmSettings(conf: GuestConf): Result<VmSettings, string> {
  const reading = new Reading(VM_TABLE, conf.options);
  const cores = reading.number('cores') ?? 1;
  const sockets = reading.number('sockets') ?? 1;
  if (cores * sockets > MAX_PROCESSORS)
    reading.fault(`cores: a VM can have at most ${MAX_PROCESSORS} cores across all sockets`);
  const disks = disksIn(reading);
  const networks = reading.numbered('net').map(({ index, slot }) => networkOf(slot, index, reading.parts(slot)));
  const machine = machineIn(reading.parts('machine'));
  const system = reading.text('ostype') ?? '';
  const agent = reading.parts('agent');
  const balloon = reading.text('balloon');
  if (balloon !== null && balloon !== '0') reading.drop('balloon');
  // Every machine has this one port.
  if (conf.options.get('serial0') === 'socket') reading.text('serial0');
  const own = {
    ...machine,
    ...firmwareIn(reading, machine.isQ35),
    cores,
    sockets,
    disks,
    networks,
    name: reading.text('name'),
    memory: reading.parts('memory').number('current') ?? 512,
    hasBalloon: balloon !== '0',
    cpu: processorIn(reading.parts('cpu')),
    wantsKvm: reading.isOn('kvm', true),
    hasAcpi: reading.isOn('acpi', true),
    hasTablet: reading.isOn('tablet', true),
    scsiController: controllerIn(reading),
    bootOrder: bootOrder(conf, reading, disks, networks),
    hasAgent: agent.isOn('enabled'),
    freezes: agent.isOn('freeze-fs', agent.isOn('freeze-fs-on-backup', true)),
    uuid: reading.parts('smbios1').text('uuid'),
    generation: generationOf(reading.text('vmgenid')),
    hasLocalClock: reading.isOn('localtime', system.startsWith('w')),
    usesHyperV: /^(?:win|wvista|w2k8)/.test(system),
    isWindows: system.startsWith('w'),
    cloudInit: cloudInitIn(reading),
    stateStorage: reading.text('vmstatestorage'),
  };
  const [drive, second] = disks.filter(({ isCloudInit }) => isCloudInit);
  if (second !== undefined) reading.fault(`${second.slot}: a cloud-init drive is already attached at '${drive?.slot}'`);
  if (own.isUefi && !own.hasAcpi) reading.fault('acpi: UEFI requires ACPI');
  const settings = withGuestSettings(own, reading, conf);
  if (!settings.ok || conf.raw.length === 0) return settings;
  return {
    ok: true,
    value: { ...settings.value, ignored: [...settings.value.ignored, ...conf.raw.map(([key]) => key)] },
  };
}

/** A start goes by the size of the disk for UEFI, so `efitype` decides here only when the file has no telling size. */
export function needsOfFile({ options }: GuestConf, settings: VmSettings): VmNeeds {
  const { cpu, efiDisk, hasSmallFirmware, pinnedMachine, wantsKvm } = settings;
  const size = readProperties(options.get('efidisk0') ?? '', 'file').get('size');
  return {
    machine: pinnedMachine,
    model: wantsKvm ? cpu.model : null,
    hasSmallFirmware: efiDisk !== null && (size === '128K' || (size !== '528K' && hasSmallFirmware)),
  };
}

const generationOf = (text: string | null): string | null =>
  text === null || isOff(text) ? null : text.includes('-') ? text : '';

function controllerIn(reading: Reading): VmSettings['scsiController'] {
  const wanted = reading.text('scsihw') ?? 'lsi';
  const [, model] = Object.entries(CONTROLLERS).find(([name]) => name === wanted) ?? [];
  if (model === undefined) reading.drop('scsihw');
  return model ?? CONTROLLERS.lsi;
}

function machineIn(part: Reading): Pick<VmSettings, 'isQ35' | 'pinnedMachine'> {
  const whole = part.text('type') ?? 'pc';
  const type = whole.replace(/(?:\+pve\d+)?(?:\.pxe)?$/, '').replace(/^pc-(?=\d)/, 'pc-i440fx-');
  if (/\+pve[1-9]|\.pxe$|^virt/.test(whole)) part.drop('type');
  return { isQ35: type.includes('q35'), pinnedMachine: type.startsWith('pc-') ? type : null };
}

function processorIn(part: Reading): VmProcessor {
  const model = part.text('cputype');
  // Custom models are in a file of Proxmox VE that is not read here.
  const isCustom = model?.startsWith('custom-') === true;
  const flags = (part.text('flags')?.split(';') ?? []).map((flag) => [flag.slice(1), flag.startsWith('+')] as const);
  const known = flags.filter(([name]) => FLAGS.includes(name));
  if (isCustom) part.drop('cputype');
  for (const [name] of flags) if (!FLAGS.includes(name)) part.drop(`flags.${name}`);
  return { model: isCustom ? null : model, flags: Object.fromEntries(known), hidesKvm: part.isOn('hidden') };
}

type Firmware = Pick<VmSettings, 'isUefi' | 'efiDisk' | 'hasSmallFirmware' | 'hasSecureBoot'>;

function firmwareIn(reading: Reading, isQ35: boolean): Firmware {
  if (reading.text('bios') !== 'ovmf')
    return { isUefi: false, efiDisk: null, hasSmallFirmware: false, hasSecureBoot: false };
  const part = reading.parts('efidisk0');
  const efiDisk = part.text('file');
  // libvirt opens it as a raw image before version 9.2, and the firmware would overwrite its header.
  if (efiDisk !== null && formatOf(efiDisk, part.text('format')) !== 'raw')
    part.fault(
      `the EFI disk must be a raw image: create one with "qm set VMID --efidisk0 STORAGE:0,import-from=${efiDisk}"`,
    );
  // Release 4ab355c8 made disks of the large kind without saying so.
  const hasSmallFirmware =
    efiDisk !== null && (part.text('efitype') ?? (part.text('size') === '528K' ? '4m' : '2m')) === '2m';
  return {
    isUefi: true,
    efiDisk,
    hasSmallFirmware,
    hasSecureBoot: isQ35 && !hasSmallFirmware && part.isOn('pre-enrolled-keys'),
  };
}

function networkOf(slot: string, index: number, part: Reading): VmNetwork {
  const named = part.text('model');
  const model = CARD_MODELS.find((one) => one === named || part.text(one) !== null);
  if (model === undefined && part.faults.length === 0)
    part.fault(`specify one of the models ${CARD_MODELS.join(', ')}`);
  const mac = part.text(model ?? 'macaddr') || part.text('macaddr');
  const bridge = part.text('bridge');
  const mtu = bridge === null ? null : part.number('mtu');
  return {
    slot,
    index,
    bridge,
    model: model ?? 'virtio',
    mac: mac?.toUpperCase() ?? null,
    vlan: bridge === null ? null : part.number('tag'),
    mtu: mtu === 1 ? null : mtu,
    isDown: part.isOn('link_down'),
    hasFirewall: part.isOn('firewall'),
  };
}

/** `boot: order=scsi0;net0`, and `boot: cdn` with `bootdisk` as older releases wrote it. Without either: disk, disc, network. */
function bootOrder(
  { options }: GuestConf,
  reading: Reading,
  disks: readonly VmDisk[],
  networks: readonly VmNetwork[],
): string[] {
  const slots = new Set([...disks, ...networks].map(({ slot }) => slot));
  const part = reading.parts('boot');
  const wanted = reading.text('bootdisk');
  const order = part.text('order')?.split(';');
  for (const slot of order ?? []) if (slot !== '' && !slots.has(slot)) part.drop(`order.${slot}`);
  if (order !== undefined) return [...new Set(order.filter((slot) => slots.has(slot)))];
  const hard = disks.filter(({ isCdrom }) => !isCdrom).map(({ slot }) => slot);
  const groups: Readonly<Record<string, readonly string[]>> = {
    c: hard.filter((slot) => slot === (wanted ?? hard[0])),
    d: disks.filter(({ isCdrom }) => isCdrom).map(({ slot }) => slot),
    n: networks.map(({ slot }) => slot),
  };
  const letters = part.text('legacy') ?? (options.has('boot') ? '' : 'cdn');
  return [...new Set(letters)].flatMap((letter) => groups[letter] ?? []);
}
