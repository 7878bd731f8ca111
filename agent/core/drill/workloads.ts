/** Lists the resources and guests that run, in one form for every type of cluster. Pure. */
import type { Facts } from '../health/cluster/facts.ts';
import { findPacemaker } from '../health/cluster/pacemaker.ts';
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
  ];
}
