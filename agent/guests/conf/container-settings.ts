/** Reads the settings in a container's file (pct.conf(5)) that lxc can carry out here. */
import { err, ok, type Result } from '../../result.ts';
import type { GuestConf } from './guest-conf.ts';
import { isOn, readProperties } from './properties.ts';
import { readStartup, type Startup } from './startup.ts';

export interface MountPoint {
  /** rootfs, mp0 */
  readonly slot: string;
  /** A volume, or a folder of the node. */
  readonly volume: string;
  /** The path at which the container mounts it. */
  readonly at: string;
  readonly size: string | null;
  readonly isReadOnly: boolean;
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
  /** An address with its prefix; "dhcp", "auto" and "manual" are left to the container. */
  readonly ip: string | null;
  readonly gateway: string | null;
  readonly ip6: string | null;
  readonly gateway6: string | null;
}

export interface ContainerSettings {
  readonly name: string | null;
  /** Mebibytes. */
  readonly memory: number;
  readonly swap: number;
  /** Null for all of the node's. */
  readonly cores: number | null;
  readonly root: MountPoint;
  readonly mounts: readonly MountPoint[];
  readonly networks: readonly ContainerNetwork[];
  readonly arch: string;
  /** debian, alpine, unmanaged and so on; null when the file does not say it. */
  readonly osType: string | null;
  /** The container's root is an unprivileged user of the node. */
  readonly isUnprivileged: boolean;
  readonly onBoot: boolean;
  readonly startup: Startup;
  readonly isTemplate: boolean;
  readonly isProtected: boolean;
  readonly lock: string | null;
  readonly nameserver: string | null;
  readonly searchDomain: string | null;
  readonly raw: GuestConf['raw'];
  readonly ignored: readonly string[];
}

const KNOWN =
  /^(?:hostname|memory|swap|cores|rootfs|(?:mp|net|unused)[0-9]+|arch|unprivileged|onboot|startup|template|protection|lock|nameserver|searchdomain|ostype|tags|description|digest|parent|tty|console|cmode)$/;

/** Rejects with a sentence that names the option. */
export function containerSettings({ options, raw }: GuestConf): Result<ContainerSettings, string> {
  const whole = (key: string, otherwise: number): number => {
    const text = options.get(key);
    return text === undefined ? otherwise : /^[0-9]+$/.test(text) ? Number(text) : Number.NaN;
  };
  const [memory, swap, cores] = [whole('memory', 512), whole('swap', 512), whole('cores', 0)];
  if (!(memory >= 16)) return err(`memory: "${options.get('memory') ?? ''}" is not a number of MiB from 16 on`);
  if (Number.isNaN(swap)) return err(`swap: "${options.get('swap') ?? ''}" is not a number of MiB`);
  if (Number.isNaN(cores)) return err(`cores: "${options.get('cores') ?? ''}" is not a number`);
  const startup = readStartup(options.get('startup'));
  if (!startup.ok) return startup;
  const points = [...options]
    .filter(([key]) => /^(?:rootfs|mp[0-9]+)$/.test(key))
    .map(([key, value]) => pointOf(key, value));
  const bad = points.find((one) => !one.ok);
  if (bad !== undefined && !bad.ok) return bad;
  const mounts = points.flatMap((one) => (one.ok ? one.value : []));
  const root = mounts.find(({ slot }) => slot === 'rootfs');
  if (root === undefined) return err('it has no rootfs');
  const networks: ContainerNetwork[] = [];
  for (const [slot, value] of options) {
    const [, digits] = /^net([0-9]+)$/.exec(slot) ?? [];
    if (digits === undefined) continue;
    const one = networkOf(slot, Number(digits), value);
    if (!one.ok) return err(`${slot}: ${one.error}`);
    networks.push(one.value);
  }
  return ok({
    ...{ memory, swap, root, raw, startup: startup.value, networks: networks.sort((a, b) => a.index - b.index) },
    name: options.get('hostname') ?? null,
    cores: cores === 0 ? null : cores,
    mounts: mounts.filter((one) => one !== root),
    arch: options.get('arch') ?? 'amd64',
    osType: options.get('ostype') ?? null,
    isUnprivileged: isOn(options.get('unprivileged')),
    onBoot: isOn(options.get('onboot')),
    isTemplate: isOn(options.get('template')),
    isProtected: isOn(options.get('protection')),
    lock: options.get('lock') ?? null,
    nameserver: options.get('nameserver') ?? null,
    searchDomain: options.get('searchdomain') ?? null,
    ignored: [...options.keys()].filter((key) => !KNOWN.test(key)),
  });
}

function pointOf(slot: string, value: string): Result<MountPoint, string> {
  const part = readProperties(value, 'volume');
  const volume = part.get('volume');
  const at = slot === 'rootfs' ? '/' : part.get('mp');
  if (volume === undefined) return err(`${slot}: it names no volume`);
  if (at?.startsWith('/') !== true || at.split('/').includes('..')) return err(`${slot}: it needs mp=/PATH`);
  return ok({
    ...{ slot, volume, at, size: part.get('size') ?? null, isReadOnly: isOn(part.get('ro')) },
    backup: slot === 'rootfs' || isOn(part.get('backup')),
  });
}

function networkOf(slot: string, index: number, value: string): Result<ContainerNetwork, string> {
  const part = readProperties(value, 'name');
  const name = part.get('name') ?? `eth${index}`;
  const mac = part.get('hwaddr') ?? null;
  const tag = part.get('tag');
  if (!/^[A-Za-z0-9_.-]{1,15}$/.test(name)) return err(`"${name}" cannot be the name of an interface`);
  if (mac !== null && !/^[0-9a-f]{2}(?::[0-9a-f]{2}){5}$/i.test(mac)) return err(`"${mac}" is not a MAC address`);
  if (tag !== undefined && !(Number(tag) >= 1 && Number(tag) <= 4094))
    return err(`tag "${tag}" is not a number from 1 to 4094`);
  return ok({
    ...{ slot, index, name, mac, vlan: tag === undefined ? null : Number(tag), bridge: part.get('bridge') ?? null },
    ...{ ip: part.get('ip') ?? null, gateway: part.get('gw') ?? null },
    ...{ ip6: part.get('ip6') ?? null, gateway6: part.get('gw6') ?? null },
  });
}
