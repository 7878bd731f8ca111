/** Finds the address and the port at which a fence agent reaches its device. */
import { readPort } from '../../conf/ceph.ts';
import { datacenterValue } from '../../conf/datacenter.ts';
import { linesOf } from '../../conf/saved-lines.ts';
import { lookupTable } from '../../lookup-table.ts';

export interface FenceDevice {
  readonly id: string;
  /** `fence_ipmilan` */
  readonly agent: string;
  /** The nodes that it resets; empty where it does not name them. */
  readonly targets: readonly string[];
  readonly options: ReadonlyMap<string, string>;
}

/** The defaults of `ipport` in the metadata of fence-agents (tests/data/metadata in its source). */
const FIXED_PORTS: readonly (readonly [agents: RegExp, protocol: 'tcp' | 'udp', port: number])[] = [
  [/^(?:ipmilan(?:plus)?|ilo[345]|imm|idrac)$/, 'udp', 623],
  [/^(?:\w+_snmp|cisco_mds|emerson|ibmblade|ifmib|intelmodular|ipdu|lindypdu)$/, 'udp', 161],
  [/^amt_ws$/, 'tcp', 16_992],
  [/^ibmz$/, 'tcp', 6794],
  [/^netio$/, 'tcp', 1234],
  [/^ovm$/, 'tcp', 7002],
  [/^powerman$/, 'tcp', 10_101],
  [/^pve$/, 'tcp', 8006],
  [/^raritan(?:_px3)?$/, 'tcp', 23],
  [/^rsb$/, 'tcp', 3172],
  [/^zvmip$/, 'tcp', 44_444],
];

/** The ports of these agents follow their options `ssh` and `ssl` (_set_default_values in lib/fencing.py.py). */
const USUAL_PORTS: readonly (readonly [agents: RegExp, port: number])[] = [
  [/^(?:alom|eaton_ssh|ilo_moonshot|ldom|lpar|vbox|virsh|vmware)$/, 22],
  [/^(?:docker|ilo2?|redfish)$/, 443],
  [/^(?:cisco_ucs|eps|epsr2|nutanix_ahv|rhevm|shelly_gen2|skalar|vmware_(?:rest|soap|vcloud))$/, 80],
  [/^(?:apc|bladecenter|brocade|cdu|drac5?|hds_cb|hpblade|ilo_mp|ilo\d?_ssh|rsa|sanbox2|wti)$/, 23],
];

interface FenceServer {
  readonly host: string;
  readonly protocol: 'tcp' | 'udp';
  /** Null for an agent that is not known here. */
  readonly port: number | null;
}

/** Empty for a device without an address, such as a shared disk. */
export function fenceServers({ agent, options }: FenceDevice): FenceServer[] {
  const name = agent.replace(/^fence_/, '');
  const option = (...keys: string[]): string | undefined => keys.map((key) => options.get(key)).find(Boolean);
  const isOn = (keys: RegExp): boolean =>
    [...options].some(([key, value]) => keys.test(key) && /^(?:1|yes|on|true)$/i.test(value));
  const [, protocol = 'tcp', fixed] = FIXED_PORTS.find(([agents]) => agents.test(name)) ?? [];
  const chosen = isOn(/^(?:ssh|secure)$/) ? 22 : isOn(/^ssl(?:_secure|_insecure)?$/) ? 443 : undefined;
  const port =
    readPort(option('ipport', 'udpport')) ?? fixed ?? chosen ?? USUAL_PORTS.find(([all]) => all.test(name))?.[1];
  // With port_as_ip the plug is the address, and Pacemaker takes the plugs from pcmk_host_map.
  const plugs = [...(option('pcmk_host_map') ?? '').matchAll(/[:=]([^;\s]+)/g)].map(([, plug]) => plug);
  const hosts = isOn(/^port_as_ip$/) ? [option('plug', 'port'), ...plugs] : [option('ip', 'ipaddr')];
  return hosts.flatMap((host) =>
    host === undefined ? [] : [{ host: host.replace(/^\[(.*)\]$/, '$1'), protocol, port: port ?? null }],
  );
}

export const FENCE_FILE = 'ha/fence.cfg';

/** Proxmox VE passes the options on the agent's command line, where they have short names too. */
const SHORT_OPTIONS: Readonly<Record<string, string>> = lookupTable({ a: 'ip', u: 'ipport', x: 'ssh', z: 'ssl' });

/** Reads `device NAME AGENT OPTIONS` and `connect NAME node=NODE OPTIONS` (PVE/HA/FenceConfig.pm). `fencing:` switches them on. */
export function proxmoxFenceDevices(text: string, datacenter: string): FenceDevice[] {
  if (!/^(?:hardware|both)$/.test(datacenterValue(datacenter, 'fencing') ?? '')) return [];
  const lines = linesOf(text).flatMap((line) => {
    const [, command, id = '', part = '1', subject = '', rest = ''] =
      /^\s*(device|connect)\s+(\w+)(?::(\d+))?\S*\s+(\S+)\s+(.+)$/.exec(line) ?? [];
    const options = (rest.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word): [string, string] => {
      const [key = '', value = '1'] = word.replace(/["']/g, '').split('=');
      return [SHORT_OPTIONS[key] ?? key.replaceAll('-', '_'), value];
    });
    return command === undefined ? [] : [{ command, id, part, subject, options }];
  });
  return lines.flatMap(({ command, id, options, part, subject }) => {
    const device = lines.find((one) => one.command === 'device' && one.id === id && one.part === part);
    if (command !== 'connect' || device === undefined) return [];
    const targets = [subject.replace(/^node=/, '')];
    return [{ id, agent: device.subject, targets, options: new Map([...device.options, ...options]) }];
  });
}
