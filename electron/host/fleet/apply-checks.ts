/** Polls the comparison of a cluster with its baseline, during a trial and after a rollback. All times are milliseconds. */
import { nameVersion, nameVersionFirst } from '../../../agent/core/conf/version-words.ts';
import { describeLosses, type ApplyHealth } from '../../../agent/core/health/baseline/compare.ts';
import { compareChecks } from '../../../agent/core/health/baseline/new-failures.ts';
import { finding, worstFirst, type Finding, type Remedy } from '../../../agent/core/health/finding.ts';
import { err, messageOf, ok, type Result } from '../../../agent/core/result.ts';
import type { ApplyCheck, ClusterState, ConfTrial } from '../api.ts';

const POLL_MS = 2_000;
/** A difference or an error that lasts is polled less often: after a tenth of its age, and at least this often. */
const SLOWEST_POLL_MS = 30_000;
/** A comparison is out of date after this time, unless the next one is not due yet. */
const FRESH_MS = 10_000;
/** Services and resources start after Corosync has, so a difference counts only this long after the rollback. */
const GRACE_MS = 10_000;
/** The drivers forget a rollback after an hour. */
const WATCH_MS = 3_600_000;
/** One change of the cluster brings several reports. */
const DEBOUNCE_MS = 250;

export interface ApplyCheckPorts {
  clusters(): readonly ClusterState[];
  applyHealth(clusterId: string): Promise<ApplyHealth | null>;
  changed(): void;
}

type Subject = Pick<ApplyCheck, 'stage' | 'version'>;
type Applied = Pick<ConfTrial, 'id' | 'version'>;

interface Entry {
  /** The course of the trial. An answer counts only for the course in which it was requested. */
  course: string;
  /** Another version, or a cluster that is reachable again, may mean a rollback that this app has not seen. */
  state: string;
  changedMs: number;
  /** The open or the last trial, and its end. */
  trial: ConfTrial | null;
  endedMs: number | null;
  /** The trial or rollback being compared; null on an idle cluster. */
  subject: Subject | null;
  answer: { readonly result: Result<ApplyHealth | null, string>; readonly staleMs: number } | null;
  dueMs: number;
  isRunning: boolean;
  /** The id of the last apply whose rollback was verified. */
  restored: string | null;
  waiting: { readonly apply: Applied; readonly resolve: (check: ApplyCheck | null) => void }[];
}

export class ApplyChecks {
  readonly #ports: ApplyCheckPorts;
  readonly #entries = new Map<string, Entry>();
  /** The last published state of each cluster, as text. */
  #published = '';
  #timer: NodeJS.Timeout | undefined;
  #timerMs = Infinity;
  #isClosed = false;

  constructor(ports: ApplyCheckPorts) {
    this.#ports = ports;
  }

  /** Adds the comparison and its finding. A trial that was rolled back stays in the view until the rollback is verified. */
  addTo<State extends ClusterState>(cluster: State): State {
    const entry = this.#observe(cluster);
    const applyCheck = withNewFailures(checkOf(entry), cluster);
    if (applyCheck === null) return cluster;
    const trial = heldTrial(cluster, entry);
    // A trial without a timer may be days old, so a difference from its baseline may have any cause.
    const isStopped = cluster.trial === undefined && cluster.facts.stoppedTrial !== undefined;
    if (isStopped) return { ...cluster, applyCheck };
    // The headline names the first error. During a trial that must be another fault, because the trial has a bar of its own.
    const own = findingsOf(applyCheck);
    const findings = worstFirst(
      applyCheck.stage === 'trial' ? [...cluster.findings, ...own] : [...own, ...cluster.findings],
    );
    return { ...cluster, applyCheck, findings, ...(trial !== null && { trial }) };
  }

  /** Call it whenever a cluster may have changed. */
  changed(): void {
    this.#pollIn(DEBOUNCE_MS);
  }

