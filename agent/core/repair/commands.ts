/**
 * The shell command of each repair action. Every command can run twice. Those for our agent use only what the demo's simulated shell
 * has, which rules out `set -e`, here-documents and `cp -p`.
 */
import { configVersionOf } from '../conf/index.ts';
import { evidenceTimeouts } from '../health/baseline/timeouts.ts';
import { hasSystemd } from '../health/observation/host-state.ts';
import { quote, quoteAll } from '../shell-word.ts';
import { findKeyFile, hasHiddenKey } from './authkey.ts';
import { splitAtHiddenKey, UNLISTED_NOTE } from './conf-files.ts';
import type { RepairHost, ServiceName } from './evidence.ts';
import { DISK_FILE, SHARED_FILE } from './file-causes.ts';
import { isRunning, UNITS } from './host.ts';
import { listNodes, withoutNodes } from './roster.ts';
import { formatPrefer } from './merge-copies.ts';
import type { RepairAction } from './plan-types.ts';
import { COPY_DATABASE, PVE_DATABASE } from '../tool-output/pve-database.ts';
import type { CommandContext } from './command-context.ts';
import { formatRejoin } from './split-brain/hold-commands.ts';
import { withGuard } from './undo.ts';

export const CIB_FILE = '/var/lib/pacemaker/cib/cib.xml';
const AGENT_DATABASE = '/var/lib/ringmaster/tree/config.db';

/** Pacemaker elects a DC after dc-deadtime, 20 s by default. */
const WAIT_S = 90;

// shellcheck allow unquoted unit: It is one of our own names.
export function controlUnit(verb: 'start' | 'stop', unit: string, usesSystemd: boolean): string {
  if (!usesSystemd)
    return `service ${unit} ${verb} </dev/null >/dev/null 2>&1 || { echo '${unit} did not ${verb}.'; exit 1; }`;
  if (verb === 'stop') return `systemctl stop ${unit}`;
  return `systemctl reset-failed ${unit} 2>/dev/null
systemctl start ${unit} || { journalctl -n 10 -o cat --no-pager -u ${unit}; exit 1; }`;
}

/** pmxcfs in local mode was started by hand, so it is not part of its unit. */
export const STOP_PMXCFS_PROCESS = `pkill -x pmxcfs
for _ in $(seq 60); do pidof pmxcfs >/dev/null || break; sleep 0.5; done
! pidof pmxcfs >/dev/null || { echo 'pmxcfs did not stop.'; exit 1; }`;

/** Fails while /etc/pve is mounted. A mount that comes later does not change the working directory, so no file of the cluster is touched. */
export const ENTER_MOUNT_POINT = `! grep -q ' /etc/pve ' /proc/mounts && cd /etc/pve && [ "$(stat -c %d .)" = "$(stat -c %d /etc)" ]`;

export const formatQnetdCommand = (usesSystemd: boolean): string =>
  `${usesSystemd ? 'systemctl unmask corosync-qnetd && systemctl enable corosync-qnetd || exit\n' : ''}${controlUnit('start', 'corosync-qnetd', usesSystemd)}`;

export const formatReadKeyCommand = ({ root }: RepairHost, text: string): string =>
  hasHiddenKey(text)
    ? String.raw`sed -n 's/^[ \t]*key[ \t]*:[ \t]*\([^[:space:]]\+\).*/\1/p' ${quote(root + DISK_FILE)} | tail -n 1`
    : `base64 < ${quote(root + findKeyFile(text))}`;

/** With a digest, totem.key is read from standard input. printf is built into the shell, so no process list shows the key. */
function formatUpload(text: string, staged: string, digest: string | null): string {
  if (digest === null) return `umask 022\nprintf %s ${quote(text)} > ${staged} || exit`;
  return `umask 077
read -r key
printf '%s\\n' "$key" | sha256sum | grep -q ^${quote(digest)} || { echo 'The key did not arrive intact.'; exit 1; }
rm -f ${staged} && printf %s ${splitAtHiddenKey(text).map(quote).join('"$key"')} > ${staged} || exit`;
}

/** Saves config.db of Proxmox VE in the working directory. */
export const formatDatabaseBackup = (): string => `${COPY_DATABASE}copy_database copy.db || exit
[ "$(sqlite3 copy.db 'PRAGMA quick_check')" = ok ] || { echo 'config.db could not be copied intact.'; exit 1; }
sync copy.db && mv copy.db config.db || exit`;

/**
 * Raises the write counter of config.db. It is one command, because root's authorized_keys is in /etc/pve: nobody can log in by
 * key while pve-cluster is stopped.
 */
export const formatOfflineRaise = (target: number | '$target', usesSystemd: boolean): string => `trap '' HUP PIPE
${controlUnit('stop', 'pve-cluster', usesSystemd)}
for _ in $(seq 30); do pidof pmxcfs >/dev/null || break; sleep 1; done
! pidof pmxcfs >/dev/null && sqlite3 ${PVE_DATABASE} "UPDATE tree SET version = max(version, ${target}) WHERE inode = 0"
result=$?
${controlUnit('start', 'pve-cluster', usesSystemd)}
exit "$result"`;

