/**
 * Reads from ceph.conf where Ceph's daemons listen. The grammar is that of src/common/ConfUtils.cc of Ceph, and the options are those of
 * its "Network Configuration Reference".
 */
import { isIpv6 } from './address.ts';
import { isCidr } from './datacenter.ts';
import { linesOf } from './saved-lines.ts';

export interface HostAndPort {
  /** An address or a name. */
  readonly host: string;
  readonly port: number;
}

export interface CephNetwork {
  /** As CIDRs. */
  readonly networks: readonly string[];
  /** The addresses that single daemons were given. */
  readonly addresses: readonly string[];
}

export interface CephConf {
  readonly monitors: readonly HostAndPort[];
  readonly public: CephNetwork;
  readonly cluster: CephNetwork;
  /** OSDs, managers and metadata servers take the lowest free ports of this range. */
  readonly ports: { readonly port: number; readonly lastPort: number };
}

/** The monitors' ports for the two versions of Ceph's protocol. The kernel's client speaks the older one. */
export const MONITOR_PORTS = { v2: 3300, v1: 6789 } as const;
export const DAEMON_PORTS = { port: 6800, lastPort: 7568 } as const;

export const readPort = (text: string | undefined): number | null =>
  /^[0-9]{1,5}$/.test(text ?? '') && Number(text) > 0 && Number(text) < 65_536 ? Number(text) : null;

/** `nas`, `10.0.0.9:3260`, `fd00::9` or `[fd00::9]:3260`. */
export function splitPort(text: string): { readonly host: string; readonly port: number | null } {
  if (isIpv6(text)) return { host: text, port: null };
  const [, bracketed, plain = text, port] = /^(?:\[([^\]]*)\]|([^:]*))(?::([0-9]+))?$/.exec(text) ?? [];
  return { host: bracketed ?? plain, port: readPort(port) };
}

/** `10.0.0.1, mon2:6789 [v2:10.0.0.3:3300/0,v1:10.0.0.3:6789/0]`. A monitor without a port has both. */
export const readMonitors = (list: string): HostAndPort[] =>
  (
    list.match(/(?:(?:v1|v2|any):)?(?:\[[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]*\](?::[0-9]+)?|[^\s,;[\]/]+)(?:\/[0-9]+)?/gi) ??
    []
  ).flatMap((word) => {
    const [, version, rest = ''] = /^(?:(v1|v2|any):)?([^/]*)/.exec(word) ?? [];
    const { host, port } = splitPort(rest);
    const usual = version === 'v1' || version === 'v2' ? [MONITOR_PORTS[version]] : Object.values(MONITOR_PORTS);
    return (port === null ? usual : [port]).map((one) => ({ host, port: one }));
  });

/** The options of each section. Spaces in a key are underscores, and the last line of a key counts. */
function sectionsOf(text: string): Map<string, Map<string, string>> {
  const sections = new Map<string, Map<string, string>>();
  let name = 'global';
  const lines = linesOf(text).map((line) => line.replace(/(?<!\\)[#;].*/, ''));
  for (const line of lines.join('\n').replaceAll('\\\n', '').split('\n')) {
    name = /^\s*\[([^\]]+)\]\s*$/.exec(line)?.[1]?.trim() ?? name;
    const [, key, value = ''] = /^([^=[]+)=(.*)$/.exec(line) ?? [];
    if (key === undefined) continue;
    const plain = value.trim().replace(/^(["'])(.*)\1$/, '$2');
    const options = sections.get(name) ?? new Map<string, string>();
    sections.set(name, options.set(key.trim().replace(/[\s_-]+/g, '_'), plain.replace(/\\([#;])/g, '$1')));
  }
  return sections;
}

/** Each daemon may have settings of its own, so those of all sections count. */
export function readCephConf(text: string): CephConf {
  const sections = [...sectionsOf(text)];
  const values = (keys: readonly string[], within = /^/): string[] =>
    sections.flatMap(([name, options]) => (within.test(name) ? keys.flatMap((key) => options.get(key) ?? []) : []));
  const networkOf = (side: string): CephNetwork => ({
    networks: [...new Set(values([`${side}_network`]).flatMap((list) => list.split(/[\s,;]+/)))].filter(isCidr),
    addresses: [...new Set(readMonitors(values([`${side}_addr`]).join()).map(({ host }) => host))],
  });
  const ports = (key: string, usual: number): number[] => [
    ...(values([key], /^(?:global|osd)$/).length === 0 ? [usual] : []),
    ...values([key]).map((value) => readPort(value) ?? usual),
  ];
  const listed = readMonitors(values(['mon_host']).join());
  const ofSections = readMonitors(values(['mon_addr', 'public_addr'], /^mon\./).join());
  const port = Math.min(...ports('ms_bind_port_min', DAEMON_PORTS.port));
  return {
    monitors: [...listed, ...ofSections.filter(({ host }) => !listed.some((one) => one.host === host))],
    public: networkOf('public'),
    cluster: networkOf('cluster'),
    ports: { port, lastPort: Math.max(port, ...ports('ms_bind_port_max', DAEMON_PORTS.lastPort)) },
  };
}
