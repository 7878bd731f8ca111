/** Answers for each HA guest of Proxmox VE why it is not running, and where it would go if its node failed. Pure. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { isMoving } from '../../tool-output/proxmox-ha.ts';
import type { FailedTask } from '../../tool-output/proxmox-tasks.ts';
import type { Facts } from '../cluster/facts.ts';
import { listHeldByMaintenance, mayChoose, type PlacedService } from '../cluster/ha-placement.ts';
import { predictService, type Obstacle } from '../cluster/ha-recovery.ts';
import type { HaScene } from '../cluster/ha-scene.ts';
import type { Hindrance } from '../cluster/ha-targets.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { forecastLoss } from '../forecast/forecast.ts';
import type { GuestPrediction } from '../forecast/proxmox.ts';
import { quoteLog } from '../cluster/tool-output.ts';
import { reportFault, type Fault } from '../faults/fault.ts';
import { retryGuests, restoreConfiguration } from '../faults/proxmox-ha-fixes.ts';
import { adviseOnNoNodeLeft, GUEST_DOWN, GUEST_FAILED, NO_NODE_LEFT, NO_RECOVERY } from '../faults/proxmox-ha.ts';
import { adviseOnMaintenance, allowRecovery, type GroupRemedy } from '../faults/proxmox-recovery-fixes.ts';
import { withFate, type CheckId, type Fate, type Finding, type Remedy } from '../finding.ts';
import { valueOf, hostnameOf } from '../observation/observation.ts';
import { answerFor, type Answer, type Probe } from './answers.ts';

/** The reason why one guest fails a check. */
interface Failure {
  readonly fault: Fault;
  readonly fate: Fate;
  /** The sentences that follow the lead. They call the guest "it", unless `isCommon`. */
  readonly reason: string;
  readonly isCommon?: boolean;
  /** The cause as a sentence that stands alone. It gets the names of the guests, and those of their nodes. */
  readonly cause?: (guests: string, nodes: readonly string[]) => string;
  /** The part of `reason` that `cause` lacks. */
  readonly causeDetail?: string;
  /** A guest in the error state has steps instead. */
  readonly remedy?: GroupRemedy | Remedy | string;
  /** The task that has put the guest into the error state. */
  readonly task?: FailedTask & { readonly node: string };
  /** The nodes whose faults may be the cause. */
  readonly nodes?: readonly string[];
}

type Outcome = { readonly answer: Exclude<Answer, 'no'>; readonly reason: string } | Failure;

/** A start that takes longer than this is stuck, even allowing for the recovery of the guest's disks. */
const START_MS = 300_000;

const bringBack = (text: string): Remedy => ({ text, needsAbsentNodes: true });

const down = (failure: Required<Pick<Failure, 'cause' | 'reason' | 'remedy'>> & Partial<Failure>): Failure => ({
  fault: GUEST_DOWN,
  fate: 'down',
  ...failure,
});

const NOT_TAKEN_UP = down({
  reason: 'No HA manager has taken up the request.',
  isCommon: true,
  cause: (guests) => `No HA manager has taken up the request to start ${guests}.`,
  remedy: 'Check the HA status for the cause.',
});