function formatBackup(node: RepairHost, { backupDirectory, evidence: { kind }, text }: CommandContext): string {
  const { root } = node;
  const files = [
    ['corosync.conf', DISK_FILE],
    ['authkey', findKeyFile(text)],
    ...(kind === 'proxmox' || kind === 'agent' ? [['pve-corosync.conf', SHARED_FILE]] : []),
    ...(kind === 'pacemaker' || isRunning(node, 'pacemaker') ? [['cib.xml', CIB_FILE]] : []),
    ...(kind === 'agent'
      ? [
          ['config.db', AGENT_DATABASE],
          ['config.db-wal', `${AGENT_DATABASE}-wal`],
        ]
      : []),
  ];
  const database = `if [ ! -e config.db ] && [ -e ${PVE_DATABASE} ]; then
${formatDatabaseBackup()}
fi
`;
  const directory = quote(root + backupDirectory);
  return `umask 077
mkdir -p ${directory} && cd ${directory} || exit
save() { [ ! -e "$2" ] || [ -e "$1" ] || { cat "$2" > partial && sync partial && mv partial "$1"; }; }
${files.map(([name = '', path = '']) => `save ${quote(name)} ${quote(root + path)} || exit\n`).join('')}${kind === 'proxmox' ? database : ''}echo Saved in ${directory}`;
}

