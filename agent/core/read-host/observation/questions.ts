/** The shell commands that collect the observation of a host. They change nothing. Pure. */
import { readScript } from '../../../os/read-script.ts';
import { defineFunctions, withValues } from '../../shell-word.ts';
import { BUILDS_SHELL } from '../../updates/corosync-builds.ts';
import { GUEST_SUPPORT_SHELL } from '../../guests/reports/guest-support.ts';
import { ADDRESS_CHANGE_SHELL } from '../../health/observation/address-change.ts';
import { HOLD_FILE, KEPT_FILE } from '../../health/observation/hold.ts';
import { hasAgent } from '../../health/observation/host-state.ts';
import { valueOf, type Observation } from '../../health/observation/observation.ts';
import { TRIAL_DIRECTORY } from '../../health/observation/trial-state.ts';
import { hangScript, KEY_DIGEST, LOAD_COUNTERS } from '../../tool-output/machine-questions.ts';
import { formatContainerEvents, VM_PROCESSES_SHELL } from '../../tool-output/proxmox-guests.ts';
import { HA_FILES_SHELL, HA_MANAGER_SHELL, haNodeShell } from '../../tool-output/proxmox-ha.ts';
import { CABLING_SHELL } from './read-cabling.ts';
import { READ_STATS } from '../../tool-output/read-cmap.ts';
import { NO_FILE, readFile, type Question } from '../../tool-output/sections.ts';
import { SBD_SHELL } from '../../pacemaker/fencing/sbd.ts';
import { READ_CIB_S, READ_PUBLIC_CIB } from '../../pacemaker/read-cib.ts';
import { AGENT_GUESTS_SHELL } from './agent-guests.ts';
import { AGENT_TRACES } from './installation.ts';
import { CRM_MON } from '../../pacemaker/scheduler.ts';
import { PACEMAKER_QUESTIONS, type ScheduledQuestion } from './pacemaker-questions.ts';
import { haFilesInterval, OUTCOME_QUESTIONS } from './outcomes.ts';
import { RESOURCE_SUPPORT_SHELL, resourceSupportInterval } from './resource-support.ts';
import { PRINT_MARK } from './read-operation-mark.ts';
import { HOST_SETTINGS, SBD_DETAILS } from './settings.ts';

export const LOCAL_CONF = '/etc/corosync/corosync.conf';
export const TREE_CONF = '/etc/pve/corosync.conf';

/** The kinds of change on a host that signs.ts detects. */
export type Change = 'software' | 'files' | 'services' | 'ring' | 'pacemaker' | 'pmxcfs' | 'guests';

export interface ObservationQuestion extends Question, Partial<Pick<ScheduledQuestion, 'isDue'>> {
  /** These changes make the answer old. */
  readonly after: readonly Change[];
  /** It is also asked at this interval, in seconds, because not every change gives a sign. */
  readonly everyS?: number | ((last: Observation) => number);
  /** Even a procedure relies on the signs for this one. */
  readonly isExpensive?: true;
  readonly needs?: 'corosync' | 'pacemaker' | 'proxmox' | 'pmxcfs' | 'agent';
}

export const PACKAGES = 'corosync pacemaker pcs crmsh libknet1 libknet1t64 sbd pve-cluster pve-ha-manager pve-manager';
export const UNITS =
  'corosync corosync-qdevice corosync-qnetd pacemaker sbd dlm pve-cluster pve-ha-crm pve-ha-lrm watchdog-mux pvedaemon pveproxy pvestatd ssh ringmaster-pmxcfs'.split(
    ' ',
  );
export const DAEMONS = 'corosync-qdevice corosync-qnetd pacemakerd sbd dlm_controld pmxcfs watchdog-mux';

/** The answer about the processes has this word too, if pmxcfs was started with -l. */
export const LOCAL_PMXCFS = 'pmxcfs-local';

/**
 * Lists the cluster daemons that are running. It ignores `corosync -t` and `corosync -v`, which the app runs to test a file or read the
 * version. It calls pidof only once, because each call reads all of /proc.
 */
const PROCESSES = withValues(
  readScript('processes.sh', import.meta.url),
  { local_pmxcfs: LOCAL_PMXCFS },
  DAEMONS.split(' '),
);

const UNIT_STATES = withValues(readScript('unit-states.sh', import.meta.url), {}, UNITS);

