/** Finds why one member of a cluster with our agent cannot store writes. Pure. */
import type { StoreFault } from '../node/store-fault.ts';
import { hasHungMount } from '../observation/host-state.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import type { Reporter } from './identify.ts';

type Member = Pick<StoreFault, 'name' | 'nodeId'>;

/** Older agents report a failed disk only in the reason why they are read-only. */
const STOPPED_WRITING = /^This node has stopped writing: (.*)\. (Writing resumes|Fix the disk)/;

function findOwnFault(node: Member, observation: Observation | null): StoreFault | undefined {
  const { fileSystem = null, findings = [] } = valueOf(observation?.agent) ?? {};
  const reported = fileSystem?.stores?.faults.find(({ nodeId }) => nodeId === node.nodeId);
  if (reported !== undefined) return reported;
  const [outage] = findings;
  if (outage?.part === 'files') {
    const step = outage.remedy?.text.replace(/^./, (letter) => letter.toLowerCase()).replace(/\.$/, '') ?? '';
    const cause = step === '' ? outage.summary : outage.summary.slice(0, -`: ${step}`.length);
    return { ...node, cause, step, ...(outage.id === 'silent' && { isFrozen: true }) };
  }
  const reason = fileSystem?.writability.kind === 'read-only' ? fileSystem.writability.reason : '';
  const [, cause, way] = STOPPED_WRITING.exec(reason) ?? [];
  const step = way === 'Fix the disk' ? 'fix the disk, and restart pmxcfs' : 'free up space on that disk';
  return cause === undefined ? undefined : { ...node, cause, step };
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
