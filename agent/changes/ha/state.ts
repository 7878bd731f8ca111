/** The state of high availability, as the commands and the app show it. */
import type { EngineStatus } from '../../engine/engine.ts';
import type { HaState } from '../../pacemaker/ha-state.ts';
import { holdsIn, isOfMove } from '../../pacemaker/holds.ts';
import { hasConfiguration, isInstalled, lookAtPacemaker, setProperty, type Seen } from '../../pacemaker/pacemaker.ts';
import { messageOf } from '../../result.ts';
import type { Node } from '../../node/node.ts';
import { followNames, untilPacemakerIsWhole } from './follow-members.ts';
import { checkEngine, checkFencing, checkMembers, checkVotes } from './plan.ts';

const EMPTY = {
  isPaused: false,
  isQuorate: false,
  nodes: [],
  resources: [],
  rules: [],
  fencing: { kind: 'none', devices: [], resets: [] },
} as const;

export async function haState(node: Pick<Node, 'engine'>): Promise<HaState> {
  const status = node.engine.status();
  if (!isInstalled()) return { ...EMPTY, pacemaker: 'absent', reason: null, checks: checksOf(status, null) };
  try {
    const seen = await lookAtPacemaker();
    const { fencing, isPaused, isQuorate, nodes, resources, rules } = seen;
    const checks = checksOf(status, seen);
    return { pacemaker: 'running', reason: null, isPaused, isQuorate, nodes, resources, rules, fencing, checks };
  } catch (error) {
    const checks = checksOf(status, null);
    return { ...EMPTY, pacemaker: 'stopped', reason: messageOf(error), isSetUp: hasConfiguration(), checks };
  }
}

/** Leaves out whether the cluster can move to Corosync: only a plan finds that out. */
const checksOf = (status: EngineStatus | null, seen: Seen | null): HaState['checks'] =>
  status === null
    ? []
    : [
        checkEngine(status, null),
        checkVotes(status),
        ...(seen === null ? [checkFencing(null, null, [])] : [...checkMembers(status, seen), ...checkMoves(seen)]),
      ];

const checkMoves = ({ configuration }: Seen): HaState['checks'] =>
  holdsIn(configuration)
    .filter(isOfMove)
    .map(({ kind, node, reason, resource, target, vmid }) => ({
      id: `move-${resource}-${kind}`,
      title: `The move of guest ${vmid}`,
      state: 'warn',
      detail:
        `It stays on ${node}, and goes to ${target ?? 'another node'} when this is mended: ${reason}.` +
        (kind === 'failed-move' ? ' Until then HA does not restart it after a crash.' : ''),
    }));

/** In maintenance mode, Pacemaker starts, stops and fences nothing. */
export async function pauseHa(
  node: Node,
  { author, isPaused }: { readonly isPaused: boolean; readonly author: string },
): Promise<void> {
  if (!isPaused && isInstalled()) {
    await followNames(node, () => undefined);
    await untilPacemakerIsWhole(node);
  }
  await setProperty('maintenance-mode', isPaused ? 'true' : null);
  node.log('notice', `${author} ${isPaused ? 'paused' : 'resumed'} high availability`);
}
