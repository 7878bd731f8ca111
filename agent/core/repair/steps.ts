/**
 * Puts the actions of a repair in order. Nothing is stopped before every node has its backup and has accepted the file. Nodes outside
 * a partition that keeps running all stop first and then join it one by one, so they never form a second quorate partition.
 */
import { listed } from '../conf/named-node.ts';
import { counted } from '../counted.ts';
import { hasSystemd } from '../health/observation/host-state.ts';
import { hasHiddenKey, inlineKeyOf, type KeyRepair } from './authkey.ts';
import { formatCommand, formatQnetdCommand, formatReadKeyCommand } from './commands.ts';
import type { CommandContext } from './command-context.ts';
import { isCopyOf } from './conf-files.ts';
import type { Disarming } from './disarm.ts';
import { hasSharedConf, type ClusterEvidence, type ServiceName } from './evidence.ts';
import { DISK_FILE, SHARED_FILE } from './file-causes.ts';
import { holdOf, isRunning, diskConfOf, bootOf, isInstalled, sharedConfOf } from './host.ts';
import { findUnforcedVotes, type Majority } from './majority.ts';
import { listNodes, nodeNames, type Member } from './roster.ts';
import type { Merge } from './merge.ts';
import type { RepairAction } from './plan-types.ts';
import type { QDeviceRepair } from './qdevice.ts';
import type { Restarts } from './restarts.ts';
import { describeService, hasFilesInMountPoint, shouldEnable } from './services.ts';
import { commandOn, stepOn, type Step, type Task } from './step.ts';
import { clearHaStep, planRejoinSteps, replaceDatabaseStep, type StraySteps } from './stray-steps.ts';
import { findReference, listCopiedResources } from './strays.ts';
import type { Survey } from './survey.ts';
import { formatUndo } from './undo.ts';

interface Decisions extends CommandContext {
  readonly members: readonly Member[];
  readonly services: readonly ServiceName[];
  readonly key: KeyRepair;
  readonly restarts: Restarts;
  readonly qdevice: QDeviceRepair;
  readonly majority: Majority;
  readonly merge: Merge;
  readonly disarming: Disarming;
  readonly survey: Survey;
  readonly nameSteps: readonly Step[];
  /** The nodes that leave the cluster for good. */
  readonly removed: readonly string[];
}

const on = (members: readonly Member[], action: RepairAction): Task[] => members.map((member) => ({ member, action }));
const when = (condition: boolean, tasks: readonly Task[]): readonly Task[] => (condition ? tasks : []);

const isHeld = ({ node }: Member): boolean => holdOf(node) !== null;

const listOutdated = ({ evidence, key, members, restarts, text }: Decisions): Member[] =>
  members.filter(
    (member) =>
      !isCopyOf(diskConfOf(member.node), text, evidence) ||
      restarts.relisted.length > 0 ||
      (evidence.kind === 'agent' && restarts.clusterVersion !== null) ||
      (hasHiddenKey(text) && key.receivers.includes(member)),
  );

const findInlineKey = ({ key, text }: Decisions): string | null =>
  hasHiddenKey(text) && key.source !== null ? inlineKeyOf(key.source.node) : null;

/** For a rebuilt Proxmox VE node, a single step replaces config.db, installs corosync.conf and starts the services. */
const needsNewDatabase = ({ node }: Member, { kind }: ClusterEvidence): boolean =>
  kind === 'proxmox' && node.cleared !== undefined;

function listPreparations(decisions: Decisions): Task[] {
  const { key, text } = decisions;
  const outdated = listOutdated(decisions);
  if (hasHiddenKey(text)) return on(outdated, { kind: 'check-file', digest: findInlineKey(decisions) });
  const digest = key.isNew ? null : (key.source?.node.key?.digest ?? null);
  return [
    ...on(key.isNew && key.source !== null ? [key.source] : [], { kind: 'create-key' }),
    ...on(key.receivers, { kind: 'copy-key', digest }),
    ...on(outdated, { kind: 'check-file', digest: null }),
  ];
}

