/** The options of a virtual machine and their parts, with the names of Proxmox VE (qm.conf(5)). */
import {
  decimal,
  either,
  interfaceName,
  ipv4,
  ipv4WithPrefix,
  ipv6,
  ipv6WithPrefix,
  macAddress,
  matching,
  nameServers,
  oneOf,
  onOff,
  uuid,
  whole,
} from './checks.ts';
import { GUEST_TABLE } from './guest-table.ts';
import { carriedOut, kept, named, OFF_ANYWAY, ON_ANYWAY, refused, SWITCH, type Entry, type Table } from './table.ts';

export const CARD_MODELS = ['virtio', 'e1000', 'e1000e', 'rtl8139', 'vmxnet3', 'ne2k_pci', 'pcnet'] as const;
export const IMAGE_FORMATS = ['raw', 'qcow2', 'vmdk'] as const;

/** The families of "qemu-system-x86_64 -cpu help", and the models that Proxmox VE adds. */
const CPU_MODEL =
  /^(?:host|max|x86-64-v[234](?:-AES)?|custom-[\w-]+|(?:kvm|qemu)(?:32|64)|486|athlon|phenom|n270|core2?duo|pentium[23]?|Opteron_G[1-5]|(?:EPYC|Dhyana|Conroe|Penryn|Nehalem|Westmere|Haswell|Broadwell|Snowridge|Denverton|KnightsMill|\w+(?:Bridge|lake|Rapids|Forest))(?:-[\w-]+)?)$/;

/** The same entry for several names. */
const all = (names: string, entry: Entry): Table => Object.fromEntries(names.split(' ').map((name) => [name, entry]));

const VOLUME: Table = {
  file: carriedOut('volume ID or path'),
  format: carriedOut('image format, if the file name does not show it', { check: oneOf(...IMAGE_FORMATS) }),
  size: kept('size, for information only'),
};

const DISK: Table = {
  ...VOLUME,
  media: carriedOut('cdrom for a CD/DVD drive', { check: oneOf('disk', 'cdrom') }),
  backup: carriedOut('0 excludes the disk from backups', SWITCH),
  ro: carriedOut('read-only; scsi and virtio only', SWITCH),
  snapshot: carriedOut('discard all writes when the VM stops', SWITCH),
  cache: carriedOut('host cache mode', {
    check: oneOf('none', 'writethrough', 'writeback', 'unsafe', 'directsync'),
  }),
  discard: carriedOut('if set to on, pass discard (TRIM) requests to the storage', { check: oneOf('on', 'ignore') }),
  ssd: carriedOut('present the disk as an SSD; not for virtio', SWITCH),
  serial: carriedOut('serial number reported to the guest', {
    check: matching(/^[\w.+-]{1,36}$/, 'a serial number'),
  }),
  wwn: carriedOut('World Wide Name; scsi and ide only', {
    check: matching(/^0x[0-9a-f]{16}$/i, '0x and 16 digits'),
  }),
  ...all('mbps mbps_rd mbps_wr', carriedOut('limit in MiB per second', { check: decimal })),
  ...all('bps bps_rd bps_wr', carriedOut('limit in bytes per second', { check: whole(0, 1e15) })),
  ...all('iops iops_rd iops_wr', carriedOut('limit in operations per second', { check: whole(0, 1e15) })),
  shared: kept('the path has the same contents on all nodes, so the VM can migrate'),
  replicate: kept("for Proxmox VE's replication"),
  iothread: named('dedicated I/O thread', OFF_ANYWAY),
  ...all('aio detect_zeroes queues rerror werror', named('QEMU I/O options')),
  ...all('model product vendor', named('identifiers reported to the guest')),
  ...all('mbps_max mbps_rd_max mbps_wr_max iops_max iops_rd_max iops_wr_max', named('burst limit')),
  scsiblock: named('pass SCSI commands through', OFF_ANYWAY),
};

const CARD: Table = {
  model: carriedOut(CARD_MODELS.join(', '), { check: oneOf(...CARD_MODELS) }),
  ...all(
    CARD_MODELS.join(' '),
    carriedOut('NIC model, with the MAC address as its value', {
      check: either('a MAC address', macAddress, oneOf('')),
    }),
  ),
  macaddr: carriedOut('MAC address', { check: macAddress }),
  bridge: carriedOut('bridge to attach to', { check: interfaceName }),
  tag: carriedOut('VLAN tag', { check: whole(1, 4094) }),
  mtu: carriedOut('MTU; 1 uses the MTU of the bridge', {
    check: either('1, or a number from 576 to 65520', oneOf('1'), whole(576, 65_520)),
  }),
  link_down: carriedOut('disconnect the NIC', SWITCH),
  firewall: carriedOut('apply the rules in /etc/pve/firewall/VMID.fw to this NIC', SWITCH),
  rate: named('rate limit in MB/s', { anyway: ['0'] }),
  trunks: named('VLAN trunks'),
  queues: named('number of packet queues', { anyway: ['0', '1'] }),
};

