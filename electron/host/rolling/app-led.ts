/** Leads the rolling updates and reboots of clusters without our agent. A run waits while the app is closed. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf, type Result } from '../../../agent/core/result.ts';
import { Leader, makePlan, type LeaderPorts } from '../../../agent/core/rolling/lead.ts';
import type { RollingPlan, RollingRequest } from '../../../agent/core/rolling/plan.ts';
import { taskOfRun } from '../../../agent/core/rolling/run-task.ts';
import { aborted, expectedAway, isUnderWay, newRun, resumed, unattended } from '../../../agent/core/rolling/run.ts';
import type { Resumption, Run } from '../../../agent/core/rolling/run.ts';
import type { ClusterView, RollingView, Task } from '../api.ts';
import { author } from '../author.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { Follower, Operations } from '../operations.ts';
import type { OperationRecord } from '../operations/record.ts';

export type RollingEdge = Pick<LeaderPorts, 'act' | 'ask' | 'look'>;

type LedRun = NonNullable<OperationRecord['rolling']>;
type Cluster = Pick<ClusterView, 'id'>;

export interface AppLedPorts {
  readonly operations: Operations;
  readonly fleet: Pick<Fleet, 'refusal'> & { clusters(): readonly Cluster[] };
  /** Throws a sentence for a cluster on which the app leads no run. */
  readonly edgeOf: (clusterId: string) => RollingEdge;
  readonly noteTask: (task: Task) => void;
  readonly changed: () => void;
}

/** Reading a node of Proxmox VE costs it some seconds of processor time. */
const PAUSE_MS = 2_500;
/** After so long without a leader the run asks before it goes on: a laptop that is opened days later must reboot no node. */
const UNATTENDED_MS = 3_600_000;
const UNATTENDED =
  'The app has not been connected to the cluster for over an hour, so you must resume the operation manually.';
const SAVE_EVERY_MS = 60_000;

/** The lock is taken before a run begins, whoever leads it. */
export const planOperation = (clusterId: string, { kind }: Pick<Run, 'kind'>) =>
  ({
    kind: 'rolling',
    title: `Rolling ${kind}`,
    result: '',
    cancellable: false,
    locks: [clusterId],
    clusterId,
  }) as const;

export class AppLedRuns implements Follower {
  readonly pauseMs = PAUSE_MS;
  readonly #ports: AppLedPorts;
  /** By the id of each run that this app leads. */
  readonly #leaders = new Map<string, Leader>();
  /** The error of the last step of each run, if that step failed. */
  readonly #troubles = new Map<string, string | null>();

  constructor(ports: AppLedPorts) {
    this.#ports = ports;
  }

  /** Takes steps until the run has to wait. */
  readonly advance: Follower['advance'] = async ({ id }) => {
    const { changed, operations } = this.#ports;
    const read = (): Run | null => operations.record(id)?.rolling?.run ?? null;
    let isWaiting = false;
    while (!isWaiting && !operations.isClosed && isUnderWay(read())) {
      try {
        isWaiting = (await this.#step(id)) === 'waits';
        this.#troubles.delete(id);
      } catch (error) {
        isWaiting = true;
        this.#troubles.set(id, messageOf(error));
      }
      changed();
    }
    if (isUnderWay(read())) return null;
    this.#leaders.delete(id);
    this.#troubles.delete(id);
    const outcome = read()?.outcome?.kind;
    return outcome === undefined ? null : { outcome: outcome === 'done' ? 'done' : 'cancelled' };
  };

  /** A paused run lets other changes in, because the administrator may have to repair something. */
  readonly announce: NonNullable<Follower['announce']> = ({ rolling }) => {
    const run = rolling?.run ?? null;
    return isUnderWay(run) ? { nodes: [expectedAway(run) ?? []].flat() } : null;
  };

  viewOf({ id }: Cluster): RollingView | null {
    const run = this.#lastOf(id);
    return run && { run, trouble: this.#troubles.get(run.id) ?? null };
  }

  async plan(clusterId: string, request: RollingRequest): Promise<RollingPlan> {
    const edge = this.#ports.edgeOf(clusterId);
    this.#refuseSecond(clusterId);
    const refusal = await this.#ports.operations.lock.findRefusal(clusterId);
    if (refusal !== null) throw new Error(refusal);
    return makePlan(edge, request);
  }

  async begin(clusterId: string, request: RollingRequest): Promise<RollingPlan> {
    const { noteTask, operations } = this.#ports;
    const plan = await this.plan(clusterId, request);
    if (!plan.isPossible) return plan;
    // Planning takes seconds, in which another run may have begun and paused.
    this.#refuseSecond(clusterId);
    const former = this.#listRecords(clusterId);
    const begun = { id: randomUUID(), author: author(), from: null, startedOn: '', startedMs: Date.now() };
    const run = newRun(begun, request, plan);
    await operations.begin({ ...planOperation(clusterId, run), id: run.id }, async () =>
      operations.update(run.id, () => ({ rolling: { run, ledMs: Date.now() } })),
    );
    for (const { id } of former) operations.remove(id);
    noteTask({ ...taskOfRun(run), cluster: clusterId });
    return plan;
  }

  async resume(clusterId: string, asked: Resumption): Promise<void> {
    this.#change(clusterId, (run) => resumed(run, asked));
  }

  async abort(clusterId: string): Promise<void> {
    this.#change(clusterId, (run) => aborted(run, author()));
  }

  #listRecords(clusterId: string): OperationRecord[] {
    return this.#ports.operations.records().filter((record) => record.clusterId === clusterId && record.rolling);
  }

  #lastOf(clusterId: string): Run | null {
    return this.#listRecords(clusterId).at(-1)?.rolling?.run ?? null;
  }

