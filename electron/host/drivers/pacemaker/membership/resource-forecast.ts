/** Predicts which resources a removal would move or stop. Pure. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { formatTargets, type Effect } from '../../../../../agent/core/health/forecast/effects.ts';
import { forecastLoss, type Scene } from '../../../../../agent/core/health/forecast/forecast.ts';
import { drainOf } from '../../../../../agent/core/health/forecast/membership.ts';
import type { ResourcePrediction } from '../../../../../agent/core/health/forecast/pacemaker.ts';
import { readSimulation, simulationScript } from '../../../../../agent/core/pacemaker/simulation.ts';
import type { Check, Confirmation } from '../../../api.ts';

interface Leaving {
  readonly nodeId: number;
  readonly name: string;
  readonly state: 'member' | 'absent';
}

interface ResourceForecast {
  readonly checks: readonly Check[];
  readonly confirmations: readonly Confirmation[];
  /** A sentence for each move from one node to another. */
  readonly moves: readonly string[];
  /** The keys of the health comparison for the losses that the confirmations cover. */
  readonly accepted: readonly string[];
}

const RESOURCES = { id: 'resources', title: 'The resources keep running' };

const confirmOff = (name: string, fencing: string): Confirmation => ({
  id: `is-off-${name}`,
  text: `${name} is powered off. It ${fencing} been fenced, and other nodes will start its resources`,
});

export const unknownForecast = (reason: string, leaving: readonly Leaving[]): ResourceForecast => ({
  checks: [
    {
      ...RESOURCES,
      state: 'warn',
      detail: `Pacemaker could not simulate the removal, so a resource may stop: ${reason}`,
    },
  ],
  confirmations: leaving.flatMap(({ name, state }) => (state === 'absent' ? confirmOff(name, 'may not have') : [])),
  moves: [],
  accepted: [],
});

/** Reports the present status, the status once the scheduler is done, and the transition with these nodes in standby. */
export const removalScript = (nodeIds: readonly number[]): string =>
  simulationScript([
    'report && advance >/dev/null && report',
    // Pacemaker does not know a node that has never joined.
    ...nodeIds.map((id) => `{ standby ${id} || :; }`),
    'plan --run',
  ]);

function describeMoves(predictions: readonly ResourcePrediction[], leaving: readonly string[]): string[] {
  const moves = predictions.flatMap(({ fate, name, to, workload }) => {
    const held = fate === 'promoted' ? workload.promotedOn : workload.nodes;
    const from = held.some((node) => leaving.includes(node)) ? held.filter((node) => leaving.includes(node)) : held;
    if ((fate !== 'moves' && fate !== 'promoted') || from.length === 0) return [];
    return {
      subject: fate === 'moves' ? name : `the promoted role of ${name}`,
      route: `from ${listed(from)} to ${formatTargets(to)}`,
    };
  });
  return [...Map.groupBy(moves, ({ route }) => route)].map(
    ([route, group]) =>
      `Pacemaker moves ${listed(group.map(({ subject }) => subject))} ${route}. The move interrupts the service, unless it is a live migration.`,
  );
}

/** Sentences. `lost`: in words. */
function describeRisks(lost: readonly string[], predictions: readonly ResourcePrediction[]): string {
  const explain = (some: readonly ResourcePrediction[]): string =>
    [...new Set(some.flatMap(({ blocker }) => (blocker?.kind === 'target' ? blocker.lack.reason : [])))].join(' ');
  const { stops = [], unknown = [] } = Object.groupBy(predictions, ({ fate }) => fate);
  return [
    lost.length > 0 &&
      `No remaining node can run ${listed(lost)}. ${explain(stops) || 'Check the constraints and the nodes in standby.'}`,
    unknown.length > 0 &&
      `${listed(unknown.map(({ name }) => name))} may not start on another node. ${explain(unknown)}`,
  ]
    .filter(Boolean)
    .join(' ');
}

/** `output`: that of `removalScript`. Throws when it cannot be read. */
export function forecastResources(output: string, leaving: readonly Leaving[], scene: Scene): ResourceForecast {
  const { statusAt, transitionAt } = readSimulation(output);
  const present = statusAt(0);
  const simulation = { status: statusAt(1), transition: transitionAt(2) };
  const loss = drainOf(leaving.map(({ nodeId }) => nodeId));
  const predictions = forecastLoss(scene, loss, simulation).resources.filter((own) => own.unmanaged === undefined);
  const idsOf = (wanted: Effect['fate']): string[] =>
    predictions.flatMap(({ fate, workload }) =>
      fate === wanted ? (workload.containers ? workload.ids : workload.id) : [],
    );
  const stopped = idsOf('stops');
  const demoted = idsOf('demoted');
  const lost = [...stopped, ...demoted.map((id) => `the promoted role of ${id}`)];
  const risks = describeRisks(lost, predictions);
  const entries = present.nodes.filter((node) => leaving.some(({ nodeId }) => node.nodeId === nodeId));
  const unclean = entries.flatMap(({ name, state }) => (state === 'unclean' ? name : []));
  const names = entries.map(({ name }) => name);
  const unmanaged = present.resources.flatMap(({ id, isFenceDevice, unmanagedOn = [] }) =>
    !isFenceDevice && unmanagedOn.some((node) => names.includes(node)) ? id : [],
  );
  const checks: Check[] = [
    risks === ''
      ? { ...RESOURCES, state: 'pass', detail: 'The remaining nodes can run all resources that are running now.' }
      : { ...RESOURCES, state: 'warn', detail: risks },
  ];
  if (unmanaged.length > 0) {
    const detail = `Pacemaker is not managing ${listed(unmanaged)}, and would not stop resources on ${listed(names)}. Those resources could then run on two nodes at once. End maintenance mode, or manage the resources again.`;
    checks.push({ id: 'unmanaged', title: 'Pacemaker can move the resources', state: 'fail', detail });
  }
  return {
    checks,
    confirmations: [
      ...(lost.length === 0
        ? []
        : [
            {
              id: `stop-${[...stopped, ...demoted].join('-')}`,
              text: `Stop ${listed(lost)}, which no remaining node can run`,
            },
          ]),
      ...unclean.map((name) => confirmOff(name, 'has not')),
    ],
    moves: describeMoves(predictions, names),
    accepted: [...stopped.map((id) => `resource:${id}`), ...[...stopped, ...demoted].map((id) => `promoted:${id}`)],
  };
}
