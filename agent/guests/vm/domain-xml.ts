/** The definition that libvirt gets for a virtual machine (libvirt's "Domain XML format"). Pure. */
import { createHash } from 'node:crypto';
import type { VmNetwork, VmSettings } from '../../core/guests/conf/vm-settings.ts';
import { diskXml, scsiControllers } from './disk-xml.ts';
import { firmwareFile } from './firmware.ts';
import { processorXml } from './processor-xml.ts';
import { escaped } from './xml-text.ts';

/** The name of a guest in libvirt. Domains with other names are not ours. */
export const domainName = (vmid: number): string => `vm-${vmid}`;
export function vmidOf(domain: string): number | null {
  const [, digits] = /^vm-([1-9][0-9]{2,9})$/.exec(domain) ?? [];
  return digits === undefined ? null : Number(digits);
}

/** The sockets of a running guest, in a folder that QEMU may write to. */
export const vncSocket = (folder: string, vmid: number): string => `${folder}/${vmid}.vnc`;
export const serialSocket = (folder: string, vmid: number): string => `${folder}/${vmid}.serial0`;

export interface VmPlace {
  readonly vmid: number;
  /** The name of the cluster. It distinguishes guests of different clusters that have the same number. */
  readonly cluster: string;
  /** The machine has /dev/kvm. Without it QEMU emulates every instruction. */
  readonly hasKvm: boolean;
  /** The folder of the guest's sockets. */
  readonly sockets: string;
  /** Paths of the volumes on this node. */
  readonly paths: ReadonlyMap<string, string>;
  /** The bridge of each network slot, with its VLAN where the name has one. */
  readonly bridges: ReadonlyMap<string, string>;
  /** The text of the guest's file, which the definition keeps for `qm pending`. */
  readonly startedFile?: string;
}

/** The XML namespace of that text. */
export const STARTED_FILE = 'urn:ringmaster:started-file';

export const startedFileXml = (text: string, prefix: string): string =>
  `<${prefix}file${prefix === '' ? '' : ` xmlns:ringmaster='${STARTED_FILE}'`}>${Buffer.from(text).toString('base64')}</${prefix}file>`;

const HYPER_V = "<hyperv><relaxed state='on'/><vapic state='on'/><spinlocks state='on' retries='8191'/></hyperv>";

export function domainXml(settings: VmSettings, place: VmPlace): string {
  const { cores, disks, memory, networks, sockets } = settings;
  const { paths, startedFile, vmid } = place;
  const hasKvm = place.hasKvm && settings.wantsKvm;
  const hasHyperV = hasKvm && settings.usesHyperV;
  const id = idOf(settings, place);
  const order = (slot: string): string => {
    const index = settings.bootOrder.indexOf(slot);
    return index === -1 ? '' : `<boot order='${index + 1}'/>`;
  };
  const features = [
    settings.hasAcpi ? '<acpi/><apic/>' : '<apic/>',
    hasHyperV ? HYPER_V : '',
    hasKvm && settings.cpu.hidesKvm ? "<kvm><hidden state='on'/></kvm>" : '',
    settings.hasSecureBoot ? "<smm state='on'/>" : '',
  ];
  return [
    `<domain type='${hasKvm ? 'kvm' : 'qemu'}'>`,
    ` <name>${domainName(vmid)}</name><uuid>${escaped(id)}</uuid>`,
    ...(settings.name === null ? [] : [` <title>${escaped(settings.name)}</title>`]),
    ...(settings.generation === null ? [] : [` <genid>${settings.generation}</genid>`]),
    ...(startedFile === undefined ? [] : [` <metadata>${startedFileXml(startedFile, 'ringmaster:')}</metadata>`]),
    ` <memory unit='MiB'>${memory}</memory><vcpu>${cores * sockets}</vcpu>`,
    ` <os><type arch='x86_64' machine='${settings.pinnedMachine ?? (settings.isQ35 ? 'q35' : 'pc')}'>hvm</type>${firmware(settings, place)}</os>`,
    ` <features>${features.join('')}</features>`,
    ` ${processorXml(settings, hasKvm)}`,
    ` <clock offset='${settings.hasLocalClock ? 'localtime' : 'utc'}'>${hasHyperV ? "<timer name='hypervclock' present='yes'/>" : ''}</clock>`,
    ' <on_poweroff>destroy</on_poweroff><on_reboot>restart</on_reboot><on_crash>destroy</on_crash>',
    ' <devices>',
    ...scsiControllers(settings).map((model, index) => `  <controller type='scsi' index='${index}' model='${model}'/>`),
    ...disks.map((disk) => `  ${diskXml(disk, settings, paths.get(disk.volume ?? ''), order(disk.slot))}`),
    ...networks.map(
      (network) => `  ${networkXml(network, place, macOfCard(settings, place, network), order(network.slot))}`,
    ),
    `  <serial type='unix'><source mode='bind' path='${escaped(serialSocket(place.sockets, vmid))}'/><target port='0'/></serial>`,
    ...(settings.hasAgent
      ? ["  <channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>"]
      : []),
    `  <graphics type='vnc' socket='${escaped(vncSocket(place.sockets, vmid))}'/><video><model type='vga'/></video>`,
    `  ${settings.hasTablet ? "<input type='tablet' bus='usb'/>" : ''}<memballoon model='${settings.hasBalloon ? 'virtio' : 'none'}'/>`,
    ...(needsRandomness(settings) ? [`  ${RANDOMNESS}`] : []),
    ' </devices>',
    '</domain>',
    '',
  ].join('\n');
}

