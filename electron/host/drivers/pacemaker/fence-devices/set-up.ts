/** Adds power fencing to a running Pacemaker cluster. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { modelOf } from '../../../../../agent/core/conf/read-model.ts';
import { isOrAre } from '../../../../../agent/core/counted.ts';
import type { Transition } from '../../../../../agent/core/health/observation/pacemaker-facts.ts';
import { listFencingSwitches } from '../../../../../agent/core/pacemaker/fencing/store-devices.ts';
import { readSimulation, simulationScript } from '../../../../../agent/core/pacemaker/simulation.ts';
import type { Check, Confirmation, FenceDeviceRequest } from '../../../api.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import { onAnyNode } from '../../adopted/on-nodes.ts';
import { startProcedure } from '../../adopted/membership/operations.ts';
import { failOn, prepareProcedure, type PreparedProcedure } from '../../adopted/membership/procedure.ts';
import { surveyMembers, unconnectedOf, whyNotChanged } from '../../adopted/survey.ts';
import { TrialHost } from '../../adopted/trial/trial-host.ts';
import type { Features } from '../../driver.ts';
import { askTool } from '../membership/ask-tool.ts';
import { enableCommand, queryCib } from './cib-steps.ts';
import { planFenceDevices } from './plan-devices.ts';
import { listTargets, readPresentFencing, type PresentFencing } from './present-fencing.ts';
import { listSbdRecipes } from './sbd-commands.ts';

async function surveyFencing(fleet: Fleet, clusterId: string) {
  const survey = await surveyMembers(fleet, clusterId);
  // Of two nodes, the first one that responds is favored.
  const nodes = survey.nodes.toSorted((a, b) => a.nodeId - b.nodeId);
  const answer = await onAnyNode(nodes, async (node) => ({ node, cib: await queryCib(node.host) }));
  if (answer === null) throw new Error('Pacemaker is not responding.');
  const members = survey.status.members.map(({ name, nodeId }) => ({ nodeId, name: name ?? `${nodeId}` }));
  const present = readPresentFencing(answer.cib, members);
  const reached = [answer.node, ...nodes.filter((node) => node !== answer.node)];
  const hosts = reached.flatMap(({ link: { ssh }, nodeId }) => {
    const name = present.nodes.find((node) => node.nodeId === nodeId)?.name;
    return ssh === null || name === undefined ? [] : new TrialHost(name, nodeId, ssh);
  });
  return { survey, present, hosts, leader: answer.node.host };
}

/** The scheduler fences only if the CIB has a device, and does not care which. */
const ADD_ANY_DEVICE = `cibadmin --create --scope resources --xml-text '<primitive id="forecast-device" class="stonith" type="fence_ipmilan"/>' >/dev/null`;

/** Pacemaker's first actions once it can fence. */
async function forecastFencing(host: TrialHost, { configuration }: PresentFencing): Promise<Transition> {
  const enable = listFencingSwitches(configuration).map(enableCommand);
  return readSimulation(await host.shell(simulationScript([ADD_ANY_DEVICE, ...enable, 'plan']), 60_000)).transitionAt(
    0,
  );
}

/** A node that has failed, or could not stop a resource, is fenced as soon as Pacemaker can. */
function confirmFencing({ actions, fenced }: Transition): Confirmation[] {
  if (fenced.length === 0) return [];
  const interrupted = actions.flatMap(({ from, resource, verb }) =>
    verb === 'Start' || verb === 'Promote' || fenced.includes(from) ? [] : resource,
  );
  const stops = interrupted.length === 0 ? '' : `, and interrupt ${listed([...new Set(interrupted)])}`;
  const text = `Let Pacemaker fence ${listed(fenced)} at once${stops}. Fencing may power on a node that is off.`;
  return [{ id: `fence-${fenced.join('-')}`, text }];
}

function listWarnings(
  { nodes }: PresentFencing,
  hosts: readonly TrialHost[],
  request: FenceDeviceRequest | null,
): Check[] {
  const absent = nodes.flatMap(({ name }) => (hosts.some((host) => host.name === name) ? [] : name));
  const others = [...new Set(nodes.flatMap((node) => node.others))];
  const warn = (id: string, title: string, names: readonly string[], detail: string): Check[] =>
    names.length === 0 ? [] : [{ id, title, state: 'warn', detail }];
  return [
    ...warn(
      'fence-absent-nodes',
      'Unreachable nodes',
      absent,
      `${listed(absent)} ${isOrAre(absent)} unreachable, so no device was tested from there. Make sure that ${request?.agent ?? 'the fence agent'} is installed there, and run a failure drill when all nodes are back.`,
    ),
    ...warn(
      'fence-other-devices',
      'Other fence devices',
      others,
      `Pacemaker may also use ${listed(others)}, which the app has not tested. Delete a device that cannot really fence a node.`,
    ),
  ];
}

async function prepare(
  fleet: Fleet,
  clusterId: string,
  request: FenceDeviceRequest | null,
): Promise<PreparedProcedure> {
  const { hosts, leader, present, survey } = await surveyFencing(fleet, clusterId);
  const unconnected = unconnectedOf(survey);
  const refusal =
    unconnected.length === 0
      ? whyNotChanged(survey)
      : `${listed(unconnected)} ${isOrAre(unconnected)} online but unreachable from this app. Add every node as a host first, because the devices are tested from the nodes.`;
  if (refusal !== null) throw new Error(refusal);
  const [fencing, transition] = await Promise.all([
    planFenceDevices(hosts, request, present),
    forecastFencing(leader, present),
  ]);
  const steps = [...fencing.prepare, ...fencing.configure];
  const enables = listFencingSwitches(present.configuration).length > 0;
  return prepareProcedure({
    tool: null,
    checks: [
      ...fencing.checks,
      ...listWarnings(present, hosts, request),
      ...failOn('fence-unchanged', 'Nothing to change', [
        steps.length === 0 && 'Every node has a fence device, and fencing is enabled.',
      ]),
    ],
    notes: [...fencing.notes, ...(enables ? ['Fencing is disabled now. The last step enables it.'] : [])],
    confirmations: [...fencing.confirmations, ...confirmFencing(transition)],
    steps,
  });
}

export const fencingSetup: Features['fencing'] = {
  async fencingNeeds({ fleet }, clusterId) {
    const { hosts, present, survey } = await surveyFencing(fleet, clusterId);
    const hasQDevice = modelOf(survey.running).quorum.device !== null;
    return {
      hostIds: survey.nodes.map(({ link }) => link.id),
      nodes: listTargets(present),
      kept: present.nodes.flatMap(({ kept, name }) =>
        kept.length === 0 ? [] : { node: name, devices: kept.map(({ id }) => id) },
      ),
      sbd: listSbdRecipes(await askTool(survey.manager, hosts), present, hasQDevice),
    };
  },
  planFencing: async ({ fleet }, clusterId, request) => (await prepare(fleet, clusterId, request)).plan,
  setUpFencing(context, clusterId, request, answers) {
    const { name } = context.fleet.cluster(clusterId);
    const operation = {
      kind: 'set-up-fencing',
      title: `Set up fencing on ${name}`,
      result: `Each node of ${name} has a fence device, and fencing is enabled. Run a failure drill to prove it.`,
      clusterId,
      hostIds: [],
      // A retry would keep the passwords in memory.
      canRetry: false,
    } as const;
    return startProcedure(context, operation, () => prepare(context.fleet, clusterId, request), answers);
  },
};
