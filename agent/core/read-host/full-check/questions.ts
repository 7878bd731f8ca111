/**
 * The questions of a check-up, as POSIX shell for a node with or without our agent. They change nothing on a host without it, and
 * each has a time limit of its own. Pure.
 */
import { readScript } from '../../../os/read-script.ts';
import { leftFlagsScript } from '../../ceph/noout.ts';
import { familyOf } from '../../conf/address.ts';
import { SECTION_LAYOUT_SCRIPT } from '../../guests/conf/proxmox-sections.ts';
import { CLUSTER_FILES } from '../../guests/conf/unreadable-files.ts';
import { MANY_PER_SECOND } from '../../health/cluster/retransmits.ts';
import { formatLookups, hangScript } from '../../tool-output/machine-questions.ts';
import type { Question, Answers } from '../../tool-output/sections.ts';
import { forwardingScript } from '../../tool-output/ssh-forwarding.ts';
import { VM_SUPPORT_SCRIPT } from '../../tool-output/vm-support.ts';
import { defineFunctions, withValues } from '../../shell-word.ts';
import { listUpgradeWarnings } from '../../conf/upgrade.ts';
import { PENDING_SHELL } from '../../updates/corosync-builds.ts';
import { VERSIONS_SCRIPT } from '../../updates/versions.ts';
import { listNetworkQuestions } from './network-questions.ts';
import { BACKUPS_SCRIPT, REPLICATION_SCRIPT } from './proxmox-jobs.ts';
import { MIN_WRITES } from './read-machine.ts';
import type { OnDemandValues } from '../../health/observation/on-demand.ts';

const DISK_COUNTERS_SCRIPT = readScript('disk-counters.sh', import.meta.url);
const DISK_TIMES_SCRIPT = readScript('disk-times.sh', import.meta.url);
const PING_SIZES_SCRIPT = readScript('ping-sizes.sh', import.meta.url);
const TREE_SCRIPT = readScript('tree.sh', import.meta.url);

interface ListedNode {
  readonly nodeId: number;
  readonly name: string;
  readonly addresses: readonly { readonly address: string; readonly link?: number }[];
}

export interface Subject {
  readonly node: ListedNode;
  readonly members: readonly ListedNode[];
  readonly hasAgent: boolean;
  readonly usesCorosync: boolean;
  /** Its corosync.conf, where that is known. */
  readonly conf?: string | null;
  /** Also read the routes and the firewall. */
  readonly mayHaveLinkDown?: boolean;
}

/** A node pings so many of the nodes that follow it, so that a large cluster is not flooded and every node is pinged. */
const PINGED_NODES = 4;

/** Ceph is called up to three times, which takes seconds on a busy node. The calls end before their question does. */
const CEPH_S = 15;

const TIMING: Readonly<Record<string, Pick<Question, 'endsBefore' | 'seconds'>>> = {
  retransmits: { endsBefore: 'disk-after' },
  'pending-corosync': { seconds: 30 },
  ceph: { seconds: CEPH_S + 2 },
};

const DATA_FOLDERS = '/var/lib/ringmaster/tree /var/lib/pve-cluster /var/lib/pacemaker /var/lib/corosync';
const DATA_FOLDER = `for one in ${DATA_FOLDERS} /var/lib; do data=$RINGMASTER_ROOT$one; [ ! -d "$data" ] || break; done`;

/** The observation has one reading of the counter. A burst and a lasting loss differ only in several. */
const RETRANSMITS = withValues(readScript('retransmits.sh', import.meta.url), { many: MANY_PER_SECOND });

const DISKS = withValues(readScript('disks.sh', import.meta.url), { data_folders: DATA_FOLDERS });

/** The kernel counts the writes of a disk and their milliseconds. */
const diskCounters = (awaited: number): string => withValues(`${DATA_FOLDER}\n${DISK_COUNTERS_SCRIPT}`, { awaited });

/** Where nothing may be written, a flush of the folder waits for the disk too. A sync(1) without --data would flush all disks. */
const diskTimes = (mayWrite: boolean): string =>
  withValues(`${DATA_FOLDER}\n${DISK_TIMES_SCRIPT}`, { may_write: mayWrite ? 'yes' : '' });

/** A router that refuses a packet as too large says so, and the engines then send smaller ones. Only silence does harm. */
const pinging = (addresses: readonly string[]): string => withValues(PING_SIZES_SCRIPT, {}, addresses);

