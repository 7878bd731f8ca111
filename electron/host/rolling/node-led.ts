/** Follows the rolling updates and reboots of clusters with our agent, whose nodes lead them. */
import { memberOf } from '../fleet/member-agent.ts';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { isOrAre } from '../../../agent/core/counted.ts';
import type { RollingPlan, RollingRequest } from '../../../agent/core/rolling/plan.ts';
import { RUN_FILE } from '../../../agent/core/rolling/run-task.ts';
import { isUnderWay, type Resumption, type Run } from '../../../agent/core/rolling/run.ts';
import { readStoredRun } from '../../../agent/core/rolling/stored.ts';
import type { AgentClient } from '../agent/client.ts';
import type { ClusterView, RollingView } from '../api.ts';
import { author } from '../author.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { Operations } from '../operations.ts';
import { planOperation } from './app-led.ts';

interface Entry {
  run: Run | null;
  /** Why the record cannot be read. */
  fault: string | null;
  /** The state of the cluster at the last read. Changes of the tree may be missed while that state changes. */
  readIn: string;
  reading: Promise<void>;
}

/** The leader records each step in /etc/pve, so without quorum it can neither go on nor record why it waits. */
export function whyNoLeader({
  members,
  quorum,
  reportedBy,
}: Pick<ClusterView, 'members' | 'quorum' | 'reportedBy'>): string | null {
  const offline = members.flatMap(({ name, state }) => (state === 'absent' ? name : []));
  if (reportedBy === null || quorum.quorate || offline.length === 0) return null;
  return `The cluster has no quorum while ${listed(offline)} ${isOrAre(offline)} offline. The rolling update or reboot continues when quorum is restored.`;
}

export class NodeLedRuns {
  readonly #fleet: Fleet;
  readonly #operations: Operations;
  readonly #changed: () => void;
  readonly #entries = new Map<string, Entry>();

  constructor(fleet: Fleet, operations: Operations, changed: () => void) {
    this.#operations = operations;
    this.#fleet = fleet;
    this.#changed = changed;
  }

  viewOf(cluster: ClusterView): RollingView | null {
    const { id, reportedBy, ringId, writability } = cluster;
    const entry = this.#entryOf(id);
    const state = `${reportedBy} ${ringId} ${writability}`;
    if (entry.readIn !== state) void this.#read(id);
    entry.readIn = state;
    return entry.run && { run: entry.run, trouble: isUnderWay(entry.run) ? whyNoLeader(cluster) : null };
  }

  faultOf({ id }: Pick<ClusterView, 'id'>): string | null {
    return this.#entries.get(id)?.fault ?? null;
  }

  treeChanged(clusterId: string, path: string): void {
    if (path === '' || path === RUN_FILE) void this.#read(clusterId);
  }

  async plan(clusterId: string, request: RollingRequest): Promise<RollingPlan> {
    const refusal = await this.#operations.lock.findRefusal(clusterId);
    if (refusal !== null) throw new Error(refusal);
    return this.#agent(clusterId).planRolling(request);
  }

  async begin(clusterId: string, request: RollingRequest): Promise<RollingPlan> {
    const begun = Promise.withResolvers<RollingPlan>();
    // Once the run has begun, the agents refuse other changes by themselves.
    await this.#operations.begin(planOperation(clusterId, request), async () =>
      begun.resolve((await this.#agent(clusterId).beginRolling(request, author())).plan),
    );
    await this.#read(clusterId);
    return begun.promise;
  }

  async resume(clusterId: string, asked: Resumption): Promise<void> {
    await this.#agent(clusterId).resumeRolling(asked, author());
    await this.#read(clusterId);
  }

  async abort(clusterId: string): Promise<void> {
    await this.#agent(clusterId).abortRolling(author());
    await this.#read(clusterId);
  }

  #agent(clusterId: string): AgentClient {
    return memberOf(this.#fleet, clusterId);
  }

  #entryOf(clusterId: string): Entry {
    const entry = this.#entries.get(clusterId) ?? { run: null, fault: null, readIn: '', reading: Promise.resolve() };
    this.#entries.set(clusterId, entry);
    return entry;
  }

  /** Never rejects: the last record stays while no node answers. */
  #read(clusterId: string): Promise<void> {
    const entry = this.#entryOf(clusterId);
    const read = async (): Promise<void> => {
      const known = entry.run;
      const run = await this.#agent(clusterId).rollingRun();
      const hadFault = entry.fault !== null;
      entry.fault = null;
      // A node that has just rebooted may have an older tree.
      if (!hadFault && run?.id === known?.id && (run?.revision ?? 0) <= (known?.revision ?? 0)) return;
      entry.run = run;
      this.#changed();
    };
    // The call also fails while the ring changes, so the file decides.
    const examine = async (): Promise<void> => {
      const stored = readStoredRun(Buffer.from(await this.#agent(clusterId).read(RUN_FILE), 'base64').toString());
      entry.fault = stored.ok ? null : `/etc/pve/${RUN_FILE} ${stored.error}.`;
      this.#changed();
    };
    return (entry.reading = entry.reading
      .then(read)
      .catch(examine)
      .catch(() => undefined));
  }
}
