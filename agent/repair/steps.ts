/**
 * Puts the actions of a repair in order. Nothing is stopped before every node has its backup and has accepted the file. Nodes outside
 * the partition that keeps running all stop first and then join it one by one, so they never form a second quorate partition.
 */
import { listed } from '../conf/named-node.ts';
import { counted } from '../counted.ts';
import { hasHiddenKey, type KeyRepair } from './authkey.ts';
import { formatCommand, formatQnetdCommand, formatReadKeyCommand, type CommandContext } from './commands.ts';
import { isCopyOf } from './conf-files.ts';
import type { Disarming } from './disarm.ts';
import { hasSharedConf, isRunning, type ClusterEvidence, type ServiceName } from './evidence.ts';
import { DISK_FILE, SHARED_FILE } from './file-causes.ts';
import type { Majority } from './majority.ts';
import type { Member } from './members.ts';
import type { Merge } from './merge.ts';
import type { RepairAction, RepairStep } from './plan-types.ts';
import type { QDeviceRepair } from './qdevice.ts';
import type { Restarts } from './restarts.ts';
import { describeService, shouldEnable } from './services.ts';

interface Decisions extends CommandContext {
  readonly members: readonly Member[];
  readonly services: readonly ServiceName[];
  readonly key: KeyRepair;
  readonly restarts: Restarts;
  readonly qdevice: QDeviceRepair;
  readonly majority: Majority;
  readonly merge: Merge;
  readonly disarming: Disarming;
  /** The nodes that leave the cluster for good. */
  readonly removed: readonly string[];
}

type Task = readonly [member: Member, action: RepairAction];

const on = (members: readonly Member[], action: RepairAction): Task[] => members.map((member) => [member, action]);
const when = (condition: boolean, tasks: readonly Task[]): readonly Task[] => (condition ? tasks : []);

const listOutdated = ({ evidence, key, members, text }: Decisions): Member[] =>
  members.filter(
    (member) =>
      !isCopyOf(member.node.diskConf, text, evidence) || (hasHiddenKey(text) && key.receivers.includes(member)),
  );

function listPreparations(decisions: Decisions): Task[] {
  const { key, text } = decisions;
  const outdated = listOutdated(decisions);
  if (hasHiddenKey(text)) return on(outdated, { kind: 'check-file', digest: key.source?.node.inlineKeyDigest ?? null });
  const digest = key.isNew ? null : (key.source?.node.key?.digest ?? null);
  return [
    ...on(key.isNew && key.source !== null ? [key.source] : [], { kind: 'create-key' }),
    ...on(key.receivers, { kind: 'copy-key', digest }),
    ...on(outdated, { kind: 'check-file', digest: null }),
  ];
}

function listInstallations(decisions: Decisions): Task[] {
  const { evidence, members, services } = decisions;
  return [
    ...on(listOutdated(decisions), { kind: 'install-file' }),
    ...services.flatMap((service) => [
      ...on(
        members.filter(({ node }) => node.services[service]?.boot === 'masked'),
        { kind: 'unmask', service },
      ),
      ...on(
        members.filter((member) => shouldEnable(member, service, members, evidence)),
        { kind: 'enable', service },
      ),
    ]),
  ];
}

