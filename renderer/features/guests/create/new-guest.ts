/** The options of a new guest, as Proxmox VE names them, from what a person has chosen. Pure. */
import type { GuestDetails, GuestsRequest, GuestView } from '../../../../electron/host/api.ts';
import type { PlacedVolume } from '../images.ts';
import { addressParts, cloudInitOptions, nameServerOption, passwordOf, type LoginForm } from './login.ts';

export interface Size {
  readonly cores: number;
  /** Mebibytes. */
  readonly memory: number;
  /** Gibibytes. */
  readonly disk: number;
}

export const SIZES = {
  small: { cores: 1, memory: 1024, disk: 16 },
  medium: { cores: 2, memory: 4096, disk: 32 },
  large: { cores: 4, memory: 8192, disk: 64 },
} as const satisfies Record<string, Size>;
export type SizeName = keyof typeof SIZES;

/** Half of the node's free memory is for others. `free`: bytes; null when unknown. */
export const usualSize = (free: number | null): SizeName =>
  free !== null && free / 2 < SIZES.medium.memory * 1024 * 1024 ? 'small' : 'medium';

export interface GuestChoice {
  readonly name: string;
  readonly image: Pick<PlacedVolume, 'kind' | 'volume'>;
  readonly size: Size;
  readonly node: string;
  readonly storage: string;
  /** Null: it reaches the network behind the address of its node. */
  readonly bridge: string | null;
  readonly onBoot: boolean;
  readonly start: boolean;
  /** Missing for a guest that is installed by hand. */
  readonly login?: LoginForm | null;
}

export function creation(choice: GuestChoice): Extract<GuestsRequest, { readonly kind: 'create' }> {
  const { bridge, image, login = null, name, node, onBoot, size, start, storage } = choice;
  const { cores, disk, memory } = size;
  const common = { cores: `${cores}`, memory: `${memory}`, onboot: onBoot ? '1' : '0' };
  const rest = { kind: 'create', node, name, storage, start, ...passwordOf(login) } as const;
  if (image.kind === 'template') {
    const net0 = `name=eth0,bridge=${bridge ?? ''},${addressParts(login)}`;
    // systemd needs nesting to isolate its services. The dialog of Proxmox VE sets both options too.
    const own = { ostemplate: image.volume, rootfs: `${storage}:${disk}`, unprivileged: '1', features: 'nesting=1' };
    const key = login?.key?.trim();
    const keys = key === undefined ? {} : { 'ssh-public-keys': key };
    return {
      ...rest,
      guest: 'container',
      options: { ...common, ...own, ...keys, ...nameServerOption(login), ...(bridge !== null && { net0 }) },
    };
  }
  const isDisc = image.kind === 'iso';
  const options = {
    ...common,
    ostype: 'l26',
    scsihw: 'virtio-scsi-pci',
    serial0: 'socket',
    scsi0: isDisc ? `${storage}:${disk}` : `${storage}:${disk},import-from=${image.volume}`,
    ...(isDisc && { ide2: `${image.volume},media=cdrom` }),
    ...(!isDisc && login !== null && { ide2: `${storage}:cloudinit`, agent: '1', ...cloudInitOptions(login) }),
    // The empty disk is tried first, so that the guest starts from it as soon as it is installed.
    boot: isDisc ? 'order=scsi0;ide2' : 'order=scsi0',
    net0: bridge === null ? 'virtio' : `virtio,bridge=${bridge}`,
  };
  return { ...rest, guest: 'vm', options };
}

/** The clone of a template keeps its disks and cards. Its first disk grows to the chosen size, and never shrinks. */
export function cloning(
  template: Pick<GuestView, 'node' | 'vmid'>,
  { disks }: Pick<GuestDetails, 'disks'>,
  { login = null, name, node, onBoot, size, start }: Omit<GuestChoice, 'bridge' | 'image' | 'storage'>,
): Extract<GuestsRequest, { readonly kind: 'clone' }> {
  const first = disks.find(({ use }) => use === 'disk');
  const grows = first !== undefined && first.size !== null && first.size < size.disk * 1024 ** 3;
  const set = { sockets: '1', cores: `${size.cores}`, memory: `${size.memory}`, onboot: onBoot ? '1' : '0' };
  return {
    kind: 'clone',
    vmid: template.vmid,
    node: template.node,
    target: node,
    name,
    full: false,
    ...passwordOf(login),
    set: { ...set, ...(login !== null && cloudInitOptions(login)) },
    resize: grows ? { slot: first.slot, size: `${size.disk}G` } : null,
    start,
  };
}