export function formatCommand(action: RepairAction, node: RepairHost, context: CommandContext): string {
  const { evidence, text } = context;
  const { root } = node;
  const isAgent = evidence.kind === 'agent';
  const agent = quote(root + evidence.agentProgram);
  const file = quote(root + DISK_FILE);
  const staged = quote(`${root}${DISK_FILE}.repair`);
  const key = quote(root + findKeyFile(text));
  const stagedKey = quote(`${root}${findKeyFile(text)}.repair`);
  const status = isAgent ? `${agent} pvecm status` : 'corosync-quorumtool -s -i';
  const seconds = WAIT_S + Math.ceil(evidenceTimeouts(text).membershipMs / 1000);
  // Each call of our agent starts Node.js, which is too slow for faster polling.
  const pollsPerSecond = isAgent ? 1 : 4;
  const waitUntil = (condition: string, failure: string): string => `for _ in $(seq ${seconds * pollsPerSecond}); do
  ${condition} && exit 0
  sleep ${1 / pollsPerSecond}
done
echo ${quote(failure)}; exit 1`;
  const install = (source: string, options: string): string =>
    `${agent} pvecm conf install --force${options} ${source}`;
  const under = (version: number | null): string => (version === null ? '' : ` --cluster-version ${version}`);
  const editCib = (command: string): string =>
    `if pidof pacemakerd >/dev/null; then ${command}\nelse CIB_file=${CIB_FILE} ${command}; fi`;
  // Our agent would also disable Pacemaker at boot, and an interrupted repair could then not tell that it is needed.
  const control = (verb: 'start' | 'stop', service: ServiceName): string =>
    isAgent && service !== 'pacemaker'
      ? `${agent} service ${verb} ${service === 'corosync' ? 'engine' : service}`
      : controlUnit(verb, UNITS[service], hasSystemd(node.observation));
  const waitForMembers = (count: number): string =>
    waitUntil(
      `count=$(${status} 2>/dev/null | sed -n 's/^Nodes: *//p')\n  [ "\${count:-0}" -ge ${count} ]`,
      `Fewer than ${count} nodes are online. Check the network and the firewall.`,
    );

  switch (action.kind) {
    case 'back-up':
      return formatBackup(node, context);
    case 'create-key':
      return `rm -f ${stagedKey} && corosync-keygen -k ${stagedKey} && sync ${stagedKey} && mv -f ${stagedKey} ${key}`;
    case 'copy-key': {
      const isIntact =
        action.digest === null ? `[ -s ${stagedKey} ]` : `sha256sum < ${stagedKey} | grep -q ^${quote(action.digest)}`;
      return `umask 077
rm -f ${stagedKey} && base64 -d > ${stagedKey} || exit
${isIntact} || { rm -f ${stagedKey}; echo 'The authkey did not arrive intact.'; exit 1; }
chmod 400 ${stagedKey} && sync ${stagedKey} && mv -f ${stagedKey} ${key}`;
    }
    case 'check-file': {
      const isUnchanged =
        node.diskDigest === null ? `[ ! -e ${file} ]` : `sha256sum < ${file} | grep -q ^${quote(node.diskDigest)}`;
      const corosyncCheck = evidence.dialect === 'corosync3' ? `\ncorosync -t -c ${staged}` : '';
      const check = isAgent ? `\n${install(staged, ' --dry-run')}` : corosyncCheck;
      return `${formatUpload(text, staged, action.digest)}
${isUnchanged} || [ "$(cat ${file})" = "$(cat ${staged})" ] ||
  { echo 'corosync.conf has changed since the repair was planned.'; exit 1; }${check}`;
    }
    case 'install-file':
      if (isAgent)
        return `${install(staged, under(action.clusterVersion ?? configVersionOf(text)))} && rm -f ${staged}`;
      return withGuard(
        `sync ${staged} && mv -f ${staged} ${file} && sync ${quote(`${root}/etc/corosync`)}`,
        node,
        context,
      );
    case 'unlist-nodes': {
      const temporary = quote(`${root}${DISK_FILE}.unlisted`);
      const shorter = withoutNodes(
        text,
        listNodes(text).filter(({ name }) => action.names.includes(name)),
      );
      const options = ` --temporary${under(context.restarts.clusterVersion ?? configVersionOf(text))}`;
      const replace = isAgent
        ? `${install(temporary, options)} && rm -f ${temporary}`
        : withGuard(`sync ${temporary} && mv -f ${temporary} ${file}`, node, context);
      return `${formatUpload(UNLISTED_NOTE + shorter, temporary, action.digest)}\n${replace}`;
    }
    case 'stop-local-pmxcfs':
      return STOP_PMXCFS_PROCESS;
    case 'clear-mount-point':
      return `${ENTER_MOUNT_POINT} || exit 0
mkdir -p ${quote(`${context.backupDirectory}/mount-point`)} &&
  find . -mindepth 1 -maxdepth 1 -exec mv --backup=numbered -t ${quote(`${context.backupDirectory}/mount-point`)} {} +`;
    case 'reload':
      return isAgent ? `${agent} service reload engine` : 'corosync-cfgtool -R';
    case 'publish-file': {
      if (isAgent) return `${agent} pvecm conf publish`;
      // Only one node writes, under a name of its own: writers that share a temporary file can leave it empty.
      const temporary = quote(`${root}${SHARED_FILE}.repair`);
      return waitUntil(
        `{ cat ${file} > ${temporary} && mv -f ${temporary} ${quote(root + SHARED_FILE)}; } 2>/dev/null`,
        '/etc/pve did not become writable.',
      );
    }
    case 'unmask':
      return `systemctl unmask --no-reload ${UNITS[action.service]} && systemctl unmask --runtime ${UNITS[action.service]}`;
    case 'enable':
      // For Debian's SysV script, which the unit hides anyway, systemd would reload three more times.
      return `SYSTEMCTL_SKIP_SYSV=1 systemctl enable ${UNITS[action.service]}`;
    case 'start':
    case 'stop':
      return control(action.kind, action.service);
    case 'start-qnetd':
      return formatQnetdCommand(hasSystemd(node.observation));
    case 'prefer-data':
      if (isAgent) return formatPrefer(node, evidence, action.count);
      if (evidence.kind !== 'proxmox')
        return editCib(`cibadmin --modify --xml-text '<cib admin_epoch="${action.count}"/>'`);
      return formatOfflineRaise(action.count, hasSystemd(node.observation));
    case 'lift-hold':
      return formatRejoin(
        node,
        {
          start: control('start', 'corosync'),
          stop: control('stop', 'corosync'),
          hasJoined: waitForMembers(action.count),
        },
        context,
      );
    case 'restore-votes':
    case 'expect-votes':
      return isAgent ? `${agent} pvecm expected ${action.count}` : `corosync-quorumtool -e ${action.count}`;
    case 'remove-nodes':
      if (isAgent) return `${agent} pvecm delnode --yes ${quoteAll(action.names)}`;
      return `for name in ${quoteAll(action.names)}; do
  if pidof pacemakerd >/dev/null; then crm_node --force --remove "$name"
  else CIB_file=${CIB_FILE} cibadmin --delete-all --force --xpath "//node[@uname='$name'] | //node_state[@uname='$name']"
  fi || exit
done`;
    case 'wait-for-members':
      return waitForMembers(action.count);
    case 'wait-for-nodelist':
      return waitUntil(
        `[ "$(corosync-cmapctl nodelist.node | grep -c '[.]nodeid ')" = ${action.count} ]`,
        'Corosync has not loaded the nodelist.',
      );
    case 'wait-for-quorum':
      return waitUntil(`${status} 2>/dev/null | grep -q '^Quorate: *Yes'`, 'The cluster has no quorum.');
    case 'wait-for-qdevice':
      return waitUntil(
        `${status} 2>/dev/null | grep -q ' A,V,.*(local)'`,
        'The QDevice is not voting. Check "corosync-qdevice-tool -sv" and the corosync-qdevice log.',
      );
    case 'wait-for-pacemaker':
      return waitUntil(
        `timeout 10 cibadmin --query --xpath "//node_state[@uname='$(timeout 10 crm_node --name 2>/dev/null)'][@join='member']" >/dev/null 2>&1`,
        'Pacemaker has not joined the cluster.',
      );
  }
}
