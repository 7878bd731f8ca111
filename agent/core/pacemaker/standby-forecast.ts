/** Asks Pacemaker what it would do on all nodes when the standby of one begins, and when it ends. Pure. */
import { forecastLoss, type Scene } from '../health/forecast/forecast.ts';
import { drainOf } from '../health/forecast/membership.ts';
import { checkTarget } from '../health/forecast/pacemaker-needs.ts';
import type { ResourcePrediction } from '../health/forecast/pacemaker.ts';
import type { PacemakerResource, PacemakerStatus } from '../health/observation/observation.ts';
import type { PlannedAction, Transition } from '../health/observation/pacemaker-facts.ts';
import { GUEST_AGENT, LEAVES, STARTS } from '../health/pacemaker/workloads.ts';
import { err, messageOf, ok, type Result } from '../result.ts';
import type { HaEffect, StandbyForecast } from '../rolling/ha-forecast.ts';
import { listPossibleNodes } from './status.ts';
import { readSimulation, simulationScript } from './simulation.ts';

const turnOf = (id: number): string => `standby ${id} && report && advance && end_standby ${id} && report && advance`;

/** `earlier`: the nodes whose turns come first, because resources that stick to their new node meet the later turn there. */
export const standbyForecastScript = (nodeId: number, earlier: readonly number[]): string =>
  simulationScript([...earlier.map((id) => `{ ${turnOf(id)}; } >/dev/null`), turnOf(nodeId), 'report']);

type Effect = Omit<HaEffect, 'resource' | 'when'>;

/** Pairs the nodes that lose something with those that get it. */
function paired(from: readonly string[], to: readonly string[]) {
  const arrivals = to.filter((node) => !from.includes(node));
  const departures = from.filter((node) => !to.includes(node));
  return {
    again: from.filter((node) => to.includes(node)),
    moved: departures.flatMap((node, index) => arrivals.slice(index, index + 1).map((one) => ({ node, to: one }))),
    lost: departures.slice(arrivals.length),
    gained: arrivals.slice(departures.length),
  };
}

function copyEffects(actions: readonly PlannedAction[], before: PacemakerResource, after: PacemakerResource): Effect[] {
  const { cold = [], live = [] } = Object.groupBy(actions, ({ verb }) => (verb === 'Migrate' ? 'live' : 'cold'));
  const { again, gained, lost, moved } = paired(
    cold.flatMap(({ from, verb }) => (LEAVES.test(verb) ? from : [])),
    // The summary has one line for an instance that is started and then promoted.
    cold.flatMap(({ to, verb }) => (STARTS.test(verb) || (verb === 'Promote' && !before.nodes.includes(to)) ? to : [])),
  );
  // The promoted copy gives the service, and `roleEffects` tells of that one.
  const hasRoles = before.promotedOn.length + after.promotedOn.length > 0;
  return [
    ...live.map(({ from: node, to }): Effect => ({ node, to, kind: 'migrates' })),
    ...moved.map((move): Effect => ({ ...move, kind: 'moves' })),
    ...again.map((node): Effect => ({ node, kind: hasRoles ? 'replica-restarts' : 'restarts' })),
    ...lost.map((node): Effect => ({ node, kind: after.nodes.length === 0 ? 'stops' : 'copy-stops' })),
    ...gained.map((node): Effect => ({ node, kind: 'starts' })),
  ];
}

function roleEffects(
  actions: readonly PlannedAction[],
  before: PacemakerResource,
  after: PacemakerResource,
  inTurn: string,
): Effect[] {
  const { again, gained, lost, moved } = paired(
    actions.flatMap(({ from, verb }) => (verb !== 'Start' && before.promotedOn.includes(from) ? from : [])),
    actions.flatMap(({ isPromoted, to }) => (isPromoted ? to : [])),
  );
  const hasPromoted = after.promotedOn.length > 0;
  return [
    ...[...moved, ...again.map((node) => ({ node, to: node }))].map((move): Effect => ({ ...move, kind: 'switches' })),
    // Of several promoted copies, as with DRBD's two primaries, that on the node in turn may go.
    ...lost.flatMap((node): Effect[] => (hasPromoted && node === inTurn ? [] : [{ node, kind: 'demotes' }])),
    ...gained.map((node): Effect => ({ node, kind: 'promotes' })),
  ];
}

const findIn = ({ resources }: PacemakerStatus, wanted: string): PacemakerResource | undefined =>
  resources.find(({ id }) => id === wanted);