function listChangeTasks(decisions: Decisions): Task[] {
  const { evidence, key, majority, members, merge, qdevice, removed, restarts, services, text } = decisions;
  const { anchor, staying } = restarts;
  // Two nodes with quorum could otherwise write past the version of the copy that is to be kept.
  const starting = restarts.starting.toSorted((a, b) => Number(b === merge.keeper) - Number(a === merge.keeper));
  const leader = [...staying, ...starting].slice(0, 1);
  const stops = (service: ServiceName): Member[] =>
    [
      ...starting,
      ...(service === 'qdevice' ? qdevice.restarting : []),
      ...(service === 'pacemaker' ? restarts.pausing : []),
    ].filter(({ node }) => isRunning(node, service));
  const starts = (service: ServiceName): Member[] =>
    [...staying, ...starting]
      .filter(
        (member) =>
          services.includes(service) &&
          member.node.services[service] !== undefined &&
          (!isRunning(member.node, service) || (service !== 'pmxcfs' && stops(service).includes(member))),
      )
      .sort((a, b) => Number(b === merge.keeper) - Number(a === merge.keeper));
  // Until the token timeout has passed, the partition still lists a node that has left it.
  const online = anchor?.memberIds.filter((id) => !starting.some(({ nodeId }) => nodeId === id)).length ?? 0;
  // A write on another node could come before the merge, and be lost in it.
  const publisher = merge.keeper === null ? leader : [merge.keeper];
  const sharedCopy = publisher[0]?.node.sharedConf ?? null;
  const mayHaveOtherKey = hasHiddenKey(text) && key.receivers.length > 0;
  const needsPublishing =
    hasSharedConf(evidence) && majority.willBeQuorate && (mayHaveOtherKey || !isCopyOf(sharedCopy, text, evidence));
  const regainsQuorum = majority.willBeQuorate && (anchor?.isQuorate !== true || starting.length > 0);
  const voters = qdevice.startsServer ? members : starts('qdevice');
  const withCib = members.filter(({ node }) => node.store !== null);
  const stoppedCibs = withCib.filter((member) => starts('pacemaker').includes(member));
  // A running Pacemaker passes the removal on to the others.
  const runningCibs = withCib.filter((member) => !stoppedCibs.includes(member)).slice(0, 1);
  const removeOn = (some: readonly Member[]): readonly Task[] =>
    when(removed.length > 0, on(some, { kind: 'remove-nodes', names: removed }));
  const startPmxcfs = (some: readonly Member[]): Task[] =>
    on(
      starts('pmxcfs').filter((member) => some.includes(member)),
      { kind: 'start', service: 'pmxcfs' },
    );
  const installations = listInstallations(decisions);
  const stopTasks = (['qdevice', 'corosync'] as const).flatMap((service) =>
    on(stops(service), { kind: 'stop', service }),
  );
  const isPacemaker = evidence.kind === 'pacemaker';
  return [
    ...on(stops('pacemaker'), { kind: 'stop', service: 'pacemaker' }),
    // Once the file is installed, a new plan after an interruption would no longer know of the removed nodes.
    ...removeOn(isPacemaker ? stoppedCibs : []),
    // While it has quorum, our agent replaces a local file that differs from the one in /etc/pve.
    ...(evidence.kind === 'agent' ? [...stopTasks, ...installations] : [...installations, ...stopTasks]),
    ...when(restarts.needsReload, on(evidence.dialect === 'bundled' ? staying : leader, { kind: 'reload' })),
    ...(merge.keeper === null || merge.raiseTo === null
      ? []
      : on([merge.keeper], { kind: 'prefer-data', count: merge.raiseTo })),
    ...startPmxcfs(staying),
    ...starting.flatMap((member, index) => [
      // pve-cluster starts Corosync too (Wants=), so it waits for the node's turn.
      ...startPmxcfs([member]),
      ...on([member], { kind: 'start', service: 'corosync' }),
      ...on([member], { kind: 'wait-for-members', count: online + index + 1 }),
    ]),
    ...on(starts('qdevice'), { kind: 'start', service: 'qdevice' }),
    ...when(qdevice.willVote && services.includes('qdevice'), on(voters, { kind: 'wait-for-qdevice' })),
    ...(majority.expectedVotes === null ? [] : on(leader, { kind: 'expect-votes', count: majority.expectedVotes })),
    ...when(regainsQuorum, on(leader, { kind: 'wait-for-quorum' })),
    ...when(needsPublishing, on(publisher, { kind: 'publish-file' })),
    ...removeOn(evidence.kind === 'agent' ? leader : isPacemaker ? runningCibs : []),
    ...on(starts('pacemaker'), { kind: 'start', service: 'pacemaker' }),
    ...on(starts('pacemaker'), { kind: 'wait-for-pacemaker' }),
  ];
}

