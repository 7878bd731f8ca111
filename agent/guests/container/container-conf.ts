/** The configuration that lxc gets for a container (lxc.container.conf(5)). Pure. */
import type { ContainerNetwork, ContainerSettings, MountPoint } from '../../core/guests/conf/container-settings.ts';
import type { Cgroups } from './cgroups.ts';

export interface ContainerPlace {
  readonly vmid: number;
  /** The folder with the container's root. */
  readonly root: string;
  /** Folders of the other mount points on this node, by slot. */
  readonly mounts: ReadonlyMap<string, string>;
  /** The bridge of each network slot. */
  readonly bridges: ReadonlyMap<string, string>;
  readonly cgroups: Cgroups;
  /** The processors on which it runs, and which it sees; none for all. */
  readonly processors: readonly number[];
  /** AppArmor confines containers on this node, and lxc can generate a profile. */
  readonly hasAppArmor?: boolean;
  readonly hasSystemd?: boolean;
  /** The slots whose bridge keeps VLANs apart by itself. */
  readonly tagged?: ReadonlySet<string>;
  /** The container gives addresses to its cards itself, and would fail on one that has its address already. */
  readonly setsAddresses?: boolean;
}

/** The name that Proxmox VE gives to this network card on the node. */
export const vethName = (vmid: number, index: number): string => `veth${vmid}i${index}`;

const ARCHITECTURES = new Map([
  ['amd64', 'x86_64'],
  ['i386', 'i686'],
  ['arm64', 'aarch64'],
]);

const NO_DEVICE_RULES = ['cgroup', 'cgroup2'].flatMap((key) => [
  `lxc.${key}.devices.deny =`,
  `lxc.${key}.devices.allow =`,
]);

/**
 * Root of a user namespace has the capabilities that these units test for, and they fail all the same. Proxmox VE masks the mounts in
 * the container's files. In a container systemd reads its arguments as the kernel's command line (systemd-debug-generator(8)).
 */
const SYSTEMD_LINE = [
  'lxc.init.cmd = /sbin/init',
  ...['sys-kernel-config.mount', 'sys-kernel-debug.mount', 'systemd-modules-load.service'].map(
    (unit) => `systemd.mask=${unit}`,
  ),
].join(' ');

export function containerConf(settings: ContainerSettings, place: ContainerPlace): string {
  const { idMap, mounts, networks, root, terminals } = settings;
  const architecture = ARCHITECTURES.get(settings.arch) ?? settings.arch;
  return [
    'lxc.include = /usr/share/lxc/config/common.conf',
    ...(idMap.length > 0 ? ['lxc.include = /usr/share/lxc/config/userns.conf'] : []),
    ...idMap.map(({ count, inside, kind, outside }) => `lxc.idmap = ${kind} ${inside} ${outside} ${count}`),
    ...rightsLines(settings, place),
    ...(idMap.length > 0 && place.hasSystemd === true ? [SYSTEMD_LINE] : []),
    `lxc.arch = ${architecture}`,
    `lxc.uts.name = ${settings.name ?? `CT${place.vmid}`}`,
    `lxc.rootfs.path = dir:${place.root}`,
    ...(bindOptions(root).length === 0 ? [] : [`lxc.rootfs.options = ${bindOptions(root).join()}`]),
    ...(terminals === null ? [] : [`lxc.tty.max = ${terminals}`]),
    ...mounts.flatMap((mount) => mountLine(mount, place)),
    ...networks.flatMap((network) => networkLines(network, place)),
    ...limitLines(settings, place),
    // common.conf has rules for devices, which need cgroups. An empty value removes them.
    ...(place.cgroups.guardsDevices ? [] : NO_DEVICE_RULES),
    ...settings.raw.map(([key, value]) => `${key} = ${value}`),
    '',
  ].join('\n');
}

/** With a new mount of /sys, root in a container could change the owners of the node's files there. lxc's usual profile allows overlay. */
const WITHOUT_NESTING = ['deny mount -> /proc/,', 'deny mount -> /sys/,', 'mount fstype=overlay,'];

/**
 * systemd needs these mounts for credentials, for /tmp and for the sandboxes of services. Proxmox VE allows them only with nesting.
 * In a user namespace the kernel keeps them from reaching the node, which is why Incus allows every mount there. The flag nosymfollow
 * cannot be named, because Debian 12's parser does not know it.
 */
