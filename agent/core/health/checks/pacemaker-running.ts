/** The third check on Pacemaker: each resource that should run, runs. Pure. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import {
  diagnoseIn,
  isOptedIn,
  isSwitchedOff,
  listPreferredNodes,
  type Diagnose,
  type Diagnosis,
  type Scene,
} from '../pacemaker/why-stopped.ts';
import { ofResources } from '../pacemaker/lookup.ts';
import {
  applyTransition,
  isNodeMonitor,
  isService,
  willServe,
  withCibId,
  type Workload,
} from '../pacemaker/workloads.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { reportFault, type Fault, type Occurrence } from '../faults/fault.ts';
import { pacemakerFault } from '../faults/pacemaker.ts';
import { withFate, type Finding } from '../finding.ts';
import { answerFor, type CheckResult } from './answers.ts';
import { HA_FAILED, HA_NOT_RUNNING } from './ha-faults.ts';
import { reportUnclean } from './pacemaker-fencing.ts';
import { answerServing } from './pacemaker-serving.ts';
import { findLimitingSetting } from './pacemaker-limits.ts';
import { describeOff, reportDependents, type SwitchedOff } from './pacemaker-off.ts';
import { cleanUp, refresh, retryResource, restartClone, removeObstacles, reconnect } from './pacemaker-fixes.ts';
import {
  citeFailure,
  describeObstacles,
  distinct,
  findMainObstacle,
  idsOf,
  listFailures,
  listSome,
  quoteFailures,
  quoteObstacles,
  SHOW_SCORES,
  SHOW_STATUS,
  toOutage,
} from './pacemaker-words.ts';

export const isServing = ({ needsPromotion }: Workload, place: Pick<Workload, 'nodes' | 'promotedOn'>): boolean =>
  (needsPromotion ? place.promotedOn : place.nodes).length > 0;

const isConnecting = ({ purpose, state }: Workload): boolean => purpose === 'connection' && state === 'starting';

export const describeScene = ({ cib, forecast, status, workloads }: PacemakerCluster): Scene => ({
  status,
  workloads,
  constraints: cib?.constraints,
  failedProbes: forecast?.failedProbes,
  lost: [],
  // crm_mon lists the node of a connection as soon as Pacemaker tries it.
  placeOf: (workload) => (isConnecting(workload) ? { nodes: [], promotedOn: [] } : workload),
});

const isChanging = ({ state }: Workload): boolean => state === 'starting' || state === 'stopping' || state === 'moving';

/** Says where Pacemaker is about to start or promote the resource. An unclean node delays that, possibly for ever. */
function describeStart({ forecast, status }: PacemakerCluster, workload: Workload): string | null {
  if (forecast?.isCurrent !== true || status.nodes.some(({ state }) => state === 'unclean')) return null;
  const outcome = applyTransition(workload, forecast.next);
  if (!willServe(workload, outcome)) return null;
  return outcome.promotedOn.length > 0
    ? `Pacemaker is promoting it on ${listed(outcome.promotedOn)}.`
    : `Pacemaker is starting it on ${listed(outcome.nodes)}.`;
}

const describeDown = (ids: readonly string[]): string => `${listSome(ids)} ${isOrAre(ids)} not running`;

/** The lead states the outage and then `clause`, which is null if the cause is unknown. `cause` defaults to that clause. */
type Explanation = Omit<Occurrence, 'message'> & { readonly fault: Fault; readonly clause: string | null };

function explainBlocked(cluster: PacemakerCluster, root: Workload): Explanation {
  const failures = listFailures(cluster, root.ids);
  const stop = failures.find(({ operation }) => operation === 'stop');
  const fix = { command: SHOW_STATUS, steps: cleanUp(cluster, [root.cibId]) };
  const evidence = quoteFailures(cluster, failures);
  if (stop === undefined)
    return {
      fault: HA_FAILED,
      clause: `${root.id} has failed, and Pacemaker is blocked from recovering it`,
      ...citeFailure(cluster, failures),
      evidence,
      remedy: {
        ...fix,
        text: `Fix the cause, and make sure that ${root.id} runs on one node at most. Only then clear the failure.`,
        confirmation: `The cause is fixed, and ${root.id} runs on one node at most.`,
      },
    };
  return {
    fault: pacemakerFault('stop-failed'),
    clause: `${root.id} failed to stop on ${stop.node}, so Pacemaker starts it nowhere else`,
    ...citeFailure(cluster, [stop]),
    evidence,
    remedy: {
      ...fix,
      text: `Fix the cause, and stop what is left of ${root.id} on ${stop.node} by hand. Only then clear the failure.`,
      confirmation: `The cause is fixed, and nothing of ${root.id} is left on ${stop.node}. Pacemaker may start it on another node.`,
    },
  };
}

