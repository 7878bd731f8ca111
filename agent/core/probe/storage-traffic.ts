/** Finds storage traffic in the kernel's list of TCP connections. NFS, iSCSI and Ceph of the kernel are in it too. Pure. */

/** The range of Ceph's OSDs (ms_bind_port_min and _max). Other programs have ports there too. */
const isOsdPort = (port: number): boolean => port >= 6800 && port <= 7568;
const isMonitorPort = (port: number): boolean => port === 3300 || port === 6789;

/** TCP ports of storage servers. */
const STORAGE: readonly { readonly name: string; readonly isPort: (port: number) => boolean }[] = [
  { name: 'NFS', isPort: (port) => port === 2049 },
  { name: 'iSCSI', isPort: (port) => port === 3260 },
  { name: 'Ceph', isPort: isMonitorPort },
  { name: 'SMB', isPort: (port) => port === 445 },
  { name: 'NVMe over TCP', isPort: (port) => port === 4420 },
];
const ESTABLISHED = '01';

/**
 * `connections`: the text of /proc/net/tcp and /proc/net/tcp6. `own`: addresses of one interface. Returns `NFS with 10.0.0.5`
 * for each other machine, whichever side is the server.
 */
export function storageTraffic(connections: string, own: ReadonlySet<string>): string[] {
  const open = connections.split('\n').flatMap((line) => {
    const [, local = '', remote = '', state] = line.trim().split(/\s+/);
    return state === ESTABLISHED ? { here: endOf(local), there: endOf(remote) } : [];
  });
  // The ports of OSDs count as Ceph only if this host is connected to a Ceph monitor, as every daemon and client of Ceph is.
  const hasCeph = open.some(({ here, there }) => isMonitorPort(here.port) || isMonitorPort(there.port));
  const storages = hasCeph ? [...STORAGE, { name: 'Ceph', isPort: isOsdPort }] : STORAGE;
  const found = new Set<string>();
  for (const { here, there } of open) {
    if (!own.has(here.address) || own.has(there.address)) continue;
    const storage = storages.find(({ isPort }) => isPort(there.port) || isPort(here.port));
    if (storage !== undefined) found.add(`${storage.name} with ${there.address}`);
  }
  return [...found];
}

/** `0500000A:0801` is 10.0.0.5, port 2049: words of 32 bits in the byte order of the machine, which is little-endian. */
function endOf(text: string): { readonly address: string; readonly port: number } {
  const [hex = '', port = ''] = text.split(':');
  const bytes = (hex.match(/.{8}/g) ?? []).flatMap((word) => (word.match(/../g) ?? []).reverse());
  return { address: addressOf(bytes), port: Number.parseInt(port, 16) };
}

function addressOf(bytes: readonly string[]): string {
  const dotted = (part: readonly string[]): string => part.map((byte) => Number.parseInt(byte, 16)).join('.');
  if (bytes.length === 4) return dotted(bytes);
  // An IPv4 connection of a socket for both families (RFC 4291, section 2.5.5.2).
  if (bytes.slice(0, 12).join('') === '00000000000000000000ffff'.toUpperCase()) return dotted(bytes.slice(12));
  const groups = Array.from({ length: 8 }, (_, at) => Number.parseInt(bytes.slice(at * 2, at * 2 + 2).join(''), 16));
  return new URL(`http://[${groups.map((group) => group.toString(16)).join(':')}]`).hostname.slice(1, -1);
}