const FOR_SYSTEMD = [
  'mount fstype=ramfs,',
  'mount fstype=proc -> /run/systemd/**,',
  'mount fstype=sysfs -> /run/systemd/**,',
  'mount options=(rw,move),',
  'remount,',
];

/** Follows make_apparmor_config and update_lxc_config in PVE/LXC.pm. */
function rightsLines(settings: ContainerSettings, { hasAppArmor = false }: ContainerPlace): string[] {
  const { allowsNesting, hasOwnProfile, hasWritableSys, idMap } = settings;
  const isUnprivileged = idMap.length > 0;
  const rules = allowsNesting ? [] : [...WITHOUT_NESTING, ...(isUnprivileged ? FOR_SYSTEMD : [])];
  return [
    // systemd takes a writable /sys for a sign that udev runs, and systemd-networkd then waits for it (systemd's CONTAINER_INTERFACE).
    ...(isUnprivileged && !hasWritableSys ? ['lxc.mount.auto = sys:mixed'] : []),
    // Without AppArmor too, this gives the container the whole /proc and /sys that the kernel demands for a new mount of them.
    ...(allowsNesting ? ['lxc.apparmor.allow_nesting = 1'] : []),
    ...(hasAppArmor && !hasOwnProfile
      ? ['lxc.apparmor.profile = generated', ...rules.map((rule) => `lxc.apparmor.raw = ${rule}`)]
      : []),
  ];
}

const PERIOD_US = 100_000;

/** lxcfs shows the container what these lines allow. */
function limitLines({ cores, memory, swap }: ContainerSettings, { cgroups, processors }: ContainerPlace): string[] {
  const quota = cores === null ? null : cores * PERIOD_US;
  const own =
    cgroups.version === 2
      ? { 'memory.max': `${memory}M`, 'memory.swap.max': `${swap}M`, 'cpu.max': quota && `${quota} ${PERIOD_US}` }
      : { 'memory.limit_in_bytes': `${memory}M`, 'cpu.cfs_quota_us': quota };
  return Object.entries({ ...own, 'cpuset.cpus': processors.join() || null })
    .filter(([key, value]) => value !== null && cgroups.controllers.includes(key.split('.')[0] ?? ''))
    .map(([key, value]) => `lxc.cgroup${cgroups.version === 2 ? '2' : ''}.${key} = ${value}`);
}

/** `lazytime` and `discard` belong to the file system, and are given when its image is mounted. */
const bindOptions = ({ isReadOnly, options }: MountPoint): string[] => [
  ...(isReadOnly ? ['ro'] : []),
  ...options.filter((option) => option.startsWith('no')),
];

function mountLine(point: MountPoint, { mounts }: ContainerPlace): string[] {
  const { at, slot } = point;
  const source = mounts.get(slot);
  const field = (text: string): string =>
    text.replaceAll('\\', '\\134').replaceAll(' ', '\\040').replaceAll('\t', '\\011');
  const options = ['bind', 'create=dir', ...bindOptions(point)].join();
  return source === undefined ? [] : [`lxc.mount.entry = ${field(source)} ${field(at.slice(1))} none ${options} 0 0`];
}

function networkLines(network: ContainerNetwork, { bridges, setsAddresses, tagged, vmid }: ContainerPlace): string[] {
  const { gateway, gateway6, index, ip, ip6, isDown, mac, mtu, name, slot, vlan } = network;
  const isAddress = (text: string | null): boolean => text?.includes('/') === true && !isDown && setsAddresses !== true;
  const values = {
    type: 'veth',
    name,
    'veth.pair': vethName(vmid, index),
    hwaddr: mac,
    mtu,
    // A card that is on no bridge stays cut off when the container brings it up, or restarts.
    flags: isDown ? null : 'up',
    link: isDown ? null : (bridges.get(slot) ?? null),
    // lxc sets the VLAN at each boot of the container, also when the container restarts by itself.
    'veth.vlan.id': !isDown && tagged?.has(slot) === true ? vlan : null,
    'ipv4.address': isAddress(ip) ? ip : null,
    'ipv4.gateway': isAddress(ip) ? gateway : null,
    'ipv6.address': isAddress(ip6) ? ip6 : null,
    'ipv6.gateway': isAddress(ip6) ? gateway6 : null,
  };
  return Object.entries(values).flatMap(([key, value]) =>
    value === null ? [] : [`lxc.net.${index}.${key} = ${value}`],
  );
}
