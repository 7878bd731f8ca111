/** The disks in the definition of a virtual machine. Pure. */
import type { VmDisk } from '../../core/guests/conf/vm-disks.ts';
import type { VmSettings } from '../../core/guests/conf/vm-settings.ts';
import { escaped } from './xml-text.ts';

/** The name by which libvirt knows the disk. SCSI, SATA and IDE disks share the names sda, sdb and so on. */
export function targetName(disks: readonly VmDisk[], slot: string): string {
  const isVirtio = slot.startsWith('virtio');
  const index = disks.filter(({ bus }) => (bus === 'virtio') === isVirtio).findIndex((disk) => disk.slot === slot);
  return `${isVirtio ? 'vd' : 'sd'}${letters(index)}`;
}

/** Letters for the disk with this index: a to z, then aa. */
const letters = (index: number): string =>
  (index < 26 ? '' : letters(Math.floor(index / 26) - 1)) + String.fromCharCode(97 + (index % 26));

/** `path`: undefined for a drive without a disc. `boot`: its element for the order of booting. */
export function diskXml(disk: VmDisk, settings: VmSettings, path: string | undefined, boot: string): string {
  const { cache, discard, format, isCdrom, isReadOnly, isSsd, isTransient, serial, slot, wwn } = disk;
  const [bus, address] = addressOf(disk, settings);
  const isDevice = path?.startsWith('/dev/') === true && !path.startsWith('/dev/shm/');
  const limits = Object.entries(disk.limits).map(([name, value]) => `<${name}>${value}</${name}>`);
  return [
    `<disk type='${isDevice ? 'block' : 'file'}' device='${isCdrom ? 'cdrom' : 'disk'}'>`,
    `<driver name='qemu' type='${format}'${isCdrom ? '' : ` cache='${cache ?? 'none'}'`}${discard ? " discard='unmap'" : ''}/>`,
    path === undefined ? '' : `<source ${isDevice ? 'dev' : 'file'}='${escaped(path)}'/>`,
    `<target dev='${targetName(settings.disks, slot)}' bus='${bus}'${isSsd ? " rotation_rate='1'" : ''}/>${address}${boot}`,
    limits.length === 0 ? '' : `<iotune>${limits.join('')}</iotune>`,
    serial === null ? '' : `<serial>${escaped(serial)}</serial>`,
    wwn === null ? '' : `<wwn>${wwn}</wwn>`,
    `${isReadOnly ? '<readonly/>' : ''}${isTransient ? '<transient/>' : ''}</disk>`,
  ].join('');
}

/**
 * Cloud kernels lack drivers for SATA and for the LSI controller, and may lack those for IDE. So the cloud-init drive is on
 * virtio-scsi whatever its slot, except for Windows, which has no driver for that.
 */
const isMovedToVirtio = ({ bus, isCloudInit }: VmDisk, { isWindows, scsiController }: VmSettings): boolean =>
  isCloudInit && !isWindows && (bus !== 'scsi' || scsiController !== 'virtio-scsi');

/** The first target behind those of scsi0 to scsi30. */
const CLOUD_INIT_TARGET = 31;

/** The models of the SCSI controllers, by their numbers. A moved cloud-init drive is on the last one. */
export function scsiControllers(settings: VmSettings): VmSettings['scsiController'][] {
  const { disks, scsiController } = settings;
  const last = disks.findLast((disk) => disk.bus === 'scsi' && !isMovedToVirtio(disk, settings));
  const count = last === undefined ? 0 : scsiController === 'lsilogic' ? Math.floor(last.index / 7) + 1 : 1;
  const own = Array.from({ length: count }, () => scsiController);
  const needsOne = disks.some((disk) => isMovedToVirtio(disk, settings)) && !own.includes('virtio-scsi');
  return needsOne ? [...own, 'virtio-scsi'] : own;
}

function addressOf(disk: VmDisk, settings: VmSettings): readonly [string, string] {
  const { bus, index } = disk;
  const { isQ35, scsiController } = settings;
  const drive = (controller: number, busIndex: number, target: number, unit: number): string =>
    `<address type='drive' controller='${controller}' bus='${busIndex}' target='${target}' unit='${unit}'/>`;
  if (isMovedToVirtio(disk, settings))
    return ['scsi', drive(scsiControllers(settings).length - 1, 0, CLOUD_INIT_TARGET, 0)];
  if (bus === 'virtio') return ['virtio', ''];
  // An LSI controller takes 7 disks.
  if (bus === 'scsi')
    return [
      'scsi',
      scsiController === 'lsilogic' ? drive(Math.floor(index / 7), 0, 0, index % 7) : drive(0, 0, index, 0),
    ];
  if (bus === 'sata') return ['sata', drive(0, 0, 0, index)];
  // A q35 machine has no IDE controller, so its discs get a SATA controller.
  return isQ35 ? ['sata', drive(1, 0, 0, index)] : ['ide', drive(0, Math.floor(index / 2), 0, index % 2)];
}
