/** Finds why one member of a cluster with our agent cannot store writes. Pure. */
import type { StoreFault } from '../node/store-fault.ts';
import { hasHungMount } from '../observation/host-state.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import type { Reporter } from './identify.ts';

type Member = Pick<StoreFault, 'name' | 'nodeId'>;

function findOwnFault(node: Member, observation: Observation | null): StoreFault | undefined {
  const { fileSystem = null, findings = [] } = valueOf(observation?.agent) ?? {};
  const reported = fileSystem?.stores?.faults.find(({ nodeId }) => nodeId === node.nodeId);
  if (reported !== undefined) return reported;
  const [outage] = findings;
  if (outage?.part !== 'files') return undefined;
  return { ...node, ...outage.clauses, ...(outage.id === 'silent' && { isFrozen: true }) };
}

/** The shell sees the mount also where the agent does not report. */
function findMountFault(node: Member, host: Observation | null): StoreFault | undefined {
  if (host?.agent.state !== 'unreadable') return undefined;
  if (hasHungMount(host)) return { ...node, cause: 'requests to /etc/pve time out', step: '', isFrozen: true };
  return host.pmxcfs.state === 'absent' ? { ...node, cause: 'pmxcfs is not running', step: '' } : undefined;
}

/** A node knows its own cause best. The others see that it does not take part, also when the app cannot log in there. */
export function findStoreFault(node: Member, own: Observation | null, primary: Reporter): StoreFault | undefined {
  const seen = valueOf(primary.observation.agent)?.fileSystem?.stores?.faults ?? [];
  return findOwnFault(node, own) ?? findMountFault(node, own) ?? seen.find(({ nodeId }) => nodeId === node.nodeId);
}