/** Explains an outage that fits no entry of the catalogue, by quoting Pacemaker. */
function explainOther(cluster: PacemakerCluster, { lacksPromotion, root }: Diagnosis, known: string): Explanation {
  const { forecast, nameOf, status } = cluster;
  const failures = listFailures(cluster, root.ids);
  const scores = forecast?.refused[root.cibId];
  const said = [
    ...(forecast === null ? [] : applyTransition(root, forecast.next).reasons).map(
      (reason) => `blocked due to ${reason}`,
    ),
    ...(scores === undefined ? [] : [`its scores are ${scores}`]),
  ];
  const evidence = [
    ...quoteFailures(cluster, failures),
    ...said.map((text) => ({ node: nameOf(status.dc ?? ''), text: `crm_simulate on ${root.id}: ${text}.` })),
  ];
  if (failures.length > 0 || root.state === 'failed') {
    return {
      fault: HA_FAILED,
      clause: `${root.id} has failed`,
      ...citeFailure(cluster, failures),
      evidence,
      remedy: retryResource(cluster, root.cibId),
    };
  }
  const setting = findLimitingSetting(cluster, root, lacksPromotion);
  if (setting !== null) {
    const fault = lacksPromotion ? pacemakerFault('not-promoted') : HA_NOT_RUNNING;
    return { fault, severity: 'error', clause: setting.cause, evidence, remedy: setting.remedy };
  }
  const refusal = lacksPromotion
    ? 'Pacemaker finds no instance that it may promote'
    : `Pacemaker finds no node for ${root.id}`;
  const pending = (root.lostOn ?? []).length > 0 ? `Pacemaker no longer monitors ${listed(root.lostOn ?? [])}` : null;
  const isSure = forecast !== null;
  return {
    fault: lacksPromotion ? pacemakerFault('not-promoted') : HA_NOT_RUNNING,
    // Without the scheduler's answer, Pacemaker may be about to start it.
    severity: isSure ? 'error' : 'warning',
    clause: pending ?? (isSure ? refusal : null),
    ...(pending === null &&
      isSure &&
      lacksPromotion && { cause: `Pacemaker finds no instance of ${root.id} that it may promote.` }),
    detail: known && `Also, ${known}.`,
    evidence,
    remedy: lacksPromotion
      ? restartClone(cluster, root)
      : { text: 'Check the scores, the constraints, and the health and capacity of the nodes.', command: SHOW_SCORES },
  };
}

/** Nothing is wrong with the resource, but every node is offline or in standby. */
const lacksNodes = ({ lacksPromotion, reason }: Diagnosis): boolean =>
  !lacksPromotion &&
  reason.kind === 'placement' &&
  reason.isComplete &&
  reason.obstacles.length > 0 &&
  reason.obstacles.every(({ kind }) => kind === 'unavailable');

function explain(cluster: PacemakerCluster, diagnosis: Diagnosis): Explanation {
  const { reason, root } = diagnosis;
  if (root.state === 'blocked') return explainBlocked(cluster, root);
  if (reason.kind !== 'placement') return explainOther(cluster, diagnosis, '');
  const { isComplete, obstacles } = reason;
  if (!isComplete || obstacles.length === 0)
    return explainOther(cluster, diagnosis, describeObstacles(obstacles, diagnosis.lacksPromotion));
  const main = findMainObstacle(obstacles);
  const clause = describeObstacles(obstacles, diagnosis.lacksPromotion);
  const failures = main === 'fail-count' ? listFailures(cluster, root.ids) : [];
  return {
    fault: pacemakerFault(main === 'fail-count' ? main : main === 'ban' ? 'resource-banned' : 'no-eligible-node'),
    clause,
    ...(!lacksNodes(diagnosis) && {
      cause: `No node can ${diagnosis.lacksPromotion ? 'promote' : 'run'} ${root.id}: ${clause}.`,
    }),
    ...citeFailure(cluster, failures),
    evidence: quoteObstacles(cluster, obstacles),
    remedy: removeObstacles(cluster, obstacles),
  };
}