/** Many writers keep requests waiting too, but then the database changes. */
const TREE_WAITS = `written() { stat -c %y /var/lib/ringmaster/tree/config.db* /var/lib/pve-cluster/config.db* 2>/dev/null; }
before=$(written)
[ -z "$RINGMASTER_ROOT" ] && [ "$(${hangScript('/etc/pve')})" = yes ] && [ "$before" = "$(written)" ] && echo yes
exit 0`;

/** The kernel caches files, but passes statfs(2) on to pmxcfs. The parts are separated by form feeds. A line may be indented. */
const treeScript = (hasAgent: boolean): string =>
  defineFunctions({ print_section_layout: hasAgent ? ':' : SECTION_LAYOUT_SCRIPT }) + TREE_SCRIPT;

/** The files that our services on this node read. The passwords in them stay on the node. */
const FILES = withValues(readScript('cluster-files.sh', import.meta.url), {}, CLUSTER_FILES);

const PAUSES = `cat "$RINGMASTER_ROOT"/var/log/ringmaster/events.jsonl* 2>/dev/null |
  grep -E '(this node|pmxcfs) stalled for|this node stood still for|pmxcfs did nothing for' | tail -n 200`;

export function pingedAddresses({ members, node }: Subject): string[] {
  const at = members.findIndex(({ nodeId }) => nodeId === node.nodeId);
  const following = [...members.slice(at + 1), ...members.slice(0, Math.max(0, at))].slice(0, PINGED_NODES);
  return following.flatMap(({ addresses }) => addresses.map(({ address }) => address));
}

/** The IP addresses of all nodes on each link. */
export const listLinkAddresses = ({ members }: Subject): string[][] =>
  [
    ...Map.groupBy(
      members.flatMap(({ addresses }) => addresses),
      ({ link }) => link,
    ).values(),
  ].map((ends) => ends.flatMap(({ address }) => (familyOf(address) === null ? [] : address)));

export function questionsFor(subject: Subject): Question[] {
  const { conf, hasAgent, members, usesCorosync } = subject;
  const words = members.flatMap(({ addresses, name }) => [name, ...addresses.map(({ address }) => address)]);
  const names = [...new Set(words)].filter((word) => familyOf(word) === null && /^\w[\w.-]*$/.test(word));
  const commands = {
    'disk-before': diskCounters(0),
    retransmits: usesCorosync ? RETRANSMITS : ':',
    'pmxcfs-runs-for': usesCorosync ? ':' : 'ps -o etimes= -C pmxcfs',
    pauses: hasAgent && !usesCorosync ? PAUSES : ':',
    names: formatLookups(names),
    interfaces: 'ip -o link show && for one in /sys/class/net/*/lower_*; do echo "$one"; done',
    // Only established connections, which are in state 01.
    connections: `cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk '$4 == "01" { print $1, $2, $3, $4 }' | head -n 20000`,
    pings: pinging(pingedAddresses(subject)),
    forwarding: forwardingScript(pingedAddresses(subject)[0] ?? 'localhost'),
    disks: DISKS,
    'disk-times': diskTimes(hasAgent),
    versions: VERSIONS_SCRIPT,
    'pending-corosync': usesCorosync && conf && listUpgradeWarnings(conf).length > 0 ? PENDING_SHELL : ':',
    'vm-support': hasAgent ? VM_SUPPORT_SCRIPT : ':',
    'disk-after': diskCounters(MIN_WRITES),
    ceph: leftFlagsScript(CEPH_S),
    // These come last, and in this order: a question that hangs in /etc/pve is a request that waits there.
    'tree-waits': TREE_WAITS,
    tree: treeScript(hasAgent),
    files: hasAgent ? FILES : ':',
    'proxmox-backups': hasAgent ? ':' : BACKUPS_SCRIPT,
    'proxmox-replication': hasAgent ? ':' : REPLICATION_SCRIPT,
  };
  const network = subject.mayHaveLinkDown === true ? listNetworkQuestions(listLinkAddresses(subject)) : [];
  const own = Object.entries(commands).flatMap(([name, command]) =>
    command === ':' ? [] : { name, command, ...TIMING[name] },
  );
  return [...network, ...own];
}

export interface NodeAnswers {
  readonly answers: Answers;
  readonly clock: OnDemandValues['clockOffset'] | null;
  readonly whyNoClock?: string;
}

/** The time of each question, and of one that starts our agent, in seconds. */
export const QUESTION_S = 6;