const RANDOMNESS = "<rng model='virtio'><backend model='random'>/dev/urandom</backend></rng>";

/**
 * The UEFI of Debian 13 boots from the network only with a source of random numbers (NEWS.Debian of ovmf, 2025.02-1). Windows would
 * see a new device, so it gets one only when a card comes first.
 */
function needsRandomness({ bootOrder, isUefi, isWindows }: VmSettings): boolean {
  return isUefi && (isWindows ? bootOrder.slice(0, 1) : bootOrder).some((slot) => slot.startsWith('net'));
}

function firmware(settings: VmSettings, { paths }: VmPlace): string {
  const { efiDisk, hasSecureBoot, isUefi } = settings;
  if (!isUefi) return '';
  const variables = efiDisk === null ? undefined : paths.get(efiDisk);
  const nvram = variables === undefined ? '' : `<nvram>${escaped(variables)}</nvram>`;
  return `<loader readonly='yes' ${hasSecureBoot ? "secure='yes' " : ''}type='pflash'>${firmwareFile(settings)}</loader>${nvram}`;
}

function networkXml(network: VmNetwork, place: VmPlace, mac: string, boot: string): string {
  const { index, isDown, model, mtu, slot } = network;
  const bridge = place.bridges.get(slot);
  const source =
    bridge === undefined ? '' : `<source bridge='${escaped(bridge)}'/><target dev='${tapName(place.vmid, index)}'/>`;
  return [
    `<interface type='${bridge === undefined ? 'user' : 'bridge'}'>`,
    `<mac address='${mac}'/>${source}<model type='${model}'/>`,
    `${mtu === null ? '' : `<mtu size='${mtu}'/>`}${isDown ? "<link state='down'/>" : ''}${boot}</interface>`,
  ].join('');
}

/** The name that Proxmox VE gives to this network card on the node. */
export const tapName = (vmid: number, index: number): string => `tap${vmid}i${index}`;

export type Identity = Pick<VmPlace, 'cluster' | 'vmid'>;

export const idOf = ({ uuid }: VmSettings, { cluster, vmid }: Identity): string => uuid ?? uuidOf(`${cluster}/${vmid}`);

export const macOfCard = (settings: VmSettings, guest: Identity, { index, mac }: VmNetwork): string =>
  mac ?? macOf(idOf(settings, guest), index);

/**
 * Makes a network address for a file without one, which stays the same on every node. Its first byte marks it as made by
 * software.
 */
function macOf(uuid: string, index: number): string {
  const hash = createHash('sha256').update(`${uuid}/${index}`).digest('hex').toUpperCase();
  return `02:${(hash.slice(0, 10).match(/../g) ?? []).join(':')}`;
}

/**
 * Makes an id for a file without one, which stays the same on every node: libvirt refuses to migrate a guest that has another id
 * at the target.
 */
function uuidOf(text: string): string {
  const hash = createHash('sha256').update(text).digest('hex');
  return [
    hash.slice(0, 8),
    hash.slice(8, 12),
    `8${hash.slice(13, 16)}`,
    `8${hash.slice(17, 20)}`,
    hash.slice(20, 32),
  ].join('-');
}
