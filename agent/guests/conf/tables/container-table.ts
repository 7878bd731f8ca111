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
  volume: carriedOut('the volume, or a folder of the node'),
  size: kept('its size, for people'),
  ro: carriedOut('the container cannot write to it', SWITCH),
  mountoptions: carriedOut('noexec;nosuid;nodev;noatime;lazytime;discard', {
    check: each(oneOf('noexec', 'nosuid', 'nodev', 'noatime', 'lazytime', 'discard')),
  }),
  shared: kept('all nodes see the same files at this path, so the container may migrate'),
  replicate: kept("for Proxmox VE's replication"),
  acl: named('access control lists', ON_ANYWAY),
  quota: named('quotas for users', OFF_ANYWAY),
};

const MOUNT_POINT: Table = {
  ...ROOT,
  mp: carriedOut('the path in the container'),
  backup: carriedOut('1 takes it into backups', SWITCH),
};

const CARD: Table = {
  name: carriedOut('its name in the container', { check: interfaceName }),
  bridge: carriedOut('the bridge of the node', { check: interfaceName }),
  hwaddr: carriedOut('its MAC address', { check: macAddress }),
  tag: carriedOut('its VLAN', { check: whole(1, 4094) }),
  mtu: carriedOut('the size of packets', { check: whole(68, 65_535) }),
  link_down: carriedOut('its cable is out', SWITCH),
  ip: carriedOut('ADDRESS/PREFIX, dhcp or manual', { check: ipv4WithPrefix('dhcp', 'manual') }),
  gw: carriedOut('the gateway', { check: ipv4 }),
  ip6: carriedOut('the same for IPv6, or auto', { check: ipv6WithPrefix('auto', 'dhcp', 'manual') }),
  gw6: carriedOut('the gateway for IPv6', { check: ipv6 }),
  type: named('the kind of card', { anyway: ['veth'] }),
  firewall: carriedOut('the rules of /etc/pve/firewall/VMID.fw hold for it', SWITCH),
  rate: named('a limit in MB a second', { anyway: ['0'] }),
  trunks: named('VLANs that pass with their tags'),
  'host-managed': named('the node runs DHCP for it', OFF_ANYWAY),
};

const FEATURES: Table = {
  nesting: carriedOut("it may mount freely, and run containers; it can read the node's /proc and /sys", SWITCH),
  force_rw_sys: carriedOut('/sys is writable in an unprivileged container', SWITCH),
  keyctl: named('0: it cannot call keyctl(2)', ON_ANYWAY),
  fuse: named('it gets /dev/fuse', OFF_ANYWAY),
  mknod: named('it may make device nodes', OFF_ANYWAY),
  mount: named('the types of file systems that it may mount'),
};

export const CONTAINER_TABLE: Table = {
  hostname: carriedOut('host name', { value: 'name' }),
  memory: carriedOut('memory', { value: 'MiB', check: whole(16, 2 ** 24, 'MiB') }),
  swap: carriedOut('swap space', { value: 'MiB', check: whole(0, 2 ** 24, 'MiB') }),
  cores: carriedOut('processor cores', { value: 'number', check: whole(0, 8192) }),
  rootfs: carriedOut('STORAGE:GiB for a new file system, STORAGE:0 for a folder', { value: 'volume', parts: ROOT }),
  mp: carriedOut('the same for another mount point, with mp=/PATH; or a folder of the node', {
    value: 'volume',
    count: 256,
    parts: MOUNT_POINT,
  }),
  net: carriedOut('name=eth0,bridge=vmbr0,ip=dhcp or ip=ADDRESS/PREFIX,gw=ADDRESS', {
    value: 'card',
    count: 32,
    parts: CARD,
  }),
  unprivileged: carriedOut('its root is an ordinary user of the node', SWITCH),
  features: carriedOut('more rights: nesting=1', { value: 'list', parts: FEATURES }),
  ostype: carriedOut('the distribution; with unmanaged the node changes none of its files', { value: 'name' }),
  arch: carriedOut('architecture of the processor', {
    value: 'name',
    check: oneOf('amd64', 'i386', 'arm64', 'armhf', 'riscv32', 'riscv64', 'x86_64', 'i686', 'aarch64'),
  }),
  nameserver: carriedOut('name servers', { value: 'address', check: nameServers }),
  searchdomain: carriedOut('search domains', { value: 'name' }),
  tty: carriedOut('how many terminals it has', { value: 'number', check: whole(0, 6) }),
  ...GUEST_TABLE,
  console: named('0: no console', ON_ANYWAY),
  cmode: named('what "pct console" opens', { anyway: ['console'] }),
  debug: named('more lines in the log', OFF_ANYWAY),
  timezone: named('its time zone'),
  dev: refused('a device of the node', { count: 256 }),
  entrypoint: refused('its first program', { anyway: ['/sbin/init'] }),
  env: refused('the environment of its first program'),
};