/** `isPublished`: the cluster has the file in /etc/pve by then. */
function listInstallations(decisions: Decisions, some: readonly Member[], isPublished = false): Task[] {
  const { evidence } = decisions;
  const { clusterVersion } = decisions.restarts;
  const keepsVersion = evidence.kind === 'agent' && clusterVersion !== null && !isPublished;
  return on(
    listOutdated(decisions).filter((member) => some.includes(member) && !needsNewDatabase(member, evidence)),
    { kind: 'install-file', ...(keepsVersion && { clusterVersion }) },
  );
}

function listServiceFixes({ evidence, members, services }: Decisions): Task[] {
  return [
    ...on(members.filter(hasFilesInMountPoint), { kind: 'clear-mount-point' }),
    ...services.flatMap((service) => [
      ...on(
        members.filter(({ node }) => bootOf(node, service) === 'masked'),
        { kind: 'unmask', service },
      ),
      ...on(
        members.filter((member) => shouldEnable(member, service, members, evidence)),
        { kind: 'enable', service },
      ),
    ]),
  ];
}

/** The uploaded file stays beside the shorter one, so that an interrupted repair still knows the nodes. */
function listUnlisting(decisions: Decisions): Task[] {
  const { relisted, staying } = decisions.restarts;
  if (relisted.length === 0) return [];
  return [
    ...on(staying, { kind: 'unlist-nodes', names: nodeNames(relisted), digest: findInlineKey(decisions) }),
    ...on(staying.slice(0, 1), { kind: 'reload' }),
    ...on(staying, { kind: 'wait-for-nodelist', count: listNodes(decisions.text).length - relisted.length }),
  ];
}

