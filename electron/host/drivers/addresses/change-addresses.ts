/** The feature of a driver that changes the addresses of the nodes' interfaces, or gives free interfaces theirs for a new link. */
import { mentions } from '../../../../agent/core/changes/addresses/cidr.ts';
import {
  listFollowUps,
  planAddressChange,
  type AddressChangePlan,
} from '../../../../agent/core/changes/addresses/plan-address-change.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { AddressChangeRequest, AddressProcedure, Check } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { startProcedure } from '../adopted/membership/operations.ts';
import { prepareProcedure, type HostStep, type PreparedProcedure } from '../adopted/membership/procedure.ts';
import type { DriverContext, Features } from '../driver.ts';
import type { AddressCluster, OpenAddressCluster } from './address-cluster.ts';
import { listAddressSteps } from './address-steps.ts';
import { AddressTrial } from './address-trial.ts';
import { listInterfaces, readNetworks } from './read-networks.ts';

/** The app must be able to follow each host to its new address. */
function checkHosts(fleet: Fleet, { members }: AddressCluster, { moves }: AddressChangePlan): Check[] {
  const hosts = fleet.hosts();
  const faults = moves.flatMap(({ from, node, to }) => {
    const hostId = members.find(({ nodeId }) => nodeId === node.nodeId)?.hostId;
    return hosts.flatMap(({ host: { address, jump = '', name }, id, lab, simulated }) => {
      if (id === hostId && lab && simulated !== true) return `${name} belongs to the lab, which manages its addresses.`;
      if (id !== hostId && address === to.address)
        return `${name} is listed at ${address}. Remove it from Hosts first.`;
      return from !== null && mentions(jump, from.address)
        ? `${name} is reached through ${from.address}. Give it another jump host, or none, first.`
        : [];
    });
  });
  return faults.length === 0
    ? []
    : [{ id: 'hosts', title: 'Hosts in this app', state: 'fail', detail: faults.join(' ') }];
}

type ListSteps = (context: DriverContext, ...parts: Parameters<typeof listAddressSteps>) => HostStep[];

async function prepare(
  open: OpenAddressCluster,
  listSteps: ListSteps,
  context: DriverContext,
  clusterId: string,
  request: AddressChangeRequest,
): Promise<PreparedProcedure & { readonly plan: AddressProcedure }> {
  const { fleet } = context;
  const cluster = await open(context, clusterId);
  const planned = planAddressChange({ ...cluster, nodes: await readNetworks(fleet, cluster, request) }, request);
  if (!planned.ok) throw new Error(planned.error);
  const plan = planned.value;
  const blocking = plan.uses.flatMap(({ detail, id, title, verdict }): Check[] =>
    verdict === 'refuses' ? [{ id, title, state: 'fail', detail }] : [],
  );
  const trial = new AddressTrial(context, cluster, plan);
  let signal: AbortSignal | undefined;
  const procedure = prepareProcedure({
    tool: null,
    checks: [...blocking, ...checkHosts(fleet, cluster, plan), ...(await cluster.check(plan))],
    confirmations: plan.confirmations,
    steps: listSteps(context, trial, cluster, plan, () => signal),
  });
  return {
    plan: { ...procedure.plan, uses: plan.uses },
    run(watch, answers) {
      ({ signal } = watch);
      return procedure.run(watch, answers).catch((error: unknown) => {
        const rest = trial.isRolledBack
          ? ['The change was rolled back on all nodes.']
          : trial.isKept
            ? listFollowUps(plan)
            : [];
        throw new Error([messageOf(error), ...rest].join(' '), { cause: error });
      });
    },
  };
}

function describe(fleet: Fleet, clusterId: string, request: AddressChangeRequest): { title: string; result: string } {
  const { members, name } = fleet.cluster(clusterId);
  if (request.kind === 'add-link')
    return { title: `Add a link to ${name}`, result: `Every node of ${name} uses the new link.` };
  const nameOf = (id: number): string => members.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  const names = listed(request.nodes.map(({ nodeId }) => nameOf(nodeId)));
  return {
    title: `Change the ${request.nodes.length === 1 ? 'address' : 'addresses'} of ${names}`,
    result: request.nodes.map(({ nodeId, to }) => `${nameOf(nodeId)} now has ${to}.`).join(' '),
  };
}

export const changeAddressesWith = (
  open: OpenAddressCluster,
  listSteps: ListSteps = (_, ...parts) => listAddressSteps(...parts),
): Features['addressChange'] => ({
  nodeInterfaces: async (context, clusterId) => listInterfaces(context.fleet, await open(context, clusterId)),
  planAddressChange: async (context, clusterId, request) =>
    (await prepare(open, listSteps, context, clusterId, request)).plan,
  changeAddresses(context, clusterId, request, answers) {
    const operation = {
      kind: 'live-change',
      ...describe(context.fleet, clusterId, request),
      clusterId,
      hostIds: [],
    } as const;
    return startProcedure(context, operation, () => prepare(open, listSteps, context, clusterId, request), answers);
  },
});
