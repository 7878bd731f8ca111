/** Leads the rolling updates and reboots of clusters without our agent. A run waits while the app is closed. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf, type Result } from '../../../agent/core/result.ts';
import type { SeenCluster } from '../../../agent/core/rolling/facts.ts';
import { Leader, makePlan, type LeaderPorts } from '../../../agent/core/rolling/lead.ts';
import type { RollingPlan, RollingRequest } from '../../../agent/core/rolling/plan.ts';
import { taskOfRun } from '../../../agent/core/rolling/run-task.ts';
import { aborted, isUnderWay, newRun, resumed, unattended } from '../../../agent/core/rolling/run.ts';
import type { Resumption, Run } from '../../../agent/core/rolling/run.ts';
import type { ClusterView, RollingView, Task } from '../api.ts';
import { author } from '../author.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { RunFiles, type LedRun, type Owner } from './run-files.ts';

export interface RollingEdge extends Pick<LeaderPorts, 'act' | 'ask'> {
  /** With `led`, the nodes note for some minutes that this run has a leader, so that the app of a colleague begins no second one. */
  look(led?: Run): Promise<SeenCluster>;
  /** Takes that note back. Never rejects. */
  release(run: Run): Promise<void>;
}

type Cluster = Pick<ClusterView, 'id' | 'name'> & { readonly members: readonly { readonly hostId: string | null }[] };

export interface AppLedPorts {
  readonly settingsDirectory: string;
  /** False where another process leads the stored runs. */
  readonly resumes?: boolean;
  readonly fleet: Pick<Fleet, 'refusal'> & { cluster(id: string): Cluster; clusters(): readonly Cluster[] };
  /** Throws a sentence for a cluster on which the app leads no run. */
  edgeOf(clusterId: string): RollingEdge;
  /** Says which operation is changing the cluster, if any is. */
  whyLocked(clusterId: string): string | null;
  noteTask(task: Task): void;
  readonly changed: () => void;
}

/** Reading a node of Proxmox VE costs it some seconds of processor time. */
const POLL_MS = 3_000;
/** After so long without a leader the run asks before it goes on: a laptop that is opened days later must reboot no node. */
const UNATTENDED_MS = 3_600_000;
const UNATTENDED =
  'The app has not been connected to the cluster for over an hour, so you must resume the operation manually.';
const SAVE_EVERY_MS = 60_000;

const isOf = ({ cluster, hosts }: Owner, { members, name }: Cluster): boolean =>
  cluster === name && members.some(({ hostId }) => hostId !== null && hosts.includes(hostId));

export class AppLedRuns {
  readonly #ports: AppLedPorts;
  readonly #files: RunFiles;
  /** Maps the id of each run that this app leads to the error of its last step, if that step failed. */
  readonly #leading = new Map<string, string | null>();
  #isClosed = false;