function listChangeTasks(decisions: Decisions, strays: StraySteps): Task[] {
  const { evidence, key, majority, members, merge, qdevice, removed, restarts, services, text } = decisions;
  const { anchor, staying } = restarts;
  // Two nodes with quorum could otherwise write past the version of the copy that is to be kept.
  const starting = restarts.starting.toSorted(
    (a, b) =>
      Number(b === merge.keeper) - Number(a === merge.keeper) ||
      Number(isHeld(a)) - Number(isHeld(b)) ||
      Number(a.node.cleared !== undefined) - Number(b.node.cleared !== undefined),
  );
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
          isInstalled(member.node, service) &&
          (!isRunning(member.node, service) || (service !== 'pmxcfs' && stops(service).includes(member))),
      )
      .sort((a, b) => Number(b === merge.keeper) - Number(a === merge.keeper));
  // Until the token timeout has passed, the partition still lists a node that has left it.
  const online = anchor?.nodeIds.filter((id) => !starting.some(({ nodeId }) => nodeId === id)).length ?? 0;
  // A write on another node could come before the merge, and be lost in it.
  const publisher = merge.keeper === null ? leader : [merge.keeper];
  const sharedCopy = publisher[0] === undefined ? null : sharedConfOf(publisher[0].node);
  const mayHaveOtherKey = hasHiddenKey(text) && key.receivers.length > 0;
  // With forced quorum, our agent rolls back an apply that the loss has interrupted, and /etc/pve then lacks the installed file.
  const mayRollBack =
    evidence.kind === 'agent' && majority.expectedVotes !== null && listOutdated(decisions).length > 0;
  const needsPublishing =
    hasSharedConf(evidence) &&
    majority.willBeQuorate &&
    (mayHaveOtherKey || mayRollBack || !isCopyOf(sharedCopy, text, evidence));
  const regainsQuorum = majority.willBeQuorate && (anchor?.quorate !== true || starting.length > 0);
  const voters = qdevice.startsServer ? members : starts('qdevice');
  const withCib = members.filter(({ node }) => node.store !== null);
  const stoppedCibs = withCib.filter((member) => starts('pacemaker').includes(member));
  // A running Pacemaker passes the removal on to the others.
  const runningCibs = withCib.filter((member) => !stoppedCibs.includes(member)).slice(0, 1);
  const removeOn = (some: readonly Member[]): readonly Task[] =>
    when(removed.length > 0, on(some, { kind: 'remove-nodes', names: removed }));
  const startPmxcfs = (some: readonly Member[]): Task[] =>
    starts('pmxcfs')
      .filter((member) => some.includes(member))
      .flatMap((member) => [
        ...on(member.node.isLocalMode ? [member] : [], { kind: 'stop-local-pmxcfs' }),
        ...on([member], { kind: 'start', service: 'pmxcfs' }),
      ]);
  // pve-cluster starts Corosync too (Wants=), so it waits for the node's turn.
  const startNode = (member: Member): Task[] =>
    needsNewDatabase(member, evidence)
      ? [replaceDatabaseStep(member)]
      : [...startPmxcfs([member]), ...on([member], { kind: 'start', service: 'corosync' })];
  // Pacemaker starts later, so without a running partition the order of the nodes protects nothing.
  const startTasks =
    anchor === null && !hasSharedConf(evidence) && !starting.some(isHeld)
      ? [...starting.flatMap(startNode), ...on(starting, { kind: 'wait-for-members', count: starting.length })]
      : starting.flatMap((member, index) => {
          const count = online + index + 1;
          return isHeld(member) && !needsNewDatabase(member, evidence)
            ? [...startPmxcfs([member]), ...on([member], { kind: 'lift-hold', count })]
            : [...startNode(member), ...on([member], { kind: 'wait-for-members', count })];
        });
  const stopTasks = (['qdevice', 'corosync'] as const).flatMap((service) =>
    on(stops(service), { kind: 'stop', service }),
  );
  const isPacemaker = evidence.kind === 'pacemaker';
  const reloads = when(restarts.needsReload, on(evidence.dialect === 'bundled' ? staying : leader, { kind: 'reload' }));
  const isRaised = restarts.clusterVersion !== null;
  // Our agent's majority takes the file at once. The other nodes then fetch it and join, so the merge must need no further step.
  const publishesFirst =
    evidence.kind === 'agent' &&
    isRaised &&
    anchor?.hasMajority === true &&
    merge.raiseTo === null &&
    publisher.every((member) => staying.includes(member));
  const publishing = when(needsPublishing, on(publisher, { kind: 'publish-file' }));
  const fixes = listServiceFixes(decisions);
  const installations = listInstallations(decisions, members);
  const unlisting = listUnlisting(decisions);
  // The nodes that restart get a higher version only when the others run it.
  const raising = [
    ...fixes,
    ...stopTasks,
    ...qdevice.steps,
    ...when(publishesFirst, startPmxcfs(staying)),
    ...unlisting,
    ...listInstallations(decisions, staying),
    ...reloads,
    ...when(publishesFirst, publishing),
    ...listInstallations(decisions, starting, publishesFirst),
  ];
  // With quorum, our agent would publish or replace the file before the engine restarts.
  const stopsFirst = evidence.kind === 'agent' || restarts.relisted.length > 0;
  const replacing = [
    ...(stopsFirst
      ? [...stopTasks, ...unlisting, ...installations, ...fixes]
      : [...fixes, ...installations, ...stopTasks]),
    ...qdevice.steps,
    ...reloads,
  ];
  return [
    ...strays.stops,
    // With forced quorum, Pacemaker does not stop before it has fenced the other nodes.
    ...(isPacemaker ? stops('pacemaker') : []).flatMap((member) => {
      const count = findUnforcedVotes(member.node, text);
      return count === null ? [] : on([member], { kind: 'restore-votes', count });
    }),
    ...on(stops('pacemaker'), { kind: 'stop', service: 'pacemaker' }),
    // Once the file is installed, a new plan after an interruption would no longer know of the removed nodes.
    ...removeOn(isPacemaker ? stoppedCibs : []),
    ...(isRaised && anchor !== null ? raising : replacing),
    ...(merge.keeper === null || merge.raiseTo === null
      ? []
      : on([merge.keeper], { kind: 'prefer-data', count: merge.raiseTo })),
    ...when(!publishesFirst, startPmxcfs(staying)),
    // Somebody has started these in spite of their hold.
    ...on(staying.filter(isHeld), { kind: 'lift-hold', count: 1 }),
    ...startTasks,
    ...on(starts('qdevice'), { kind: 'start', service: 'qdevice' }),
    ...when(qdevice.willVote && services.includes('qdevice'), on(voters, { kind: 'wait-for-qdevice' })),
    ...(majority.expectedVotes === null ? [] : on(leader, { kind: 'expect-votes', count: majority.expectedVotes })),
    ...when(regainsQuorum, on(leader, { kind: 'wait-for-quorum' })),
    ...when(!publishesFirst, publishing),
    ...removeOn(evidence.kind === 'agent' ? leader : isPacemaker ? runningCibs : []),
    ...on(starts('pacemaker'), { kind: 'start', service: 'pacemaker' }),
    ...on(starts('pacemaker'), { kind: 'wait-for-pacemaker' }),
    ...when(majority.willBeQuorate, strays.last),
  ];
}

