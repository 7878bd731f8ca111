/** The commands that collect the evidence for a repair. They change nothing, and need neither Corosync nor /etc/pve. Pure. */
import { readScript } from '../../../../agent/os/read-script.ts';
import { HIDE_KEY_SED } from '../../../../agent/core/conf/inline-key.ts';
import { formatLookups } from '../../../../agent/core/tool-output/machine-questions.ts';
import { ifExists, NO_FILE, readFile, type Question } from '../../../../agent/core/tool-output/sections.ts';
import { pickQuestions } from '../../../../agent/core/read-host/observation/questions.ts';
import { AGENT_PROGRAM } from '../../../../agent/os/engine-preference.ts';
import { READ_CIB } from '../../../../agent/core/pacemaker/read-cib.ts';
import { ENTER_MOUNT_POINT } from '../../../../agent/core/repair/commands.ts';
import type { ClusterEvidence } from '../../../../agent/core/repair/evidence.ts';
import { DISK_FILE } from '../../../../agent/core/repair/file-causes.ts';
import { COUNTER_QUERY, OPEN_DATABASE_COPY, PVE_DATABASE } from '../../../../agent/core/tool-output/pve-database.ts';
import { NODE_CERTIFICATES } from '../../../../agent/core/repair/qdevice-transfer.ts';
import { quote, quoteAll, withValues } from '../../../../agent/core/shell-word.ts';
import { PROBE_TCP_SHELL } from '../../node-scripts/scripts.ts';

/**
 * While /etc/pve hangs or is not mounted, the files are extracted from a copy of config.db. Type 8 is a regular file (DT_REG).
 * The texts are indented and not encoded, so that a capture can filter them and its sender can read them.
 */
const PVE_STORE_SCRIPT = withValues(
  `[ -e ${PVE_DATABASE} ] || exit ${NO_FILE}\n${OPEN_DATABASE_COPY}\n${readScript('pve-store.sh', import.meta.url)}`,
  { counter_query: COUNTER_QUERY, hide_key_sed: HIDE_KEY_SED },
);

/** Prints the digest of the CA in a certificate database. */
export const formatCaDigest = (database: string): string =>
  `ca=$(certutil -L -d ${database} -n 'QNet CA' -a 2>/dev/null) && echo "ca $(echo "$ca" | sha256sum)"`;

const CERTIFICATES_SCRIPT = `[ -e ${NODE_CERTIFICATES}/cert9.db ] || [ -e ${NODE_CERTIFICATES}/cert8.db ] || exit ${NO_FILE}
command -v certutil >/dev/null || exit 127
${formatCaDigest(NODE_CERTIFICATES)}
! certutil -V -u C -d ${NODE_CERTIFICATES} -n 'Cluster Cert' >/dev/null 2>&1 || echo valid`;

const LOG_SCRIPT = `if [ -d /run/systemd/system ]; then
  journalctl -n 20 --no-pager -q -u corosync -u corosync-qdevice -u ringmaster-pmxcfs
else
  grep -hs -i -e corosync -e qdevice /var/log/syslog /var/log/corosync/corosync.log | tail -n 20
fi`;

/** The app does not watch a simulated host or a lab node without root, so it asks their shells for these facts of the observation. */
export const OF_UNWATCHED = pickQuestions('conf', 'key', 'tree-conf');

/** The questions that a repair needs besides the observation of a host. */
export function listStateQuestions({ dialect, kind }: Pick<ClusterEvidence, 'dialect' | 'kind'>): Question[] {
  const asked: Readonly<Record<string, string | false>> = {
    root: 'printf %s "$RINGMASTER_ROOT"',
    digest: ifExists(DISK_FILE, 'sha256sum < "$file" && stat -L -c %Y "$file"'),
    backup: readFile(`${DISK_FILE}.bak`),
    staged: readFile(`${DISK_FILE}.repair`),
    hosts: 'cat /etc/hosts',
    log: dialect === 'bundled' ? 'tail -n 20 "$RINGMASTER_ROOT/var/log/ringmaster/supervisor.log"' : LOG_SCRIPT,
    // An address on a NIC that is down is no reason to change corosync.conf.
    'all-addresses': kind !== 'agent' && 'ip -o addr show',
    check: dialect === 'corosync3' && 'corosync -t',
    store: kind === 'proxmox' && PVE_STORE_SCRIPT,
    copy: kind === 'agent' && `"$RINGMASTER_ROOT"${AGENT_PROGRAM} pmxcfs describe --json`,
    'mount-point':
      kind === 'proxmox' && `${ENTER_MOUNT_POINT} && find . -mindepth 1 -maxdepth 1 -printf '%f\\n' | head -n 5`,
    'whole-cib': kind === 'pacemaker' && READ_CIB,
    certificates: kind !== 'agent' && CERTIFICATES_SCRIPT,
    paused: kind !== 'agent' && "ps -eo state=,unit= 2>/dev/null | sed -n 's/^T *//p'",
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
  { name: 'key-file', command: ifExists(keyFile, `stat -L -c '%s %Y' "$file" && sha256sum < "$file"`) },
  { name: 'names', command: formatLookups(names) },
  {
    // A refused connection also comes from a running host.
    name: 'responding',
    command: `${PROBE}
for address in ${quoteAll(silentAddresses)}; do
  { { ping -c 1 -W 2 "$address" >/dev/null 2>&1 || probe_tcp "$address" 22 2>/dev/null | grep -qE '^(open|refused)$'; } && echo "$address"; } &
done; wait`,
  },
  ...(qnetd === null ? [] : [{ name: 'qnetd', command: `${PROBE}\nprobe_tcp ${quote(qnetd.host)} ${qnetd.port}` }]),
];