  /** Compares again, and resolves when the result of the rollback is known: to null when nothing differs. */
  verifyRollback(clusterId: string, apply: Applied): Promise<ApplyCheck | null> {
    const cluster = this.#ports.clusters().find(({ id }) => id === clusterId);
    if (cluster === undefined) return Promise.reject(new Error('This cluster no longer exists.'));
    const entry = this.#observe(cluster);
    if (entry.restored === apply.id) return Promise.resolve(null);
    if (cluster.trial === undefined && entry.subject === null) {
      entry.subject = { stage: 'rollback', version: apply.version };
      entry.answer = null;
    }
    entry.dueMs = 0;
    this.#pollIn(0);
    return new Promise((resolve) => entry.waiting.push({ apply, resolve }));
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #observe(cluster: ClusterState): Entry {
    const { configVersion, id, reportedBy, trial } = cluster;
    const entry = this.#entries.getOrInsertComputed(id, newEntry);
    const course = trial === undefined ? '' : JSON.stringify([trial.id, trial.phase, trial.lost, trial.linksLost]);
    const state = `${configVersion} ${reportedBy !== null} ${cluster.facts.stoppedTrial?.decided}`;
    if (course !== entry.course) {
      entry.answer = null;
      entry.endedMs = trial === undefined ? Date.now() : null;
      entry.subject = trial === undefined ? rollbackOf(entry.trial, cluster) : subjectOf(trial);
    }
    entry.trial = trial ?? entry.trial;
    if (course !== entry.course || state !== entry.state) {
      Object.assign(entry, { course, state, changedMs: Date.now(), dueMs: 0 });
      this.#pollIn(0);
    }
    return entry;
  }

