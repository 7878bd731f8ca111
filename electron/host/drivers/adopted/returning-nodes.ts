/** Watches the nodes that are off on purpose: ends their marks, and finishes the changes that they have missed. */
import type { ClusterMember, ClusterView } from '../../api.ts';
import { newestVersionOf, type OffMarks, type OffRecord } from '../../fleet/off-marks.ts';
import type { DriverContext } from '../driver.ts';
import { finishChange } from './finish-change.ts';

const DELAY_MS = 500;

type Context = Pick<DriverContext, 'fleet' | 'history' | 'operations'> & {
  readonly offMarks: OffMarks;
  changed(): void;
};

export class ReturningNodes {
  readonly #context: Context;
  /** The hosts on which an update has run since they connected. A failed one is not repeated unasked. */
  readonly #tried = new Set<string>();
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(context: Context) {
    this.#context = context;
  }

  changed(): void {
    if (this.#isClosed || this.#context.offMarks.isEmpty) return;
    this.#timer ??= setTimeout(() => this.#poll(), DELAY_MS).unref();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #poll(): void {
    this.#timer = undefined;
    const { fleet, offMarks } = this.#context;
    if (offMarks.follow(fleet.clusters(), Date.now())) {
      fleet.reassess();
      this.#context.changed();
    }
    for (const cluster of fleet.clusters())
      for (const member of cluster.members) {
        const record = offMarks.find(cluster, member);
        if (record !== undefined) this.#finishIfDue(cluster, member, record);
      }
  }

  #finishIfDue(cluster: ClusterView, member: ClusterMember, record: OffRecord): void {
    const { fleet, history, offMarks, operations } = this.#context;
    const { adopted, apply, id, name, quorum, simulated } = cluster;
    const { hostId } = member;
    if (adopted === null || simulated === true || hostId === null) return;
    if (!fleet.host(hostId).adoptedLive) return void this.#tried.delete(hostId);
    if (record.state === 'leaving' || record.version >= newestVersionOf(cluster) || this.#tried.has(hostId)) return;
    // The app finishes only its own changes. Repair handles all others, after a review.
    if (!history.of(name).some(({ fromVersion, outcome }) => fromVersion === record.version && outcome !== 'refused'))
      return;
    if (!quorum.quorate || apply !== null || fleet.refusal(id) !== null || operations.whyLocked(id) !== null) return;
    try {
      finishChange(this.#context, id, { ...member, hostId }, (version) => {
        const known = offMarks.find(cluster, member);
        if (known !== undefined) offMarks.replace(known, { ...known, version });
      });
      this.#tried.add(hostId);
    } catch {
      // A rolling update holds the cluster. Its end causes the next attempt.
    }
  }
}