  /** A paused run holds no lock, but it is still open. */
  #refuseSecond(clusterId: string): void {
    this.#ports.operations.refresh();
    const last = this.#lastOf(clusterId);
    if (last?.outcome === null) throw new Error(`The rolling ${last.kind} started by ${last.author} has not finished.`);
  }

  #change(clusterId: string, change: (run: Run) => Result<Run, string>): void {
    const last = this.#lastOf(clusterId);
    if (last === null) throw new Error('No rolling update or reboot is in progress.');
    const errors: string[] = [];
    this.#update(last.id, (led) => {
      const next = change(led.run);
      if (!next.ok) errors.push(next.error);
      return next.ok ? { run: next.value, ledMs: Date.now() } : null;
    });
    if (errors.length > 0) throw new Error(errors.join());
    void this.#ports.operations.advanceAll('rolling');
  }

  /** Stores what `change` makes of the present run, unless that is null. Returns whether it did. Throws a sentence. */
  #update(id: string, change: (present: LedRun) => LedRun | null): boolean {
    let isChanged = false;
    this.#ports.operations.update(id, ({ rolling }) => {
      const next = rolling && change(rolling);
      isChanged = Boolean(next);
      return next ? { rolling: next } : {};
    });
    return isChanged;
  }

  async #step(id: string): ReturnType<Leader['step']> {
    const { edgeOf, fleet, operations } = this.#ports;
    const clusterId = operations.record(id)?.clusterId ?? '';
    if (!fleet.clusters().some((cluster) => cluster.id === clusterId))
      throw new Error('No host of the cluster is connected.');
    const refusal =
      fleet.refusal(clusterId) ?? operations.lock.whyHeld(clusterId, { id }) ?? (await operations.lock.take(id));
    if (refusal !== null) throw new Error(refusal);
    const create = (): Leader => new Leader(this.#leaderPorts(id, clusterId, edgeOf(clusterId)));
    return this.#leaders.getOrInsertComputed(id, create).step();
  }

  #leaderPorts(id: string, clusterId: string, edge: RollingEdge): LeaderPorts {
    const { noteTask, operations } = this.#ports;
    const readLed = (): LedRun | undefined => operations.record(id)?.rolling;
    const attend = (change: (led: LedRun) => Run | null): void => {
      if (Date.now() - (readLed()?.ledMs ?? Infinity) < SAVE_EVERY_MS) return;
      this.#update(id, (led) => {
        const run = change(led);
        return run && { run, ledMs: Date.now() };
      });
    };
    return {
      clock: {
        now: Date.now,
        monotonic: () => performance.now(),
        sleep: (ms, signal) => sleep(ms, null, { signal, ref: false }),
      },
      // A closed app stops watching its last action.
      read: async () => (operations.isClosed ? null : (readLed()?.run ?? null)),
      write: async (present, run) => {
        // The connections of a closed app fail, which is no failure of the run.
        const isWritten =
          !operations.isClosed &&
          this.#update(id, (led) => (led.run.revision === present.revision ? { ...led, run } : null));
        if (isWritten && run.outcome !== null) noteTask({ ...taskOfRun(run), cluster: clusterId });
        return isWritten;
      },
      look: async () => {
        const seen = await edge.look();
        attend(({ ledMs, run }) => (Date.now() - ledMs > UNATTENDED_MS ? unattended(run, UNATTENDED) : run));
        return seen;
      },
      ask: (question) => edge.ask(question),
      act: async (action, run) => {
        const isDone = await edge.act(action, run);
        // The app has followed this action to its end, however long it took.
        if (isDone) attend((led) => led.run);
        return isDone;
      },
    };
  }
}
