/** Diagnoses each cluster that has a fault, and keeps the result for as long as that fault lasts. All times are milliseconds. */
import { listFindings } from '../../../agent/core/health/checks/answers.ts';
import { isFixedByDefault, withEffects, type Finding } from '../../../agent/core/health/finding.ts';
import { needsDiagnosis, withLiveEffects, type Diagnosis } from '../../../agent/core/repair/diagnosis.ts';
import { messageOf } from '../../../agent/core/result.ts';
import type { ClusterState, DiagnosisState, OperationView } from '../api.ts';
import { changesNodes } from '../operations.ts';

/** One fault brings several reports. A watchdog leaves only a minute, so the wait for the last one is short. */
const SETTLE_MS = 1_000;
/** A cluster that never settles is diagnosed after this time. */
const LONGEST_WAIT_MS = 10_000;
/** A fault that comes and goes must not keep the nodes busy. After this many runs in a minute, each waits for the pause. */
const QUICK_RUNS = 6;
const MINUTE_MS = 60_000;
const PAUSE_MS = 10_000;
/** A cause may change while its symptoms stay. The time between the repeats doubles. */
const FIRST_REPEAT_MS = 20_000;
const LAST_REPEAT_MS = 1_200_000;

export interface DiagnosisPorts {
  clusters(): readonly ClusterState[];
  /** The findings of the last health check that the live view lacks. */
  news(cluster: ClusterState): readonly Finding[];
  operations(): readonly Pick<OperationView, 'clusterId' | 'endedMs' | 'guests' | 'isWatching' | 'kind' | 'state'>[];
  /** A page or the tray shows the verdict. */
  isShown(): boolean;
  diagnose(clusterId: string): Promise<Diagnosis>;
  changed(): void;
}

/** What a diagnosis depends on. */
interface Situation {
  readonly findings: readonly Finding[];
  /** The partitions, the absent nodes that respond, the quorum and the last repair. After a change of these, the advice of a diagnosis may be dangerous. */
  readonly membership: string;
  /** One for each fault on each node or link. Empty while the cluster needs no diagnosis. */
  readonly faults: readonly string[];
  /** It changes with both, and with anything else that may change the result. */
  readonly fingerprint: string;
}

interface Entry {
  last: { readonly of: Situation; readonly diagnosis: Diagnosis | null; readonly error: string | null } | null;
  running: Promise<void> | null;
  seen: string;
  /** The first and the latest change that no diagnosis has seen. */
  changes: { readonly firstMs: number; readonly lastMs: number } | null;
  startedMs: readonly number[];
  repeats: number;
  repeatAtMs: number;
}

const listFaults = (findings: readonly Finding[]): string[] =>
  [
    ...new Set(
      findings.flatMap(({ fault, id, nodes, subjects = [] }) =>
        ['', ...(subjects.length > 0 ? subjects : nodes)].map((part) => `${fault ?? id} ${part}`),
      ),
    ),
  ].sort();

export class Diagnoses {
  readonly #ports: DiagnosisPorts;
  readonly #entries = new Map<string, Entry>();
  #timer: NodeJS.Timeout | undefined;
  #dueMs = Infinity;
  #isClosed = false;

  constructor(ports: DiagnosisPorts) {
    this.#ports = ports;
  }

  /** Undefined while the cluster needs no diagnosis, or can get none. */
  stateOf(cluster: ClusterState): DiagnosisState | undefined {
    const now = this.#situationOf(cluster);
    if (now.faults.length === 0) return undefined;
    const last = this.#entries.get(cluster.id)?.last;
    const { diagnosis = null, error = null, of } = last?.of.membership === now.membership ? last : {};
    const isCurrent = of?.faults.every((fault) => now.faults.includes(fault)) === true;
    const causes = (diagnosis?.causes ?? []).flatMap((cause) =>
      isCurrent || cause.effects !== undefined ? (withLiveEffects(cause, now.findings) ?? []) : [],
    );
    const isComplete = isCurrent && of.faults.length === now.faults.length;
    const mayRun = this.#mayRun(cluster);
    const isShown = isCurrent && mayRun && diagnosis !== null;
    return {
      ...(isShown ? diagnosis : { notes: [], offer: null, sideChoice: null }),
      causes,
      isPending: !isComplete && mayRun,
      error: isCurrent ? error : null,
    };
  }

  /** Call it whenever a cluster, an operation or the pages may have changed. */
  changed(): void {
    this.#lookIn(SETTLE_MS / 4);
  }

