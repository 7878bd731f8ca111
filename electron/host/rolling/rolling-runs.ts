/** Adds its rolling update or reboot to each cluster, whoever leads it. */
import { isWorse } from '../../../agent/health/verdict.ts';
import type { Ledger } from '../../../agent/rolling/ledger.ts';
import { expectedAway } from '../../../agent/rolling/run.ts';
import type { ClusterView } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';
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
    this.#byNodes = new NodeLedRuns(ports.fleet, ports.changed);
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
    const rollingFault = this.#byNodes.faultOf(cluster.id);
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
    // Our agents report their own run as a change that is under way.
    const held = this.#byApp.whyHeld(cluster);
    return {
      ...cluster,
      ...(held !== null && { facts: { ...cluster.facts, underWay: [...cluster.facts.underWay, held] } }),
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

  /** Says why other changes must wait while the app leads a run on this cluster. Our agents block them by themselves. */
  whyHeld(id: string): string | null {
    const cluster = this.#fleet.clusters().find((one) => one.id === id);
    return cluster === undefined ? null : this.#byApp.whyHeld(cluster);
  }

  treeChanged(clusterId: string, path: string): void {
    this.#byNodes.treeChanged(clusterId, path);
  }

  close(): void {
    this.#byApp.close();
  }
}
