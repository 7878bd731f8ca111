/** Reads the disks in a virtual machine's file. Pure. */
import { isCloudInitDrive } from './cloud-init.ts';
import type { Reading } from './tables/table.ts';
import { IMAGE_FORMATS } from './tables/vm-table.ts';

const BUSES = ['scsi', 'virtio', 'sata', 'ide'] as const;
type DiskBus = (typeof BUSES)[number];
export type ImageFormat = (typeof IMAGE_FORMATS)[number];

export interface VmDisk {
  /** scsi0 */
  readonly slot: string;
  readonly bus: DiskBus;
  readonly index: number;
  readonly isCdrom: boolean;
  /** A disc with the data for cloud-init, which each start generates. */
  readonly isCloudInit: boolean;
  /** local:100/vm-100-disk-0.qcow2, or a path; null for a drive without a disc. */
  readonly volume: string | null;
  readonly format: ImageFormat;
  /** The size as the file has it, for people: 32G. */
  readonly size: string | null;
  readonly cache: string | null;
  readonly discard: boolean;
  readonly isReadOnly: boolean;
  /** The guest's writes are discarded when it stops. */
  readonly isTransient: boolean;
  readonly isSsd: boolean;
  readonly serial: string | null;
  readonly wwn: string | null;
  /** Limits of speed, by the names of libvirt's `iotune`. */
  readonly limits: Readonly<Record<string, number>>;
  /** Backups contain this disk. */
  readonly backup: boolean;
}

/** The format of an image: the part `format` of its option, or else what its name says, as in Proxmox VE. */
export const formatOf = (name: string, part?: string | null): ImageFormat =>
  IMAGE_FORMATS.find((format) => format === part) ??
  IMAGE_FORMATS.find((format) => name.endsWith(`.${format}`)) ??
  'raw';

export const disksIn = (reading: Reading): VmDisk[] =>
  BUSES.flatMap((bus) => reading.numbered(bus).map(({ index, slot }) => diskOf(slot, bus, index, reading.parts(slot))));

function diskOf(slot: string, bus: DiskBus, index: number, part: Reading): VmDisk {
  const file = part.text('file') ?? '';
  const media = part.text('media');
  const isCloudInit = isCloudInitDrive(file);
  const isCdrom = media === 'cdrom' || file === 'none' || isCloudInit;
  const isReadOnly = part.isOn('ro') || isCdrom;
  const isTransient = part.isOn('snapshot') && !isReadOnly;
  if (file === '') part.fault('no disk is specified');
  if (file === 'cdrom')
    part.fault('the physical CD/DVD drive of the host is not supported: specify an ISO file, or none');
  if (media === null && /\.iso$/i.test(file))
    part.fault('specify media=cdrom for a CD/DVD, or media=disk to let the guest write to it');
  if (isCdrom && bus === 'virtio') part.fault('a CD/DVD drive needs ide, sata or scsi');
  if (isReadOnly && !isCdrom && (bus === 'ide' || bus === 'sata'))
    part.fault(`QEMU does not support read-only disks on ${bus}: use scsi or virtio`);
  return {
    slot,
    bus,
    index,
    isCdrom,
    isCloudInit,
    isReadOnly,
    isTransient,
    volume: file === 'none' ? null : file,
    format: formatOf(file, part.text('format')),
    size: part.text('size'),
    cache: isCdrom ? null : part.text('cache'),
    discard: part.text('discard') === 'on',
    isSsd: bus !== 'virtio' && !isCdrom && part.isOn('ssd'),
    serial: part.text('serial'),
    wwn: bus === 'scsi' || bus === 'ide' ? part.text('wwn') : null,
    limits: limitsIn(part),
    backup: part.isOn('backup', true) && !isCdrom,
  };
}

const MIB = 1024 * 1024;

function limitsIn(part: Reading): Record<string, number> {
  const limits: Record<string, number> = {};
  for (const [ending, way] of Object.entries({ '': 'total', _rd: 'read', _wr: 'write' })) {
    const bytes = part.number(`bps${ending}`) ?? Math.round((part.number(`mbps${ending}`) ?? 0) * MIB);
    const operations = part.number(`iops${ending}`) ?? 0;
    if (bytes > 0) limits[`${way}_bytes_sec`] = bytes;
    if (operations > 0) limits[`${way}_iops_sec`] = operations;
  }
  for (const unit of ['bytes', 'iops'])
    if (`total_${unit}_sec` in limits && (`read_${unit}_sec` in limits || `write_${unit}_sec` in limits))
      part.fault('a total limit cannot be combined with a read or write limit');
  return limits;
}
