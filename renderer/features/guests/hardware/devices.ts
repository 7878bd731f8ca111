/**
 * Turns the forms for disks and network cards into changes of options. A change keeps every part of a value that the form does not
 * show or the person has not touched. Pure.
 */
import { isOff, isOn, readProperties, writeProperties } from '../../../../agent/core/guests/conf/properties.ts';
import { ipv4, ipv4WithPrefix } from '../../../../agent/core/guests/conf/tables/checks.ts';
import type { GuestDetails, GuestsRequest, GuestView } from '../../../../electron/host/api.ts';
import { numberProblem } from '../typed.ts';

type Hardware = NonNullable<GuestDetails['hardware']>;
export type Change = Extract<GuestsRequest, { readonly kind: 'change' }>;

/** A guest, its drives and cards, and the one of them that a dialog is about: null for a new one. */
export interface Device {
  readonly guest: Pick<GuestView, 'kind' | 'vmid'>;
  readonly hardware: Hardware;
  readonly slot: string | null;
}

/** The node refuses the change when one of these slots is no longer as the person has seen it. */
function changeOf(
  { guest, hardware, slot }: Device,
  wanted: Readonly<Record<string, string>>,
  remove: readonly string[] = [],
): Change {
  const set = Object.fromEntries(Object.entries(wanted).filter(([key, value]) => hardware[key] !== value));
  const slots = [...Object.keys(set), ...remove, ...(slot === null ? [] : [slot])];
  const expected = Object.fromEntries(slots.map((one) => [one, hardware[one] ?? null]));
  return { kind: 'change', vmid: guest.vmid, set, remove, expected };
}

/** The numbers of slots are those of qm.conf(5) and pct.conf(5). */
const SLOTS = { scsi: 31, virtio: 16, sata: 6, ide: 4, mp: 256, net: 32 };

/** Null when all are taken. */
export const freeSlot = (hardware: Hardware, name: keyof typeof SLOTS): string | null =>
  Array.from({ length: SLOTS[name] }, (_, index) => `${name}${index}`).find((slot) => !(slot in hardware)) ?? null;

/** Null removes a part, and undefined keeps it. */
function withParts(value: string, first: string, changes: Readonly<Record<string, string | null | undefined>>): string {
  const parts = new Map(readProperties(value, first));
  for (const [key, part] of Object.entries(changes)) {
    if (part === null) parts.delete(key);
    else if (part !== undefined) parts.set(key, part);
  }
  return writeProperties(parts, first);
}

export const BUSES = ['scsi', 'virtio', 'sata', 'ide'] as const;

export interface DiskForm {
  storage: string;
  /** Gibibytes. */
  size: string;
  bus: (typeof BUSES)[number];
  /** The path in a container. */
  path: string;
  isBackedUp: boolean;
  discards: boolean;
}

const firstOf = ({ guest }: Device): string => (guest.kind === 'vm' ? 'file' : 'volume');
/** A disk in `unusedN` gets a slot, as a new one does. */
export const isAttached = ({ slot }: Device): boolean => slot !== null && !slot.startsWith('unused');

export function diskForm(device: Device): DiskForm {
  const { guest, hardware, slot } = device;
  const parts = readProperties(hardware[slot ?? ''] ?? '', firstOf(device));
  const disks = Object.keys(hardware).filter((key) => !hardware[key]?.includes('media=cdrom'));
  return {
    storage: '',
    size: '16',
    // The guest has a driver for the bus of its other disks.
    bus: BUSES.find((bus) => disks.some((key) => key.startsWith(bus))) ?? 'scsi',
    path: parts.get('mp') ?? '',
    isBackedUp: !isAttached(device) || (guest.kind === 'vm' ? !isOff(parts.get('backup')) : isOn(parts.get('backup'))),
    discards: parts.get('discard') === 'on',
  };
}