/** No `cause` here says that the node is offline or fenced. The alarm adds that sentence itself, and would then say it twice. */
function explainOfflineNode(ha: HaScene, service: PlacedService, node: string): Outcome {
  if (!ha.hasManager && !ha.isTakingOver)
    return down({
      reason: `Its node ${node} is offline, and no HA manager is active.`,
      cause: (guests) => `No HA manager is active to recover ${guests}.`,
      remedy: bringBack(`Start ${node}, or pve-ha-crm on an online node.`),
    });
  if (service.state === 'recovery' && mayChoose(ha, service).length === 0) {
    const held = listHeldByMaintenance(ha, service);
    const reason =
      held.length === 0
        ? `${node} is fenced, and the HA rules allow none of the online nodes.`
        : `${node} is fenced, and each node that could take over is in maintenance mode.`;
    const advice =
      held.length === 0
        ? { text: `Start ${node}, or change the HA rule or group so that it allows an online node.` }
        : adviseOnMaintenance(held, `Start ${node}, or end`);
    return down({
      reason,
      isCommon: true,
      cause: (guests) =>
        held.length === 0
          ? `The HA rules allow none of the online nodes to take over ${guests}.`
          : `Each node that could take over ${guests} is in maintenance mode.`,
      remedy: { ...advice, needsAbsentNodes: true },
    });
  }
  const { reason = '', fate, to } = predictService(ha, service, [node]);
  if (fate === 'stops')
    return down({
      reason: `Its node ${node} is offline. ${reason}`,
      cause: (guests) => `HA cannot recover ${guests} on another node.`,
      causeDetail: reason,
      remedy: bringBack(`Start ${node}.`),
    });
  const when = 'two to three minutes after the failure, or after quorum has returned';
  const remedy =
    fate === 'moves'
      ? `HA recovers it on ${to.join(' or ')} ${when}. No action is needed.`
      : `HA tries to recover it ${when}. Check that it starts. ${reason}`;
  if (service.state === 'recovery')
    return down({
      reason: `Its node ${node} is fenced, and HA is recovering it.`,
      cause: (guests) => `HA is recovering ${guests}.`,
      remedy,
    });
  // The guests of several failed nodes share one finding, so that the headline names them all.
  const isOnlyFailure = ha.nodes.every(({ name, state }) => name === node || state !== 'offline');
  return down({
    fate: 'awaits-fencing',
    reason: `It is waiting for the fencing of ${isOnlyFailure ? node : 'its node'}.`,
    cause: (_guests, nodes) => `${listed(nodes)} ${isOrAre(nodes)} not fenced yet.`,
    remedy,
  });
}

/** After "disarm-ha ignore", the guest may have been migrated by hand to a node that has not reported. */
function explainWhileDisarmed({ changes, nodes }: Facts, { manager }: HaScene, isSeen: boolean): Outcome {
  const reason = 'HA is disarmed, so it does not start the guest.';
  const hasSilentMember = nodes.some(({ host, state }) => state === 'member' && host?.isLive !== true);
  if (!isSeen || (manager.isIgnoring === true && hasSilentMember)) return { answer: 'unknown', reason };
  const isForChange = changes.some(({ effects }) => effects.includes('ha'));
  return down({
    reason,
    cause: () => 'HA is disarmed, so it starts no guest.',
    remedy: isForChange ? 'HA starts it when the running change has ended.' : 'Arm HA, which then starts it.',
  });
}

/** HA leaves the guest on the node of its last attempt. */
function explainError(facts: Facts, { node, sid }: PlacedService, fate: Fate): Failure {
  const failure = { fault: GUEST_FAILED, fate, reason: '', isCommon: true };
  const task = valueOf(listLiveNodes(facts).find(({ name }) => name === node)?.observation.failedTasks)?.[sid];
  if (task === undefined || node === null) return failure;
  return {
    ...failure,
    cause: (guests) => `The ${task.operation} of ${guests} has failed on ${node}.`,
    task: { ...task, node },
  };
}

/** Finds the first node that runs a process of each guest, and lists the nodes whose processes are known. */
function indexProcesses(facts: Facts) {
  const seen = listLiveNodes(facts).filter(({ observation }) => observation.guests.state === 'known');
  const runners = seen.flatMap((node) =>
    (valueOf(node.observation.guests)?.running ?? []).map((sid) => [sid, node] as const),
  );
  return { runners: new Map(runners.toReversed()), seen: new Set<string | null>(seen.map(({ name }) => name)) };
}

type Processes = ReturnType<typeof indexProcesses>;

