/**
 * Judges each line of a guest's file on Proxmox VE: does it work on another node?
 * The keys are those of src/PVE/QemuServer.pm of qemu-server 9.2.26, and src/PVE/LXC/Config.pm of pve-container 6.1.25. Pure.
 */
import { readGuest, sectionsOf, type GuestConf } from './guest-conf.ts';
import { pathsOfLxcLines, uncheckedLxcLines } from './lxc-lines.ts';
import { namedVolumes } from './named-volumes.ts';
import { readProperties } from './properties.ts';
import type { GuestKind } from './guest-file.ts';

const words = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

const OF_BOTH = `arch cores cpulimit cpuunits description digest lock memory meta nameserver onboot ostype parent protection searchdomain
  snaptime startup tags template`;

/** These keys name nothing of the node. A number at the end of a key is written as N. */
const HARMLESS: Readonly<Record<GuestKind, ReadonlySet<string>>> = {
  vm: words(`${OF_BOTH} acpi agent allow-ksm audioN autostart balloon bios boot bootdisk cipassword citype ciupgrade ciuser hotplug
    ipconfigN keephugepages keyboard kvm localtime machine migrate_downtime migrate_speed name numa reboot running-nets-host-mtu
    runningcpu runningmachine scsihw shares smbiosN smp sockets spice_enhancements sshkeys startdate tablet tdf vcpus vmgenid
    vmstatestorage watchdog`),
  container: words(`${OF_BOTH} cmode console debug entrypoint env features hostname swap timezone tty unprivileged`),
};

/** The plan looks for the volumes, bridges and processors of these keys on the other node. */
const CHECKED: Readonly<Record<GuestKind, ReadonlySet<string>>> = {
  vm: words('cicustom cpu efidiskN ideN netN sataN scsiN tpmstateN unusedN virtioN vmstate'),
  container: words('mpN netN rootfs unusedN'),
};

/** These keys are harmless with some values. */
const HARMLESS_VALUES: Readonly<Record<string, (value: string) => boolean>> = {
  serialN: (value) => value === 'socket',
  usbN: (value) => /^spice$/i.test(readProperties(value, 'host').get('host') ?? ''),
  rngN: (value) => /^\/dev\/u?random$/.test(readProperties(value, 'source').get('source') ?? ''),
  numaN: (value) => !value.includes('hostnodes='),
  vga: (value) => !/virtio-gl|clipboard=vnc/.test(value),
};

/** check_local_resources in src/PVE/QemuMigrate/Helpers.pm refuses these. Nothing in pct checks a container's devices. */
const DEVICES: Readonly<Record<GuestKind, ReadonlySet<string>>> = {
  vm: words('amd-sev hostpci hostpciN hostusb intel-tdx ivshmem parallelN serialN usbN virtiofsN'),
  container: words('devN'),
};

/** These keys depend on the node, or keep the guest from running after its start. */
const DOUBTFUL = words('affinity args cdrom freeze hookscript hugepages');

/** The words with which Proxmox VE names the hardware, networks, storages and files of a node. */
const HOST_WORDS =
  /host|dev|pci|usb|gpu|numa|huge|affinity|mapping|bridge|vmbr|vnet|iface|storage|local-|vol|disk|mount|path|dir|file|script|socket/i;
/** A path, a volume such as local:iso/a.iso, or a PCI or USB address. */
const HOST_VALUES = /(?:^|[\s=,;])(?:\/|[a-z][\w.-]*:[^\s/]|[\da-f]{2,4}:[\da-f]{2,4}\b)/i;

/** Each release adds keys. One without any sign of the node does not keep a guest from moving. */
function mayNameHost(family: string, value: string): boolean {
  if (DOUBTFUL.has(family) || Object.hasOwn(HARMLESS_VALUES, family)) return true;
  // The keys of devices are numbered.
  return /[a-z]N$/.test(family) || HOST_WORDS.test(`${family} ${value}`) || HOST_VALUES.test(value);
}

interface Device {
  readonly key: string;
  /** A mapping names the same kind of device on other nodes. */
  readonly isMapped: boolean;
}