  constructor(ports: AppLedPorts) {
    this.#ports = ports;
    this.#files = new RunFiles(ports.settingsDirectory);
    // Stored runs resume in the next turn of the event loop, because they need parts of the app that do not exist yet.
    if (ports.resumes !== false) setImmediate(() => this.#leadAll());
  }

  viewOf(cluster: Cluster): RollingView | null {
    const run = this.#lastOf(cluster);
    return run && { run, trouble: this.#leading.get(run.id) ?? null };
  }

  /** Names a record that cannot be read, and may be that of an open run on this cluster. */
  faultOf(cluster: Cluster): string | null {
    const found = this.#files.unreadable().find(({ owner }) => owner === null || isOf(owner, cluster));
    return found === undefined
      ? null
      : `${found.file} is damaged or was written by a newer version of the app. Use that version, or remove the file after manually clearing any node standby and Ceph noout flag set by the rolling update or reboot.`;
  }

  whyHeld(cluster: Cluster): string | null {
    const fault = this.faultOf(cluster);
    if (fault !== null) return `A rolling update or reboot may be in progress. ${fault}`;
    const run = this.#lastOf(cluster);
    return isUnderWay(run)
      ? `${run.author} is running a rolling ${run.kind} of the nodes. Wait until it finishes, or abort it.`
      : null;
  }

  async plan(clusterId: string, request: RollingRequest): Promise<RollingPlan> {
    return makePlan(this.#ports.edgeOf(this.#idleCluster(clusterId).id), request);
  }

  async begin(clusterId: string, request: RollingRequest): Promise<RollingPlan> {
    const plan = await this.plan(clusterId, request);
    if (!plan.isPossible) return plan;
    // Planning takes seconds, in which another run or change may have begun.
    const cluster = this.#idleCluster(clusterId);
    const former = this.#files.all.filter((one) => isOf(one, cluster));
    const begun = { id: randomUUID(), author: author(), from: null, startedOn: '', startedMs: Date.now() };
    const run = newRun(begun, request, plan);
    const hosts = cluster.members.flatMap(({ hostId }) => hostId ?? []);
    this.#files.change(run.id, () => ({ run, cluster: cluster.name, hosts, ledMs: Date.now() }));
    for (const ended of former) this.#files.remove(ended.run.id);
    this.#ports.noteTask({ ...taskOfRun(run), cluster: clusterId });
    this.#leadAll();
    return plan;
  }

  async resume(clusterId: string, asked: Resumption): Promise<void> {
    this.#change(clusterId, (run) => resumed(run, asked));
  }

  async abort(clusterId: string): Promise<void> {
    this.#change(clusterId, (run) => aborted(run, author()));
  }

  close(): void {
    this.#isClosed = true;
  }

  #lastOf(cluster: Cluster): Run | null {
    return this.#files.all.find((one) => isOf(one, cluster))?.run ?? null;
  }

  /** Throws a sentence while the cluster has an open run, or another change. */
  #idleCluster(clusterId: string): Cluster {
    const cluster = this.#ports.fleet.cluster(clusterId);
    this.#files.reload();
    this.#leadAll();
    const last = this.#lastOf(cluster);
    const locked = this.#ports.whyLocked(clusterId) ?? this.whyHeld(cluster);
    if (last?.outcome === null) throw new Error(`The rolling ${last.kind} started by ${last.author} has not finished.`);
    if (locked !== null) throw new Error(locked);
    return cluster;
  }

  #change(clusterId: string, change: (run: Run | null) => Result<Run, string>): void {
    const last = this.#lastOf(this.#ports.fleet.cluster(clusterId));
    if (last === null) throw new Error('No rolling update or reboot is in progress.');
    this.#files.change(last.id, (led) => {
      const next = change(led?.run ?? null);
      if (!next.ok) throw new Error(next.error);
      return led && { ...led, run: next.value, ledMs: Date.now() };
    });
    this.#leadAll();
  }

  #leadAll(): void {
    for (const { run } of this.#files.all) if (isUnderWay(run) && !this.#leading.has(run.id)) void this.#lead(run.id);
    this.#ports.changed();
  }

  /** Resolves when the run is paused or over, or the app is closed. */
  async #lead(id: string): Promise<void> {
    const { changed, fleet } = this.#ports;
    let led: { readonly clusterId: string; readonly edge: RollingEdge; readonly leader: Leader } | undefined;
    const step = (record: LedRun): ReturnType<Leader['step']> => {
      const cluster = fleet.clusters().find((one) => isOf(record, one));
      if (cluster === undefined) throw new Error(`No host of ${record.cluster} is connected.`);
      const why = fleet.refusal(cluster.id) ?? this.#ports.whyLocked(cluster.id);
      if (why !== null) throw new Error(why);
      if (led?.clusterId !== cluster.id) {
        const edge = this.#ports.edgeOf(cluster.id);
        led = { clusterId: cluster.id, edge, leader: new Leader(this.#leaderPorts(record.run, cluster.id, edge)) };
      }
      return led.leader.step();
    };
    this.#leading.set(id, null);
    let last = this.#files.read(id);
    for (; !this.#isClosed && last !== null && isUnderWay(last.run); last = this.#files.read(id)) {
      let state: string = 'waits';
      let trouble: string | null = null;
      try {
        state = await step(last);
      } catch (error) {
        trouble = messageOf(error);
      }
      this.#leading.set(id, trouble);
      changed();
      if (state === 'waits') await sleep(POLL_MS, null, { ref: false });
    }
    this.#leading.delete(id);
    if (last !== null && !this.#isClosed) await led?.edge.release(last.run);
  }

  #leaderPorts(begun: Run, clusterId: string, edge: RollingEdge): LeaderPorts {
    const files = this.#files;
    const { id } = begun;
    const attend = (change: (led: LedRun) => Run | null): void =>
      void files.change(id, (led) => {
        const run = led === null || Date.now() - led.ledMs < SAVE_EVERY_MS ? null : change(led);
        return led && run && { ...led, run, ledMs: Date.now() };
      });
    return {
      clock: {
        now: Date.now,
        monotonic: () => performance.now(),
        sleep: (ms, signal) => sleep(ms, null, { signal, ref: false }),
      },
      // A closed app stops watching its last action.
      read: async () => (this.#isClosed ? null : (files.read(id)?.run ?? null)),
      write: async (present, run) => {
        // The connections of a closed app fail, which is no failure of the run.
        const isWritten = files.change(id, (led) =>
          !this.#isClosed && led?.run.revision === present.revision ? { ...led, run } : null,
        );
        if (isWritten && run.outcome !== null) this.#ports.noteTask({ ...taskOfRun(run), cluster: clusterId });
        this.#ports.changed();
        return isWritten;
      },
      look: async () => {
        const seen = await edge.look(begun);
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
