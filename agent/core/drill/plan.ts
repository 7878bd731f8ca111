/** Plans a drill: the blocks, the forecast that it is measured against, and the reasons not to start. Pure. */
import { modelOf } from '../conf/read-model.ts';
import { listed } from '../conf/named-node.ts';
import { buildTimeline } from '../conf/watchdogs/failure-timeline.ts';
import type { Check } from '../health/checks/answers.ts';
import { isUnused } from '../health/checks/unverified.ts';
import type { ClusterFacts, Facts } from '../health/cluster/facts.ts';
import { CHECK_TITLES } from '../health/finding.ts';
import type { Effect, FailureForecast } from '../health/forecast/effects.ts';
import { forecastMembership, nameNodes, type Loss } from '../health/forecast/membership.ts';
import { forecastRestartTime } from '../health/forecast/restart-time.ts';
import { clusterFencingOf } from '../health/observation/fencing.ts';
import { valueOf } from '../health/observation/observation.ts';
import { enginePorts } from '../probe/plan.ts';
import { describeFault, victimOf, type Block, type DrillPlan, type DrillRequest, type Fault } from './drill.ts';
import { findRace, listIsolationHazards, listLoggingGaps } from './hazards.ts';
import { listBusyWorkloads, listRunningWorkloads } from './workloads.ts';

/** A link or the QDevice stays blocked at least this long. The QDevice client needs up to half of it to notice. */
const HOLD_S = { link: 30, qdevice: 60 };
/** An isolation outlasts the forecast by this time, so that the node does not return while its workloads start elsewhere. */
const SPARE_S = 30;

type Steps = DrillPlan['forecast']['steps'];

const readConf = ({ hosts }: Facts): string =>
  hosts.flatMap(({ isLive, observation }) => (isLive && valueOf(observation.diskConf)) || [])[0] ?? '';

/** Throws a sentence for a node, link or QDevice that the cluster does not have. */
export function toLoss(cluster: ClusterFacts, fault: Fault): Loss {
  const { links = [], nodes, quorum } = cluster;
  const all = nodes.map(({ nodeId }) => nodeId);
  if (fault.kind === 'qdevice') {
    if (quorum.witness === undefined) throw new Error('The cluster has no QDevice.');
    return { nodeIds: [], withoutQDevice: all };
  }
  const chosen = nodes.flatMap(({ name, nodeId }) => ((fault.node ?? name) === name ? nodeId : []));
  if (chosen.length === 0) throw new Error(`The cluster has no node ${fault.node}.`);
  if (fault.kind === 'power') return { nodeIds: chosen };
  const onLinks = (some: readonly number[]) => chosen.flatMap((nodeId) => some.map((link) => ({ nodeId, link })));
  if (fault.kind === 'isolate') {
    const loss = { nodeIds: [], ports: onLinks(links), withoutQDevice: chosen };
    // Both of two nodes may keep quorum. The drill starts only if the fencing decides against the isolated one (fence-race.ts).
    const counted = { isQuorate: forecastMembership(cluster, { nodeIds: chosen }).quorate, cutOff: chosen };
    return nodes.length === 2 && quorum.witness === undefined ? { ...loss, counted } : loss;
  }
  if (!links.includes(fault.link)) throw new Error(`The cluster has no link ${fault.link}.`);
  return { nodeIds: [], ports: onLinks([fault.link]) };
}

/** Both ends drop what they receive. A block at one end alone is another fault, which can disable the whole cluster. */
function planBlocks(facts: Facts, { ports = [], withoutQDevice = [] }: Loss): Block[] {
  const conf = readConf(facts);
  const { nodelist, quorum } = modelOf(conf);
  const portOf = enginePorts(conf);
  const isLost = (ends: readonly (number | null)[], link: number): boolean =>
    ports.some((port) => port.link === link && ends.includes(port.nodeId));
  return facts.cluster.nodes.flatMap(({ name: node, nodeId }) => {
    const sources = nodelist.flatMap((peer) =>
      peer.addresses.flatMap(({ address, link }) =>
        peer.nodeId !== nodeId && isLost([nodeId, peer.nodeId], link) ? { address, port: portOf(link) } : [],
      ),
    );
    const qdevicePort = withoutQDevice.includes(nodeId) ? (quorum.device?.port ?? null) : null;
    return sources.length === 0 && qdevicePort === null ? [] : { node, sources, qdevicePort };
  });
}

