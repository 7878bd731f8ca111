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
  file: carriedOut('the volume, or a path'),
  format: carriedOut('the format of the image, where its name does not say it', { check: oneOf(...IMAGE_FORMATS) }),
  size: kept('its size, for people'),
};

const DISK: Table = {
  ...VOLUME,
  media: carriedOut('cdrom for a disc', { check: oneOf('disk', 'cdrom') }),
  backup: carriedOut('0 leaves it out of backups', SWITCH),
  ro: carriedOut('the guest cannot write to it; for scsi and virtio', SWITCH),
  snapshot: carriedOut('what the guest writes is discarded when it stops', SWITCH),
  cache: carriedOut('the cache of the node', {
    check: oneOf('none', 'writethrough', 'writeback', 'unsafe', 'directsync'),
  }),
  discard: carriedOut('on frees the room of deleted files', { check: oneOf('on', 'ignore') }),
  ssd: carriedOut('the guest sees a solid-state disk; not for virtio', SWITCH),
  serial: carriedOut('the serial number that the guest sees', {
    check: matching(/^[\w.+-]{1,36}$/, 'a serial number'),
  }),
  wwn: carriedOut('its World Wide Name; for scsi and ide', {
    check: matching(/^0x[0-9a-f]{16}$/i, '0x and 16 digits'),
  }),
  ...all('mbps mbps_rd mbps_wr', carriedOut('a limit in MiB a second', { check: decimal })),
  ...all('bps bps_rd bps_wr', carriedOut('a limit in bytes a second', { check: whole(0, 1e15) })),
  ...all('iops iops_rd iops_wr', carriedOut('a limit in operations a second', { check: whole(0, 1e15) })),
  shared: kept('all nodes see the same file at this path, so the guest may migrate'),
  replicate: kept("for Proxmox VE's replication"),
  iothread: named('a thread of its own', OFF_ANYWAY),
  ...all('aio detect_zeroes queues rerror werror', named('how QEMU reads and writes it')),
  ...all('model product vendor', named('names that the guest sees')),
  ...all('mbps_max mbps_rd_max mbps_wr_max iops_max iops_rd_max iops_wr_max', named('a limit for bursts')),
  scsiblock: named('pass SCSI commands through', OFF_ANYWAY),
};

const CARD: Table = {
  model: carriedOut(CARD_MODELS.join(', '), { check: oneOf(...CARD_MODELS) }),
  ...all(
    CARD_MODELS.join(' '),
    carriedOut('the model with its address', { check: either('a MAC address', macAddress, oneOf('')) }),
  ),
  macaddr: carriedOut('its address', { check: macAddress }),
  bridge: carriedOut('the bridge of the node', { check: interfaceName }),
  tag: carriedOut('its VLAN', { check: whole(1, 4094) }),
  mtu: carriedOut('the size of packets; 1 for that of the bridge', {
    check: either('1, or a number from 576 to 65520', oneOf('1'), whole(576, 65_520)),
  }),
  link_down: carriedOut('its cable is out', SWITCH),
  firewall: carriedOut('the rules of /etc/pve/firewall/VMID.fw hold for it', SWITCH),
  rate: named('a limit in MB a second', { anyway: ['0'] }),
  trunks: named('VLANs that pass with their tags'),
  queues: named('queues for packets', { anyway: ['0', '1'] }),
};

