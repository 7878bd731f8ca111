/** Predicts the evidence after the protection, from which the planner makes the steps that let the held nodes rejoin. */
import { absent, known, valueOf } from '../../health/observation/observation.ts';
import type { ClusterEvidence, RepairHost } from '../evidence.ts';
import { guestsOf } from '../host.ts';
import type { Member } from '../roster.ts';
import type { ProtectionPlan } from './protection.ts';
import { COUNTER_MARGIN, listSparedGuests } from './side-commands.ts';

const STOPPED_DAEMONS = ['corosync', 'corosync-qdevice', 'pacemakerd', 'sbd'];

function asHeld(host: RepairHost, member: Member, { kept, protection }: ProtectionPlan): RepairHost {
  const { agent, observation } = host;
  const { atMs } = observation;
  const none = absent(atMs);
  const engine = valueOf(observation.engine);
  const ha = valueOf(observation.proxmoxHa);
  const processes = valueOf(observation.processes);
  const spared = listSparedGuests(member, kept);
  const stopped = Object.keys(agent?.services ?? {}).flatMap((name) => (name === 'pmxcfs' ? [] : [[name, false]]));
  return {
    ...host,
    agent: agent && { ...agent, services: { ...agent.services, ...Object.fromEntries(stopped) } },
    observation: {
      ...observation,
      hold: known({ keptNodes: protection.kept }, atMs),
      // Our agent also has a status for an engine that is down.
      engine:
        agent && engine ? known({ ...engine, state: { kind: 'down', reason: 'held' }, ringId: null }, atMs) : none,
      runningConf: none,
      pacemaker: none,
      ...(processes && {
        processes: known(
          processes.filter((name) => !STOPPED_DAEMONS.includes(name)),
          atMs,
        ),
      }),
      ...(ha && {
        proxmoxHa: known({ ...ha, isWatchdogArmed: false }, atMs),
        guests: known({ running: guestsOf(host).filter((id) => spared.includes(id)), leaving: [] }, atMs),
      }),
    },
  };
}

function asKept(host: RepairHost, { hosts, kind }: ClusterEvidence, { steps }: ProtectionPlan): RepairHost {
  const { agent, observation, store } = host;
  const raised = Math.max(0, ...steps.map(({ action }) => (action.kind === 'keep-side' ? (action.raiseTo ?? 0) : 0)));
  const counter = Math.max(...hosts.map((other) => other.store?.counter ?? 0)) + COUNTER_MARGIN;
  const provenance = agent?.copy?.provenance;
  return {
    ...host,
    observation: { ...observation, hold: absent(observation.atMs) },
    store: store && (kind === 'proxmox' ? { ...store, counter } : { ...store, generation: raised }),
    ...(agent?.copy &&
      provenance && {
        agent: {
          ...agent,
          copy: { ...agent.copy, provenance: { ...provenance, choice: raised, isChoiceBinding: true } },
        },
      }),
  };
}

export function predictEvidence(evidence: ClusterEvidence, plan: ProtectionPlan): ClusterEvidence {
  const hosts = evidence.hosts.map((host) => {
    const member = plan.discarded.find(({ node }) => node.id === host.id);
    if (member !== undefined) return asHeld(host, member, plan);
    const isKept = plan.steps.some(({ action, hostId }) => action.kind === 'keep-side' && hostId === host.id);
    return isKept ? asKept(host, evidence, plan) : host;
  });
  return { ...evidence, hosts };
}
