/** Finds a trial that no rollback timer will end, and raises the alarm for it. Pure. */
import { nameConfVersion } from '../../conf/version-words.ts';
import { listed } from '../../conf/named-node.ts';
import type { Fault, Occurrence } from '../faults/fault.ts';
import { statusOf, valueOf, type Observation } from '../observation/observation.ts';
import { hasStoppedTimer } from '../observation/stopped-timer.ts';
import type { TrialState } from '../observation/trial-state.ts';
import type { StoppedTrial } from './facts.ts';
import type { AssessedNode } from './nodes.ts';

export function findStoppedTrial(nodes: readonly AssessedNode[]): StoppedTrial | null {
  const live = nodes.flatMap(({ host, name, nodeId }) => (host?.isLive === true ? { name, nodeId, ...host } : []));
  const stopped = live.flatMap(({ name, observation }) => {
    const trial = valueOf(observation.trial);
    return trial !== null && hasStoppedTimer(observation) ? { name, trial } : [];
  });
  const { trial } = stopped.find((host) => host.trial.decided === 'open') ?? stopped[0] ?? {};
  if (trial === undefined) return findOnAgents(live);
  const { firewall, id, nodes: nodeIds, version } = trial.meta;
  const hasChange = ({ observation }: (typeof live)[number]): boolean => {
    const own = valueOf(observation.trial);
    if (own?.meta.id === id) return own.decided !== 'reverted';
    // The timer of this node has ended, and removed its files.
    return firewall === undefined && statusOf(observation)?.configVersion === version;
  };
  const isEverywhere = live.filter(({ nodeId }) => nodeIds.includes(nodeId)).every(hasChange);
  return {
    version: firewall === undefined ? version : null,
    nodes: stopped.map(({ name }) => name),
    decided: trial.decided,
    canKeep: trial.decided === 'open' && trial.phase === 'confirm' && isEverywhere,
  };
}

/** The nodes that work tell how the trial has ended. Our agent keeps a change only through /etc/pve, so it needs one of them. */
function findOnAgents(
  live: readonly { readonly name: string; readonly observation: Observation }[],
): StoppedTrial | null {
  const stopped = live.filter(({ observation }) => hasStoppedTimer(observation));
  const version = valueOf(stopped[0]?.observation.agent)?.diskVersion;
  if (version === undefined) return null;
  const settled = live.flatMap(({ observation }) => {
    const agent = valueOf(observation.agent);
    const isWritable = agent?.fileSystem?.writability.kind === 'writable';
    return isWritable && agent.underWay === null && !hasStoppedTimer(observation) ? agent : [];
  });
  const isKept = settled.some(({ diskVersion }) => diskVersion === version);
  const decided = isKept ? 'confirmed' : settled.length > 0 ? 'reverted' : 'open';
  return { version: version ?? 0, nodes: stopped.map(({ name }) => name), decided, canKeep: false };
}

const UNDONE: Readonly<Record<TrialState['decided'], (subject: string) => readonly [effect: string, remedy: string]>> =
  {
    open: (subject) => [
      `${subject} is neither kept nor rolled back there.`,
      'Roll the change back in the app, or keep it.',
    ],
    reverted: (subject) => [`${subject} is only partly rolled back.`, 'Finish the rollback in the app.'],
    confirmed: (subject) => [
      `${subject} was kept, but its last steps have not run there.`,
      'Finish the change in the app.',
    ],
  };

export function describeStoppedTrial({ decided, nodes, version }: StoppedTrial): Occurrence {
  const subject = version === null ? 'The firewall change' : nameConfVersion(version);
  const [effect, remedy] = UNDONE[decided](subject);
  return {
    message: `The rollback timer has stopped on ${listed(nodes)}.`,
    detail: effect,
    summary: 'The rollback timer has stopped',
    evidence: nodes.map((node) => ({ node, text: 'The timer is not running, or has missed its deadline.' })),
    remedy,
  };
}

export const TIMER_STOPPED_FAULT: Fault = {
  id: 'timer-stopped',
  check: 'configuration',
  needs: [],
  severity: 'error',
  impact: 'redundancy',
  during: 'never',
  allowsChanges: true,
  explanation: 'An applied change is waiting to be confirmed, and the timer that would roll it back is not running.',
  fixSummary:
    'Click *Roll back now* or *Keep changes* at the top of the window. See [A stopped timer](existing-clusters.md#a-stopped-timer).',
  find: (_hosts, { cluster: { stoppedTrial } }) =>
    stoppedTrial === undefined ? [] : describeStoppedTrial(stoppedTrial),
};
