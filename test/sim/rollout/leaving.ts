/** The parts of a simulated machine by which it leaves its cluster. */
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import type { Clock } from '../../../agent/core/procedure.ts';
import { newsFor, removalIn, type News } from '../../../agent/rollout/news/news.ts';
import type { Heard } from '../../../agent/rollout/news/watch-news.ts';
import type { TreeAccess } from '../../../agent/node/node.ts';
import { Departure } from '../../../agent/changes/remove/departure.ts';
import type { LeftCluster } from '../../../agent/node/left-cluster/left-cluster.ts';
import { readRemoved } from '../../../agent/rollout/news/removed-nodes.ts';
import { Traces } from '../../../agent/changes/remove/traces.ts';
import { FirstVotes } from '../../../agent/changes/join/first-votes.ts';
import type { FollowerPorts } from '../../../agent/rollout/follower.ts';
import { lastRollout } from '../../../agent/rollout/store.ts';
import type { Schedule } from '../../unit/members/members-racing.ts';

/** A machine of the simulated cluster, as far as leaving concerns it. */
interface Leaver {
  readonly id: number;
  readonly conf: string;
  readonly trial: object | null;
  readonly isCut: boolean;
  readonly isRunning: boolean;
  readonly engine: { readonly kind: EngineKind };
  left: LeftCluster | 'own' | null;
  readonly cluster: {
    readonly nodes: readonly Leaver[];
    readonly schedule: Schedule;
    isQuorate(node: Leaver): boolean;
  };
  access(): TreeAccess;
  status(): EngineStatus;
  startEngine(): void;
  stopEngine(): void;
  endProcess(): void;
}

/** Asks the other machines whether this one is still a member. `canAsk`: it knows an address of that one. */
export async function heardBy(machine: Leaver, canAsk: (other: Leaver) => boolean = () => true): Promise<Heard> {
  const { cluster, conf, id, isCut } = machine;
  const answers: News[] = [];
  for (const other of cluster.nodes) {
    const isHeard = canAsk(other) && other !== machine && !isCut && !other.isCut && other.isRunning;
    if (!isHeard || other.trial !== null || !cluster.isQuorate(other)) continue;
    const tree = other.access();
    const state = { engine: other.engine.kind, conf: other.conf, from: `n${other.id}`, key: null };
    const rollout = await lastRollout(tree);
    const removal = await readRemoved(tree, id);
    answers.push(newsFor({ nodeId: id, name: `n${id}` }, { ...state, rollout, removal, formerNames: [] }));
  }
  return { answers, removal: removalIn(answers, conf) };
}

interface Ports {
  readonly clock: Clock;
  readonly process: { readonly alive: boolean };
  readonly tree: TreeAccess;
  readonly log: (severity: string, message: string) => void;
  /** Makes a change of the machine at which a fault may happen. */
  readonly change: <T>(of: () => T) => T;
}

export function leavingParts(
  machine: Leaver,
  { clock, process, tree, log, change }: Ports,
): Pick<FollowerPorts, 'leave' | 'tidy'> {
  const { schedule } = machine.cluster;
  const departure = new Departure({
    clock,
    monotonic: clock.now,
    log,
    ask: () => heardBy(machine),
    note: {
      read: () => (machine.left === 'own' ? null : machine.left),
      write: (note) => change(() => void (machine.left = note)),
      forget: () => change(() => void (machine.left = null)),
    },
    engine: {
      isRunning: () => machine.isRunning,
      start: async () => change(() => machine.startEngine()),
      stop: async () => change(() => machine.stopEngine()),
    },
    restartPmxcfs: async () => {
      machine.left = 'own';
      machine.endProcess();
    },
  });
  const lookAgain = (): void => {
    if (!process.alive) return;
    departure.look().catch(() => undefined);
    schedule.later(1_000, lookAgain);
  };
  lookAgain();
  const self = { nodeId: machine.id, name: `n${machine.id}` };
  const votes = new FirstVotes({ self, tree, clock, status: () => machine.status() });
  const traces = new Traces({
    self,
    tree,
    clock,
    status: () => machine.status(),
    log,
    readConf: () => machine.conf,
    key: () => null,
    newKey: () => 'new',
  });
  return {
    leave: ({ author: by, change: { kind } }) =>
      departure.leave({ clusterName: 'c', by, atMs: 0, isDissolution: kind === 'dissolution' }),
    tidy: async (look) => (await votes.give(look)) || traces.tidy(look),
  };
}
