/** Predicts which resources a removal would move or stop. Pure. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import type { PacemakerStatus } from '../../../../../agent/core/health/observation/observation.ts';
import { readSimulation, simulationScript } from '../../../../../agent/core/pacemaker/simulation.ts';
import { listPossibleNodes } from '../../../../../agent/core/pacemaker/status.ts';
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

/** Reports the present status, the status once the scheduler is done, and the status with these nodes in standby. */
export const removalScript = (nodeIds: readonly number[]): string =>
  simulationScript([
    'report && advance >/dev/null && report',
    // Pacemaker does not know a node that has never joined.
    ...nodeIds.map((id) => `{ standby ${id} || :; }`),
    'advance >/dev/null && report',
  ]);

const withPossibleNodes = (status: PacemakerStatus): PacemakerStatus => ({
  ...status,
  resources: status.resources.map((resource) => ({ ...resource, nodes: listPossibleNodes(resource) })),
});

const placesOf = ({ resources }: PacemakerStatus, wanted: string, role: 'nodes' | 'promotedOn'): readonly string[] =>
  resources.find(({ id }) => id === wanted)?.[role] ?? [];

/** Fence devices are left out, because they work wherever they run. */
function describeMoves(now: PacemakerStatus, then: PacemakerStatus): string[] {
  const moves = now.resources.flatMap(({ id, ...before }) =>
    (['nodes', 'promotedOn'] as const).flatMap((role) => {
      const after = placesOf(then, id, role);
      const from = before[role].filter((node) => !after.includes(node));
      const to = after.filter((node) => !before[role].includes(node));
      if (from.length === 0 || to.length === 0 || before.isFenceDevice) return [];
      return {
        subject: role === 'nodes' ? id : `the promoted role of ${id}`,
        route: `from ${listed(from)} to ${listed(to)}`,
      };
    }),
  );
  return [...Map.groupBy(moves, ({ route }) => route)].map(
    ([route, group]) =>
      `Pacemaker moves ${listed(group.map(({ subject }) => subject))} ${route}. The move interrupts the service, unless it is a live migration.`,
  );
}

/** `output`: that of `removalScript`. Throws when it cannot be read. */
export function forecastResources(output: string, leaving: readonly Leaving[]): ResourceForecast {
  const { statusAt } = readSimulation(output);
  const present = statusAt(0);
  const now = withPossibleNodes(statusAt(1));
  const then = withPossibleNodes(statusAt(2));
  const findLost = (role: 'nodes' | 'promotedOn'): string[] =>
    now.resources.flatMap(({ id, [role]: nodes }) =>
      nodes.length > 0 && placesOf(then, id, role).length === 0 ? id : [],
    );
  const stopped = findLost('nodes');
  const demoted = findLost('promotedOn').filter((id) => !stopped.includes(id));
  const lost = [...stopped, ...demoted.map((id) => `the promoted role of ${id}`)];
  const entries = present.nodes.filter((node) => leaving.some(({ nodeId }) => node.nodeId === nodeId));
  const unclean = entries.flatMap(({ name, state }) => (state === 'unclean' ? name : []));
  const names = entries.map(({ name }) => name);
  const unmanaged = present.resources.flatMap(({ id, isFenceDevice, unmanagedOn = [] }) =>
    !isFenceDevice && unmanagedOn.some((node) => names.includes(node)) ? id : [],
  );
  const checks: Check[] = [
    lost.length === 0
      ? { ...RESOURCES, state: 'pass', detail: 'The remaining nodes can run all resources that are running now.' }
      : {
          ...RESOURCES,
          state: 'warn',
          detail: `No remaining node can run ${listed(lost)}. Check the constraints and the nodes in standby.`,
        },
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
    moves: describeMoves(now, then),
    accepted: [...stopped.map((id) => `resource:${id}`), ...[...stopped, ...demoted].map((id) => `promoted:${id}`)],
  };
}