export interface GuestLines {
  readonly devices: readonly Device[];
  /** The keys of the other lines that may name something of the node, and that nothing checks. */
  readonly unchecked: readonly string[];
}

export function judgeLines({ options, raw, unread }: GuestConf, kind: GuestKind): GuestLines {
  const open = [...options]
    .map(([key, value]) => ({ key, value, family: key.replace(/\d+$/, 'N') }))
    .filter(({ family }) => !HARMLESS[kind].has(family) && !CHECKED[kind].has(family))
    .filter(
      ({ family, value }) =>
        kind !== 'vm' || !Object.hasOwn(HARMLESS_VALUES, family) || !HARMLESS_VALUES[family]?.(value),
    );
  const devices = open.filter(({ family }) => DEVICES[kind].has(family));
  return {
    devices: devices.map(({ family, key, value }) => ({
      key,
      isMapped: family === 'virtiofsN' || /(?:^|,)mapping=/.test(value),
    })),
    unchecked: [
      ...open.flatMap((line) => (!devices.includes(line) && mayNameHost(line.family, line.value) ? line.key : [])),
      ...uncheckedLxcLines(raw),
      ...(unread.length === 0 ? [] : ['a line that cannot be read']),
    ],
  };
}

/** The changes that wait for the guest's next start. */
export const pendingIn = (text: string): GuestConf =>
  readGuest(sectionsOf(text).find(({ name }) => /^pending$/i.test(name))?.body ?? '');

/** The file as the next start reads it: vmconfig_apply_pending in src/PVE/QemuServer.pm. A live migration applies nothing. */
export function atNextStart(text: string): GuestConf {
  const conf = readGuest(text);
  const options = new Map([...conf.options, ...pendingIn(text).options]);
  for (const key of ['delete', ...(options.get('delete') ?? '').split(/[\s,;]+/)])
    options.delete(key.replace(/^!/, ''));
  return { ...conf, options };
}

/** A node must have these, or the guest does not run there. */
export interface Needs {
  readonly volumes: readonly { readonly slot: string; readonly volume: string }[];
  readonly paths: readonly { readonly slot: string; readonly path: string }[];
  readonly bridges: readonly string[];
}

export function needsOf(conf: GuestConf, kind: GuestKind): Needs {
  const options = [...conf.options];
  const named = [
    // Each start generates the cloud-init drive, and creates a pending disk such as "local:8".
    ...namedVolumes(conf, kind).filter(
      ({ slot, volume }) => !slot.startsWith('unused') && !/cloudinit|:[\d.]+$/.test(volume),
    ),
    ...options.flatMap(([slot, value]) => {
      const volumes = slot === 'cicustom' ? [...readProperties(value, 'user').values()] : [];
      return (slot === 'hookscript' ? [value] : volumes).map((volume) => ({ slot, volume }));
    }),
  ];
  return {
    volumes: named.filter(({ volume }) => /^[^/]+:/.test(volume)),
    paths: [
      ...named.flatMap(({ slot, volume }) => (volume.startsWith('/') ? { slot, path: volume } : [])),
      ...options.flatMap(([slot, value]) => devicePaths(slot, value).map((path) => ({ slot, path }))),
      ...pathsOfLxcLines(conf.raw),
    ],
    bridges: options.flatMap(([key, card]) =>
      /^net\d+$/.test(key) ? (readProperties(card, 'model').get('bridge') ?? []) : [],
    ),
  };
}

/** A machine starts without its USB device, and only Proxmox VE knows where a mapping leads. */
function devicePaths(key: string, value: string): string[] {
  if (/^(dev|serial|parallel)\d+$/.test(key)) {
    const path = readProperties(value, 'path').get('path') ?? '';
    return path.startsWith('/') ? [path] : [];
  }
  const addresses = /^hostpci\d+$/.test(key) ? (readProperties(value, 'host').get('host')?.split(';') ?? []) : [];
  return addresses.map((address) => {
    const whole = address.replace(/^(?=\w+:\w+(\.\w)?$)/, '0000:').replace(/(?<=:\w+)$/, '.0');
    return `/sys/bus/pci/devices/${whole.toLowerCase()}`;
  });
}
