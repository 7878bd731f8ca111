/** Finds the services that Pacemaker manages, and that the init system starts or runs too. Pure. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { quote, quoteAll } from '../../shell-word.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { reportFault } from '../faults/fault.ts';
import { pacemakerFault } from '../faults/pacemaker.ts';
import type { Finding, FixStep } from '../finding.ts';
import { runsDaemon } from '../observation/host-state.ts';
import type { InstalledAgent } from '../observation/node-needs.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import { distinct, idsOf, listSome } from './pacemaker-words.ts';

/** systemctl passes the name of an init script on to update-rc.d or chkconfig. */
const unitOf = ({ name }: InstalledAgent): string => name.replace(/^.*\//, '');

/** "systemctl disable" also removes the link to a unit file that is outside of systemd's directories. */
function listSteps(node: string, units: readonly InstalledAgent[]): FixStep[] {
  const names = distinct(units.map(unitOf));
  const links = distinct(units.flatMap(({ linkedFrom }) => linkedFrom ?? []));
  return [
    { node, title: `Do not start ${listSome(names)} at boot`, command: `systemctl disable ${quoteAll(names)}` },
    ...links.map((path) => ({ node, title: `Link ${path} again`, command: `systemctl link ${quote(path)}` })),
  ];
}

/** The agents of the units that systemd runs on a node, although the node's own status of Pacemaker has none of them there. */
function listStrayAgents({ pacemaker, resourceSupport: support }: Observation, node: string): string[] {
  if (pacemaker.state !== 'known' || support?.state !== 'known') return [];
  // Each of the two must have been read again since the other has changed. Otherwise the service may just have moved.
  if (pacemaker.atMs <= support.sinceMs || support.atMs <= pacemaker.sinceMs) return [];
  const isKnownHere = (agent: string): boolean =>
    pacemaker.value.resources.some(
      (own) => own.agent === agent && (own.state !== 'running' || own.nodes.includes(node)),
    );
  return Object.entries(support.value.agents).flatMap(([agent, { isActive }]) =>
    isActive && !isKnownHere(agent) ? agent : [],
  );
}

/** The agents of the units that systemd runs on a node without Pacemaker. An older reading may be from before Pacemaker stopped them. */
function listUnattendedAgents({ processes, resourceSupport: support }: Observation): string[] {
  if (processes.state !== 'known' || support?.state !== 'known' || support.atMs < processes.sinceMs) return [];
  return Object.entries(support.value.agents).flatMap(([agent, { isActive }]) => (isActive ? agent : []));
}

/** Pacemaker monitors a resource only where it has started it. */
export function findStrayUnits({ nameOf, observationOf, status, workloads }: PacemakerCluster): Finding[] {
  return status.nodes.flatMap(({ name, state }) => {
    const observation = observationOf(name);
    if (observation === null) return [];
    const isStopped = runsDaemon(observation, 'pacemakerd') === false;
    if (!isStopped && !/^(online|standby|maintenance)$/.test(state)) return [];
    const agents = isStopped ? listUnattendedAgents(observation) : listStrayAgents(observation, name);
    return workloads.flatMap(({ agent = '', bundle, id, isClone, isManaged, nodes, state: own }) => {
      const isElsewhere = own === 'running' && nodes.length > 0 && !nodes.includes(name);
      const unit = valueOf(observation.resourceSupport)?.agents[agent];
      if (!agents.includes(agent) || !isElsewhere || isClone || bundle || unit === undefined) return [];
      // An administrator may have moved an unmanaged service by hand, so systemd must confirm the first copy.
      const isActiveOn = (home: string) => valueOf(observationOf(home)?.resourceSupport)?.agents[agent]?.isActive;
      if (!isManaged && !nodes.some(isActiveOn)) return [];
      const node = nameOf(name);
      const homes = nodes.map(nameOf);
      return reportFault(pacemakerFault('unit-running-outside'), {
        message: `${unit.name} is running on ${node}, although Pacemaker runs ${id} on ${listed(homes)}.`,
        summary: `${id} is running twice`,
        nodes: [node],
        subjects: [id],
        workloads: [{ id, fate: 'twice', nodes: [...homes, node] }],
        evidence: [{ node, text: `"systemctl is-active ${unit.name}" prints active.` }],
        remedy: {
          text: `Stop the copy on ${node}, which Pacemaker ${isStopped ? 'does not control' : 'has not started'}.`,
          ...(isStopped && { doNot: `Do not start the cluster on ${node} first: Pacemaker would stop both copies.` }),
          steps: [{ node, title: `Stop ${unit.name}`, command: `systemctl stop ${quote(unit.name)}` }],
          confirmation: `Nothing depends on the copy of ${unit.name} on ${node}.`,
        },
      });
    });
  });
}

export function findEnabledUnits({ nameOf, observationOf, status, workloads }: PacemakerCluster): Finding[] {
  const nodes = status.nodes.map(({ name }) => ({
    node: nameOf(name),
    agents: valueOf(observationOf(name)?.resourceSupport)?.agents ?? {},
  }));
  // Pacemaker only watches an unmanaged resource, so something else has to start it.
  const enabled = workloads
    .filter(
      ({ agent = '', bundle, isManaged }) => !agent.startsWith('ocf:') && !bundle && (isManaged || status.isPaused),
    )
    .flatMap((workload) =>
      nodes.flatMap(({ agents, node }) => {
        const unit = agents[workload.agent ?? ''];
        return unit?.startsAtBoot ? { node, unit, workload } : [];
      }),
    );
  return [...Map.groupBy(enabled, ({ workload }) => workload.isClone)].map(([isClone, same]) => {
    const byNode = [...Map.groupBy(same, ({ node }) => node)];
    const names = byNode.map(([node]) => node);
    const units = distinct(same.map(({ unit }) => unitOf(unit)));
    const it = units.length === 1 ? 'it' : 'them';
    const summary = `${listSome(units)} ${isOrAre(units)} enabled at boot`;
    return reportFault(pacemakerFault('unit-enabled-at-boot'), {
      message: `${summary} on ${listSome(names)}, although Pacemaker manages ${it}.`,
      detail: isClone
        ? `After a reboot, the node starts ${it} regardless of the constraints and of a standby.`
        : 'After a reboot, the node starts a second copy.',
      summary,
      // A clone is meant to run on several nodes.
      ...(isClone && { severity: 'info' }),
      nodes: names,
      subjects: distinct(idsOf(same.map(({ workload }) => workload))),
      evidence: byNode.map(([node, own]) => ({
        node,
        text: `Enabled: ${listed(distinct(own.map(({ unit }) => unitOf(unit))))}.`,
      })),
      remedy: {
        text: `Disable ${it}, so that only Pacemaker starts ${it}. This stops nothing that is running.`,
        steps: byNode.flatMap(([node, own]) =>
          listSteps(
            node,
            own.map(({ unit }) => unit),
          ),
        ),
      },
    });
  });
}