  /** A diagnosis that begins now, or after the one that runs. It reads nothing while the cluster needs none. Never rejects. */
  async run(clusterId: string): Promise<void> {
    await this.#entries.get(clusterId)?.running;
    const cluster = this.#ports.clusters().find(({ id }) => id === clusterId);
    if (cluster === undefined || !this.#mayRun(cluster)) return;
    const now = this.#situationOf(cluster);
    const entry = this.#entryOf(clusterId);
    if (now.faults.length > 0) await (entry.running ?? this.#start(clusterId, entry, now));
  }

  /** Repeats the diagnosis of a cluster that has one. */
  async refresh(clusterId: string): Promise<void> {
    if (this.#entries.get(clusterId)?.last) await this.run(clusterId);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #entryOf(clusterId: string): Entry {
    const times = { changes: null, startedMs: [], repeats: 0, repeatAtMs: 0 };
    const entry = this.#entries.get(clusterId) ?? { last: null, running: null, seen: '', ...times };
    this.#entries.set(clusterId, entry);
    return entry;
  }

  #situationOf(cluster: ClusterState): Situation {
    const { configVersion, facts, health, id, islands, members } = cluster;
    const findings = [
      ...cluster.findings,
      ...listFindings(health.checks, 'no', 'unknown', 'off'),
      ...members.flatMap((member) => member.findings ?? []),
      ...this.#ports.news(cluster),
    ].flatMap(withEffects);
    const faults = listFaults(findings.filter(needsDiagnosis));
    const ended = this.#ports.operations().filter(({ clusterId, guests }) => clusterId === id && guests === undefined);
    const lastEnd = (some: typeof ended): number => Math.max(0, ...some.map(({ endedMs }) => endedMs ?? 0));
    const membership = JSON.stringify([
      facts.nodes.map(({ name, state, status }) => [name, state === 'absent', state === 'absent' && status.responds]),
      [facts.quorum.quorate, facts.contest, islands.length],
      lastEnd(ended.filter(({ kind }) => kind === 'repair')),
    ]);
    const nodes = facts.nodes.map(({ hasReported, status }) => [status.state, hasReported]);
    const fixes = listFaults(findings.filter(isFixedByDefault));
    const fingerprint = JSON.stringify([membership, faults, fixes, nodes, configVersion, lastEnd(ended)]);
    return { findings, membership, faults, fingerprint };
  }

  /** In the middle of a change the nodes differ on purpose, and a trial rolls back by itself. Corosync 2 has no repair. */
  #mayRun({ adopted, facts, id, reportedBy, trial }: ClusterState): boolean {
    const isAtWork =
      this.#ports.operations().some((view) => view.clusterId === id && changesNodes(view)) ||
      (facts.operation !== undefined && facts.operation.admitsRepair !== true);
    // Without quorum, a change that the nodes report may never end.
    const isUnderWay =
      trial === undefined ? facts.underWay.length > 0 && facts.quorum.quorate : trial.phase !== 'stalled';
    return !isAtWork && !(isUnderWay && reportedBy !== null) && adopted?.readOnly === undefined;
  }

  #lookIn(ms: number): void {
    const dueMs = performance.now() + ms;
    if (this.#isClosed || dueMs >= this.#dueMs) return;
    clearTimeout(this.#timer);
    this.#dueMs = dueMs;
    this.#timer = setTimeout(() => this.#look(), ms).unref();
  }

  #look(): void {
    this.#dueMs = Infinity;
    const isShown = this.#ports.isShown();
    if (!isShown && this.#entries.size === 0) return;
    const clusters = this.#ports.clusters();
    const nowMs = performance.now();
    for (const id of this.#entries.keys()) if (!clusters.some((one) => one.id === id)) this.#entries.delete(id);
    for (const cluster of clusters) {
      const entry = this.#entryOf(cluster.id);
      const now = this.#situationOf(cluster);
      if (now.fingerprint !== entry.seen) entry.changes = { firstMs: entry.changes?.firstMs ?? nowMs, lastMs: nowMs };
      entry.seen = now.fingerprint;
      // The same symptoms may have another cause the next time.
      if (now.faults.length === 0) [entry.last, entry.changes] = [null, null];
      if (!isShown || now.faults.length === 0 || entry.running !== null || !this.#mayRun(cluster)) continue;
      const { changes, repeatAtMs, startedMs } = entry;
      const isBusy = (startedMs.at(-QUICK_RUNS) ?? -Infinity) + MINUTE_MS > nowMs;
      const dueMs = Math.max(
        changes === null ? repeatAtMs : Math.min(changes.lastMs + SETTLE_MS, changes.firstMs + LONGEST_WAIT_MS),
        isBusy ? (startedMs.at(-1) ?? 0) + PAUSE_MS : 0,
      );
      if (dueMs > nowMs) this.#lookIn(dueMs - nowMs);
      else void this.#start(cluster.id, entry, now);
    }
  }

  #start(clusterId: string, entry: Entry, of: Situation): Promise<void> {
    entry.repeats = entry.last?.of.fingerprint === of.fingerprint ? entry.repeats + 1 : 0;
    entry.startedMs = [...entry.startedMs, performance.now()].slice(-QUICK_RUNS);
    [entry.seen, entry.changes] = [of.fingerprint, null];
    entry.running = this.#ports
      .diagnose(clusterId)
      .then(
        (diagnosis) => ({ of, diagnosis, error: null }),
        (error: unknown) => ({ of, diagnosis: null, error: messageOf(error) }),
      )
      .then((last) => {
        [entry.last, entry.running] = [last, null];
        entry.repeatAtMs = performance.now() + Math.min(LAST_REPEAT_MS, FIRST_REPEAT_MS * 2 ** entry.repeats);
        this.#ports.changed();
      });
    return entry.running;
  }
}