export function diskProblems(device: Device, form: DiskForm): Readonly<Record<'bus' | 'path' | 'size', string | null>> {
  const { guest, hardware, slot } = device;
  const names = (path: string): string[] =>
    path
      .trim()
      .split('/')
      .filter((name) => name !== '' && name !== '.');
  const isPath = /^\/[^,#]*$/.test(form.path.trim()) && names(form.path).length > 0 && !names(form.path).includes('..');
  const [other] =
    Object.entries(hardware).find(
      ([key, value]) =>
        key !== slot && names(readProperties(value, '').get('mp') ?? '').join('/') === names(form.path).join('/'),
    ) ?? [];
  const ofPath = isPath
    ? other === undefined
      ? null
      : `${other} is already mounted at this path.`
    : 'Enter a path such as /srv/data.';
  const isFull = !isAttached(device) && freeSlot(hardware, guest.kind === 'vm' ? form.bus : 'mp') === null;
  return {
    size: slot === null ? numberProblem(form.size, 1, 16_384) : null,
    path: guest.kind === 'vm' ? null : ofPath,
    bus: isFull ? 'This bus has no free slot. Select another bus.' : null,
  };
}

export function diskChange(device: Device, form: DiskForm): Change {
  const { guest, hardware, slot } = device;
  const isVm = guest.kind === 'vm';
  const before = isAttached(device) ? diskForm(device) : null;
  const value = slot === null ? `${form.storage}:${Number(form.size)}` : (hardware[slot] ?? '');
  const target = (before === null ? freeSlot(hardware, isVm ? form.bus : 'mp') : slot) ?? '';
  // Backups take the disks of a machine unless told otherwise, and the mount points of a container only on request.
  const backup = form.isBackedUp === isVm ? null : isVm ? '0' : '1';
  const next = withParts(value, firstOf(device), {
    ...(!isVm && form.path !== before?.path && { mp: form.path.trim() }),
    ...(form.isBackedUp !== before?.isBackedUp && { backup }),
    ...(isVm && form.discards !== before?.discards && { discard: form.discards ? 'on' : null }),
  });
  return changeOf(device, { [target]: next });
}

/** The copy takes the slot, and the original stays as an unused disk. */
export function conversion(device: Device): Change {
  const slot = device.slot ?? '';
  const value = device.hardware[slot] ?? '';
  const volume = readProperties(value, 'file').get('file') ?? '';
  const copy = { file: `${volume.split(':')[0] ?? ''}:0`, 'import-from': volume, format: 'qcow2', size: null };
  return changeOf(device, { [slot]: withParts(value, 'file', copy) });
}

export const ejection = (device: Device): Change => changeOf(device, { [device.slot ?? '']: 'none,media=cdrom' });

const ipconfigOf = (card: string): string => card.replace('net', 'ipconfig');

/** A card takes its address for cloud-init along. */
export function removal(device: Device): Change {
  const slot = device.slot ?? '';
  return changeOf(
    device,
    {},
    [...new Set([slot, ipconfigOf(slot)])].filter((key) => key in device.hardware),
  );
}

export interface CardForm {
  /** '' for none. */
  bridge: string;
  model: string;
  vlan: string;
  /** IPv4 with its prefix, dhcp, manual, or '' for none. */
  address: string;
  gateway: string;
  hasFirewall: boolean;
  isConnected: boolean;
}

/** The node gives a container its address, and cloud-init a machine. */
export const takesAddress = ({ guest, hardware }: Device): boolean =>
  guest.kind === 'container' || Object.values(hardware).some((value) => /[-:]cloudinit(?:\.\w+)?(?:,|$)/.test(value));

const cardsIn = (hardware: Hardware): string[] =>
  Object.keys(hardware)
    .filter((key) => key.startsWith('net'))
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));

/** Without any `ipconfigN`, cloud-init has the first card ask DHCP. */
const cardOnDhcp = (hardware: Hardware): string | undefined =>
  Object.keys(hardware).some((key) => key.startsWith('ipconfig')) ? undefined : cardsIn(hardware)[0];

/** The card of a machine is written as MODEL=MAC, or with `model` and `macaddr`. */
const modelPart = (value: string): readonly [model: string, mac: string] | undefined =>
  [...readProperties(value, 'model')].find(
    ([key, part]) => key !== 'macaddr' && /^(?:[0-9a-f]{2}:){5}[0-9a-f]{2}$/i.test(part),
  );

