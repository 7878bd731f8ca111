/** Adds its rolling update or reboot to each cluster, whoever leads it. */
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import type { Ledger } from '../../../agent/core/rolling/ledger.ts';
import { repair } from '../../../agent/core/rolling/repairs.ts';
import { expectedAway } from '../../../agent/core/rolling/run.ts';
import type { Shells } from '../../../agent/core/rolling/scripts.ts';
import type { ClusterView } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { notConnected } from '../fleet/remote-host.ts';
import { runOn } from '../read-host/ask-members.ts';
import { AppLedRuns, type AppLedPorts } from './app-led.ts';
import { NodeLedRuns } from './node-led.ts';

const SETTLE_MS = 10_000;

const shownLedger = (ledger: Ledger, hasEnded: boolean): Ledger => ({
  ...ledger,
  ran: [],
  trips: hasEnded ? ledger.trips : [],
});

export class RollingRuns {
  readonly #fleet: Fleet;
  readonly #byApp: AppLedRuns;
  readonly #byNodes: NodeLedRuns;
  /** The host in turn of each cluster, by the cluster's id. `words` is null unless its reboot was ordered. */
  readonly #inTurn = new Map<string, { readonly hostId: string; readonly words: string | null }>();
  readonly #troubledSinceMs = new Map<string, number>();

  constructor(ports: AppLedPorts & { readonly fleet: Fleet }) {
    this.#fleet = ports.fleet;
    this.#byApp = new AppLedRuns(ports);
    this.#byNodes = new NodeLedRuns(ports.fleet, ports.operations, ports.changed);
    ports.operations.setFollower('rolling', this.#byApp);
  }

  of(clusterId: string): AppLedRuns | NodeLedRuns {
    return this.#of(this.#fleet.cluster(clusterId));
  }

  #of({ capabilities }: ClusterView): AppLedRuns | NodeLedRuns {
    return capabilities.rollingBy === 'nodes' ? this.#byNodes : this.#byApp;
  }

  addTo(cluster: ClusterView): ClusterView {
    const view = this.#of(cluster).viewOf(cluster);
    this.#inTurn.delete(cluster.id);
    const rollingFault = this.#byNodes.faultOf(cluster);
    if (rollingFault !== null) return { ...cluster, rollingFault };
    if (view === null) return cluster;
    const { run } = view;
    const hostId = cluster.members.find(({ name }) => name === run.turn?.node)?.hostId ?? null;
    const isExpected = expectedAway(run) !== null && (run.pause?.kind ?? 'planned') === 'planned';
    if (hostId !== null && (isExpected || run.turn?.wasStandby === false))
      this.#inTurn.set(cluster.id, { hostId, words: isExpected ? `Rolling ${run.kind}` : null });
    const sinceMs = this.#troubledSinceMs.get(cluster.id) ?? Date.now();
    const isTroubled = isWorse(cluster.health.level, 'notice');
    if (isTroubled) this.#troubledSinceMs.set(cluster.id, sinceMs);
    else this.#troubledSinceMs.delete(cluster.id);
    const isSettling = isTroubled && Date.now() - sinceMs < SETTLE_MS;
    return {
      ...cluster,
      rolling: {
        ...view,
        isSettling,
        run: {
          ...run,
          nodes: run.nodes.map((node) => ({ ...node, guests: [] })),
          ...(run.ledger && { ledger: shownLedger(run.ledger, run.outcome !== null) }),
        },
      },
    };
  }

  /** Returns a title while this host is away for the reboot that the run has ordered. */
  changing(hostId: string): string | null {
    return [...this.#inTurn.values()].find((one) => one.hostId === hostId)?.words ?? null;
  }

  mustStay(hostId: string): boolean {
    return [...this.#inTurn.values()].some((one) => one.hostId === hostId && one.words === null);
  }

  /** Resolves to a sentence. */
  repair(clusterId: string, key: string): Promise<string> {
    const cluster = this.#fleet.cluster(clusterId);
    const connected = new Map(
      cluster.members.flatMap(({ hostId, name }) => {
        const ssh = hostId === null ? null : this.#fleet.host(hostId).ssh;
        return ssh === null ? [] : [[name, ssh] as const];
      }),
    );
    const run: Shells['run'] = async (name, script, limitMs) => {
      const ssh = connected.get(name);
      if (ssh === undefined) throw new Error(notConnected(name));
      return runOn({ name, ssh }, script, limitMs);
    };
    const last = this.#of(cluster).viewOf(cluster)?.run ?? null;
    return repair({ nodes: [...connected.keys()], run }, last, key);
  }

  treeChanged(clusterId: string, path: string): void {
    this.#byNodes.treeChanged(clusterId, path);
  }
}
