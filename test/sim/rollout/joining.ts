/** Simulates how a host joins, with the production code that decides whether it stays. */
import { addNode, raiseConfigVersion, removeNode } from '../../../agent/core/conf/index.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import type { ConfRecord } from '../../../agent/node/conf-record.ts';
import type { TreeAccess } from '../../../agent/node/node.ts';
import { COME_MS } from '../../../agent/node/join-note.ts';
import { lateBy, newcomersStep, type JoinUnderWay } from '../../../agent/changes/join/newcomer.ts';
import { lastRollout } from '../../../agent/rollout/store.ts';
import { heardBy } from './leaving.ts';
import { instantAt } from '../../unit/configuration/instants.ts';

type Leaver = Parameters<typeof heardBy>[0];

/** The note on the disk of a host that joins, written before anything else on it is changed. */
export interface JoinNote extends JoinUnderWay {
  readonly isGoingBack: boolean;
}

interface Newcomer extends Omit<Leaver, 'conf'> {
  conf: string;
  join: JoinNote | null;
  knownConfs: ConfRecord;
  readonly commands: { readonly alive: boolean };
  status(): EngineStatus;
  treeConf(): string | null;
  startProcess(): void;
  access(process?: { readonly alive: boolean }): TreeAccess;
  /** Makes a change at which a fault may happen. */
  counted<T>(process: { readonly alive: boolean }, change: () => T): T;
}

/** Takes the cluster's file and starts the host in the cluster, as join.ts does. */
export function takeTicket(host: Newcomer, text: string): void {
  const { commands, cluster, id: nodeId } = host;
  const deadlineWallMs = cluster.schedule.now + COME_MS;
  const steps = [
    () => void (host.join = { nodeId, deadlineWallMs, hasTold: false, isGoingBack: false }),
    () => {
      [host.conf, host.left] = [text, null];
      host.knownConfs = { proven: [], refused: null, starts: null };
    },
    () => host.startEngine(),
    () => host.startProcess(),
  ];
  try {
    for (const step of steps) host.counted(commands, step);
  } catch (error) {
    // A host that has lost its power cannot roll back now: its next start does that.
    if (!commands.alive || host.join === null) throw error;
    host.join = { ...host.join, isGoingBack: true };
    host.stopEngine();
    host.endProcess();
    finishRollback(host);
  }
}

/** Notes that the other nodes are about to hear from this host. */
export function noteTold(host: Pick<Newcomer, 'join'>, change: (of: () => void) => void): void {
  const { join } = host;
  if (join?.hasTold === false) change(() => void (host.join = { ...join, hasTold: true }));
}

/**
 * Called before pmxcfs and the engine start: restores a host that has no file of the cluster yet, or was rolling back.
 */
export function finishRollback(host: Newcomer): void {
  if (host.join === null || (host.conf !== '' && !host.join.isGoingBack)) return;
  [host.conf, host.left, host.join] = ['', 'own', null];
}

/** Runs beside pmxcfs of a host that joins, until the host is a member or what it was before. */
export function watchJoin(host: Newcomer, process: { readonly alive: boolean }): void {
  const { schedule } = host.cluster;
  const tree = host.access(process);
  const began = schedule.now;
  const look = async (): Promise<void> => {
    const { join } = host;
    if (join === null) return;
    const isCurrent = host.cluster.isQuorate(host);
    const lateMs = lateBy(join, instantAt(schedule.now), schedule.now - began);
    const step = newcomersStep(join, {
      isCurrent,
      lateMs,
      treeConf: host.treeConf(),
      rollout: await lastRollout(tree),
      isMet: host.status().members.some(({ local, state }) => !local && state === 'member'),
      answers: lateMs >= 0 && !isCurrent ? (await heardBy(host)).answers : [],
    });
    if (step === 'stay') host.counted(process, () => void (host.join = null));
    if (step !== 'go-back') return;
    host.counted(process, () => void (host.join = { ...join, isGoingBack: true }));
    host.counted(process, () => host.stopEngine());
    host.endProcess();
    finishRollback(host);
  };
  const again = (): void => {
    if (!process.alive || host.join === null) return;
    void look()
      .catch(() => undefined)
      .then(() => schedule.later(200, again));
  };
  again();
}

/** The file of a cluster without these nodes, and the file with them. */
export function filesOfJoin(
  conf: string,
  joining: readonly number[],
): { readonly before: string; readonly after: string } {
  let before = conf;
  for (const id of joining) {
    const removed = removeNode(before, id);
    if (removed.ok) before = removed.value;
  }
  let after = before;
  for (const id of joining) {
    const added = addNode(after, {
      // Several nodes get their votes later, once they are members.
      nodeId: id,
      name: `n${id}`,
      votes: joining.length === 1 ? 1 : 0,
      addresses: [{ link: 0, address: `10.0.0.${id}` }],
    });
    if (added.ok) after = added.value;
  }
  return { before, after: raiseConfigVersion(after, 1).text };
}

interface Ring<Node> {
  readonly nodes: readonly Node[];
  isQuorate(node: Node): boolean;
  ringOf(node: Node): readonly Node[];
}

/**
 * Names two groups that have quorum and no common node, because they would write to different trees. Null where there are none.
 */
export function splitIn<Node extends { readonly id: number }>(cluster: Ring<Node>): string | null {
  const groups = cluster.nodes.flatMap((node) =>
    cluster.isQuorate(node) ? [{ node, ring: cluster.ringOf(node) }] : [],
  );
  for (const { node, ring } of groups) {
    const other = groups.find((one) => !one.ring.some((member) => ring.includes(member)));
    if (other !== undefined) return `n${node.id} and n${other.node.id} have quorum apart from each other`;
  }
  return null;
}
