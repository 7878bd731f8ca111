/** Follows the guests and resources of a target through one combination, and notes which nodes the faults hit. */
import { effectiveTimers, parse } from '../../agent/core/conf/index.ts';
import { until } from '../../agent/os/wait.ts';
import { evaluateHistory, type Availability, type History, type Impact } from './availability.ts';
import type { Target } from './target.ts';

/** With default timeouts: the timers wait 16 s for a node, restart the services at worst, and arm HA, which takes up to 30 s. */
const ROLLBACK_MS = 80_000;
const NO_HISTORY: History = { ids: [], runs: [], resets: [] };

export class AvailabilityMonitor {
  /** The longest outage that a lost node may cause: the failover, plus the rollback. */
  readonly recoveryMs: number;
  readonly startMs = Date.now();
  readonly #target: Target;
  readonly #impacts: Impact[] = [];

  /** `conf`: the starting file. */
  constructor(target: Target, conf: string) {
    const { consensus, token } = effectiveTimers(parse(conf));
    // One new membership for the loss of the node, and one for the rollback.
    this.recoveryMs = (target.resourceManager?.failoverMs ?? 0) + ROLLBACK_MS + 2 * (token + consensus);
    this.#target = target;
  }

  /** Runs a fault. What runs on the node may stop from now on, and must run again within `recoveryMs` of the fault's end. */
  async hit(node: string, fault: () => Promise<unknown>): Promise<void> {
    const fromMs = Date.now();
    await fault();
    this.#impacts.push({ node, fromMs, untilMs: Date.now() + this.recoveryMs });
  }

  /** Resolves to the nodes that run a guest or a resource. */
  async listBusyNodes(): Promise<string[]> {
    const { ids, runs } = await this.#readHistory();
    return runs.flatMap(({ endMs, id, node }) => (endMs === null && ids.includes(id) ? node : []));
  }

  /** Resolves to the guests and resources that run nowhere. */
  async listStopped(): Promise<string[]> {
    const { ids, runs } = await this.#readHistory();
    return ids.filter((id) => !runs.some((run) => run.id === id && run.endMs === null));
  }

  /** Resolves when everything runs, or when the time for that has passed. `evaluate` reports the latter. */
  async waitForRecovery(): Promise<void> {
    const isRecovered = async (): Promise<boolean> => (await this.listStopped()).length === 0;
    await until(isRecovered, Math.max(0, ...this.#impacts.map(({ untilMs }) => untilMs - Date.now())), 1000);
  }

  async evaluate(): Promise<Availability> {
    const endMs = Date.now();
    return evaluateHistory(await this.#readHistory(), this.#impacts, this.startMs, endMs);
  }

  async #readHistory(): Promise<History> {
    return (await this.#target.resourceManager?.readHistory()) ?? NO_HISTORY;
  }
}
