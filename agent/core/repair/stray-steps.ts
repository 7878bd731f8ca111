/** The steps that only a stray needs. Its key, corosync.conf and services are handled as on any stopped node. */
import { readScript } from '../../os/read-script.ts';
import { listed } from '../conf/named-node.ts';
import { packageOf, hasSystemd } from '../health/observation/host-state.ts';
import { valueOf } from '../health/observation/observation.ts';
import { quote, withValues } from '../shell-word.ts';
import type { CommandContext } from './command-context.ts';
import { CIB_FILE, controlUnit, STOP_PMXCFS_PROCESS } from './commands.ts';
import type { RepairHost, ServiceName } from './evidence.ts';
import { DISK_FILE } from './file-causes.ts';
import { formatGuestStops } from './guests.ts';
import { isRunning, UNITS } from './host.ts';
import type { Member } from './roster.ts';
import { PVE_DATABASE } from '../tool-output/pve-database.ts';
import { commandOn, stepOn, type Step, type Task } from './step.ts';
import { listConflictingGuests, findReference, type Stray } from './strays.ts';

/** In the order in which they stop. The step that replaces config.db stops pve-cluster itself. */
export const listStoppedServices = (usesHa: boolean): ServiceName[] => [
  ...(usesHa ? (['ha-lrm', 'ha-crm'] as const) : []),
  'pacemaker',
  'qdevice',
  'corosync',
  'pmxcfs',
];

/** Without resources, the HA services stop at once and close the watchdog. Without quorum they start nothing anyway. */
const CLEAR_HA = `[ ! -e /etc/pve/.members ] || grep -q '"quorate": 0' /etc/pve/.members ||
  rm -f /etc/pve/ha/resources.cfg /etc/pve/ha/manager_status`;

/** A removed host keeps its config.db, so the step fails unless the files are really deleted. */
const CLEAR_HA_FOR_GOOD = `[ -e /etc/pve/.members ] || { echo 'Start pve-cluster first: /etc/pve is not mounted.'; exit 1; }
rm -f /etc/pve/ha/resources.cfg /etc/pve/ha/manager_status`;

export const clearHaStep = (stray: Stray, isRemoved: boolean): Step =>
  stepOn(
    stray,
    { kind: 'clear-ha' },
    `Delete the HA configuration on ${stray.name}, so that it starts no guests`,
    isRemoved ? CLEAR_HA_FOR_GOOD : CLEAR_HA,
  );

const SHARED_FILES = [
  'etc/pacemaker/authkey etc/corosync/uidgid.d etc/sysconfig/sbd etc/default/sbd',
  'var/lib/pcsd/known-hosts var/lib/pcsd/pcs_settings.conf etc/csync2/csync2.cfg etc/csync2/key_hagroup etc/crm/crm.conf',
].join(' ');

const PACK_FILES = withValues(readScript('pack-files.sh', import.meta.url), { shared_files: SHARED_FILES });

const UNPACK_FILES_SCRIPT = readScript('unpack-files.sh', import.meta.url);

const formatUnpack = (name: string, backupDirectory: string): string =>
  withValues(UNPACK_FILES_SCRIPT, { backup: `${backupDirectory}/files.tar`, name, shared_files: SHARED_FILES });

/** Leaves the entry for this node in `$entry`, as one line of JSON. */
const readKnownHost = (name: string): string =>
  `name=${quote(name)}
entry=$(tr -d ' \\n' < /var/lib/pcsd/known-hosts | sed -n "s/.*\\"$name\\":{\\([^]]*][^}]*\\).*/\\1/p")
field() { echo "$entry" | sed -n "s/.*\\"$1\\":\\"\\{0,1\\}\\([^\\",}]*\\).*/\\1/p"; }`;

/** Reads the token from standard input, and keeps the address and the port. */
const AUTHENTICATE = `address=$(field addr) port=$(field port)
case $address in *:*) address="[$address]" ;; esac
pcs host auth "$name" "addr=\${address:-$name}:\${port:-2224}" --token /dev/stdin`;

/** Older versions of pcs take no token from a file. `sign`: one of TOOL_SIGNS. */
const hasPcs = ({ node: { observation } }: Member, sign: string): boolean =>
  valueOf(observation.software)?.toolSigns.includes(sign) === true &&
  (packageOf(observation, 'pcs') ?? '').localeCompare('0.10.8', 'en', { numeric: true }) >= 0;

/** The pcsd of a reinstalled host no longer accepts the token that the other nodes have. pcs stores a token in base64. */
function listTokenSteps(stray: Stray, members: readonly Member[]): Step[] {
  const known = readKnownHost(stray.name);
  const action = { kind: 'authenticate-pcs' } as const;
  const register = `${known}
token=$(od -An -N24 -tx1 /dev/urandom | tr -d ' \\n')
printf %s "$token" | pcs pcsd accept_token /dev/stdin || exit
printf %s "$token" | { ${AUTHENTICATE}; }`;
  const token = commandOn(stray, `${known}\nfield token | base64 -d`);
  return [
    stepOn(stray, action, 'Register a new random token with pcsd', register),
    ...members
      .filter(({ name }) => name !== stray.name)
      .map((member) => stepOn(member, action, `Authenticate pcs to ${stray.name}`, `${known}\n${AUTHENTICATE}`, token)),
  ];
}