const CLOUD_INIT: Table = {
  ciuser: carriedOut("cloud-init: the user, in the place of the image's own", { value: 'name' }),
  cipassword: carriedOut('cloud-init: the password of that user; the file gets its hash', { value: 'password' }),
  sshkeys: carriedOut('cloud-init: public keys for that user; a command reads them from a file', { value: 'file' }),
  ipconfig: carriedOut('cloud-init: ip=dhcp, or ip=ADDRESS/PREFIX,gw=ADDRESS for the card with this number', {
    value: 'addresses',
    count: 32,
    parts: {
      ip: carriedOut('ADDRESS/PREFIX or dhcp', { check: ipv4WithPrefix('dhcp') }),
      gw: carriedOut('the gateway', { check: ipv4 }),
      ip6: carriedOut('the same for IPv6, or auto', { check: ipv6WithPrefix('auto', 'dhcp') }),
      gw6: carriedOut('the gateway for IPv6', { check: ipv6 }),
    },
  }),
  nameserver: carriedOut("cloud-init: name servers; the node's when not given", {
    value: 'address',
    check: nameServers,
  }),
  searchdomain: carriedOut("cloud-init: search domains; the node's when not given", { value: 'name' }),
  ciupgrade: carriedOut('cloud-init: 0 does not upgrade the packages at the first boot', SWITCH),
  cicustom: carriedOut('cloud-init: user=local:snippets/FILE replaces a generated part', {
    value: 'volumes',
    parts: all(
      'user network meta vendor',
      carriedOut('a file with this part', {
        check: matching(/^[\w.-]+:snippets\/[^/]+$/, 'a volume like local:snippets/FILE'),
      }),
    ),
  }),
  citype: carriedOut('cloud-init: nocloud; the others are named', {
    value: 'format',
    check: oneOf('nocloud', 'configdrive2', 'opennebula'),
  }),
};

const disk = (meaning: string, count: number): Entry => carriedOut(meaning, { value: 'disk', count, parts: DISK });

