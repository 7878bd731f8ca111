/** Keeps the last check-up of each cluster, and makes a new one after each change of the cluster. All times are milliseconds. */
import { listNews, withFindings } from '../../../agent/core/health/full-check/checkup.ts';
import { listSetupGaps } from '../../../agent/core/health/full-check/ha-setup.ts';
import { worstFirst, type Finding } from '../../../agent/core/health/finding.ts';
import { messageOf } from '../../../agent/core/result.ts';
import type { CheckupState, ClusterCheckup, ClusterState, HaView, OperationView } from '../api.ts';
import { changesNodes } from '../operations.ts';

/** One change of the cluster brings several reports, so the check-up waits until they have ceased. */
const SETTLE_MS = 2_000;
/** The nodes rest this many times as long as the last check-up took. */
const REST = 3;
/** No report tells of a service that has stopped, or of a disk that fills. */
const EVERY_MS = 300_000;
/** Without our agent the services are watched, and a check-up costs each node a second of a processor. */
const ADOPTED_EVERY_MS = 1_200_000;
/** A node that has just returned is still starting its services, so a fault is first looked at again after this time. */
const FIRST_REPEAT_MS = 20_000;

/** The files of /etc/pve that a check-up reads, and the log of tasks, which has the changes made by commands. */
const EXAMINED_PATH = /\.(cfg|conf|fw)$|^ringmaster\/tasks\//;

export interface CheckupOptions {
  /** The running operation excuses no fault. A repair checks its own result this way. */
  readonly ignoresOperation?: true;
  /** It also repeats the measurements that have a schedule of their own, such as the logins between the nodes. */
  readonly measuresAll?: true;
  /** The hosts have just been connected, so only the measurements that they lack are made. */
  readonly isFresh?: boolean;
}

export interface CheckupPorts {
  clusters(): readonly ClusterState[];
  operations(): readonly Pick<OperationView, 'clusterId' | 'endedMs' | 'guests' | 'kind' | 'state'>[];
  /** A page or the tray shows the verdict. */
  isShown(): boolean;
  examine(clusterId: string, options: CheckupOptions): Promise<ClusterCheckup>;
  /** Null for a cluster that cannot have HA, and for one without our agent, whose assessment has its HA. */
  haState(clusterId: string): Promise<HaView | null>;
  /** Stores the findings in the cluster, for its commands. Never rejects. */
  keep(clusterId: string, findings: readonly Finding[]): Promise<void>;
  changed(): void;
}

/** An additional check. It receives the findings so far, and returns new ones. */
interface Entry {
  last: ClusterCheckup | null;
  error: string | null;
  running: Promise<ClusterCheckup> | null;
  /** Of the one that runs. */
  measuresAll?: boolean;
  /** The state of the cluster when the last check-up began, and when it was last looked at. */
  examined: string | null;
  seen: string;
  /** The number of changes in its /etc/pve. */
  writes: number;
  notBeforeMs: number;
  repeatAtMs: number;
  /** The number of check-ups in a row that found a fault in the same state. */
  faults: number;
}

/** Pacemaker's resource states; a change triggers a new health check. Empty on Proxmox VE, where every guest start would trigger one. */
const listHaActivity = ({ adopted, topology: { nodes, pause, stopped } }: ClusterState): unknown[] =>
  adopted?.manager === 'proxmox'
    ? []
    : [pause, stopped, nodes.map(({ failures, mode, resources }) => [mode, resources, failures])];

export class Checkups {
  readonly #ports: CheckupPorts;
  readonly #entries = new Map<string, Entry>();
  #timer: NodeJS.Timeout | undefined;
  #dueMs = Infinity;
  #isClosed = false;

  constructor(ports: CheckupPorts) {
    this.#ports = ports;
  }

  stateOf(cluster: ClusterState): CheckupState {
    const entry = this.#entryOf(cluster.id);
    const { error, examined, last, running } = entry;
    const isOld = last !== null && (examined !== this.#fingerprint(cluster, entry) || error !== null);
    return { last, error, isOld, isRunning: running !== null };
  }

  /** Call it whenever a cluster, an operation or the pages may have changed. */
  changed(): void {
    this.#lookIn(SETTLE_MS / 4);
  }

  /** Tells whether the change makes the check-up old. */
  treeChanged(clusterId: string, path: string): boolean {
    if (!EXAMINED_PATH.test(path)) return false;
    this.#entryOf(clusterId).writes += 1;
    return true;
  }

  /** A check-up that begins now, or after the one that runs: that one may have missed what the caller has just done. */
  async run(clusterId: string, options: CheckupOptions = {}): Promise<ClusterCheckup> {
    const entry = this.#entryOf(clusterId);
    await entry.running?.catch(() => null);
    if (options.measuresAll && entry.running !== null && !entry.measuresAll) return this.run(clusterId, options);
    return entry.running ?? this.#start(this.#cluster(clusterId), entry, true, options);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #entryOf(clusterId: string): Entry {
    const known = this.#entries.get(clusterId);
    if (known !== undefined) return known;
    const times = { notBeforeMs: 0, repeatAtMs: 0 };
    const entry = { last: null, error: null, running: null, examined: null, seen: '', writes: 0, faults: 0, ...times };
    this.#entries.set(clusterId, entry);
    return entry;
  }

  #cluster(clusterId: string): ClusterState {
    const cluster = this.#ports.clusters().find(({ id }) => id === clusterId);
    if (cluster === undefined) throw new Error('This cluster no longer exists.');
    return cluster;
  }