/** pcsd writes known-hosts at "pcs host auth", and crmsh the other files at "crm cluster init". The setup of a QDevice leaves certificates. */
export const TOOL_SIGNS = readScript('tool-signs.sh', import.meta.url);

const TRIAL =
  defineFunctions({ print_address_change: ADDRESS_CHANGE_SHELL }) +
  withValues(readScript('trial.sh', import.meta.url), { trial_directory: TRIAL_DIRECTORY, no_file: NO_FILE });

/** The pid file has the word "starting" until the timer runs. The timer deletes its directory before that file. */
const TRIAL_TIMER = `timer_state=Z
if read -r timer_id < /run/ringmaster-trial.pid; then
  if [ "$timer_id" = starting ]; then timer_state=S; else read -r _ _ timer_state _ < "/proc/$timer_id/stat"; fi
fi 2>/dev/null
case $timer_state in [TtZ]) [ ! -e ${TRIAL_DIRECTORY}/deadline ] || echo down ;; esac`;

/** Does not use /etc/pve. The line of a running task has only two fields (write_active_workers in pve-common). */
const GUESTS = withValues(`${VM_PROCESSES_SHELL}\n${readScript('guests.sh', import.meta.url)}`, {
  event_files: formatContainerEvents('*'),
});

/** These cost no process, and are asked at every contact. */
export const CLOCK_QUESTIONS: readonly Question[] = [
  { name: 'uptime', isInline: true, command: 'read -r line < /proc/uptime && echo "$line"' },
  { name: 'load', isInline: true, command: LOAD_COUNTERS },
  { name: 'ha-node', isInline: true, command: haNodeShell(TRIAL_DIRECTORY) },
  { name: 'operation-mark', isInline: true, command: PRINT_MARK },
  { name: 'trial-timer', isInline: true, command: TRIAL_TIMER },
];

const software = (name: string, command: string, seconds = 15): ObservationQuestion => ({
  name,
  command,
  seconds,
  after: ['software'],
  everyS: Infinity,
  isExpensive: true,
});

/** The interfaces may have been read in the middle of a change, and a link that stays down gives no further sign. */
function cablingInterval({ engine }: Observation): number {
  const { links = [], members = [], quorum } = valueOf(engine) ?? {};
  const isMember = (id: number): boolean => members.some(({ nodeId, state }) => nodeId === id && state === 'member');
  return quorum?.quorate === false || links.some(({ peer, state }) => state === 'down' && isMember(peer)) ? 30 : 120;
}