/** `inTurn`: the node whose standby begins or ends. Fence devices are left out: they work without running anywhere. */
function listEffects(
  [before, { actions, fenced }, after]: readonly [PacemakerStatus, Transition, PacemakerStatus],
  when: HaEffect['when'],
  inTurn: string,
): HaEffect[] {
  const ofResources = before.resources
    .filter(({ isFenceDevice, isWanted }) => isWanted && !isFenceDevice)
    .flatMap((now) => {
      const { id: resource, isMachine } = now;
      const own = actions.filter((action) => action.resource === resource && !action.isBlocked);
      const then = findIn(after, resource) ?? { ...now, nodes: [], promotedOn: [], failedOn: [], lostOn: [] };
      const stays = when === 'begin' && listPossibleNodes(then).includes(inTurn);
      const roles = roleEffects(own, now, then, inTurn);
      const effects: Effect[] = [
        ...roles.filter(({ kind }) => kind !== 'promotes'),
        ...copyEffects(own, now, then),
        ...roles.filter(({ kind }) => kind === 'promotes'),
        ...(stays ? [{ node: inTurn, kind: 'stays' } as const] : []),
      ];
      return effects.map((effect) => ({ ...effect, resource, when, ...(isMachine && { isMachine }) }));
    });
  return [...ofResources, ...fenced.map((node): HaEffect => ({ resource: node, when, node, kind: 'fences' }))];
}

/** The simulation keeps the failures that ban a resource from the node. The node forgets them when Pacemaker stops. */
const listRetries = ({ pacemaker }: Scene, last: PacemakerStatus, to: string): HaEffect[] =>
  (pacemaker?.status.exhausted ?? []).flatMap(({ node: failed, resource }): HaEffect | [] => {
    const { isClone, isFenceDevice, nodes: [node] = [] } = findIn(last, resource) ?? {};
    const mayMove = failed === to && node !== undefined && !isClone && !isFenceDevice;
    return mayMove ? { resource, when: 'end', kind: 'retries', node, to } : [];
  });

/** The simulation takes every start for a success, and names only one of several equal nodes. The forecast knows better. */
function withForecast(effect: HaEffect, predictions: readonly ResourcePrediction[]): HaEffect {
  const prediction =
    effect.to === undefined ? undefined : predictions.find(({ workload }) => workload.ids.includes(effect.resource));
  if (prediction === undefined) return effect;
  const { blocker, fate, reason = '', to } = prediction;
  if (blocker?.kind !== 'target')
    return to.length > 1 && to.includes(effect.to ?? '') ? { ...effect, candidates: to } : effect;
  return fate === 'stops'
    ? { ...effect, obstacle: reason }
    : { ...effect, doubt: { reason, isAtRisk: blocker.lack.isKnown } };
}

/** A VM that starts again on its own node, or that returns to it, needs its files too. */
function withRestartCheck(effect: HaEffect, { pacemaker }: Scene): HaEffect {
  const { isMachine, kind, obstacle, resource } = effect;
  const node = /^(starts|restarts)$/.test(kind) ? effect.node : effect.to;
  const workload = pacemaker?.workloads.find(({ ids }) => ids.includes(resource));
  if (!isMachine || obstacle !== undefined || node === undefined || !pacemaker || !workload) return effect;
  const lack = checkTarget(pacemaker, workload, node);
  const { doubt: _, ...certain } = effect;
  return lack?.isKnown === true && workload.agent !== GUEST_AGENT ? { ...certain, obstacle: lack.reason } : effect;
}

/**
 * `names`: our name of each node by its id, because Pacemaker takes the host's where corosync.conf has none. `scene`: the present
 * state, which says what each node has.
 */
export function readStandbyForecast(
  printed: string,
  nodeId: number,
  names: ReadonlyMap<number, string>,
  scene: Scene,
): Result<StandbyForecast, string> {
  if (printed.trim() === '') return err('Pacemaker is not running.');
  try {
    const { statusAt, transitionAt } = readSimulation(printed);
    const first = statusAt(0);
    const between = statusAt(2);
    const last = statusAt(4);
    const own = first.nodes.find((node) => node.nodeId === nodeId);
    if (own === undefined || own.state === 'online') return err('The simulation did not put the node into standby.');
    const ours = (name: string): string =>
      names.get(first.nodes.find((node) => node.name === name)?.nodeId ?? 0) ?? name;
    const isLasting = ({ kind, resource }: HaEffect): boolean =>
      (kind === 'stops' && findIn(last, resource)?.nodes.length === 0) ||
      (kind === 'demotes' && findIn(last, resource)?.promotedOn.length === 0);
    const transition = transitionAt(1);
    const { resources } = forecastLoss(scene, drainOf([nodeId]), { status: first, transition });
    const effects = [
      ...listEffects([first, transition, between], 'begin', own.name).map((effect) => withForecast(effect, resources)),
      ...listEffects([between, transitionAt(3), last], 'end', own.name),
      ...listRetries(scene, last, own.name),
    ]
      .map((effect) => withRestartCheck(effect, scene))
      .map((effect) => ({
        ...effect,
        node: ours(effect.node),
        ...(effect.to !== undefined && { to: ours(effect.to) }),
        ...(effect.candidates && { candidates: effect.candidates.map(ours) }),
        ...(isLasting(effect) && { isLasting: true }),
      }));
    return ok({ choices: [], effects });
  } catch (error) {
    return err(messageOf(error));
  }
}
