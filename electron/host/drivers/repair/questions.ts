/** The commands that collect the evidence for a repair. They change nothing, and need neither Corosync nor /etc/pve. Pure. */
import { WATCHDOG_SHELL } from '../../../../agent/health/readers/proxmox-ha.ts';
import { READ_STATS } from '../../../../agent/health/readers/read-cmap.ts';
import type { Question } from '../../../../agent/health/readers/sections.ts';
import { CIB_FILE, PVE_DATABASE, UNITS } from '../../../../agent/repair/commands.ts';
import type { ClusterEvidence } from '../../../../agent/repair/evidence.ts';
import { DISK_FILE, SHARED_FILE } from '../../../../agent/repair/file-causes.ts';
import { quote, quoteAll } from '../../../../agent/shell-word.ts';
import { PROBE_TCP_SHELL } from '../../node-scripts/scripts.ts';

/** The exit code of a question whose file does not exist. */
export const NO_FILE = 44;

const ifExists = (path: string, command: string): string =>
  `file="$RINGMASTER_ROOT"${quote(path)}; [ -e "$file" ] || exit ${NO_FILE}; ${command}`;

const readFile = (path: string): string => ifExists(path, 'cat "$file"');

/**
 * Prints a line for each unit: its name, whether it runs, whether it is installed, and its state at boot. Another plan may be running
 * `corosync -t` at the same moment.
 */
export const SERVICES_SCRIPT = `[ ! -d /run/systemd/system ] || echo systemd
for unit in ${Object.values(UNITS).join(' ')} corosync-qnetd dlm; do
  case $unit in pacemaker) process=pacemakerd ;; pve-cluster) process=pmxcfs ;; dlm) process=dlm_controld ;; *) process=$unit ;; esac
  running=no installed=no boot=
  for pid in $(pidof "$process"); do
    tr '\\0' ' ' 2>/dev/null < "/proc/$pid/cmdline" | grep -qv 'corosync -t' && running=yes
  done
  [ ! -e "/etc/init.d/$unit" ] || installed=yes
  if [ -d /run/systemd/system ]; then
    boot=$(systemctl show -p UnitFileState "$unit.service" | sed 's/^.*=//')
    [ -z "$boot" ] || installed=yes
  fi
  echo "$unit $running $installed $boot"
done`;

/**
 * pmxcfs holds no lock on config.db, so only a copy is opened. While /etc/pve is not mounted, the files are extracted from that copy.
 * Type 8 is a regular file (DT_REG).
 */
const PVE_STORE_SCRIPT = `[ -e ${PVE_DATABASE} ] || exit ${NO_FILE}
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
trap 'exit 124' TERM
cd "$work" && cat ${PVE_DATABASE} > db || exit 1
[ ! -e ${PVE_DATABASE}-wal ] || cat ${PVE_DATABASE}-wal > db-wal
sqlite3 db "SELECT 'counter ' || version FROM tree WHERE inode = 0" || exit 1
if [ -e /etc/pve/.members ] && pidof pmxcfs >/dev/null; then
  ! pgrep -f '^[^ ]*pmxcfs .*(-[a-z]*l|--local)' >/dev/null || echo local-mode
  [ -e /etc/pve/corosync.conf ] || grep -q '"cluster"' /etc/pve/.members || echo local-mode
else
  sqlite3 db "WITH RECURSIVE paths(inode, path) AS (SELECT 0, 'files' UNION ALL
    SELECT tree.inode, path || '/' || name FROM tree JOIN paths ON parent = paths.inode WHERE tree.inode != 0)
    SELECT writefile(path, coalesce(data, ''), 33152, mtime) FROM tree JOIN paths USING (inode) WHERE type = 8 AND inode != 0" >/dev/null 2>&1
fi
${WATCHDOG_SHELL}
cd files 2>/dev/null || cd /etc/pve || exit 1
find . -type f ! -path './.*' -printf 'time %T@ %p\\n' -exec sha256sum {} + 2>/dev/null
for file in corosync.conf ha/resources.cfg ha/manager_status; do
  [ ! -e "$file" ] || echo "text $file $(base64 -w 0 < "$file")"
done`;