const CLOUD_INIT: Table = {
  ciuser: carriedOut("cloud-init: user name, instead of the image's default user", { value: 'name' }),
  cipassword: carriedOut("cloud-init: the user's password; stored as a hash", { value: 'password' }),
  sshkeys: carriedOut("cloud-init: the user's public SSH keys; on the command line, a file that contains them", {
    value: 'file',
  }),
  ipconfig: carriedOut('cloud-init: ip=dhcp or ip=ADDRESS/PREFIX,gw=ADDRESS for the NIC with the same number', {
    value: 'addresses',
    count: 32,
    parts: {
      ip: carriedOut('ADDRESS/PREFIX or dhcp', { check: ipv4WithPrefix('dhcp') }),
      gw: carriedOut('IPv4 gateway', { check: ipv4 }),
      ip6: carriedOut('IPv6 ADDRESS/PREFIX, dhcp or auto', { check: ipv6WithPrefix('auto', 'dhcp') }),
      gw6: carriedOut('IPv6 gateway', { check: ipv6 }),
    },
  }),
  nameserver: carriedOut('cloud-init: DNS servers (default: those of the host)', {
    value: 'address',
    check: nameServers,
  }),
  searchdomain: carriedOut('cloud-init: DNS search domains (default: those of the host)', { value: 'name' }),
  ciupgrade: carriedOut('cloud-init: 0 skips the package upgrade at first boot', SWITCH),
  cicustom: carriedOut('cloud-init: custom files that replace the generated data, such as user=local:snippets/FILE', {
    value: 'volumes',
    parts: all(
      'user network meta vendor',
      carriedOut('snippet file that replaces this part of the cloud-init data', {
        check: matching(/^[\w.-]+:snippets\/[^/]+$/, 'a volume like local:snippets/FILE'),
      }),
    ),
  }),
  citype: carriedOut('cloud-init: data format; only nocloud is supported, and others cause a warning', {
    value: 'format',
    check: oneOf('nocloud', 'configdrive2', 'opennebula'),
  }),
};

const disk = (meaning: string, count: number): Entry => carriedOut(meaning, { value: 'disk', count, parts: DISK });