interface Outage extends Diagnosis {
  readonly workload: Workload;
  /** The resource waits for a remote node, although it could run on another node. */
  readonly hasOtherNodes?: true;
}

function reportOutage(cluster: PacemakerCluster, first: Outage, all: readonly Outage[]): Finding[] {
  const { clause, fault, ...details } = explain(cluster, first);
  const { lacksPromotion, root } = first;
  const subjects = distinct(all.map(({ workload }) => workload.id));
  // If no node is available, all resources are down for that reason, and none counts as a dependent of another.
  const dependents = lacksNodes(first) ? [] : subjects.filter((id) => id !== root.id);
  const summary =
    root.state === 'blocked'
      ? `${listSome(subjects)} ${isOrAre(subjects)} blocked`
      : lacksPromotion
        ? `${root.id} is not promoted${dependents.length === 0 ? '' : `, and ${describeDown(dependents)}`}`
        : describeDown(subjects);
  const workloads = all.map(({ workload }) => toOutage(workload));
  const found = reportFault(fault, {
    cause: `${clause ?? `Pacemaker has not ${lacksPromotion ? 'promoted' : 'started'} ${root.id}`}.`,
    ...details,
    message: clause === null ? `${summary} on any online node.` : `${summary}: ${clause}.`,
    summary,
    subjects,
    ...(!lacksNodes(first) && { resource: root.id }),
    workloads,
  });
  if (dependents.length === 0) return [found];
  const message = `${listSome(dependents)} ${dependents.length === 1 ? 'depends' : 'depend'} on ${root.id}.`;
  const effect = { message, subjects: dependents, workloads: workloads.filter(({ id }) => id !== root.id) };
  return [{ ...found, effects: [reportFault(pacemakerFault('dependency-down'), effect)] }];
}

/** A clone that still serves has lost redundancy, unless an administrator has banned it from that node. */
function findFailedInstances(cluster: PacemakerCluster, clone: Workload): Finding[] {
  const { status } = cluster;
  const isOnline = (node: string): boolean =>
    status.nodes.some(({ name, state }) => name === node && state === 'online');
  const counts = ofResources(status.exhausted, clone.ids).filter(
    ({ node }) => isOnline(node) && !clone.nodes.includes(node),
  );
  const isMeant = (node: string): boolean =>
    status.nodes.some(({ name, nodeId }) => name === node && nodeId !== null) &&
    !ofResources(status.bans, clone.ids).some((ban) => ban.node === node && !ban.isPromotedOnly) &&
    isOptedIn(describeScene(cluster), clone.ids, node);
  const probes = ofResources(cluster.forecast?.failedProbes, clone.ids)
    .filter(({ node }) => isOnline(node) && isMeant(node))
    .flatMap((probe) => (clone.nodes.includes(probe.node) ? [] : { ...probe, operation: 'probe' }));
  const failures = [...listFailures(cluster, clone.ids), ...probes];
  const nodes = distinct([...counts, ...(clone.state === 'blocked' ? failures : probes)].map(({ node }) => node));
  if (nodes.length === 0) return [];
  const retry = retryResource(cluster, clone.cibId);
  const summary = `${clone.id} has failed on ${listSome(nodes)}`;
  return [
    reportFault(pacemakerFault('clone-instance-failed'), {
      message: `${summary}, and Pacemaker does not start it there again.`,
      ...citeFailure(cluster, failures),
      summary,
      subjects: [clone.id],
      evidence: quoteFailures(cluster, failures),
      remedy: probes.length === 0 ? retry : { ...retry, steps: [refresh(cluster, clone.cibId)] },
    }),
  ];
}

