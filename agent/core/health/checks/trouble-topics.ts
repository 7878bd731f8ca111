/** The wording of each kind of trouble that a tool prints, and the findings that already tell it or explain it. Pure. */
import { isOrAre } from '../../counted.ts';
import { quote } from '../../shell-word.ts';
import type { CheckId, Impact } from '../finding.ts';
import type { FaultId } from '../finding-ids.ts';
import type { Topic } from '../observation/printed-trouble.ts';
import { listSome } from './pacemaker-words.ts';

/** The kind of a finding: the fault of a rule, or the topic of printed lines that no rule has taken. */
export type Kind = FaultId | `printed ${Topic}`;

interface Named {
  readonly firstLine: string;
  readonly subjects: readonly string[];
  readonly nodes: readonly string[];
}

export interface TopicRule {
  readonly check: CheckId;
  /** By default a warning that costs redundancy. */
  readonly severity?: 'error';
  readonly impact?: Impact;
  /** It says no more than the lines do. */
  readonly describe: (named: Named) => string;
  readonly remedy: string | ((subject: string) => string);
  /** What another finding must share with a line to match it. By default that is its subject or a node. */
  readonly scope?: 'node' | 'cluster';
  /** Each subject gets its own finding. */
  readonly isPerSubject?: true;
  /** A finding of these kinds about the same subject or node says it already, and only gets the lines. */
  readonly toldBy?: readonly Kind[];
  /** It is an effect of such a finding. */
  readonly dueTo?: readonly Kind[];
  /** The findings of these faults are its effects. */
  readonly explains?: readonly FaultId[];
  /** It explains them only if it names every node that is online. */
  readonly explainsOnlyOnAll?: true;
}

/** Several subjects may each have their own nodes. */
const on = ({ nodes, subjects }: Named): string =>
  nodes.length === 0 || subjects.length > 1 ? '' : ` on ${listSome(nodes)}`;
const are = (names: readonly string[]): string => `${listSome(names)} ${isOrAre(names)}`;
const subjectsOr = ({ subjects }: Named, otherwise: string): readonly string[] =>
  subjects.length === 0 ? [otherwise] : subjects;

/** A process may run outside of a unit that has failed. */
const describeUnit = ({ firstLine }: Named): string =>
  /Result: |: failed/.test(firstLine)
    ? 'has failed'
    : firstLine.includes('activating')
      ? 'is starting or stopping'
      : 'is not running';

export const FIND_VOTES =
  'Compare the members that Corosync lists with the nodelist in corosync.conf. If the cluster has a QDevice, compare its votes too.';
export const FIND_SCORES = 'Check the promotion scores with "crm_mon -1A", and the constraints on the promoted role.';

const ABSENT = [
  'node-absent',
  'ha-stopped',
  'remote-node-lost',
  'stopped',
  'pacemaker-stopped',
  'split-brain',
] as const;
export const FENCING = ['awaiting-fencing', 'fencing-failed', 'printed unclean'] as const;
const FAILED = [
  'ha-failed',
  'stop-failed',
  'fail-count',
  'clone-instance-failed',
  'past-failures',
  'fence-device-failed',
  'remote-node-lost',
] as const;
const DOWN = ['ha-not-running', 'not-promoted', 'resource-banned', 'no-eligible-node', 'dependency-down'] as const;
const HALTED = ['no-quorum', 'printed no-quorum', 'no-dc', 'printed no-fence-device', 'all-resources-stopped'] as const;
const SERVICE_DOWN = ['stopped', 'pacemaker-stopped', 'no-tree', 'lrm-dead', 'no-ha-manager', 'ha-frozen'] as const;