export const VM_TABLE: Table = {
  name: carriedOut('VM name', { value: 'name' }),
  memory: carriedOut('memory in MiB', {
    value: 'MiB',
    parts: { current: carriedOut('size in MiB', { check: whole(1, 2 ** 24, 'MiB') }) },
  }),
  cores: carriedOut('number of CPU cores per socket', { value: 'number', check: whole(1, 512) }),
  sockets: carriedOut('number of CPU sockets', { value: 'number', check: whole(1, 4) }),
  cpu: carriedOut('CPU model, or host; new VMs use x86-64-v2-AES if all nodes support it', {
    value: 'model',
    parts: {
      cputype: carriedOut('CPU model', { check: matching(CPU_MODEL, 'a known CPU model') }),
      flags: carriedOut('CPU flags, such as +aes;-pcid; Hyper-V flags are ignored with a warning', {
        check: matching(/^[+-][\w.-]+(?:;[+-][\w.-]+)*$/, 'a list like +aes;-pcid'),
      }),
      hidden: carriedOut('hide KVM from the guest', SWITCH),
      ...all(
        'hv-vendor-id level phys-bits guest-phys-bits reported-model',
        named('CPU properties reported to the guest'),
      ),
    },
  }),
  scsi: disk('SCSI disk: an existing volume, or STORAGE:GiB for a new one; import-from=FILE copies an image', 31),
  virtio: disk('VirtIO disk, with the same syntax as scsi0', 16),
  sata: disk('SATA disk, with the same syntax as scsi0', 6),
  ide: disk(
    'IDE disk (same syntax as scsi0), STORAGE:iso/FILE,media=cdrom for a CD/DVD, or STORAGE:cloudinit for a cloud-init drive',
    4,
  ),
  cdrom: named('CD/DVD image (alias for ide2); use ide2 in configuration files', { value: 'volume' }),
  net: carriedOut('NIC, such as virtio,bridge=vmbr0[,tag=VLAN]', { value: 'nic', count: 32, parts: CARD }),
  boot: carriedOut('boot order, such as order=scsi0;ide2;net0', {
    value: 'order',
    parts: {
      legacy: carriedOut('letters: c for disk, d for CD/DVD, n for network', {
        check: matching(/^[acdn]{1,4}$/, 'a boot order such as cdn'),
      }),
      order: carriedOut('disks and NICs, separated by semicolons'),
    },
  }),
  bootdisk: carriedOut('boot disk for the letter "c" in a legacy boot order', { value: 'slot' }),
  scsihw: carriedOut('SCSI controller: virtio-scsi-pci (set for new VMs), lsi (used if unset), pvscsi or megasas', {
    value: 'model',
    check: oneOf('lsi', 'lsi53c810', 'virtio-scsi-pci', 'virtio-scsi-single', 'megasas', 'pvscsi'),
  }),
  bios: carriedOut('firmware: seabios, or ovmf for UEFI', { value: 'name', check: oneOf('seabios', 'ovmf') }),
  efidisk0: carriedOut('disk for UEFI variables; STORAGE:1 creates one as a raw image', {
    value: 'disk',
    parts: {
      ...VOLUME,
      efitype: carriedOut('firmware size', { check: oneOf('2m', '4m') }),
      'pre-enrolled-keys': carriedOut('enable Secure Boot; requires q35 and efitype=4m', SWITCH),
      'ms-cert': kept('enrolled certificates'),
    },
  }),
  machine: carriedOut(
    'machine type: pc or q35 (the newest version that all nodes support), or a fixed version such as pc-q35-7.2',
    {
      value: 'type',
      parts: {
        type: carriedOut('machine type; the suffixes +pveN and .pxe are ignored with a warning', {
          check: matching(
            /^(?:pc|q35|virt|(?:pc|pc-i440fx|pc-q35|virt)-[12]?\d\.\d{1,2}(?:\.\d)?)(?:\+pve\d+)?(?:\.pxe)?$/,
            'a QEMU machine type',
          ),
        }),
        ...all('viommu aw-bits', named('virtual IOMMU')),
        ...all('enable-s3 enable-s4', named('sleep states', ON_ANYWAY)),
      },
    },
  ),
  agent: carriedOut('use the QEMU guest agent', {
    value: 'enabled=1',
    parts: {
      enabled: carriedOut('the guest agent is installed in the VM', SWITCH),
      ...all('freeze-fs freeze-fs-on-backup', carriedOut('0 skips the file system freeze during backups', SWITCH)),
      type: named('guest agent transport', { anyway: ['virtio'] }),
      fstrim_cloned_disks: named('trim the disks after a migration', OFF_ANYWAY),
    },
  }),
  serial: carriedOut('set to socket to add a serial port; "qm terminal" uses only serial0', {
    value: 'socket',
    count: 4,
  }),
  acpi: carriedOut('enable ACPI, which is used for shutdown', SWITCH),
  kvm: carriedOut('0 disables hardware virtualization and emulates the CPU', SWITCH),
  tablet: carriedOut('enable the tablet device, for an absolute mouse pointer in the console', SWITCH),
  localtime: carriedOut('set the real-time clock to local time (default: on if ostype is Windows)', SWITCH),
  ostype: carriedOut('guest operating system; Windows types enable local time and Hyper-V enlightenments', {
    value: 'name',
  }),
  balloon: carriedOut('0 disables the balloon device; other values are ignored with a warning', { value: 'MiB' }),
  vmgenid: carriedOut('VM generation ID; 1 generates a new one at each start', {
    value: 'id',
    check: either('0, 1 or a UUID', onOff, uuid),
  }),
  smbios1: carriedOut('SMBIOS UUID', {
    value: 'uuid=ID',
    parts: {
      uuid: carriedOut('UUID', { check: uuid }),
      ...all('manufacturer product version serial sku family', named('SMBIOS strings reported to the guest')),
      base64: kept('the SMBIOS strings are base64-encoded'),
    },
  }),
  vmstatestorage: carriedOut('storage for the memory state of snapshots', { value: 'storage' }),
  ...CLOUD_INIT,
  ...GUEST_TABLE,
  meta: kept('creation metadata', { isInternal: true }),
  numa: named('NUMA in the guest', { ...OFF_ANYWAY, count: 8 }),
  ...all('autostart freeze tdf keephugepages', named('QEMU startup options', OFF_ANYWAY)),
  reboot: named('0 stops the VM instead of rebooting it', ON_ANYWAY),
  hotplug: named('hotplug features', { anyway: ['0'] }),
  // Every machine has the serial port. It keeps its screen too, because the boot loader of some images needs one.
  vga: named('display adapter', { anyway: ['std', 'serial0', 'type=std', 'type=serial0'] }),
  startdate: named('initial date of the real-time clock', { anyway: ['now'] }),
  ...all('affinity hugepages shares smp vcpus', named('host CPU and memory allocation')),
  ...all('audio0 keyboard rng0 spice_enhancements watchdog', named('other devices')),
  ...all('migrate_downtime migrate_speed', named('for migrations')),
  arch: refused('an architecture other than x86_64', { anyway: ['x86_64'] }),
  hostpci: refused('host device passthrough', { count: 16 }),
  usb: refused('host device passthrough', { count: 14 }),
  parallel: refused('host device passthrough', { count: 3 }),
  virtiofs: refused('shared host directory', { count: 10 }),
  ...all('amd-sev intel-tdx args ivshmem tpmstate0', refused('other QEMU devices and modes')),
};
