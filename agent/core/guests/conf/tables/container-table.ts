/** The options of a container and their parts, with the names of Proxmox VE (pct.conf(5)). */
import {
  each,
  interfaceName,
  ipv4,
  ipv4WithPrefix,
  ipv6,
  ipv6WithPrefix,
  macAddress,
  nameServers,
  oneOf,
  whole,
} from './checks.ts';
import { GUEST_TABLE } from './guest-table.ts';
import { carriedOut, kept, named, OFF_ANYWAY, ON_ANYWAY, refused, SWITCH, type Table } from './table.ts';

const ROOT: Table = {
  volume: carriedOut('volume ID, or a host directory'),
  size: kept('size, for information only'),
  ro: carriedOut('mount read-only', SWITCH),
  mountoptions: carriedOut('noexec;nosuid;nodev;noatime;lazytime;discard', {
    check: each(oneOf('noexec', 'nosuid', 'nodev', 'noatime', 'lazytime', 'discard')),
  }),
  shared: kept('the path has the same contents on all nodes, so the container can migrate'),
  replicate: kept("for Proxmox VE's replication"),
  acl: named('access control lists', ON_ANYWAY),
  quota: named('user quotas', OFF_ANYWAY),
};

const MOUNT_POINT: Table = {
  ...ROOT,
  mp: carriedOut('mount path in the container'),
  backup: carriedOut('include the mount point in backups', SWITCH),
};

const CARD: Table = {
  name: carriedOut('interface name in the container', { check: interfaceName }),
  bridge: carriedOut('bridge to attach to', { check: interfaceName }),
  hwaddr: carriedOut('MAC address', { check: macAddress }),
  tag: carriedOut('VLAN tag', { check: whole(1, 4094) }),
  mtu: carriedOut('MTU', { check: whole(68, 65_535) }),
  link_down: carriedOut('disconnect the interface', SWITCH),
  ip: carriedOut('ADDRESS/PREFIX, dhcp or manual', { check: ipv4WithPrefix('dhcp', 'manual') }),
  gw: carriedOut('IPv4 gateway', { check: ipv4 }),
  ip6: carriedOut('IPv6 ADDRESS/PREFIX, dhcp, manual or auto', { check: ipv6WithPrefix('auto', 'dhcp', 'manual') }),
  gw6: carriedOut('IPv6 gateway', { check: ipv6 }),
  type: named('interface type', { anyway: ['veth'] }),
  firewall: carriedOut('apply the rules in /etc/pve/firewall/VMID.fw to this interface', SWITCH),
  rate: named('rate limit in MB/s', { anyway: ['0'] }),
  trunks: named('VLAN trunks'),
  'host-managed': named('DHCP is handled by the node', OFF_ANYWAY),
};

const FEATURES: Table = {
  nesting: carriedOut("allow mounts and nested containers; exposes the host's /proc and /sys", SWITCH),
  force_rw_sys: carriedOut('make /sys writable in an unprivileged container', SWITCH),
  keyctl: named('0 blocks the keyctl(2) system call', ON_ANYWAY),
  fuse: named('allow access to /dev/fuse', OFF_ANYWAY),
  mknod: named('allow creating device nodes', OFF_ANYWAY),
  mount: named('file system types that the container may mount'),
};

export const CONTAINER_TABLE: Table = {
  hostname: carriedOut('host name', { value: 'name' }),
  memory: carriedOut('memory in MiB', { value: 'MiB', check: whole(16, 2 ** 24, 'MiB') }),
  swap: carriedOut('swap space in MiB', { value: 'MiB', check: whole(0, 2 ** 24, 'MiB') }),
  cores: carriedOut('number of CPU cores', { value: 'number', check: whole(0, 8192) }),
  rootfs: carriedOut('root volume: STORAGE:GiB for a new file system, or STORAGE:0 for a directory', {
    value: 'volume',
    parts: ROOT,
  }),
  mp: carriedOut('mount point: a volume as for rootfs or a host directory, with mp=/PATH', {
    value: 'volume',
    count: 256,
    parts: MOUNT_POINT,
  }),
  net: carriedOut('network interface: name=eth0,bridge=vmbr0 with ip=dhcp or ip=ADDRESS/PREFIX,gw=ADDRESS', {
    value: 'nic',
    count: 32,
    parts: CARD,
  }),
  unprivileged: carriedOut("map the container's root to an unprivileged user on the host", SWITCH),
  features: carriedOut('advanced features, such as nesting=1', { value: 'list', parts: FEATURES }),
  ostype: carriedOut('Linux distribution; if set to unmanaged, no files in the container are modified', {
    value: 'name',
  }),
  arch: carriedOut('CPU architecture', {
    value: 'name',
    check: oneOf('amd64', 'i386', 'arm64', 'armhf', 'riscv32', 'riscv64', 'x86_64', 'i686', 'aarch64'),
  }),
  nameserver: carriedOut('DNS servers', { value: 'address', check: nameServers }),
  searchdomain: carriedOut('DNS search domains', { value: 'name' }),
  tty: carriedOut('number of TTYs', { value: 'number', check: whole(0, 6) }),
  ...GUEST_TABLE,
  console: named('0: no console', ON_ANYWAY),
  cmode: named('console mode for "pct console"', { anyway: ['console'] }),
  debug: named('verbose logging', OFF_ANYWAY),
  timezone: named('time zone'),
  dev: refused('host device passthrough', { count: 256 }),
  entrypoint: refused('init command', { anyway: ['/sbin/init'] }),
  env: refused('environment of the init process'),
};