/**
 * A new database imports the local file, and has too few writes to win. It is one command, because root's authorized_keys is in
 * /etc/pve: nobody can log in by key until the node has the cluster's copy.
 */
const formatReplaceDatabase = ({ observation }: RepairHost): string => `trap '' HUP PIPE
${controlUnit('stop', UNITS.pmxcfs, hasSystemd(observation))}
${STOP_PMXCFS_PROCESS}
rm -f ${PVE_DATABASE} ${PVE_DATABASE}-wal ${PVE_DATABASE}-shm && mv -f ${DISK_FILE}.repair ${DISK_FILE} && sync || exit
${controlUnit('start', UNITS.corosync, hasSystemd(observation))}
${controlUnit('start', UNITS.pmxcfs, hasSystemd(observation))}
for _ in $(seq 60); do [ ! -e /etc/pve/priv/authorized_keys ] || break; sleep 0.5; done`;

export const replaceDatabaseStep = (member: Member): Step =>
  stepOn(
    member,
    { kind: 'replace-database' },
    'Delete its config.db, install corosync.conf, and start Corosync and pve-cluster',
    formatReplaceDatabase(member.node),
  );

const UPDATE_CERTIFICATES = `for _ in $(seq 120); do ! grep -q '"quorate": 1' /etc/pve/.members || [ ! -d /etc/pve/priv ] || break; sleep 0.5; done
pvecm updatecerts || exit
[ ! -d /run/systemd/system ] || systemctl --no-block try-reload-or-restart pvedaemon pveproxy || :`;

export interface StraySteps {
  /** Steps that run directly after the backups. */
  readonly first: readonly Step[];
  readonly preparations: readonly Step[];
  /** Steps that stop and clear the host. They run before Corosync starts on any node. */
  readonly stops: readonly Task[];
  /** Steps that need quorum. They run last, so that they do not delay the resources. */
  readonly last: readonly Task[];
}

export function planRejoinSteps(
  strays: readonly Stray[],
  stopped: readonly ServiceName[],
  { backupDirectory, evidence, members }: CommandContext & { readonly members: readonly Member[] },
): StraySteps {
  const isProxmox = evidence.kind === 'proxmox';
  const reference = findReference(members);
  const control = (member: Stray, kind: 'start' | 'stop', services: readonly ServiceName[]): Task[] =>
    services.flatMap((service) => (isRunning(member.node, service) ? { member, action: { kind, service } } : []));
  const stopping = stopped.filter((service) => service !== 'pmxcfs');
  const restarting = stopped.filter((service) => service.startsWith('ha-')).reverse();
  const stopGuests = (stray: Stray): Step[] => {
    const ids = listConflictingGuests(stray, reference);
    return ids.length === 0
      ? []
      : [stepOn(stray, { kind: 'stop-guests' }, `Stop ${listed(ids)}`, formatGuestStops(ids))];
  };
  const clearCib = (stray: Stray): Step =>
    stepOn(stray, { kind: 'clear-cib' }, 'Delete its CIB', `rm -f ${CIB_FILE.replace(/\.xml$/, '*')}`);
  const copyFiles = (stray: Stray): Step[] =>
    reference === undefined || evidence.kind !== 'pacemaker'
      ? []
      : [
          stepOn(
            stray,
            { kind: 'copy-files' },
            `Copy the Pacemaker key and the settings of sbd, pcs and crmsh from ${reference.name}`,
            formatUnpack(stray.name, backupDirectory),
            commandOn(reference, PACK_FILES),
          ),
        ];
  const updateCertificates = (stray: Stray): Step =>
    stepOn(stray, { kind: 'update-certificates' }, 'Update its certificates and SSH keys', UPDATE_CERTIFICATES);
  return {
    first: strays
      .filter(({ node }) => isProxmox && (node.ha?.resources.length ?? 0) > 0)
      .map((stray) => clearHaStep(stray, false)),
    preparations: strays.flatMap(copyFiles),
    stops: strays.flatMap((stray) => [
      ...control(stray, 'stop', stopping),
      ...stopGuests(stray),
      ...(evidence.kind === 'pacemaker' ? [clearCib(stray)] : []),
    ]),
    last: isProxmox
      ? strays.flatMap((stray) => [updateCertificates(stray), ...control(stray, 'start', restarting)])
      : strays.flatMap((stray) =>
          reference !== undefined && hasPcs(reference, 'pcs-known-hosts') && hasPcs(stray, 'pcs')
            ? listTokenSteps(stray, members)
            : [],
        ),
  };
}