/** The steps of the editor's failure timeline, for the loss of this node. */
function forecastSteps(facts: Facts, victim: string, hasInterruptions: boolean): { steps: Steps; basis: string[] } {
  const fencing = clusterFencingOf(
    facts.hosts.filter(({ isLive }) => isLive),
    victim,
  );
  const confFacts = { running: null, dialect: 'corosync3', hasTree: false, pacemaker: false } as const;
  const timeline = buildTimeline(readConf(facts), { ...confFacts, ...(fencing && { fencing }) });
  const general = timeline?.steps.find(({ id }) => id === 'restart')?.after?.latestS ?? 0;
  const laterS = Math.max(0, (forecastRestartTime(facts, [victim])?.latestS ?? 0) - general);
  // Proxmox VE fences only a node that has HA guests.
  const isFenced = hasInterruptions || fencing?.manager === 'pacemaker';
  const steps = (timeline?.steps ?? []).flatMap(({ after, id }) => {
    if (after === null || (id === 'fencing' && !isFenced) || (id === 'restart' && !hasInterruptions)) return [];
    return { id, ...after, latestS: after.latestS + (id === 'fencing' || id === 'restart' ? laterS : 0) };
  });
  return { steps, basis: isFenced ? [...(timeline?.basis ?? [])] : [] };
}

function listUnsound({ cluster }: Facts, checks: readonly Check[]): string[] {
  const unsound = checks.filter((check) => {
    const { answer, id, results } = check;
    // Pacemaker without pcsd has no management tool that could be tested.
    const isUsed = id === 'management' ? results.length > 0 : !isUnused(check, checks, cluster);
    const awaitsDrill =
      results.length > 0 && results.every((result) => result.answer !== 'unknown' || result.needsStart);
    return answer === 'no' || (answer === 'unknown' && isUsed && !awaitsDrill);
  });
  const describe = ({ answer, id }: Check): string =>
    `The check "${CHECK_TITLES[id]}" ${answer === 'no' ? 'fails' : 'has no answer'}.`;
  return [
    ...[...Map.groupBy(unsound, ({ results }) => results[0]?.message ?? '')].map(([reason, same]) =>
      [...same.map(describe), reason].join(' ').trim(),
    ),
    ...cluster.nodes.flatMap(({ name, state }) => (state === 'member' ? [] : `${name} is not online.`)),
    ...cluster.underWay,
  ];
}

/** Workloads with the same reason share its sentence. */
const groupByReason = (effects: readonly Effect[]): (readonly [reason: string, names: string])[] =>
  [...Map.groupBy(effects, ({ reason = '' }) => reason)].map(([reason, same]) => [
    reason,
    listed(same.map(({ name }) => name)),
  ]);

function listVoteRisks(facts: Facts, fault: Fault, loss: Loss): string[] {
  const { cluster } = facts;
  const { cutOff, quorate } = forecastMembership(cluster, loss);
  const names = nameNodes(cluster, cutOff);
  const hazards = fault.kind === 'isolate' ? listIsolationHazards(facts, readConf(facts), fault.node) : [];
  if (!quorate) return ['The cluster would lose quorum.'];
  if (hazards.length > 0) return hazards;
  return names.join() === (fault.kind === 'isolate' ? fault.node : '')
    ? []
    : [`${listed(names) || 'No node'} would be cut off from the cluster, which this drill does not test.`];
}

export interface DrillScene {
  readonly facts: Facts;
  readonly checks: readonly Check[];
  /** The forecast for `toLoss`. It is null if no node is lost. */
  readonly forecast: FailureForecast | null;
  /** Sentences on what only the app or a question to the nodes can tell. */
  readonly obstacles: readonly string[];
  readonly warnings: readonly string[];
}