  #pollIn(ms: number): void {
    const atMs = Date.now() + ms;
    if (this.#isClosed || atMs >= this.#timerMs) return;
    clearTimeout(this.#timer);
    this.#timerMs = atMs;
    this.#timer = setTimeout(() => this.#poll(), ms).unref();
  }

  #poll(): void {
    this.#timerMs = Infinity;
    const clusters = this.#ports.clusters();
    for (const id of this.#entries.keys()) if (!clusters.some((cluster) => cluster.id === id)) this.#entries.delete(id);
    const shown = clusters.flatMap((cluster) => {
      const entry = this.#observe(cluster);
      if (!entry.isRunning && entry.dueMs <= Date.now()) void this.#compare(cluster, entry);
      // A comparison also ages, and the grace period ends, without any report.
      if (entry.subject !== null) this.#pollIn(2 * DEBOUNCE_MS);
      else if (!entry.isRunning) this.#pollIn(Math.max(0, entry.dueMs - Date.now()));
      const check = checkOf(entry);
      return check === null ? [] : JSON.stringify([cluster.id, check, heldTrial(cluster, entry) !== null]);
    });
    if (shown.join() === this.#published) return;
    this.#published = shown.join();
    this.#ports.changed();
  }

  async #compare(cluster: ClusterState, entry: Entry): Promise<void> {
    const { course } = entry;
    const waiting = [...entry.waiting];
    entry.isRunning = true;
    entry.dueMs = Infinity;
    const result = await this.#request(cluster);
    entry.isRunning = false;
    this.#pollIn(0);
    const now = this.#ports.clusters().find(({ id }) => id === cluster.id);
    if (now === undefined || this.#observe(now).course !== course) return;

    const nowMs = Date.now();
    const ageMs = nowMs - entry.changedMs;
    const isOnTrial = now.trial !== undefined && now.trial.phase !== 'stalled';
    const isSettled = result.ok ? result.value === null || result.value.losses.length === 0 : ageMs > WATCH_MS;
    const isOver = isSettled && now.facts.stoppedTrial === undefined;
    const pauseMs = isOnTrial ? POLL_MS : Math.min(SLOWEST_POLL_MS, Math.max(POLL_MS, ageMs / 10));
    entry.answer = { result, staleMs: nowMs + pauseMs + FRESH_MS + (entry.trial?.extraMs ?? 0) };
    if (now.trial === undefined) {
      const found = result.ok ? result.value : null;
      entry.subject = isOver ? null : found === null ? entry.subject : { stage: found.stage, version: found.version };
    }
    if (now.trial !== undefined || !isOver) entry.dueMs = Math.min(entry.dueMs, nowMs + pauseMs);

    const check = checkOf(entry);
    const isRestored = check === null || (check.stage === 'rollback' && check.comparison?.losses.length === 0);
    if (isRestored && result.ok && result.value !== null && result.value.stage === 'rollback')
      entry.restored = result.value.id;
    const isPending = !isRestored && (isOnTrial || heldTrial(now, entry) !== null);
    for (const waiter of waiting) {
      const { id, version } = waiter.apply;
      const isSuperseded = now.trial !== undefined && now.trial.id !== id;
      if (isPending && !isSuperseded) continue;
      entry.waiting = entry.waiting.filter((other) => other !== waiter);
      const unknown: ApplyCheck = {
        stage: 'rollback',
        version,
        comparison: null,
        error: 'Another configuration change has started.',
      };
      waiter.resolve(isRestored ? null : isSuperseded ? unknown : check);
    }
  }

  async #request({ id, reportedBy }: ClusterState): Promise<Result<ApplyHealth | null, string>> {
    if (reportedBy === null) return err('No node is responding.');
    try {
      return ok(await this.#ports.applyHealth(id));
    } catch (error) {
      return err(messageOf(error));
    }
  }
}

const newEntry = (): Entry => ({
  course: '',
  state: '',
  changedMs: 0,
  trial: null,
  endedMs: null,
  subject: null,
  answer: null,
  dueMs: 0,
  isRunning: false,
  restored: null,
  waiting: [],
});

const isRollingBack = ({ phase }: ConfTrial): boolean => phase === 'revert' || phase === 'stalled';

const subjectOf = (trial: ConfTrial): Subject => ({
  stage: isRollingBack(trial) ? 'rollback' : 'trial',
  version: trial.version,
});

/** Null for a trial that was kept, or refused before it changed anything. */
function rollbackOf(trial: ConfTrial | null, { configVersion }: ClusterState): Subject | null {
  if (trial === null || trial.phase === 'prepare') return null;
  return isRollingBack(trial) || configVersion !== trial.version ? { stage: 'rollback', version: trial.version } : null;
}

function checkOf({ answer, subject }: Entry): ApplyCheck | null {
  if (subject === null) return null;
  const unknown = (error: string | null): ApplyCheck => ({ ...subject, comparison: null, error });
  if (answer === null) return unknown(null);
  const { result, staleMs } = answer;
  if (!result.ok) return unknown(result.error);
  if (result.value === null) return null;
  if (Date.now() > staleMs) return unknown('The nodes are not responding.');
  const { losses, rows, stage, version } = result.value;
  // The nodes may be a step ahead of their reports, or behind them.
  if (stage !== subject.stage || version !== subject.version) return unknown(null);
  return { ...subject, comparison: { rows, losses }, error: null };
}

function withNewFailures(check: ApplyCheck | null, { health, trial }: ClusterState): ApplyCheck | null {
  if (check?.stage !== 'trial' || check.comparison === null || trial === undefined) return check;
  const { losses, rows } = compareChecks(trial.before.passed, health.checks);
  const { comparison } = check;
  return { ...check, comparison: { rows: [...comparison.rows, ...rows], losses: [...comparison.losses, ...losses] } };
}

/** A cluster without quorum needs advice at once. */
function heldTrial(cluster: ClusterState, { endedMs, subject, trial }: Entry): ConfTrial | null {
  if (trial === null || endedMs === null || subject?.version !== trial.version || trial.phase === 'stalled')
    return null;
  const explainsUntilMs = endedMs + GRACE_MS + trial.extraMs;
  if (Date.now() >= explainsUntilMs || cluster.reportedBy === null || !cluster.quorum.quorate) return null;
  const brokenFromMs = trial.brokenFromMs !== null && trial.brokenFromMs <= endedMs ? trial.brokenFromMs : null;
  return { ...trial, phase: 'revert', rollsBackAtMs: null, explainsUntilMs, lost: [], linksLost: [], brokenFromMs };
}

const CHECK_SETTINGS: Remedy = {
  text: 'If a node names a step, carry it out. Otherwise check corosync.conf, and apply the settings that you want.',
  action: { kind: 'edit-conf' },
};

/** The other findings know the cause, and whether a node may return. */
const FOLLOW_OTHERS =
  'Follow the advice of the other findings, or restore by hand what is missing. This finding ends when the cluster works as it did before the change.';

function findingsOf({ comparison, error, stage, version }: ApplyCheck): Finding[] {
  if (comparison === null) {
    const lead = `The rollback of ${nameVersion(version)} is not verified yet.`;
    return stage === 'rollback' ? [finding('rollback-unverified', 'warning', lead, { detail: error ?? '' })] : [];
  }
  const [first, ...rest] = comparison.losses;
  if (first === undefined) return [];
  const detail = describeLosses(rest);
  if (stage === 'trial')
    return [
      finding('trial-losses', 'error', `${nameVersionFirst(version)} caused unexpected problems: ${first.text}`, {
        detail,
      }),
    ];
  const remedy = comparison.losses.some(({ key }) => key === 'settings') ? CHECK_SETTINGS : FOLLOW_OTHERS;
  const lead = `The rollback of ${nameVersion(version)} is incomplete: ${first.text}`;
  return [finding('rollback-incomplete', 'error', lead, { detail, remedy })];
}
