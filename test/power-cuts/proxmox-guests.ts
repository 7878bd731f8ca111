/** The HA guests of a cut on Proxmox VE. Each prerequisite of a failover has a guest that meets it, and a flaw. Pure. */
import { SHARED_DIRECTORY } from '../hosts/lab/rack.ts';
import type { Roles } from './target.ts';

const SHARED = SHARED_DIRECTORY.onHosts;
const LOCAL = '/var/lib/vz';

export interface Guest {
  readonly vmid: number;
  /** The victim unless given. */
  readonly node?: keyof Roles;
  /** A line of its configuration. */
  readonly line?: string;
  /** A section of storage.cfg. */
  readonly storage?: string;
  /** Shell scripts that prepare the nodes. */
  readonly onAll?: string;
  readonly onVictim?: string;
  /** Runs on the victim once the guest has started. */
  readonly afterStart?: string;
}

const createFile = (path: string): string => `install -D /dev/null ${path}; truncate --size=1M ${path}`;
const createDisk = (root: string, vmid: number): string => createFile(`${root}/images/${vmid}/vm-${vmid}-disk-0.raw`);
const disk = (storage: string, vmid: number): string => `virtio0: ${storage}:${vmid}/vm-${vmid}-disk-0.raw,size=1M`;
const nic = (bridge: string, vmid: number): string => `net0: virtio=BC:24:11:00:00:${vmid % 100},bridge=${bridge}`;

const directory = (name: string, path: string, ...options: string[]): string =>
  [`dir: ${name}`, `path ${path}`, 'content images,iso', ...options].join('\n\t');

const createBridge = (name: string): string => String.raw`ip link add ${name} up type bridge
mkdir -p /etc/network
printf '\nauto ${name}\niface ${name} inet manual\n\tbridge-ports none\n' >> /etc/network/interfaces`;

/** A bind mount of the lab's shared directory stands for NFS. */
const mountShare = (name: string): string => `mkdir -p ${SHARED}/${name} /mnt/${name}
mount --bind ${SHARED}/${name} /mnt/${name}`;

const share = (name: string, ...options: string[]): string =>
  directory(name, `/mnt/${name}`, 'shared 1', 'is_mountpoint yes', ...options);

export const SOUND_GUESTS: readonly Guest[] = [
  {
    vmid: 110,
    line: disk('nas', 110),
    storage: share('nas'),
    onAll: mountShare('nas'),
    onVictim: createDisk('/mnt/nas', 110),
  },
  { vmid: 111, line: 'ide2: nas:iso/shared.iso,media=cdrom', onVictim: createFile('/mnt/nas/template/iso/shared.iso') },
  { vmid: 112, line: nic('vmbr7', 112), onAll: createBridge('vmbr7') },
  { vmid: 113, node: 'third' },
];

export const FLAWS: Readonly<Record<string, (roles: Roles) => Guest>> = {
  'local-iso': () => ({
    vmid: 120,
    line: 'ide2: local:iso/local.iso,media=cdrom',
    onVictim: createFile(`${LOCAL}/template/iso/local.iso`),
  }),
  'local-disk': () => ({
    vmid: 121,
    line: disk('scratch', 121),
    storage: directory('scratch', '/srv/scratch'),
    onAll: 'mkdir -p /srv/scratch',
    onVictim: createDisk('/srv/scratch', 121),
  }),
  'bridge-missing': () => ({ vmid: 122, line: nic('vmbr8', 122), onVictim: createBridge('vmbr8') }),
  'storage-restricted': ({ victim }) => ({
    vmid: 123,
    line: disk('private', 123),
    storage: share('private', `nodes ${victim.name}`),
    onAll: mountShare('private'),
    onVictim: createDisk('/mnt/private', 123),
  }),
  'storage-read-only': () => ({
    vmid: 128,
    line: disk('frozen', 128),
    storage: share('frozen'),
    onAll: `${mountShare('frozen')}\nmount -o remount,bind,ro /mnt/frozen`,
    onVictim: `mount -o remount,bind,rw /mnt/frozen\n${createDisk('/mnt/frozen', 128)}`,
  }),
  'storage-unmounted': () => ({
    vmid: 124,
    line: disk('archive', 124),
    storage: share('archive'),
    onAll: 'mkdir -p /mnt/archive',
    onVictim: `${mountShare('archive')}\n${createDisk('/mnt/archive', 124)}`,
  }),
};

/** The stand-ins know neither mappings nor placement rules. */
export const FLAWS_OF_REAL_PROGRAMS: typeof FLAWS = {
  // A guest must get no device of this machine, so a mapped directory stands for one. The hosts lack virtiofsd, so it gets the line late.
  'mapping-missing': ({ victim }) => ({
    vmid: 125,
    afterStart: String.raw`mkdir -p /etc/pve/mapping /srv/data
printf 'data\n\tmap node=${victim.name},path=/srv/data\n' > /etc/pve/mapping/directory.cfg
echo 'virtiofs0: data' >> /etc/pve/local/qemu-server/125.conf`,
  }),
  'hook-not-executable': () => ({
    vmid: 127,
    line: 'hookscript: local:snippets/hook.sh',
    onAll: `mkdir -p ${LOCAL}/snippets; echo '#!/bin/sh' > ${LOCAL}/snippets/hook.sh`,
    onVictim: `chmod +x ${LOCAL}/snippets/hook.sh`,
  }),
  'strict-rule': ({ victim }) => ({
    vmid: 126,
    afterStart: `ha-manager rules add node-affinity pin --resources vm:126 --nodes ${victim.name} --strict 1`,
  }),
};