const STOPPED: TopicRule = {
  check: 'workloads',
  describe: (named) => `Pacemaker lists ${listSome(subjectsOr(named, 'a resource'))} as stopped${on(named)}.`,
  remedy: 'The output does not say why. "crm_simulate --live-check --show-scores" shows whether any node may run it.',
  toldBy: [...DOWN, 'ha-failed', 'fail-count', 'clone-instance-failed', 'fence-device-failed', 'dependency-off'],
  dueTo: [
    ...FAILED,
    'printed failed',
    ...FENCING,
    ...ABSENT,
    'printed offline',
    'printed remote-offline',
    'printed pending',
    'printed standby',
    'node-excluded',
    ...HALTED,
  ],
};

/** A cause comes before its effects. */
export const TOPICS: Readonly<Record<Topic, TopicRule>> = {
  'mutual-absence': {
    check: 'quorum',
    severity: 'error',
    describe: ({ nodes }) => `${listSome(nodes.toSorted())} each list the other one as offline.`,
    remedy:
      'Unless the outputs are steps of a failover test, the nodes do not reach each other, and may run the same resources. Check the firewalls (UDP port 5405), and that each node has the same corosync.conf and authkey. No node name may resolve to a loopback address.',
    toldBy: ['split-brain'],
    explains: ['no-quorum', 'node-absent'],
  },
  loopback: {
    check: 'quorum',
    severity: 'error',
    describe: (named) => `Corosync uses a loopback address${on(named)}, which other nodes cannot reach.`,
    remedy:
      'Give the node its real address in corosync.conf, or correct its name in /etc/hosts. Check that the interface is up, and restart Corosync.',
    toldBy: ['ring-name-loopback'],
    explains: ['link-down'],
  },
  'config-versions': {
    check: 'configuration',
    severity: 'error',
    describe: () => 'The nodes have different versions of corosync.conf.',
    remedy:
      'Unless the file was changed between these outputs, compare /etc/corosync/corosync.conf on all nodes. Corosync exits on a node that joins with an older version.',
  },
  'service-disabled': {
    check: 'reboot',
    isPerSubject: true,
    describe: (named) => `The service ${are(named.subjects)} not running${on(named)}, and not enabled.`,
    remedy: (unit) =>
      `Unless that is on purpose, install or unmask the service if needed, and run "systemctl enable --now ${unit}".`,
    toldBy: [...SERVICE_DOWN, 'masked'],
  },
  'service-down': {
    check: 'management',
    isPerSubject: true,
    describe: (named) =>
      `The service ${listSome(named.subjects)} ${describeUnit(named)}${on(named) || ' on a node that the text does not name'}.`,
    remedy: (unit) => `Unless that is on purpose, find the reason with "journalctl -b -u ${unit}", and correct it.`,
    toldBy: SERVICE_DOWN,
  },
  'lowered-votes': {
    check: 'quorum',
    describe: (named) =>
      `Corosync expects fewer votes${on(named)} than in an earlier output: quorum was forced, or a node was removed.`,
    remedy:
      'If quorum was forced, make sure that the missing nodes run no workloads until they have rejoined. The expected votes then rise by themselves.',
    toldBy: ['forced-quorum'],
  },
  'no-quorum': {
    check: 'quorum',
    severity: 'error',
    describe: (named) => `There is no quorum${on(named) || ' on the node of this output'}.`,
    remedy:
      'Start the other nodes, or restore the connection to them. Do not force quorum unless they are powered off.',
    toldBy: ['no-quorum', 'node-absent', 'stopped', 'printed mutual-absence'],
  },
  qdevice: {
    check: 'quorum',
    describe: () => 'The QDevice does not vote for every node.',
    remedy:
      'After a split, it votes for only one side. Otherwise check corosync-qdevice on the nodes, corosync-qnetd on its host, and TCP port 5403 between them.',
    toldBy: ['witness-no-vote'],
  },
  'missing-votes': {
    check: 'quorum',
    describe: () => 'Some of the expected votes are missing.',
    remedy: FIND_VOTES,
    toldBy: ['no-quorum', 'node-absent', 'witness-no-vote', 'printed qdevice', 'stopped', 'split-brain'],
  },
  link: {
    check: 'quorum',
    scope: 'cluster',
    describe: (named) => `Corosync reports a link as down${on(named)}.`,
    remedy: 'Check that Corosync runs on the other nodes, and check the network of that link.',
    toldBy: ['link-down', 'ring-faulty'],
    dueTo: ['node-absent', 'no-quorum', 'split-brain'],
  },
  'no-dc': {
    check: 'recovery',
    describe: () => 'Pacemaker has no DC, so it does not start or recover resources.',
    remedy: 'An election takes up to a minute. If this lasts, check "journalctl -b -u pacemaker".',
    toldBy: ['no-dc'],
  },
  'no-fence-device': {
    check: 'recovery',
    severity: 'error',
    impact: 'service',
    describe: () => 'Fencing is enabled and no fence device is configured, so Pacemaker does not start resources.',
    remedy: 'Configure a fence device for every node, and test it.',
    toldBy: ['node-unfenceable'],
    explains: ['ha-not-running', 'not-promoted'],
  },
  paused: {
    check: 'recovery',
    impact: 'off',
    describe: () => 'HA is paused, so it does not start or recover resources.',
    remedy: 'Resume HA when the maintenance is finished.',
    toldBy: ['ha-paused', 'all-resources-stopped', 'ha-disarmed'],
  },
  'duplicate-node': {
    check: 'configuration',
    describe: ({ nodes }) => `Pacemaker lists ${listSome(nodes)} twice: as online, and as offline.`,
    remedy:
      'The node has probably had another node ID. Compare the IDs in "cibadmin --query --scope nodes" with "corosync-quorumtool -l", and delete the entry with the old one.',
  },
  unclean: {
    check: 'recovery',
    scope: 'node',
    severity: 'error',
    describe: ({ nodes }) => `${are(nodes)} unclean: Pacemaker cannot tell what is running there.`,
    remedy:
      'Restore the connection, or let Pacemaker fence the node. Confirm a fencing by hand only if the node is powered off.',
    toldBy: FENCING,
    dueTo: ['printed mutual-absence', 'no-dc'],
  },
  fencing: {
    check: 'recovery',
    describe: ({ nodes }) => `A fencing of ${listSome(nodes)} has failed or is pending.`,
    remedy: 'Test the fence device, and check "journalctl -u pacemaker" for the error of its agent.',
    toldBy: ['fencing-failed', 'awaiting-fencing', 'last-fencing-failed'],
  },
  fenced: {
    check: 'recovery',
    describe: ({ nodes }) => `Pacemaker has fenced ${listSome(nodes)} in the past.`,
    remedy: 'The log of Pacemaker on the DC of that time says why.',
    dueTo: ['node-absent'],
  },
  offline: {
    check: 'quorum',
    describe: ({ nodes }) => `Pacemaker lists ${listSome(nodes)} as offline.`,
    remedy: 'Check that the host is powered on, and that Corosync and Pacemaker are running there.',
    toldBy: [...ABSENT, 'printed mutual-absence'],
    dueTo: ['no-quorum', 'no-dc'],
  },
  'remote-offline': {
    check: 'workloads',
    describe: ({ nodes }) =>
      `Pacemaker has no connection to the remote ${nodes.length === 1 ? 'node' : 'nodes'} ${listSome(nodes)}.`,
    remedy:
      'Check that pacemaker_remote is running there, that TCP port 3121 is open, and that /etc/pacemaker/authkey is the same as on the cluster nodes.',
    toldBy: ['remote-node-lost'],
    dueTo: [...HALTED],
  },
  pending: {
    check: 'recovery',
    describe: ({ nodes }) => `Pacemaker has not joined the cluster on ${listSome(nodes)}.`,
    remedy: 'If this lasts, check "journalctl -b -u pacemaker" there.',
    toldBy: ['ha-stopped'],
  },
  standby: {
    check: 'recovery',
    impact: 'off',
    describe: ({ nodes }) => `${are(nodes)} in standby, so no resource may run there.`,
    remedy: 'End the standby when the work on the node is finished.',
    toldBy: ['node-excluded', 'no-eligible-node'],
  },
  'node-maintenance': {
    check: 'recovery',
    impact: 'off',
    describe: ({ nodes }) => `${are(nodes)} in maintenance mode.`,
    remedy: 'End the maintenance mode when the work on the node is finished.',
    toldBy: ['ha-paused', 'ha-frozen'],
  },
  unhealthy: {
    check: 'recovery',
    describe: (named) => `The node health is not green${on(named)}.`,
    remedy: 'Fix what the #health attributes of the node report.',
    toldBy: ['node-excluded'],
  },
  connectivity: {
    check: 'workloads',
    impact: 'service',
    describe: (named) => `The ping resource does not reach all of its targets${on(named)}.`,
    remedy:
      'Check the network between the node and the host_list of the ping resource. A constraint on that attribute keeps resources off the node.',
    explains: ['ha-not-running', 'not-promoted'],
    explainsOnlyOnAll: true,
  },
  failed: {
    check: 'workloads',
    isPerSubject: true,
    describe: (named) => `Pacemaker lists a failure of ${listSome(subjectsOr(named, 'a resource'))}${on(named)}.`,
    remedy: 'Fix the cause, and then clear the failure.',
    toldBy: [...FAILED, 'node-excluded', ...FENCING],
  },
  'several-nodes': {
    check: 'workloads',
    severity: 'error',
    impact: 'data',
    isPerSubject: true,
    describe: (named) => `Pacemaker lists ${listSome(named.subjects)} as active${on(named)} at once.`,
    remedy: 'Make sure that the resource runs on one node at most, and that systemd does not start it at boot.',
    toldBy: ['running-twice'],
  },
  disabled: {
    check: 'workloads',
    impact: 'off',
    describe: (named) => `${are(subjectsOr(named, 'A resource'))} disabled: the target role is Stopped.`,
    remedy: (id) =>
      `Unless that is on purpose, enable each resource, as with "pcs resource enable ${quote(id || 'ID')}" or "crm resource start ${quote(id || 'ID')}".`,
    toldBy: ['dependency-off', 'all-resources-stopped'],
  },
  unmanaged: {
    check: 'recovery',
    impact: 'off',
    describe: (named) => `${are(subjectsOr(named, 'A resource'))} unmanaged, and so not recovered.`,
    remedy: 'Let Pacemaker manage the resource again when the maintenance is finished.',
    toldBy: ['resource-unmanaged', 'ha-paused', 'printed paused', 'printed node-maintenance', 'stop-failed'],
  },
  orphaned: {
    check: 'workloads',
    describe: ({ subjects }) => `${are(subjects)} orphaned: active, but no longer in the configuration.`,
    remedy: 'Pacemaker stops such a resource unless it is unmanaged. If it stays, refresh the resources.',
  },
  replication: {
    check: 'workloads',
    describe: (named) => `A resource agent reports that replication is not in sync${on(named)}.`,
    remedy: 'Check the replication of the database. Pacemaker may not promote a replica that is behind.',
    dueTo: ['node-absent'],
  },
  unpromoted: {
    check: 'workloads',
    impact: 'service',
    describe: ({ subjects }) => `The output lists no promoted instance of ${listSome(subjects)}.`,
    remedy: FIND_SCORES,
    toldBy: [...DOWN, ...FAILED, ...FENCING],
    dueTo: [...HALTED, 'printed failed', 'printed disabled'],
  },
  stopped: STOPPED,
  'device-stopped': {
    ...STOPPED,
    check: 'recovery',
    describe: ({ subjects }) =>
      `Pacemaker lists the fence ${subjects.length === 1 ? 'device' : 'devices'} ${listSome(subjects)} as stopped, so fencing is not monitored and may fail.`,
  },
  changing: {
    check: 'workloads',
    describe: ({ subjects }) => `Pacemaker is starting, stopping or moving ${listSome(subjects)}.`,
    remedy: 'If this lasts, find out on its node what the resource agent is waiting for.',
  },
  'ha-no-master': {
    check: 'recovery',
    describe: () => 'The output lists HA resources, but no HA master. Without one, HA does not start or recover them.',
    remedy: 'If this lasts for more than a minute, check "journalctl -b -u pve-ha-crm -u watchdog-mux" on each node.',
    toldBy: ['no-ha-manager'],
  },
  'ha-silent': {
    check: 'recovery',
    describe: ({ nodes }) => `HA has no recent report from ${listSome(nodes)}.`,
    remedy: 'Check that the node is online and has quorum, and that pve-ha-lrm and pve-ha-crm are running there.',
    toldBy: ['lrm-dead', 'no-ha-manager', 'ha-frozen', 'frozen-offline'],
    dueTo: ['node-absent', 'stopped', 'no-tree', 'no-quorum'],
  },
  'ha-stale': {
    check: 'recovery',
    scope: 'cluster',
    describe: () => 'A node without quorum sees only old reports of HA.',
    remedy: 'Run "ha-manager status" on a node with quorum.',
    toldBy: ['no-quorum', 'printed no-quorum', 'stopped', 'node-absent'],
  },
  'ha-error': {
    check: 'workloads',
    severity: 'error',
    describe: ({ subjects }) => `HA lists ${listSome(subjects)} in the error state.`,
    remedy:
      'Fix the cause, which the task log of the guest has. Then set the HA state to "disabled", and back to "started".',
    toldBy: ['guest-failed'],
  },
  'ha-agent': {
    check: 'recovery',
    describe: (named) => `HA is not in its normal state${on(named)}.`,
    remedy: 'If this lasts, check the clock of the node, and "journalctl -b -u pve-ha-lrm -u pve-ha-crm" there.',
    toldBy: ['lrm-dead', 'ha-frozen', 'frozen-offline'],
    dueTo: ['no-quorum'],
  },
  'ha-guest': {
    check: 'workloads',
    describe: ({ subjects }) => `HA lists ${listSome(subjects)} as neither started nor stopped.`,
    remedy: `If this lasts, check the task log of the guest, and "journalctl -b -u pve-ha-lrm" on its node.`,
    toldBy: ['guest-failed', 'guest-down', 'ha-frozen', 'frozen-offline', 'ha-disarmed'],
    dueTo: ['lrm-dead', 'node-absent', 'no-ha-manager', 'printed ha-no-master'],
  },
  storage: {
    check: 'workloads',
    isPerSubject: true,
    describe: (named) => `The storage ${are(named.subjects)} inactive${on(named)}.`,
    remedy: 'Check that the storage is reachable and mounted.',
    toldBy: ['storage-inactive'],
  },
  'mixed-versions': {
    check: 'configuration',
    describe: () => 'The nodes run different versions of Pacemaker.',
    remedy: 'Finish the upgrade on all nodes.',
    toldBy: ['mixed-pacemaker'],
  },
  pcsd: {
    check: 'management',
    describe: (named) => `pcs cannot use pcsd${on(named)}.`,
    remedy: 'Check that pcsd is running there and that TCP port 2224 is open. "pcs host auth" renews the login.',
    dueTo: ['node-absent', ...FENCING],
  },
  logged: {
    check: 'management',
    isPerSubject: true,
    describe: (named) =>
      `The log of ${listSome(named.subjects)}${on(named)} has errors or warnings, which may be past.`,
    remedy: (unit) => `Read the lines before these in "journalctl -u ${unit}".`,
    toldBy: [...SERVICE_DOWN, 'printed service-down', 'printed service-disabled', 'masked'],
    dueTo: ['no-quorum', 'stopped', 'node-absent'],
  },
  message: {
    check: 'management',
    describe: ({ firstLine }) => `The output reports: "${firstLine}"`,
    remedy: 'The app knows no cause for this. Follow the message, or look it up in the manual of its tool.',
  },
};
