/** Asks a machine for its addresses of names, its UDP sockets and the origin of its own addresses, with tools that need no agent. */
import { quote } from '../../shell-word.ts';
import type { Machine, TakenPort } from './machine.ts';

/** The sockets of Corosync and of our agent are left out: they give way to the new file. */
const SOCKETS = `ss -H -uanp 2>/dev/null | while read -r line; do
  pid=\${line##*pid=}
  case $(tr '\\0' ' ' 2>/dev/null < "/proc/\${pid%%,*}/cmdline") in
    'corosync '* | */'corosync '* | */var/lib/ringmaster/*) ;;
    *) printf 'udp %s\\n' "$line" ;;
  esac
done`;

/** The files of ifupdown, systemd-networkd, netplan, NetworkManager and others. Proxmox VE boots with interfaces.new when there is one. */
const ORIGINS = `main=/etc/network/interfaces; [ ! -e $main.new ] || main=$main.new
filed=$(grep -Rhsv '^[[:space:]]*#' $main /etc/network/interfaces.d /etc/network/if-up.d /etc/systemd/network /run/systemd/network \\
  /etc/netplan /etc/NetworkManager/system-connections /etc/sysconfig/network-scripts /etc/sysconfig/network /etc/dhcpcd.conf \\
  /etc/wireguard /etc/frr/frr.conf /etc/rc.local </dev/null)
ip -o -4 address show scope global 2>/dev/null | while read -r _ _ _ cidr rest; do
  case $rest in
    *' dynamic '*) origin=lease ;;
    *) printf '%s\\n' "$filed" | grep -qwF "\${cidr%/*}" && origin='file' || origin=none ;;
  esac
  echo "origin \${cidr%/*} $origin"
done`;

/** A resolver that does not answer takes seconds for each name, so all are asked at once, and only so many. */
const MAX_NAMES = 128;
const RESOLVE_S = 4;
export const isHostName = (name: string): boolean => /^\w[\w.-]{0,252}$/.test(name);

/** POSIX shell that changes nothing. getent(1) ends with 2 for a name that does not exist; any other failure tells nothing. */
// shellcheck allow SC2046: The splitting puts all addresses on one line.
export const machineScript = (names: readonly string[]): string => `PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
resolve() {
  found=$(timeout ${RESOLVE_S} getent ahosts "$1" 2>/dev/null)
  case $? in 0 | 2) echo name "$1" $(printf '%s\\n' "$found" | cut -d ' ' -f 1 | uniq) ;; esac
  timeout ${RESOLVE_S} getent -s files ahosts "$1" >/dev/null 2>&1
  [ $? != 2 ] || [ -z "$found" ] || echo dns "$1"
}
${names
  .filter(isHostName)
  .slice(0, MAX_NAMES)
  .map((name) => `resolve ${quote(name)} &`)
  .join('\n')}
${SOCKETS}
${ORIGINS}
wait`;

export function readMachine(output: string): Pick<Machine, 'resolved' | 'ports' | 'onlyInDns' | 'transient'> {
  const lines = output.split('\n');
  const resolved = lines.flatMap((line) => {
    const [kind, name, ...addresses] = line.trim().split(' ');
    return kind === 'name' && name !== undefined ? [{ name, addresses: [...new Set(addresses)] }] : [];
  });
  const after = (kind: string): string[][] =>
    lines.flatMap((line) => (line.startsWith(`${kind} `) ? [line.trim().split(' ').slice(1)] : []));
  const origins = after('origin').map(([address = '', origin]) => ({ address, origin }));
  // When no address has a known origin, something else configures this machine.
  const isUnderstood = origins.some(({ origin }) => origin !== 'none');
  const transient = origins.flatMap(({ address, origin }) =>
    origin === 'file' || !isUnderstood ? [] : [{ address, isLeased: origin === 'lease' }],
  );
  const onlyInDns = after('dns').flat();
  return {
    resolved,
    ports: lines.flatMap(readSocket),
    ...(onlyInDns.length > 0 && { onlyInDns }),
    ...(transient.length > 0 && { transient }),
  };
}

/** A line of ss(8): state, two queues, the local address, the peer, and the programs. */
function readSocket(line: string): TakenPort[] {
  const [, local, port] = /^udp \S+\s+\d+\s+\d+\s+(\S+):(\d+)\s/.exec(line) ?? [];
  if (local === undefined) return [];
  const address = local.replace(/%.*$/, '').replace(/^\[(::ffff:(?=\d+\.))?|\]$/g, '');
  return [{ address, port: Number(port), program: /users:\(\("([^"]+)"/.exec(line)?.[1] ?? null }];
}