/** Returns null for a guest that the finding about frozen guests already names. */
function explainState(facts: Facts, ha: HaScene, processes: Processes, service: PlacedService): Outcome | null {
  const { sid, state, wanted } = service;
  const runner = processes.runners.get(sid);
  const isSeen = processes.seen.has(service.node);
  if (state === 'error' && wanted !== 'disabled' && wanted !== 'ignored') {
    const isDown = wanted === 'started' && isSeen && runner === undefined;
    return explainError(facts, service, isDown ? 'down' : 'failing');
  }
  if (wanted !== 'started') return { answer: 'off', reason: `Its requested state is "${wanted}".` };
  if (runner !== undefined) return { answer: 'yes', reason: `It is running on ${runner.name}.` };
  const deleted = facts.unlisted.find(({ guests }) => valueOf(guests)?.running.includes(sid));
  if (deleted !== undefined)
    return { answer: 'unknown', reason: `It is running on ${hostnameOf(deleted)}, which is no longer a node.` };
  if (ha.unconfigured.includes(sid)) {
    const reason = `/etc/pve has no configuration for ${sid}.`;
    return down({ reason, cause: () => reason, remedy: restoreConfiguration(sid) });
  }
  const node = facts.nodes.find(({ name }) => name === service.node);
  if (node !== undefined && node.state !== 'member' && state === 'freeze') return null;
  if (ha.isDisarmed) return explainWhileDisarmed(facts, ha, isSeen);
  if (service.node === null)
    return ha.hasManager ? { answer: 'unknown', reason: 'HA has yet to take up the request.' } : NOT_TAKEN_UP;
  // A partial capture may know the members only by their addresses.
  const isOut = node === undefined ? !facts.cluster.isPartial : node.state !== 'member';
  if (isOut || state === 'fence' || state === 'recovery') return explainOfflineNode(ha, service, service.node);
  return explainOnMember(ha, service, service.node, isSeen);
}

/** `isSeen` means that the node has reported its processes, and that the guest has none. */
function explainOnMember(ha: HaScene, { sid, state }: PlacedService, node: string, isSeen: boolean): Outcome {
  const isConfirmed = ha.manager.services.some((service) => service.sid === sid && service.isRunning);
  const isLrmDead = ha.deadLrms.has(node);
  const nodes = [node];
  // The flag stays as it was while the guest is frozen, or no manager updates it.
  if (!isSeen && isConfirmed && !isLrmDead && ha.hasManager && state !== 'freeze')
    return { answer: 'yes', reason: `HA reports that it is running on ${node}.` };
  if (!isSeen && (isConfirmed || state === 'freeze'))
    return { answer: 'unknown', reason: `${node} has not reported its guests.` };
  if (isLrmDead)
    return down({
      reason: `${state === 'freeze' ? 'It is frozen' : 'It cannot start'} on ${node}, where pve-ha-lrm is not responding.`,
      cause: () => `pve-ha-lrm is not responding on ${node}.`,
      remedy: `Fix pve-ha-lrm on ${node}.`,
      nodes,
    });
  if (state === 'freeze' && ha.manager.maintained?.includes(node) === true)
    return down({
      reason: `It is frozen on ${node}.`,
      cause: (guests) => `HA has frozen ${guests} on ${node}, which is in maintenance mode.`,
      remedy: `End the maintenance mode of ${node}.`,
      nodes,
    });
  if (ha.failingMigrations[sid] !== undefined)
    return down({
      reason: `HA has stopped it for a migration from ${node}, which keeps failing.`,
      cause: (guests) => `The migration of ${guests} keeps failing.`,
      remedy: 'Correct the cause of the failed migration.',
      nodes,
    });
  if (isMoving(state)) return { answer: 'unknown', reason: `HA is migrating it from ${node}.` };
  if (isConfirmed)
    return down({
      reason: `Its process on ${node} has ended.`,
      cause: (guests) => `${guests} stopped on ${node} without a request from HA.`,
      remedy: 'HA starts it again. Check its task log if it stays down.',
      nodes,
    });
  if (!ha.hasManager && state !== 'started') return NOT_TAKEN_UP;
  const { haStarts } = ha.source.observation;
  const isOverdue =
    haStarts?.state === 'known' && haStarts.value.includes(sid) && haStarts.atMs - haStarts.sinceMs > START_MS;
  const describeDelay = (guests: string): string =>
    `HA has been starting ${guests} on ${node} for more than five minutes.`;
  return isOverdue
    ? down({
        reason: describeDelay('it'),
        cause: describeDelay,
        remedy: `Check the task log and the storage on ${node}.`,
        nodes,
      })
    : { answer: 'unknown', reason: `HA is starting it on ${node}.` };
}