export function planDrill(scene: DrillScene, { fault, guests: consent }: DrillRequest): DrillPlan {
  const { checks, facts, forecast } = scene;
  const { cluster } = facts;
  const loss = toLoss(cluster, fault);
  const victim = victimOf(fault);
  const workloads = listRunningWorkloads(facts);
  // A drill is the way to find out whether a resource starts, where no test can tell.
  const effects = (forecast?.effects ?? []).map((effect) => ({ ...effect, ...effect.attempt }));
  const { basis, steps } = forecastSteps(facts, victim ?? '', effects.length > 0);
  const latestOf = (wanted: string): number | undefined => steps.find(({ id }) => id === wanted)?.latestS;
  const guests = workloads.flatMap(({ isHa, name, nodes }) => (!isHa && nodes.includes(victim ?? '') ? name : []));
  const [target] = cluster.nodes
    .filter(({ inStandby, name }) => name !== victim && inStandby !== true)
    .toSorted((a, b) => (b.freeMemory ?? 0) - (a.freeMemory ?? 0));
  const ofVictim = facts.nodes.find(({ name }) => name === victim)?.host?.observation;
  const when = (isTrue: boolean, sentence: string): string[] => (isTrue ? [sentence] : []);
  const race = fault.kind === 'isolate' ? findRace(facts, readConf(facts), fault.node) : null;
  const busy = listBusyWorkloads(facts);
  const refusals = [
    ...scene.obstacles,
    ...listUnsound(facts, checks),
    ...when(busy.length > 0, `${busy.join(' ')} Wait until that has finished.`),
    ...listVoteRisks(facts, fault, loss),
    ...listLoggingGaps(readConf(facts), fault),
    ...groupByReason(effects.filter(({ to }) => to.length === 0)).map(([reason, names]) =>
      `The forecast does not recover ${names}. ${reason}`.trim(),
    ),
    ...when(
      victim !== null && cluster.hasFiles && ofVictim?.guests.state !== 'known',
      `${victim} has not reported its guests.`,
    ),
    ...when(
      guests.length > 0 && consent === null,
      `HA does not manage ${listed(guests)} on ${victim}. Choose whether to migrate or shut down such guests first.`,
    ),
    ...when(
      fault.kind === 'isolate' && latestOf('fencing') === undefined,
      `Nothing would fence ${victim}, because HA manages nothing there. Choose another node, or cut its power.`,
    ),
    ...when(
      latestOf('membership') === undefined || (effects.length > 0 && latestOf('restart') === undefined),
      'The forecast has no times for this failure, so there is nothing to compare the drill with.',
    ),
  ];
  // A link stays blocked for long enough that a failed switch to the other link would change the membership.
  const holdS = Math.max(HOLD_S[fault.kind === 'qdevice' ? 'qdevice' : 'link'], 2 * (latestOf('membership') ?? 0));
  return {
    title: describeFault(fault),
    refusals: [...new Set(refusals)],
    warnings: [
      ...scene.warnings,
      ...(race?.ok === true ? [race.value] : []),
      ...groupByReason(effects.filter(({ reason, to }) => reason && to.length > 0)).map(
        ([reason, names]) => `${names}: ${reason}`,
      ),
    ],
    before: {
      nodes: cluster.nodes.map(({ name, nodeId }) => ({ name, nodeId })),
      votes: { total: cluster.quorum.totalVotes, needed: cluster.quorum.quorum },
      checks: checks.map(({ answer, id }) => ({ title: CHECK_TITLES[id], answer })),
      workloads,
    },
    forecast: {
      steps: victim === null ? [] : steps,
      interrupted: effects.map(({ fate, name, to }) => ({ name, isPromotion: fate === 'promoted', to })),
      basis:
        victim === null
          ? 'All nodes stay members, the cluster keeps quorum, and no workload is interrupted.'
          : [forecast?.basis ?? '', ...basis].join(' ').trim(),
    },
    unprotected: { guests, target: target?.name ?? null },
    blocks: planBlocks(facts, loss),
    blockS: Math.ceil(victim === null ? holdS : Math.max(0, ...steps.map(({ latestS }) => latestS)) + SPARE_S),
  };
}