export function listSteps(decisions: Decisions): RepairStep[] {
  const { disarming, evidence, key, members, qdevice, text } = decisions;
  const preparations = listPreparations(decisions);
  const changes = listChangeTasks(decisions);
  const isChanging = [...preparations, ...changes].some(([, { kind }]) => !kind.startsWith('wait-'));
  const { qnetd } = evidence;
  const startsServer = qdevice.startsServer && qnetd !== null;
  if (!isChanging && !startsServer) return [];
  const toStep = ([{ name, node }, action]: Task): Omit<RepairStep, 'id'> => ({
    title: describeAction(action, decisions),
    where: name,
    hostId: node.hostId,
    command: formatCommand(action, node, decisions),
    input:
      (action.kind === 'copy-key' || (action.kind === 'check-file' && action.digest !== null)) && key.source !== null
        ? {
            where: key.source.name,
            hostId: key.source.node.hostId,
            command: formatReadKeyCommand(key.source.node, text),
          }
        : null,
    action,
  });
  const action = { kind: 'start-qnetd' } as const;
  const server = startsServer
    ? [
        {
          title: describeAction(action, decisions),
          where: qnetd.hostname,
          hostId: qnetd.hostId,
          command: formatQnetdCommand(qnetd.hasSystemd),
          input: null,
          action,
        },
      ]
    : [];
  return [
    ...when(isChanging, on(members, { kind: 'back-up' })).map(toStep),
    ...server,
    ...preparations.map(toStep),
    ...disarming.before,
    ...changes.map(toStep),
    ...disarming.after,
  ].map((step, index) => ({ id: `${index + 1}-${step.action.kind}`, ...step }));
}

const BACKED_UP: Readonly<Record<ClusterEvidence['kind'], string>> = {
  agent: 'corosync.conf, the authkey and config.db',
  proxmox: 'corosync.conf, the authkey and config.db',
  pacemaker: 'corosync.conf, the authkey and the CIB',
  plain: 'corosync.conf and the authkey',
};

function describeAction(action: RepairAction, { backupDirectory, evidence, key }: Decisions): string {
  switch (action.kind) {
    case 'back-up':
      return `Back up ${BACKED_UP[evidence.kind]} to ${backupDirectory}`;
    case 'create-key':
      return 'Create a new authkey';
    case 'copy-key':
      return `Copy the authkey from ${key.source?.name}`;
    case 'check-file':
      return 'Upload and check the new corosync.conf';
    case 'install-file':
      return `Replace ${DISK_FILE}`;
    case 'publish-file':
      return `Replace ${SHARED_FILE}`;
    case 'reload':
      return 'Reload the configuration';
    case 'unmask':
      return `Unmask ${describeService(action.service, evidence)}`;
    case 'enable':
      return `Enable ${describeService(action.service, evidence)} at boot`;
    case 'stop':
      return `Stop ${describeService(action.service, evidence)}`;
    case 'start':
      return `Start ${describeService(action.service, evidence)}`;
    case 'start-qnetd':
      return 'Enable and start the QDevice server';
    case 'prefer-data':
      return evidence.kind === 'proxmox'
        ? 'Increase the version counter of config.db, so that this copy takes precedence'
        : 'Raise the admin_epoch of the CIB, so that it takes precedence';
    case 'expect-votes':
      return `Lower the expected votes to ${action.count}`;
    case 'remove-nodes':
      return `Remove ${listed(action.names)} from the ${evidence.kind === 'agent' ? 'cluster' : 'CIB'}`;
    case 'wait-for-members':
      return `Wait until ${counted(action.count, 'node is', 'nodes are')} online`;
    case 'wait-for-quorum':
      return 'Wait for quorum';
    case 'wait-for-qdevice':
      return 'Wait for the QDevice vote';
    case 'wait-for-pacemaker':
      return 'Wait until Pacemaker has joined';
  }
}
