/** Watches the nodes that are off on purpose: ends their marks, and finishes the changes that they have missed. */
import { isRunningConf } from '../../../../agent/core/conf/running-conf.ts';
import { isMarkOf } from '../../../../agent/core/health/cluster/off-nodes.ts';
import { runsCorosync } from '../../../../agent/core/health/observation/host-state.ts';
import type { ClusterMember, ClusterView } from '../../api.ts';
import { newestVersionOf, type OffMarks, type OffRecord } from '../../fleet/off-marks.ts';
import { diskTextOf, runningKeysWithSecret } from '../../read-host/host-reading.ts';
import type { DriverContext } from '../driver.ts';
import { listUnversionedSince } from '../off-nodes/check-change.ts';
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
    if (offMarks.follow(fleet.clusters(), Date.now(), (record) => this.#lacksUnversioned(record))) {
      fleet.reassess();
      this.#context.changed();
    }
    for (const cluster of fleet.clusters())
      for (const member of cluster.members) {
        const record = offMarks.find(cluster, member);
        if (record !== undefined) this.#finishIfDue(cluster, member, record);
      }
  }

  /** Such a node is current when it has and runs the file of a node that was not away, whoever has installed it. */
  #lacksUnversioned(record: OffRecord): boolean {
    const { fleet, history, offMarks } = this.#context;
    if (listUnversionedSince(record.sinceMs, history.of(record.cluster)).length === 0) return false;
    const cluster = fleet.clusters().find(({ members, name }) => members.some((node) => isMarkOf(record, name, node)));
    const readings = (cluster?.members ?? []).flatMap((member) => {
      const host = member.hostId === null ? null : fleet.host(member.hostId);
      const facts = host?.adoptedLive === true ? host.adopted : null;
      return cluster === undefined || facts === null ? [] : { facts, mark: offMarks.find(cluster, member) };
    });
    const own = readings.find(({ mark }) => mark?.nodeId === record.nodeId)?.facts;
    const text = own === undefined ? null : diskTextOf(own);
    if (own === undefined || text === null) return true;
    const isLoaded = !runsCorosync(own.observation) || isRunningConf(text, runningKeysWithSecret(own));
    return !isLoaded || !readings.some(({ facts, mark }) => mark === undefined && diskTextOf(facts) === text);
  }

  #isBeingRead({ hostId, state }: ClusterMember): boolean {
    if (state !== 'member' || hostId === null) return false;
    const { adoptedLive, connection } = this.#context.fleet.host(hostId);
    return !adoptedLive && (connection.kind === 'connecting' || connection.kind === 'connected');
  }

  #finishIfDue(cluster: ClusterView, member: ClusterMember, record: OffRecord): void {
    const { fleet, history, offMarks } = this.#context;
    const { adopted, apply, facts, id, name, quorum, simulated } = cluster;
    const { hostId } = member;
    if (adopted === null || simulated === true || hostId === null) return;
    if (!fleet.host(hostId).adoptedLive) return void this.#tried.delete(hostId);
    const newest = newestVersionOf(cluster);
    const isOutdated = newest === 0 ? this.#lacksUnversioned(record) : record.version < newest;
    if (record.state === 'leaving' || !isOutdated || this.#tried.has(hostId)) return;
    // The app finishes only its own changes. Repair handles all others, after a review.
    if (!history.of(name).some(({ fromVersion, outcome }) => fromVersion === record.version && outcome !== 'refused'))
      return;
    if (!quorum.quorate || apply !== null || fleet.refusal(id) !== null || facts.operation !== undefined) return;
    // finishChange fails unless the app has read every online node, and a failure is not retried. So wait for nodes that are still connecting.
    if (cluster.members.some((other) => this.#isBeingRead(other))) return;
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