/** These obstacles come from the HA setup of the cluster, and not from what the guest needs on a node. */
const COMMON_OBSTACLES: readonly Obstacle[] = ['crm', 'group', 'rule'];

/** A fault of the node has a finding of its own, which then explains that of the guest. */
const NODE_FAULTS: readonly Hindrance['kind'][] = ['directory', 'inactive', 'lrm', 'watchdog'];

type Predict = (nodeId: number, sid: string) => GuestPrediction | undefined;

/** Asks the forecast once for the failure of each node. */
function predictIn({ cluster }: Facts, proxmox: HaScene): Predict {
  const byNode = new Map<number, Map<string, GuestPrediction>>();
  return (nodeId, sid) => {
    if (!byNode.has(nodeId)) {
      const { guests } = forecastLoss({ cluster, proxmox, pacemaker: null }, { nodeIds: [nodeId] });
      byNode.set(nodeId, new Map(guests.map((guest) => [guest.name, guest])));
    }
    return byNode.get(nodeId)?.get(sid);
  };
}

/** Returns null if another result already says why HA would not recover the guest. */
function explainRecovery(facts: Facts, ha: HaScene, service: PlacedService, predict: Predict): Outcome | null {
  const { nodes } = facts;
  if (service.wanted !== 'started') return { answer: 'off', reason: `Its requested state is "${service.wanted}".` };
  const node = nodes.find(({ name, state }) => name === service.node && state === 'member');
  if (ha.isDisarmed || !ha.hasManager) return null;
  if (facts.cluster.lacksVotes || (node === undefined && facts.cluster.isPartial))
    return { answer: 'unknown', reason: 'The files do not show which nodes could take it over.' };
  if (node === undefined || service.state === 'error' || service.state === 'freeze')
    return { answer: 'unknown', reason: 'HA is not running it now.' };
  const recovery = predict(node.nodeId, service.sid);
  if (recovery === undefined) return null;
  const quorate = recovery.lacksQuorum !== true;
  if (!quorate || ha.nodes.every(({ name, state }) => name === node.name || state !== 'online')) {
    const reason = quorate ? 'No other node is available to HA.' : 'The remaining nodes would have no quorum.';
    const maintained = ha.nodes.find(({ name, state }) => name !== node.name && state === 'standby');
    const remedy =
      quorate && maintained !== undefined ? adviseOnMaintenance([maintained.name]) : adviseOnNoNodeLeft(facts.cluster);
    return { fault: NO_NODE_LEFT, fate: 'unprotected', reason, isCommon: true, remedy };
  }
  const { fate, hindered = [], isAtRisk = false, obstacle, reason = '', to } = recovery;
  if (fate === 'moves') return { answer: 'yes', reason: `HA would recover it on ${to.join(' or ')}. ${reason}`.trim() };
  if (fate === 'unknown' && !isAtRisk) return { answer: 'unknown', reason };
  return {
    fault: NO_RECOVERY,
    fate: 'unprotected',
    reason,
    isCommon: obstacle === undefined ? hindered.length === 0 : COMMON_OBSTACLES.includes(obstacle),
    remedy: allowRecovery(facts, ha, service.sid, recovery),
    nodes: hindered.flatMap(({ hindrance, nodes: own }) => (NODE_FAULTS.includes(hindrance.kind) ? own : [])),
  };
}

const MAX_NAMES = 6;

const nameGuests = (sids: readonly string[]): string =>
  sids.length > MAX_NAMES ? `${sids.length} HA guests` : listed(sids);

function describeFault(fault: Fault, sids: readonly string[]): { summary: string; sentence: string } {
  const names = nameGuests(sids);
  const isOne = sids.length === 1;
  if (fault === GUEST_FAILED) {
    const summary =
      sids.length > MAX_NAMES
        ? `${names} have failed`
        : `HA ${isOne ? 'resource' : 'resources'} ${names} ${isOne ? 'has' : 'have'} failed`;
    return { summary, sentence: summary };
  }
  if (fault === GUEST_DOWN)
    return {
      summary: `${names} ${isOrAre(sids)} not running`,
      sentence: `${names} should be running, but ${isOrAre(sids)} down`,
    };
  return {
    summary: `No failover for ${names}`,
    sentence: `${names} may not be recovered if ${isOne ? 'its node fails' : 'their nodes fail'}`,
  };
}

