/** Predicts which resources a removal would move or stop. Pure. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { resourcesIn } from '../../../../../agent/core/pacemaker/transition.ts';
import { allIn, readXml, valueOf } from '../../../../../agent/core/pacemaker/xml.ts';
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

type Resources = ReturnType<typeof resourcesIn>;

/** Fence devices are left out, because they work wherever they run. */
function describeMoves(now: Resources, then: Resources): string[] {
  const moves = [...now].flatMap(([id, before]) =>
    (['nodes', 'promotedOn'] as const).flatMap((role) => {
      const after = then.get(id)?.[role] ?? [];
      const from = before[role].filter((node) => !after.includes(node));
      const to = after.filter((node) => !before[role].includes(node));
      if (from.length === 0 || to.length === 0 || before.agent.startsWith('stonith:')) return [];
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

/** `output`: that of simulate_without in membership.sh. Throws when it cannot be read. */
export function forecastResources(output: string, leaving: readonly Leaving[]): ResourceForecast {
  const reports = output.split('\f');
  const readReport = (index: number) => readXml(reports[index] ?? '', 'the output of crm_mon');
  const present = readReport(0);
  const now = resourcesIn(readReport(1), 'resources');
  const then = resourcesIn(readReport(2), 'resources');
  const findLost = (role: 'nodes' | 'promotedOn'): string[] =>
    [...now].flatMap(([id, resource]) =>
      resource[role].length > 0 && (then.get(id)?.[role].length ?? 0) === 0 ? id : [],
    );
  const stopped = findLost('nodes');
  const demoted = findLost('promotedOn').filter((id) => !stopped.includes(id));
  const lost = [...stopped, ...demoted.map((id) => `the promoted role of ${id}`)];
  const entries = allIn(present, 'node').filter(
    (node) => node.hasAttribute('unclean') && leaving.some(({ nodeId }) => valueOf(node, 'id') === String(nodeId)),
  );
  const nameThose = (flag: string): string[] => [
    ...new Set(entries.flatMap((node) => (valueOf(node, flag) === 'true' ? valueOf(node, 'name') : []))),
  ];
  const unclean = nameThose('unclean');
  const names = entries.map((node) => valueOf(node, 'name'));
  const unmanaged = allIn(present, 'resource').flatMap((resource) =>
    valueOf(resource, 'managed') === 'false' &&
    !valueOf(resource, 'resource_agent').startsWith('stonith:') &&
    allIn(resource, 'node').some((node) => names.includes(valueOf(node, 'name')))
      ? valueOf(resource, 'id')
      : [],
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
    const detail = `Pacemaker is not managing ${listed([...new Set(unmanaged)])}, and would not stop resources on ${listed([...new Set(names)])}. Those resources could then run on two nodes at once. End maintenance mode, or manage the resources again.`;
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
