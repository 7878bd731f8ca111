/** Checks this node's disk, publishes its problem, and keeps the list of members that cannot store writes up to date. */
import type { GroupEngine } from '../core/engine/engine.ts';
import { explainStoreFaults, type StoreHealth } from '../core/health/node/store-fault.ts';
import { preferredEngine } from '../os/engine-preference.ts';
import type { NodeLayout } from '../os/layout.ts';
import { regularly } from '../os/regularly.ts';
import { openServices } from '../os/services.ts';
import { treeVotes } from '../core/quorum/tree-votes.ts';
import type { ReplicaWritability } from '../core/replica/types.ts';
import type { StatusGroup } from './status-group.ts';
import { describeStoreProblem } from './store-problems.ts';
import { StoreWatch } from './store-watch.ts';
import type { DiskProblem } from './store/disk-problem.ts';
import type { StoreThread } from './store/store-thread.ts';
import type { TreeService } from './tree-service.ts';

const UPDATE_EVERY_MS = 1_000;
const CHECK_DISK_EVERY_MS = 3_000;

interface Ports {
  readonly layout: NodeLayout;
  /** Null in local mode. */
  readonly engine: GroupEngine | null;
  readonly store: Pick<StoreThread, 'checkDisk'>;
  readonly service: TreeService;
  readonly group: StatusGroup;
  /** The database was deleted while it is open. */
  deleted(): void;
  changed(): void;
}

export class StoreMonitor {
  readonly #ports: Ports;
  readonly #restart: string;
  readonly #watch: StoreWatch;
  #ends: (() => void)[] = [];
  #found: Exclude<DiskProblem, 'deleted'> | null = null;
  #isChecking = false;
  /** So many replicas are frozen that no write gets its majority. The replica itself would only wait. */
  #lacksAcks = false;
  /** Null in local mode. */
  health: StoreHealth | null = null;

  constructor(ports: Ports) {
    const { layout } = ports;
    this.#ports = ports;
    this.#restart = openServices(layout, () => preferredEngine(layout)).command('restart', 'pmxcfs');
    this.#watch = new StoreWatch(this.#restart);
  }

  start(): void {
    if (this.#ports.engine === null) return;
    this.#ends = [
      regularly(UPDATE_EVERY_MS, () => this.update() && this.#ports.changed()),
      regularly(CHECK_DISK_EVERY_MS, () => void this.#checkDisk()),
    ];
  }

  close(): void {
    for (const end of this.#ends) end();
  }

  /** Returns whether `health` has changed. */
  update(): boolean {
    const { engine, group, layout, service } = this.#ports;
    if (engine === null) return false;
    const place = { directory: layout.treeState, restart: this.#restart };
    group.publishStoreProblem(describeStoreProblem(service.writeFailure, this.#found, place));
    const { engine: kind, members, quorum } = engine.status();
    const { needed, quorate } = treeVotes(kind, quorum, members);
    const silent = group.silentMembers();
    const evidence = {
      ring: members,
      hasQuorum: quorate,
      // A node that has stopped writing has left the replication, and still sees whose pmxcfs is running.
      replicas: service.writeFailure === null ? service.replicas : group.members,
      published: group.storeProblems(),
      silent,
      isRefusing: !service.status().accepting,
    };
    const responding = members.filter(
      ({ nodeId }) => service.replicas?.includes(nodeId) === true && !silent.includes(nodeId),
    );
    this.#lacksAcks = silent.length > 0 && responding.reduce((sum, { votes }) => sum + votes, 0) < needed;
    const before = JSON.stringify(this.health);
    this.health = this.#watch.evaluate(evidence, performance.now());
    return JSON.stringify(this.health) !== before;
  }

  /** The replica knows only that members are missing, and not why. */
  explain(writability: ReplicaWritability): ReplicaWritability {
    const { faults = [], hasQuorum = false } = this.health ?? {};
    const { service } = this.#ports;
    if (!hasQuorum || faults.length === 0 || service.writeFailure !== null) return writability;
    if (writability.kind === 'writable')
      return this.#lacksAcks
        ? { kind: 'read-only', reason: `Too few nodes confirm writes. ${explainStoreFaults(faults)}` }
        : writability;
    const isWaiting = faults.some(({ isFrozen }) => isFrozen === true);
    if (service.status().accepting && !isWaiting) return writability;
    return { kind: 'read-only', reason: `${writability.reason} ${explainStoreFaults(faults)}` };
  }

  async #checkDisk(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    // A database thread that has ended fails the next commit, which reports the cause.
    const found = await this.#ports.store.checkDisk().catch(() => null);
    if (found === 'deleted') this.#ports.deleted();
    else this.#found = found;
    this.#isChecking = false;
  }
}