function reportFailure(
  facts: Facts,
  ha: HaScene,
  { cause, causeDetail = '', fault, isCommon = false, nodes = [], reason, remedy, task }: Failure,
  services: readonly (PlacedService & Pick<Failure, 'fate' | 'task'>)[],
): Finding {
  const sids = services.map(({ sid }) => sid);
  const owners = [...new Set(services.flatMap(({ node }) => node ?? []))];
  const { sentence, summary } = describeFault(fault, sids);
  const evidence = services.slice(0, MAX_NAMES).map(({ node, sid, state }) => ({
    node: ha.source.name,
    text: `ha-manager: service ${sid} (${node ?? '---'}, ${state ?? 'queued'})`,
  }));
  const logs = listLiveNodes(facts)
    .filter(({ name }) => fault === GUEST_FAILED && task === undefined && owners.includes(name))
    .flatMap((node) => quoteLog(node, 'pve-ha-lrm'));
  const tasks = services
    .slice(0, MAX_NAMES)
    .flatMap(({ task: own }) => (own === undefined ? [] : { node: own.node, text: `Task ${own.upid} ${own.text}` }));
  return reportFault(fault, {
    message: `${sentence}.`,
    detail: sids.length > 1 && !isCommon ? `${sids[0]}: ${reason} The others have the same cause.` : reason,
    ...(cause && { cause: cause(nameGuests(sids), owners) }),
    ...(cause && fault === GUEST_DOWN && { causeDetail }),
    summary,
    nodes,
    subjects: sids,
    workloads: services.flatMap(({ fate, node, sid }) =>
      withFate([sid], fate, fate === 'awaits-fencing' && node !== null ? [node] : undefined),
    ),
    ...(task && { quote: { node: task.node, tool: task.tool, text: task.text } }),
    evidence: [...evidence, ...tasks, ...logs],
    remedy:
      typeof remedy === 'string'
        ? { text: remedy, command: 'ha-manager status' }
        : typeof remedy === 'function'
          ? remedy(services)
          : (remedy ?? retryGuests(facts, ha, services, task?.text)),
  });
}

/** Guests with the same outcome share one result. */
function collect(
  check: CheckId,
  facts: Facts,
  ha: HaScene,
  explain: (service: PlacedService) => Outcome | null,
): ReturnType<Probe> {
  const outcomes = ha.services.flatMap((service) => {
    const outcome = explain(service);
    return outcome === null ? [] : { outcome, service };
  });
  // One storage that is offline fails many guests, with errors that differ only in their IDs.
  const toPattern = ({ task }: Failure, sid: string) =>
    task && [task.node, task.operation, task.text.replaceAll(sid.slice('vm:'.length), '')];
  const keyOf = ({ outcome, service }: (typeof outcomes)[number]): string =>
    'fault' in outcome
      ? JSON.stringify([outcome.fault.id, outcome.reason, outcome.remedy, toPattern(outcome, service.sid)])
      : `${outcome.answer} ${outcome.reason}`;
  return [...Map.groupBy(outcomes, keyOf).values()].flatMap((same): ReturnType<Probe> => {
    const sids = same.map(({ service }) => service.sid);
    const outcome = same[0]?.outcome;
    if (outcome === undefined) return [];
    if ('answer' in outcome) return answerFor(check, outcome.answer, sids, outcome.reason);
    const failed = same.flatMap(({ outcome: own, service }) =>
      'fault' in own ? { ...service, fate: own.fate, ...(own.task && { task: own.task }) } : [],
    );
    return [reportFailure(facts, ha, outcome, failed)];
  });
}

export function checkGuests(facts: Facts, ha: HaScene): ReturnType<Probe> {
  const predict = predictIn(facts, ha);
  const processes = indexProcesses(facts);
  return [
    ...collect('workloads', facts, ha, (service) => explainState(facts, ha, processes, service)),
    ...collect('recovery', facts, ha, (service) => explainRecovery(facts, ha, service, predict)),
  ];
}