/** The membership comes first, because it is the most urgent. /etc/pve comes last, because it may hang. */
export const QUESTIONS: readonly ObservationQuestion[] = [
  { name: 'running', command: PROCESSES, after: ['services', 'ring', 'pmxcfs'] },
  { name: 'quorum', command: 'corosync-quorumtool -s', after: ['ring'], everyS: 60, needs: 'corosync' },
  { name: 'cmap', command: 'corosync-cmapctl', after: ['ring', 'files'], needs: 'corosync' },
  // Our agent reports the latency and the retransmits by itself.
  {
    name: 'stats',
    command: READ_STATS,
    after: ['ring'],
    everyS: (last) => (hasAgent(last) ? 60 : 30),
    needs: 'corosync',
  },
  { name: 'objects', command: 'corosync-objctl', after: ['ring'], needs: 'corosync' },
  { name: 'links', command: 'corosync-cfgtool -s', after: ['ring'], needs: 'corosync' },
  { name: 'runs-for', command: 'ps -o etimes= -C corosync', after: ['services'], isExpensive: true, needs: 'corosync' },
  { name: 'now', command: 'date +%s; cat /proc/uptime', after: ['services'] },
  { name: 'system', command: 'uname -n; [ ! -d /run/systemd/system ] || echo systemd', after: ['files', 'services'] },
  {
    name: 'stopping',
    command: 'systemctl is-system-running; exit 0',
    after: ['services'],
    isExpensive: true,
    needs: 'proxmox',
  },
  { name: 'installation', command: AGENT_TRACES, after: ['software', 'files', 'services'], isExpensive: true },
  { name: 'conf', command: readFile(LOCAL_CONF), after: ['files'] },
  { name: 'key', command: KEY_DIGEST, after: ['files'] },
  { name: 'hold', command: readFile(HOLD_FILE), after: ['files'] },
  { name: 'kept-ring', command: readFile(KEPT_FILE), after: ['files'] },
  { name: 'trial', command: TRIAL, after: ['files'] },
  // A new corosync.conf may come with new addresses, and without a new ring.
  { name: 'addresses', command: 'ip -o addr show up scope global', after: ['ring', 'files'], everyS: 30 },
  // A link that fails is a sign, but a bond that loses a member is none.
  { name: 'cabling', command: CABLING_SHELL, after: ['ring'], everyS: cablingInterval, seconds: 8, isExpensive: true },
  { name: 'units', command: UNIT_STATES, after: ['services'], seconds: 15, isExpensive: true },
  { name: 'sbd', command: SBD_SHELL, after: ['services', 'files'] },
  { name: 'sbd-details', command: SBD_DETAILS, after: ['services', 'files'], seconds: 15, isExpensive: true },
  { name: 'host-settings', command: HOST_SETTINGS, after: ['services', 'files'], isExpensive: true },
  { name: 'cib', command: READ_PUBLIC_CIB, after: ['files', 'pacemaker', 'services'], seconds: READ_CIB_S },
  { name: 'tool-signs', command: TOOL_SIGNS, after: ['software', 'files'], isExpensive: true },
  {
    name: 'monitor',
    command: CRM_MON,
    after: ['pacemaker', 'ring', 'services'],
    everyS: 120,
    seconds: 8,
    needs: 'pacemaker',
  },
  ...PACEMAKER_QUESTIONS,
  {
    name: 'resource-support',
    command: RESOURCE_SUPPORT_SHELL,
    after: ['files', 'services', 'software'],
    everyS: resourceSupportInterval,
    seconds: 15,
    needs: 'pacemaker',
  },
  {
    name: 'guest-support',
    command: GUEST_SUPPORT_SHELL,
    after: ['guests'],
    everyS: (last) => (last.guestSupport?.state === 'known' ? 60 : 600),
    needs: 'pacemaker',
  },
  software('os', '. /etc/os-release 2>/dev/null; printf %s "${PRETTY_NAME:-$(uname -sr)}"'),
  { ...software('corosync-version', BUILDS_SHELL), after: ['software', 'services'] },
  software('pve-version', 'pveversion'),
  software('crm-version', 'crm --version'),
  software(
    'packages',
    `{ dpkg-query -W -f='\${Package} \${Version} \${Status}\\n' ${PACKAGES} 2>/dev/null; rpm -q --qf '%{NAME} %{VERSION}-%{RELEASE} installed\\n' ${PACKAGES} 2>/dev/null; } | grep ' installed$'; exit 0`,
  ),
  software(
    'trial-tools',
    'for tool in setsid sha256sum corosync-cfgtool; do command -v $tool >/dev/null || echo $tool; done; exit 0',
  ),
  { name: 'tree-mount', command: "grep -m 1 ' /etc/pve fuse' /proc/mounts", after: ['services', 'pmxcfs'] },
  { name: 'guests', command: GUESTS, after: ['guests'], everyS: 20, needs: 'proxmox' },
  { name: 'agent-guests', command: AGENT_GUESTS_SHELL, after: ['guests'], everyS: 20, needs: 'agent' },
  // This comes before the reads, because one that hangs is a request that waits.
  { name: 'tree-hangs', command: hangScript('/etc/pve'), after: ['pmxcfs'], needs: 'proxmox' },
  { name: 'tree-conf', command: readFile(TREE_CONF), after: ['pmxcfs', 'files', 'services'], needs: 'pmxcfs' },
  { name: 'tree-members', command: 'cat /etc/pve/.members', after: ['pmxcfs', 'ring', 'services'], needs: 'pmxcfs' },
  // Before the manager's status, so that a command which is processed in between shows in one of them.
  {
    name: 'ha-files',
    command: HA_FILES_SHELL,
    after: ['pmxcfs', 'ring', 'services'],
    everyS: haFilesInterval,
    needs: 'pmxcfs',
  },
  // Read the HA status again whenever a guest starts or stops. Otherwise a guest that has just migrated away would look as if it had crashed.
  {
    name: 'ha-manager',
    command: HA_MANAGER_SHELL,
    after: ['pmxcfs', 'services', 'guests'],
    everyS: haFilesInterval,
    needs: 'pmxcfs',
  },
  ...OUTCOME_QUESTIONS,
];

/** For the health check and the repair, which collect a part of the observation on a node with our agent. */
export const pickQuestions = (...names: readonly string[]): Question[] =>
  QUESTIONS.filter(({ name }) => names.includes(name));