export function cardForm(device: Device): CardForm {
  const { guest, hardware, slot } = device;
  // A new card begins like the first one.
  const value = hardware[slot ?? cardsIn(hardware)[0] ?? ''] ?? '';
  const parts = readProperties(value, guest.kind === 'vm' ? 'model' : 'name');
  const same = { bridge: parts.get('bridge') ?? '', model: parts.get('model') ?? modelPart(value)?.[0] ?? 'virtio' };
  if (slot === null)
    return {
      ...same,
      vlan: '',
      address: 'dhcp',
      gateway: '',
      hasFirewall: isOn(parts.get('firewall')),
      isConnected: true,
    };
  const addresses = guest.kind === 'vm' ? readProperties(hardware[ipconfigOf(slot)] ?? '', '') : parts;
  return {
    ...same,
    vlan: parts.get('tag') ?? '',
    address: addresses.get('ip') ?? (guest.kind === 'vm' && cardOnDhcp(hardware) === slot ? 'dhcp' : ''),
    gateway: addresses.get('gw') ?? '',
    hasFirewall: isOn(parts.get('firewall')),
    isConnected: !isOn(parts.get('link_down')),
  };
}

export const hasFixedAddress = ({ address }: CardForm): boolean => /^[0-9]/.test(address.trim());

export function cardProblems(
  device: Device,
  form: CardForm,
): Readonly<Record<'address' | 'gateway' | 'vlan', string | null>> {
  const address = form.address.trim();
  const gateway = form.gateway.trim();
  const words = device.guest.kind === 'vm' ? ['dhcp'] : ['dhcp', 'manual'];
  const isAddress = !takesAddress(device) || address === '' || ipv4WithPrefix(...words)(address) === null;
  const isGateway = !hasFixedAddress(form) || gateway === '' || ipv4(gateway) === null;
  return {
    vlan: form.vlan.trim() === '' || form.bridge === '' ? null : numberProblem(form.vlan, 1, 4094),
    address: isAddress ? null : 'Enter dhcp, or an address such as 192.168.15.40/24.',
    gateway: isGateway ? null : 'Enter an address without a prefix length.',
  };
}

export function cardChange(device: Device, form: CardForm): Change {
  const { guest, hardware, slot } = device;
  const before = slot === null ? null : cardForm(device);
  const differs = (...keys: readonly (keyof CardForm)[]): boolean => keys.some((key) => form[key] !== before?.[key]);
  const target = slot ?? freeSlot(hardware, 'net') ?? '';
  const own = {
    ...(differs('bridge') && { bridge: form.bridge || null }),
    ...(differs('bridge', 'vlan') && {
      tag: form.bridge === '' || form.vlan.trim() === '' ? null : `${Number(form.vlan)}`,
    }),
    ...(differs('hasFirewall') && { firewall: form.hasFirewall ? '1' : null }),
    ...(differs('isConnected') && { link_down: form.isConnected ? null : '1' }),
  };
  const addresses =
    takesAddress(device) && differs('address', 'gateway')
      ? { ip: form.address.trim().toLowerCase() || null, gw: (hasFixedAddress(form) && form.gateway.trim()) || null }
      : null;
  if (guest.kind === 'container') {
    const names = cardsIn(hardware).map(
      (card) => readProperties(hardware[card] ?? '', 'name').get('name') ?? card.replace('net', 'eth'),
    );
    const name = [target.replace('net', 'eth'), ...Array.from({ length: SLOTS.net }, (_, index) => `eth${index}`)].find(
      (one) => !names.includes(one),
    );
    return changeOf(device, {
      [target]: withParts(hardware[target] ?? `name=${name ?? ''}`, '', { ...own, ...addresses }),
    });
  }
  const value = hardware[target] ?? form.model;
  const [former] = modelPart(value) ?? [];
  const renamed =
    former === undefined
      ? withParts(value, 'model', { model: form.model })
      : value.replace(`${former}=`, `${form.model}=`);
  const card = { [target]: withParts(before !== null && differs('model') ? renamed : value, 'model', own) };
  if (addresses === null) return changeOf(device, card);
  const key = ipconfigOf(target);
  const first = cardOnDhcp(hardware);
  const ipconfig = withParts(hardware[key] ?? '', '', addresses);
  if (ipconfig === '') return changeOf(device, card, key in hardware ? [key] : []);
  return changeOf(device, { ...card, ...(first !== undefined && { [ipconfigOf(first)]: 'ip=dhcp' }), [key]: ipconfig });
}

export const changesNothing = ({ remove, set }: Change): boolean => Object.keys(set).length + remove.length === 0;