/** The connection to a guest node is down whenever its VM is, and the VM has a finding of its own then. */
function findLostRemoteNodes(cluster: PacemakerCluster, diagnose: Diagnose): Finding[] {
  const { awaitsForecast, status, workloads } = cluster;
  return status.nodes.flatMap(({ name, nodeId, state }) => {
    const [connection] = withCibId(workloads, [name]);
    if (nodeId !== null || connection === undefined) return [];
    const failures = listFailures(cluster, connection.ids);
    // While Pacemaker tries to reconnect, crm_mon may call the node online and its resources started.
    const isRetrying = failures.length > 0 && (isConnecting(connection) || connection.state === 'failed');
    if (state !== 'offline' && state !== 'unclean' && !isRetrying) return [];
    const [container] = withCibId(workloads, [status.containers?.[name] ?? []].flat());
    const isStarting =
      isChanging(connection) ||
      (awaitsForecast && !cluster.wasReported(name, 'remote-node-lost')) ||
      describeStart(cluster, connection) !== null;
    const isConnected = connection.nodes.length > 0 && !isConnecting(connection);
    const isOff = isConnected ? !connection.isWanted : isSwitchedOff(diagnose(connection).reason);
    const isExpected = container?.nodes.length === 0 || isOff;
    if (isExpected || (failures.length === 0 && isStarting)) return [];
    const node = `${container === undefined ? 'remote' : 'guest'} node ${name}`;
    const summary = `The ${node} is offline`;
    return reportFault(pacemakerFault('remote-node-lost'), {
      message: `${summary}: Pacemaker has ${isConnecting(connection) ? 'no connection to it, and is trying again' : 'no connection to it'}.`,
      ...citeFailure(cluster, failures),
      summary,
      cause: `Pacemaker has no connection to the ${node}.`,
      nodes: [name],
      subjects: [name],
      evidence: quoteFailures(cluster, failures),
      remedy: reconnect(cluster, connection, container),
    });
  });
}

const DELAY_MS = 60_000;

function explainDelay({ status, workloads }: PacemakerCluster): { cause: string; text: string } {
  const busy = workloads.find(isChanging);
  if (busy !== undefined)
    return {
      cause: `${busy.id} has been ${busy.state} on ${listSome(busy.nodes)} for more than a minute`,
      text: `Wait if this is normal for ${busy.id}. Otherwise find out on its node what the resource agent is waiting for. Pacemaker treats the action as failed when its timeout ends.`,
    };
  if (status.beingFenced !== undefined)
    return {
      cause: `Pacemaker waits for the end of its attempt to fence ${listed(status.beingFenced)}`,
      text: 'Wait until the attempt has timed out, and find out why the fence device does not respond.',
    };
  return {
    cause: 'Pacemaker plans the start, but has changed nothing for more than a minute',
    text: `The cause is not known. Read "journalctl -b -u pacemaker" on ${status.dc}, which is the DC.`,
  };
}

/** A start that hangs, or that Pacemaker never carries out, is an outage like any other. */
function findDelayedStarts(cluster: PacemakerCluster, starting: readonly Workload[]): Finding[] {
  // The guests of our agent may take minutes to start or migrate, and their tasks report that.
  const isExpected = cluster.isOurs && cluster.workloads.some(isChanging);
  if (starting.length === 0 || cluster.unchangedMs < DELAY_MS || isExpected) return [];
  const subjects = idsOf(starting);
  const summary = `${describeDown(subjects)} yet`;
  const { cause, text } = explainDelay(cluster);
  const remedy = { text, command: SHOW_STATUS };
  // crm_mon lists the node of a resource as soon as its start begins.
  const workloads = starting.map((workload) => toOutage(workload.isClone ? workload : { ...workload, nodes: [] }));
  return [
    reportFault(HA_NOT_RUNNING, {
      message: `${summary}: ${cause}.`,
      cause: `${cause}.`,
      summary,
      subjects,
      workloads,
      remedy,
    }),
  ];
}

/** Merges the results that have the same answer. This keeps the data small, because the page receives all results every second. */
export function mergeResults(results: readonly CheckResult[]): CheckResult[] {
  return [...Map.groupBy(results, ({ answer, message }) => `${answer} ${message}`).values()].flatMap((same) =>
    same.slice(0, 1).map((first) => ({ ...first, subjects: same.flatMap(({ subjects }) => subjects) })),
  );
}