const CIB_SCRIPT = `pidof pacemakerd >/dev/null && timeout 10 cibadmin --query 2>/dev/null && exit 0
${readFile(CIB_FILE)}`;

const LOG_SCRIPT = `if [ -d /run/systemd/system ]; then
  journalctl -n 20 --no-pager -q -u corosync -u corosync-qdevice -u ringmaster-pmxcfs
else
  grep -hs -i -e corosync -e qdevice /var/log/syslog /var/log/corosync/corosync.log | tail -n 20
fi`;

/** The report of our agent has the membership, the services and the addresses. */
export function listStateQuestions({ dialect, kind }: Pick<ClusterEvidence, 'dialect' | 'kind'>): Question[] {
  const asked: Readonly<Record<string, string | false>> = {
    root: 'printf %s "$RINGMASTER_ROOT"',
    hostname: 'uname -n',
    conf: readFile(DISK_FILE),
    digest: ifExists(DISK_FILE, 'sha256sum < "$file"'),
    backup: readFile(`${DISK_FILE}.bak`),
    hosts: 'cat /etc/hosts',
    log: dialect === 'bundled' ? 'tail -n 20 "$RINGMASTER_ROOT/var/log/ringmaster/supervisor.log"' : LOG_SCRIPT,
    shared: kind === 'agent' && readFile(SHARED_FILE),
    services: kind !== 'agent' && SERVICES_SCRIPT,
    package: kind !== 'agent' && 'dpkg-query -W corosync',
    addresses: kind !== 'agent' && 'ip -o addr show',
    quorum: kind !== 'agent' && 'corosync-quorumtool -s -i',
    stats: kind !== 'agent' && READ_STATS,
    cmap: dialect !== 'bundled' && 'corosync-cmapctl',
    started: dialect !== 'bundled' && 'date +%s; ps -o etimes= -C corosync',
    check: dialect === 'corosync3' && 'corosync -t',
    pacemaker: kind === 'agent' && 'pidof pacemakerd',
    'ha-enabled':
      kind === 'agent' &&
      dialect !== 'bundled' &&
      `[ -d /run/systemd/system ] && systemctl is-enabled pacemaker && grep -q '<primitive ' ${CIB_FILE}`,
    store: kind === 'proxmox' && PVE_STORE_SCRIPT,
    cib: kind === 'pacemaker' && CIB_SCRIPT,
    monitor: kind === 'pacemaker' && 'pidof pacemakerd >/dev/null && timeout 10 crm_mon -1 --output-as=xml',
  };
  return Object.entries(asked).flatMap(([name, command]) => (command === false ? [] : { name, command }));
}

export interface Lookups {
  readonly keyFile: string;
  readonly names: readonly string[];
  /** The addresses of the nodes that the app cannot log in to. */
  readonly silentAddresses: readonly string[];
  readonly qnetd: { readonly host: string; readonly port: number } | null;
}

/** Every plan waits for the nodes that are off, so the probe gets only 3 s. */
const PROBE = `limited() { shift; timeout 3 "$@"; }\n${PROBE_TCP_SHELL}`;

/** These depend on what the files of all nodes say. */
export const listLookupQuestions = ({ keyFile, names, qnetd, silentAddresses }: Lookups): Question[] => [
  { name: 'key', command: ifExists(keyFile, `stat -L -c '%s %Y' "$file" && sha256sum < "$file"`) },
  {
    name: 'names',
    command: `for name in ${quoteAll(names)}; do
  echo "$name $(timeout 5 getent ahosts "$name" | head -n 1)" &
done; wait`,
  },
  {
    // A refused connection also comes from a running host.
    name: 'responding',
    command: `${PROBE}
for address in ${quoteAll(silentAddresses)}; do
  { { ping -c 1 -W 2 "$address" >/dev/null 2>&1 || probe_tcp "$address" 22 2>/dev/null | grep -qE '^(open|refused)$'; } && echo "$address"; } &
done; wait`,
  },
  ...(qnetd === null
    ? []
    : [{ name: 'qnetd', command: `${PROBE}\nprobe_tcp ${quote(qnetd.host)} ${qnetd.port} | grep -qx open` }]),
];