export const VM_TABLE: Table = {
  name: carriedOut('name', { value: 'name' }),
  memory: carriedOut('memory', {
    value: 'MiB',
    parts: { current: carriedOut('MiB', { check: whole(1, 2 ** 24, 'MiB') }) },
  }),
  cores: carriedOut('processor cores', { value: 'number', check: whole(1, 512) }),
  sockets: carriedOut('processor sockets', { value: 'number', check: whole(1, 4) }),
  cpu: carriedOut('model of the processor, or host; a new machine gets x86-64-v2-AES if all nodes have it', {
    value: 'model',
    parts: {
      cputype: carriedOut('the model', { check: matching(CPU_MODEL, 'a known model of a processor') }),
      flags: carriedOut('+aes;-pcid; those of Hyper-V are named', {
        check: matching(/^[+-][\w.-]+(?:;[+-][\w.-]+)*$/, 'a list like +aes;-pcid'),
      }),
      hidden: carriedOut('the guest does not see KVM', SWITCH),
      ...all('hv-vendor-id level phys-bits guest-phys-bits reported-model', named('what the processor reports')),
    },
  }),
  scsi: disk('STORAGE:GiB for a new disk, a volume, or with import-from=FILE the copy of an image', 31),
  virtio: disk('the same on another bus', 16),
  sata: disk('the same on another bus', 6),
  ide: disk(
    'the same on another bus; STORAGE:iso/FILE,media=cdrom for a disc, STORAGE:cloudinit for a cloud-init drive',
    4,
  ),
  cdrom: named('a disc in ide2; in a file, write ide2', { value: 'volume' }),
  net: carriedOut('virtio,bridge=vmbr0[,tag=VLAN]', { value: 'card', count: 32, parts: CARD }),
  boot: carriedOut('order=scsi0;ide2;net0', {
    value: 'order',
    parts: {
      legacy: carriedOut('letters: c for the disk, d for discs, n for the network', {
        check: matching(/^[acdn]{1,4}$/, 'an order like cdn'),
      }),
      order: carriedOut('disks and cards, separated by semicolons'),
    },
  }),
  bootdisk: carriedOut('the disk that the letter c of boot means', { value: 'slot' }),
  scsihw: carriedOut(
    'virtio-scsi-pci, which a new machine gets; lsi, which a file without it means; pvscsi or megasas',
    {
      value: 'model',
      check: oneOf('lsi', 'lsi53c810', 'virtio-scsi-pci', 'virtio-scsi-single', 'megasas', 'pvscsi'),
    },
  ),
  bios: carriedOut('seabios, or ovmf for UEFI', { value: 'name', check: oneOf('seabios', 'ovmf') }),
  efidisk0: carriedOut('STORAGE:1 for the variables of UEFI, as a raw image', {
    value: 'disk',
    parts: {
      ...VOLUME,
      efitype: carriedOut('the size of the firmware', { check: oneOf('2m', '4m') }),
      'pre-enrolled-keys': carriedOut('Secure Boot; for q35 with efitype=4m', SWITCH),
      'ms-cert': kept('which certificates it has'),
    },
  }),
  machine: carriedOut('pc or q35, in the newest version that all nodes have, or one version: pc-q35-7.2', {
    value: 'type',
    parts: {
      type: carriedOut('the chipset; +pveN and .pxe behind a version are named', {
        check: matching(
          /^(?:pc|q35|virt|(?:pc|pc-i440fx|pc-q35|virt)-[12]?\d\.\d{1,2}(?:\.\d)?)(?:\+pve\d+)?(?:\.pxe)?$/,
          'a type of machine that QEMU has',
        ),
      }),
      ...all('viommu aw-bits', named('an IOMMU in the guest')),
      ...all('enable-s3 enable-s4', named('sleep states', ON_ANYWAY)),
    },
  }),
  agent: carriedOut('the QEMU guest agent runs in it', {
    value: 'enabled=1',
    parts: {
      enabled: carriedOut('it runs', SWITCH),
      ...all('freeze-fs freeze-fs-on-backup', carriedOut('0: a backup does not freeze its file systems', SWITCH)),
      type: named('how it is reached', { anyway: ['virtio'] }),
      fstrim_cloned_disks: named('free room after a migration', OFF_ANYWAY),
    },
  }),
  serial: carriedOut('socket: a serial port for "qm terminal"; only serial0', { value: 'socket', count: 4 }),
  acpi: carriedOut('ACPI, by which it is shut down', SWITCH),
  kvm: carriedOut('0 emulates the processor', SWITCH),
  tablet: carriedOut('a pointer that follows that of the screen', SWITCH),
  localtime: carriedOut('its clock has local time; without this option when ostype is Windows', SWITCH),
  ostype: carriedOut('the operating system: Windows gets local time and the interfaces of Hyper-V', { value: 'name' }),
  balloon: carriedOut('0: no balloon device; other values are named', { value: 'MiB' }),
  vmgenid: carriedOut('its generation id; 1 for a new one at each start', {
    value: 'id',
    check: either('0, 1 or a UUID', onOff, uuid),
  }),
  smbios1: carriedOut('its id', {
    value: 'uuid=ID',
    parts: {
      uuid: carriedOut('the id', { check: uuid }),
      ...all('manufacturer product version serial sku family', named('texts that the guest sees')),
      base64: kept('those texts are encoded'),
    },
  }),
  vmstatestorage: carriedOut('the storage for the memory of snapshots', { value: 'storage' }),
  ...CLOUD_INIT,
  ...GUEST_TABLE,
  meta: kept('when it was made', { isInternal: true }),
  numa: named('NUMA in the guest', { ...OFF_ANYWAY, count: 8 }),
  ...all('autostart freeze tdf keephugepages', named('how QEMU starts', OFF_ANYWAY)),
  reboot: named('0 ends it when it restarts', ON_ANYWAY),
  hotplug: named('changes while it runs', { anyway: ['0'] }),
  // Every machine has the serial port. It keeps its screen too, because the boot loader of some images needs one.
  vga: named('its graphics card', { anyway: ['std', 'serial0', 'type=std', 'type=serial0'] }),
  startdate: named('the time at which its clock begins', { anyway: ['now'] }),
  ...all('affinity hugepages shares smp vcpus', named('how it uses the node')),
  ...all('audio0 keyboard rng0 spice_enhancements watchdog', named('other devices')),
  ...all('migrate_downtime migrate_speed', named('for migrations')),
  arch: refused('another processor than x86_64', { anyway: ['x86_64'] }),
  hostpci: refused('a device of the node', { count: 16 }),
  usb: refused('a device of the node', { count: 14 }),
  parallel: refused('a device of the node', { count: 3 }),
  virtiofs: refused('a folder of the node', { count: 10 }),
  ...all('amd-sev intel-tdx args ivshmem tpmstate0', refused('other devices and modes of QEMU')),
};