/** While Pacemaker tries to reconnect, it keeps a stopped resource for the remote node that it has chosen, or that the resource prefers. */
function findAwaitedConnection(
  { cib, forecast, workloads }: PacemakerCluster,
  { reason, root }: Diagnosis,
  unreached: readonly string[],
): Workload | undefined {
  if (unreached.length === 0 || reason.kind !== 'placement' || reason.isComplete || root.state !== 'stopped')
    return undefined;
  const planned = forecast?.isCurrent === true ? applyTransition(root, forecast.next).startedOn : [];
  const wanted = planned.length > 0 ? planned : listPreferredNodes(cib?.constraints, root.ids);
  return withCibId(
    workloads,
    wanted.filter((node) => unreached.includes(node)),
  ).find(isConnecting);
}

const listLastNodes = ({ lostOn = [], nodes }: Workload): string[] => [...nodes, ...lostOn];

export function checkRunning(cluster: PacemakerCluster): (CheckResult | Finding)[] {
  const { awaitsForecast, status, workloads } = cluster;
  const diagnose = diagnoseIn(describeScene(cluster));
  const lostRemotes = findLostRemoteNodes(cluster, diagnose);
  // An unclean node has a finding of its own, and a guest node stops with its VM.
  const unreached = lostRemotes
    .flatMap(({ nodes }) => nodes)
    .filter(
      (node) =>
        !status.containers?.[node] && !status.nodes.some(({ name, state }) => name === node && state === 'unclean'),
    );
  const offline = status.nodes.flatMap(({ name, state }) => (state === 'offline' ? name : []));
  const fenced = (status.fenced ?? []).map(({ node }) => node);
  const unmonitored: Workload[] = [];
  const outages: Outage[] = [];
  const starting: Workload[] = [];
  const switchedOff: SwitchedOff[] = [];
  const answer = (workload: Workload): CheckResult[] => {
    const say = (word: 'off' | 'unknown' | 'yes', message: string) =>
      answerFor('workloads', word, [workload.id], message);
    const sayStarting = (message: string): CheckResult[] => {
      starting.push(workload);
      return say('unknown', message);
    };
    const places = workload.needsPromotion ? workload.promotedOn : listLastNodes(workload);
    if (workload.isWanted && places.length > 0 && places.every((node) => unreached.includes(node))) {
      unmonitored.push(workload);
      return [];
    }
    // It may be down with its node, or keep running while only Pacemaker is stopped there.
    if (!workload.isManaged && places.length > 0 && places.every((node) => offline.includes(node)))
      return say(
        'unknown',
        `Pacemaker last saw it on ${listed(places)}, which is offline, and does not manage it now.`,
      );
    // crm_mon lists the node of a resource as soon as its start begins.
    if (workload.state === 'starting' && !workload.isClone && workload.nodes.length > 0)
      return sayStarting(`Pacemaker is starting it on ${listed(workload.nodes)}.`);
    if (isServing(workload, workload) && (workload.isClone || workload.state !== 'blocked'))
      return answerServing(cluster, workload);
    const isBlocked = workload.state === 'blocked';
    const diagnosis: Diagnosis = isBlocked
      ? { root: workload, lacksPromotion: false, reason: { kind: 'placement', obstacles: [], isComplete: false } }
      : diagnose(workload);
    const { reason, root } = diagnosis;
    if (root.state !== 'blocked' && isSwitchedOff(reason)) {
      // Our agent makes a guest unmanaged during a backup or a migration. That guest must not count as stopped by an administrator.
      const isHeld = cluster.isOurs && root === workload && !workload.isManaged && !status.isPaused;
      const off = { ...diagnosis, workload, ...(isHeld && { reason: { kind: 'unmanaged' } as const }) };
      switchedOff.push(off);
      // Pacemaker erases the resource history of a fenced node. An unmanaged resource that died with that node then looks
      // the same as one that an administrator has stopped.
      if (reason.kind === 'unmanaged' && !isHeld && fenced.length > 0)
        return say('unknown', `${describeOff(off)} ${root.id} may have stopped when ${listed(fenced)} failed.`);
      return say('off', describeOff(off));
    }
    if (isNodeMonitor(workload) && (lacksNodes(diagnosis) || reason.kind === 'fencing'))
      return say('off', 'No node is available to monitor.');
    if (status.stopsAll === true && !isBlocked) return say('off', 'stop-all-resources is set.');
    const awaited = isBlocked ? undefined : findAwaitedConnection(cluster, diagnosis, unreached);
    if (awaited !== undefined) {
      outages.push({ ...diagnosis, root: awaited, workload, hasOtherNodes: true });
      return [];
    }
    const start = describeStart(cluster, workload);
    if (start !== null && !isBlocked) return sayStarting(start);
    const isAwaited =
      awaitsForecast && !cluster.wasReported(workload.id, HA_FAILED.id, HA_NOT_RUNNING.id, 'not-promoted');
    const isCertain = root.state === 'blocked' || (reason.kind === 'placement' ? reason.isComplete : true);
    if (!isCertain && (isChanging(root) || isAwaited || describeStart(cluster, root) !== null))
      return say('unknown', 'Pacemaker is starting or moving resources.');
    outages.push({ ...diagnosis, workload });
    return [];
  };
  const services = workloads.filter(isService);
  const answers = mergeResults(services.flatMap(answer));
  const waiting = outages.flatMap(({ reason, workload }) =>
    reason.kind === 'fencing' ? { nodes: reason.nodes, workload } : [],
  );
  const others = outages.filter(({ reason }) => reason.kind !== 'fencing');
  const isRemoteLost = ({ root }: Outage): boolean => lostRemotes.some(({ nodes }) => nodes.includes(root.id));
  const stranded = others.filter(isRemoteLost);
  return [
    ...answers,
    ...reportDependents(switchedOff),
    ...findDelayedStarts(cluster, starting),
    ...reportUnclean(
      cluster,
      waiting.map(({ workload }) => workload),
      waiting.flatMap(({ nodes }) => nodes),
    ),
    ...[
      ...Map.groupBy(
        others.filter((outage) => !isRemoteLost(outage)),
        (outage) => (lacksNodes(outage) ? null : outage.root),
      ).values(),
    ].flatMap((same) => same.slice(0, 1).flatMap((first) => reportOutage(cluster, first, same))),
    ...lostRemotes.map((found) => withUnmonitored(withStranded(found, stranded), unmonitored)),
    ...services
      .filter((clone) => clone.isClone && isServing(clone, clone))
      .flatMap((clone) => findFailedInstances(cluster, clone)),
  ];
}