/** A file can be taken back until the running nodes have reloaded it, or until all nodes have stopped. */
function withUndo(tasks: readonly Task[], toStep: (task: Task) => Step, decisions: Decisions): Step[] {
  const { anchor } = decisions.restarts;
  const commit = tasks.findLastIndex(({ action }) =>
    anchor === null ? action.kind === 'stop' && action.service === 'corosync' : action.kind === 'reload',
  );
  const undos = tasks.map((task, index) =>
    index < commit && 'member' in task && ['install-file', 'unlist-nodes'].includes(task.action.kind)
      ? formatUndo(task.member.node, decisions)
      : null,
  );
  return tasks.map((task, index) => {
    const undo = undos[index] ?? null;
    const commits = index === commit && undos.some((command) => command !== null);
    return { ...toStep(task), ...(undo !== null && { undo }), ...(commits && { commits }) };
  });
}

export function listSteps(decisions: Decisions): Step[] {
  const { disarming, evidence, key, members, nameSteps, qdevice, removed, survey, text } = decisions;
  const reference = findReference(members);
  const strays = planRejoinSteps(survey.rejoining, survey.stopped, decisions);
  const leaving = survey.strays.filter(
    (stray) =>
      evidence.kind === 'proxmox' &&
      removed.includes(stray.name) &&
      !stray.isForeign &&
      listCopiedResources(stray, reference).length > 0,
  );
  const preparations = [
    ...strays.first,
    ...leaving.map((stray) => clearHaStep(stray, true)),
    ...nameSteps,
    ...strays.preparations,
    ...listPreparations(decisions),
  ];
  const changes = listChangeTasks(decisions, strays);
  const isChanging = [...preparations, ...changes].some(({ action }) => !action.kind.startsWith('wait-'));
  const { qnetd } = evidence;
  const startsServer = qdevice.startsServer && qnetd !== null;
  if (!isChanging && !startsServer) return [];
  const toStep = (task: Task): Step => {
    if (!('member' in task)) return task;
    const { action, member } = task;
    const { source } = key;
    const readsKey = action.kind === 'copy-key' || ('digest' in action && action.digest !== null);
    const input = readsKey && source !== null ? commandOn(source, formatReadKeyCommand(source.node, text)) : null;
    return stepOn(
      member,
      action,
      describeAction(action, decisions),
      formatCommand(action, member.node, decisions),
      input,
    );
  };
  const action = { kind: 'start-qnetd' } as const;
  const server = startsServer
    ? [
        stepOn(
          { name: qnetd.name, node: qnetd },
          action,
          describeAction(action, decisions),
          formatQnetdCommand(hasSystemd(qnetd.observation)),
        ),
      ]
    : [];
  return [
    ...when(isChanging, on([...members, ...leaving], { kind: 'back-up' })).map(toStep),
    ...server,
    ...preparations.map(toStep),
    ...disarming.before,
    ...withUndo(changes, toStep, decisions),
    ...disarming.after,
  ];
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
    case 'unlist-nodes':
      return `Take ${listed(action.names)} out of the nodelist for a moment, because a reload cannot change an address`;
    case 'wait-for-nodelist':
      return 'Wait until Corosync has loaded the nodelist';
    case 'stop-local-pmxcfs':
      return 'Stop pmxcfs in local mode';
    case 'clear-mount-point':
      return `Move the files of the unmounted /etc/pve to ${backupDirectory}/mount-point`;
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
      if (evidence.kind === 'agent') return 'Choose this copy of /etc/pve, so that it takes precedence';
      return evidence.kind === 'proxmox'
        ? 'Increase the version counter of config.db, so that this copy takes precedence'
        : 'Raise the admin_epoch of the CIB, so that it takes precedence';
    case 'lift-hold':
      return `Start ${describeService('corosync', evidence)}, and lift the hold when the node has joined`;
    case 'restore-votes':
      return `End the forced quorum: set the expected votes to ${action.count}`;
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
      return 'Wait until Pacemaker has a DC and has joined';
  }
}
