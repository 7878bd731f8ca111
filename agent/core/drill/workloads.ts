/** Lists the resources and guests that run, in one form for every type of cluster. Pure. */
import type { Facts } from '../health/cluster/facts.ts';
import { listFencings } from '../health/cluster/fencings.ts';
import { findPacemaker } from '../health/cluster/pacemaker.ts';
import { describeBoot, describeEvent } from '../health/faults/fencing-story.ts';
import { describeProxmoxHa } from '../health/forecast/forecast.ts';
import { valueOf } from '../health/observation/observation.ts';
import { isService } from '../health/pacemaker/workloads.ts';
import { victimOf, type Drill, type DrillWorkload } from './drill.ts';

export function listRunningWorkloads(facts: Facts): DrillWorkload[] {
  const resources = (findPacemaker(facts)?.workloads ?? [])
    .filter((resource) => isService(resource) && resource.nodes.length > 0)
    .map(({ agent = '', id, instances, nodes, promotedOn }) => {
      const unit = /^(?:systemd|service):(.+?)(?:\.service)?$/.exec(agent)?.[1];
      return { name: id, nodes, promotedOn, isHa: true, logNames: instances, ...(unit !== undefined && { unit }) };
    });
  const ofHa = (describeProxmoxHa(facts)?.services ?? []).flatMap(({ isIgnored, sid, wanted }) =>
    wanted === 'started' && !isIgnored ? sid : [],
  );
  const guests = facts.nodes.flatMap(({ host, name: node }) =>
    (host?.isLive === true ? (valueOf(host.observation.guests)?.running ?? []) : []).flatMap((name) =>
      resources.some((resource) => resource.name === name)
        ? []
        : { name, nodes: [node], promotedOn: [], isHa: ofHa.includes(name), logNames: [name] },
    ),
  );
  return [...resources, ...guests];
}

/** Sentences on the workloads that are on their way. A drill neither begins nor passes before they have arrived. */
export const listBusyWorkloads = (facts: Facts): string[] => [
  ...new Set([
    ...facts.nodes
      .flatMap(({ host }) => (host && valueOf(host.observation.guests)?.leaving) ?? [])
      .map((guest) => `${guest} is migrating.`),
    ...(describeProxmoxHa(facts)?.services ?? []).flatMap(({ isIgnored, sid, state }) =>
      !isIgnored && (state === 'migrate' || state === 'relocate') ? `${sid} is migrating.` : [],
    ),
    ...(findPacemaker(facts)?.workloads ?? []).flatMap(({ id, state }) =>
      /^(starting|stopping|moving)$/.test(state) ? `${id} is ${state}.` : [],
    ),
  ]),
];

/** Sentences on how the victim went down and came back. The logs of the other nodes do not tell of a watchdog or a boot. */
export function describeVictim({ measured: { failure }, request }: Drill, facts: Facts): string[] {
  const fencing = listFencings(facts).findLast(
    ({ atMs, node }) => failure !== null && node === victimOf(request.fault) && atMs > failure.atMs,
  );
  return fencing?.outcome === 'down' ? [describeEvent(fencing), describeBoot(fencing)] : [];
}

/** The other nodes that were fenced since the failure. Only the victim may know of that, and the drill does not read its log. */
export function listFencedOthers({ measured: { failure }, request }: Drill, facts: Facts): string[] {
  const fenced = listFencings(facts).filter(({ atMs }) => failure !== null && atMs > failure.atMs);
  return [...new Set(fenced.map(({ node }) => node))].filter((node) => node !== victimOf(request.fault));
}

/** The workloads that ran on the victim before the drill, and do not have that role there now. */
export function listAway({ plan, request }: Drill, running: readonly DrillWorkload[]): string[] {
  const victim = victimOf(request.fault) ?? '';
  return plan.before.workloads.flatMap(({ name, nodes, promotedOn }) => {
    const now = running.find((workload) => workload.name === name);
    const isHome = (promotedOn.includes(victim) ? now?.promotedOn : now?.nodes)?.includes(victim) === true;
    return nodes.includes(victim) && !isHome ? name : [];
  });
}

/** Sentences on what is not yet as before the drill. A workload may run on another node. */
export function listMissing({ plan, request }: Drill, facts: Facts): string[] {
  const { linksDown, nodes, qdeviceAway } = facts.cluster;
  const running = listRunningWorkloads(facts).map(({ name }) => name);
  const wanted = plan.before.workloads.flatMap(({ name }) =>
    request.guests === 'shut-down' && plan.unprotected.guests.includes(name) ? [] : name,
  );
  return [
    ...nodes.flatMap(({ name, state }) => (state === 'member' ? [] : `${name} is not online.`)),
    ...facts.nodes.flatMap(({ host, name }) => (host?.isLive === true ? [] : `The app is not connected to ${name}.`)),
    ...(findPacemaker(facts)?.status.nodes ?? []).flatMap(({ name, state }) =>
      name === victimOf(request.fault) && /^(offline|pending|unclean)$/.test(state)
        ? `Pacemaker on ${name} is ${state}.`
        : [],
    ),
    ...new Set(linksDown.map(({ link }) => `Link ${link} is down.`)),
    ...(qdeviceAway ? ['The QDevice does not vote.'] : []),
    ...wanted.flatMap((name) => (running.includes(name) ? [] : `${name} is not running.`)),
    ...listBusyWorkloads(facts),
  ];
}