/** Adds the resources that were running on the lost remote node. Nobody knows whether they still are. */
function withUnmonitored(lost: Finding, all: readonly Workload[]): Finding {
  const subjects = idsOf(all.filter((workload) => listLastNodes(workload).some((node) => lost.nodes.includes(node))));
  if (subjects.length === 0) return lost;
  const summary = `${listSome(subjects)} may be down`;
  const message = `${summary}: Pacemaker cannot monitor ${subjects.length === 1 ? 'it' : 'them'} on ${listed(lost.nodes)}.`;
  const workloads = withFate(subjects, 'unmonitored', lost.nodes);
  const effect = reportFault(HA_NOT_RUNNING, { message, cause: lost.cause ?? lost.lead, summary, subjects, workloads });
  return { ...lost, workloads: [...(lost.workloads ?? []), ...workloads], effects: [...(lost.effects ?? []), effect] };
}

/** Adds the stopped resources that wait for the lost remote node. */
function withStranded(lost: Finding, outages: readonly Outage[]): Finding {
  const own = outages.filter(({ root }) => lost.nodes.includes(root.id));
  const stranded = own.map(({ workload }) => workload);
  if (stranded.length === 0) return lost;
  const subjects = idsOf(stranded);
  const summary = describeDown(subjects);
  const choice = own.some(({ hasOtherNodes }) => hasOtherNodes) ? 'Pacemaker waits for it' : 'no other node is allowed';
  const message = `${summary}, because ${listed(lost.nodes)} is offline and ${choice}.`;
  const workloads = stranded.map(toOutage);
  const effect = reportFault(pacemakerFault('no-eligible-node'), {
    message,
    cause: lost.cause ?? lost.lead,
    summary,
    subjects,
    workloads,
  });
  return { ...lost, workloads, effects: [effect] };
}