  /** A text that differs after every change that a check-up may judge. */
  #fingerprint(cluster: ClusterState, { writes }: Entry): string {
    const { configVersion, facts, findings, id, ringId } = cluster;
    const nodes = facts.nodes.map(({ fault, hasReported, inStandby, name, state }) =>
      [name, state, hasReported, inStandby, fault].join(),
    );
    const ended = this.#ports.operations().map((one) => (one.clusterId === id ? (one.endedMs ?? 0) : 0));
    const ring = [
      ringId,
      configVersion,
      facts.quorum.quorate,
      facts.qdeviceAway,
      facts.underWay.length,
      facts.operation?.id,
    ];
    return JSON.stringify([
      ring,
      nodes,
      findings.map((one) => one.id),
      Math.max(0, ...ended),
      writes,
      listHaActivity(cluster),
    ]);
  }

  /** In the middle of a change the nodes differ on purpose. */
  #isChanging({ facts, id }: ClusterState): boolean {
    const isAtWork = this.#ports.operations().some((view) => view.clusterId === id && changesNodes(view));
    return isAtWork || facts.underWay.length > 0 || facts.operation !== undefined;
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
    if (!this.#ports.isShown()) return;
    const clusters = this.#ports.clusters();
    const nowMs = performance.now();
    for (const id of this.#entries.keys()) if (!clusters.some((one) => one.id === id)) this.#entries.delete(id);
    for (const cluster of clusters) {
      const entry = this.#entryOf(cluster.id);
      const state = this.#fingerprint(cluster, entry);
      if (state !== entry.seen) entry.notBeforeMs = Math.max(entry.notBeforeMs, nowMs + SETTLE_MS);
      entry.seen = state;
      if (entry.running !== null || cluster.reportedBy === null || this.#isChanging(cluster)) continue;
      // A cluster that never settles still gets its regular check-up.
      const dueMs =
        state === entry.examined ? entry.repeatAtMs : Math.min(entry.notBeforeMs, entry.repeatAtMs || Infinity);
      if (dueMs > nowMs) this.#lookIn(dueMs - nowMs);
      else this.#start(cluster, entry, false).catch(() => undefined);
    }
  }

  #start(cluster: ClusterState, entry: Entry, isAsked: boolean, options: CheckupOptions = {}): Promise<ClusterCheckup> {
    const state = this.#fingerprint(cluster, entry);
    const begunMs = performance.now();
    const end = (hasFault: boolean): void => {
      const nowMs = performance.now();
      entry.faults = hasFault ? (state === entry.examined ? entry.faults : 0) + 1 : 0;
      entry.examined = state;
      entry.notBeforeMs = nowMs + (nowMs - begunMs) * REST;
      const everyMs = cluster.adopted === null ? EVERY_MS : ADOPTED_EVERY_MS;
      entry.repeatAtMs = nowMs + (hasFault ? Math.min(everyMs, FIRST_REPEAT_MS * 2 ** (entry.faults - 1)) : everyMs);
    };
    const work = async (): Promise<ClusterCheckup> => {
      try {
        const checkup = await this.#examine(cluster.id, options);
        const after = this.#cluster(cluster.id);
        // It may have seen a change on some nodes and not yet on others.
        if (!isAsked && (this.#isChanging(after) || after.configVersion !== cluster.configVersion)) return checkup;
        [entry.last, entry.error] = [checkup, null];
        end(checkup.news.some(({ severity }) => severity !== 'info'));
        if (state === this.#fingerprint(after, entry)) void this.#ports.keep(cluster.id, listForCommands(checkup));
        return checkup;
      } catch (error) {
        entry.error = messageOf(error);
        end(true);
        throw error;
      }
    };
    entry.measuresAll = options.measuresAll === true;
    entry.running = work().finally(() => {
      entry.running = null;
      this.#ports.changed();
    });
    this.#ports.changed();
    return entry.running;
  }

  async #examine(clusterId: string, options: CheckupOptions): Promise<ClusterCheckup> {
    const checkup = await this.#ports.examine(clusterId, options);
    const { facts, name } = this.#cluster(clusterId);
    // A /etc/pve that hangs or has no quorum would hold the question up, and HA does nothing then.
    if (!facts.quorum.quorate || checkup.findings.some(({ id }) => id === 'tree-hangs')) return checkup;
    try {
      const ha = await this.#ports.haState(clusterId);
      const gaps = ha === null ? [] : listSetupGaps(ha, facts);
      return { ...withFindings(checkup, gaps), news: worstFirst([...checkup.news, ...gaps]) };
    } catch (error) {
      const unchecked = { check: 'the HA state', node: name, reason: messageOf(error) };
      return { ...checkup, unchecked: [...checkup.unchecked, unchecked] };
    }
  }
}

/** A command has only the report of its own node, so it also lacks some findings that the app sees live. */
const listForCommands = (checkup: ClusterCheckup): Finding[] => [...checkup.news, ...listNews(checkup, checkup.news)];
