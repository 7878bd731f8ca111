/** Reads the settings in a container's file that lxc carries out here. tables/container-table.ts lists them all. Pure. */
import type { Result } from '../../result.ts';
import type { GuestConf } from './guest-conf.ts';
import { withGuestSettings, type GuestSettings } from './guest-settings.ts';
import { idMapOf, type IdMap } from './id-map.ts';
import { wordsOf } from './tables/checks.ts';
import { CONTAINER_TABLE } from './tables/container-table.ts';
import { Reading } from './tables/table.ts';

export interface MountPoint {
  /** rootfs, mp0 */
  readonly slot: string;
  /** A volume, or a folder of the node. */
  readonly volume: string;
  /** The path at which the container mounts it. */
  readonly at: string;
  readonly size: string | null;
  readonly isReadOnly: boolean;
  /** Options of mount(8): noexec, nosuid. */
  readonly options: readonly string[];
  readonly backup: boolean;
}

export interface ContainerNetwork {
  readonly slot: string;
  readonly index: number;
  /** Its name in the container: eth0. */
  readonly name: string;
  readonly bridge: string | null;
  readonly mac: string | null;
  readonly vlan: number | null;
  readonly mtu: number | null;
  readonly isDown: boolean;
  readonly hasFirewall: boolean;
  /** An address with its prefix; "dhcp", "auto" and "manual" are left to the container. */
  readonly ip: string | null;
  readonly gateway: string | null;
  readonly ip6: string | null;
  readonly gateway6: string | null;
}

export interface ContainerSettings extends GuestSettings {
  readonly name: string | null;
  /** Mebibytes. */
  readonly memory: number;
  readonly swap: number;
  /** Null for all of the node's. */
  readonly cores: number | null;
  readonly root: MountPoint;
  /** One that lies within another comes after it. */
  readonly mounts: readonly MountPoint[];
  readonly networks: readonly ContainerNetwork[];
  readonly arch: string;
  readonly osType: string | null;
  readonly idMap: IdMap;
  readonly allowsNesting: boolean;
  readonly hasWritableSys: boolean;
  /** The file names a profile of AppArmor, which replaces the generated one. */
  readonly hasOwnProfile: boolean;
  /** Null for lxc's number. */
  readonly terminals: number | null;
  readonly nameserver: string | null;
  readonly searchDomain: string | null;
  /** For lxc as they are, without `lxc.idmap`. */
  readonly raw: GuestConf['raw'];
}

/** Fails with a sentence that names the option. */
export function containerSettings(conf: GuestConf): Result<ContainerSettings, string> {
  const reading = new Reading(CONTAINER_TABLE, conf.options);
  if (!conf.options.has('rootfs')) reading.fault('it has no rootfs');
  const idMap = idMapOf(conf);
  if (!idMap.ok) reading.fault(idMap.error);
  // idMapOf has read it. Here it is checked.
  reading.isOn('unprivileged');
  const networks = reading.numbered('net').map(({ index, slot }) => networkOf(slot, index, reading.parts(slot)));
  const twice = networks.find(({ name }, index) => networks.findIndex((other) => other.name === name) !== index);
  if (twice !== undefined) reading.fault(`${twice.slot}: another interface is already named ${twice.name}`);
  const mounts = reading.numbered('mp').map(({ slot }) => pointOf(slot, reading.parts(slot)));
  const own = {
    networks,
    name: reading.text('hostname'),
    memory: reading.number('memory') ?? 512,
    swap: reading.number('swap') ?? 512,
    cores: reading.number('cores') || null,
    root: pointOf('rootfs', reading.parts('rootfs')),
    mounts: mounts.sort((a, b) => a.at.split('/').length - b.at.split('/').length),
    arch: reading.text('arch') ?? 'amd64',
    osType: reading.text('ostype'),
    idMap: idMap.ok ? idMap.value : [],
    ...featuresOf(reading, conf),
    terminals: reading.number('tty'),
    nameserver: reading.text('nameserver'),
    searchDomain: reading.text('searchdomain'),
    raw: conf.raw.filter(([key]) => key !== 'lxc.idmap'),
  };
  return withGuestSettings(own, reading, conf);
}

/** Null when `features` is missing or right. */
export function whyNoFeatures({ options }: Pick<GuestConf, 'options'>): string | null {
  const part = new Reading(CONTAINER_TABLE, options).parts('features');
  for (const key of Object.keys(CONTAINER_TABLE['features']?.parts ?? {})) part.text(key);
  return part.faults[0] ?? null;
}

/** Earlier releases stored any text as `features`. A container with a wrong one still starts, and gets no rights from it. */
function featuresOf(
  reading: Reading,
  conf: GuestConf,
): Pick<ContainerSettings, 'allowsNesting' | 'hasOwnProfile' | 'hasWritableSys'> {
  const hasOwnProfile = conf.raw.some(([key]) => key === 'lxc.apparmor.profile');
  if (whyNoFeatures(conf) !== null) return { allowsNesting: false, hasWritableSys: false, hasOwnProfile };
  const part = reading.parts('features');
  const asksNesting = part.isOn('nesting');
  if (asksNesting && hasOwnProfile) part.drop('nesting');
  return { allowsNesting: asksNesting && !hasOwnProfile, hasWritableSys: part.isOn('force_rw_sys'), hasOwnProfile };
}

function pointOf(slot: string, part: Reading): MountPoint {
  const isRoot = slot === 'rootfs';
  const volume = part.text('volume');
  const names = isRoot ? [] : (part.text('mp') ?? '').split('/').filter((name) => name !== '' && name !== '.');
  if (volume === null && part.faults.length === 0) part.fault('no volume is specified');
  if (!isRoot && (part.text('mp')?.startsWith('/') !== true || names.length === 0 || names.includes('..')))
    part.fault('mp=/PATH is required');
  return {
    slot,
    volume: volume ?? '',
    at: `/${names.join('/')}`,
    size: part.text('size'),
    isReadOnly: part.isOn('ro'),
    options: wordsOf(part.text('mountoptions') ?? ''),
    backup: isRoot || part.isOn('backup'),
  };
}

function networkOf(slot: string, index: number, part: Reading): ContainerNetwork {
  const ip = part.text('ip');
  const ip6 = part.text('ip6');
  const bridge = part.text('bridge');
  return {
    slot,
    index,
    bridge,
    ip,
    ip6,
    name: part.text('name') ?? `eth${index}`,
    mac: part.text('hwaddr'),
    vlan: bridge === null ? null : part.number('tag'),
    mtu: part.number('mtu'),
    isDown: part.isOn('link_down'),
    hasFirewall: part.isOn('firewall'),
    // A gateway without a fixed address has no effect.
    gateway: ip?.includes('/') === true ? part.text('gw') : null,
    gateway6: ip6?.includes('/') === true ? part.text('gw6') : null,
  };
}
