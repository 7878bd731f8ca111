/** Follows the jobs of cluster shutdowns, and passes the administrator's answers on. */
import { messageOf } from '../../../../agent/core/result.ts';
import { quote, quoteAll } from '../../../../agent/core/shell-word.ts';
import { sanitized } from '../../agent/received.ts';
import type { ShutdownAnswer, ShutdownView } from '../../api.ts';
import { runChange, runReading } from '../../command-scope.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import type { Follower, Operations } from '../../operations.ts';
import { routeOf } from '../../operations/former-cluster.ts';
import type { Ending } from '../../operations/record.ts';
import { connectTo, retryRefusedLogins } from '../adopted/membership/node-job.ts';
import { wakeIfPossible } from '../off-nodes/wake.ts';
import { describeProgress } from './progress.ts';
import { listOfflineHosts, type ShutdownRecord } from './records.ts';
import { findEnd, formatReportScript, listAwaited, readReport } from './reports.ts';
import type { JobReports, Sightings } from './reports.ts';
import { formatForceQuorum, formatJoin, JOINING_UNITS, startWithout } from './start-needs.ts';
import { findLargestPart, listIdle } from './start-waits.ts';
import { advanceSeen, PowerOffWatch } from './power-off-watch.ts';
import { sendWakePackets } from './wake-packets.ts';

const POLL_MS = 1000;
const ASK_MS = 15_000;
const JOIN_MS = 120_000;
/** An app that has just started connects to some nodes later than to others. */
const SILENT_MS = 30_000;

/** The nodes are expected to be out in these phases. */
const PLANNED_PHASES: Partial<Record<ShutdownView['phase'], 'stopping' | 'off' | 'starting'>> = {
  stopping: 'stopping',
  undoing: 'starting',
  off: 'off',
  starting: 'starting',
};

interface Listeners {
  changed(): void;
  warn(message: string): void;
}

type Node = Omit<ShutdownRecord['nodes'][number], 'nics'>;

const NOTHING_SEEN: Sightings = { reports: new Map(), absent: new Map(), lingering: [] };

const toEnding = (end: ShutdownRecord['end']): Ending | null =>
  end === undefined
    ? null
    : { outcome: end.failures.length > 0 ? 'failed' : end.phase === 'started' ? 'done' : 'cancelled' };

export class Shutdowns implements Follower {
  readonly isShared = true;
  readonly pauseMs = POLL_MS;
  readonly #fleet: Fleet;
  readonly #operations: Operations;
  readonly #listeners: Listeners;
  readonly #trustsSilence: boolean;
  /** By the ID of the shutdown. */
  readonly #sightings = new Map<string, Sightings>();
  readonly #powerOff = new PowerOffWatch();
  /** When the jobs on all responding nodes were first seen to have ended. */
  readonly #endedMs = new Map<string, number>();
  readonly #logins = new WeakMap<RemoteHost, () => void>();
  /** The hosts that another node was asked to wake. */
  readonly #woken = new Set<string>();
  #shown = '[]';

  /** `trustsSilence` is false for a command, which may be connected to other hosts than those of the record. */
  constructor(operations: Operations, fleet: Fleet, listeners: Listeners, trustsSilence: boolean) {
    this.#operations = operations;
    this.#trustsSilence = trustsSilence;
    this.#fleet = fleet;
    this.#listeners = listeners;
  }

  readonly advance: Follower['advance'] = async ({ shutdown }) => {
    if (shutdown === undefined || this.#hostsOf(shutdown).length === 0) return null;
    if (shutdown.end === undefined)
      await this.#poll(shutdown).catch((error: unknown) => this.#listeners.warn(messageOf(error)));
    if (this.#operations.isClosed) return null;
    const shown = JSON.stringify(this.views());
    if (shown !== this.#shown) this.#listeners.changed();
    this.#shown = shown;
    return toEnding(this.#operations.record(shutdown.id)?.shutdown?.end);
  };

  /** A repair must be possible once the administrator has stopped waiting. */
  readonly announce: NonNullable<Follower['announce']> = ({ shutdown }) => {
    if (shutdown === undefined || shutdown.end || shutdown.isGivenUp || this.#hostsOf(shutdown).length === 0)
      return null;
    const { phase: shown, title: message } = describeProgress(shutdown, this.#sightingsOf(shutdown));
    const phase = PLANNED_PHASES[shown];
    if (phase === undefined || (phase === 'off' && !this.#trustsSilence)) return {};
    return { expects: { kind: 'shutdown', phase, nodes: shutdown.nodes.map(({ name }) => name), message } };
  };

  views(): ShutdownView[] {
    return this.#list().map((record) => this.#describe(record));
  }

  /** Takes the place of the earlier shutdowns of the same hosts. */
  add(record: ShutdownRecord): void {
    const hosts = this.#hostsOf(record);
    for (const former of this.#all)
      if (this.#hostsOf(former).some((host) => hosts.includes(host))) this.#operations.remove(former.id);
    const reports = new Map(record.nodes.map(({ name }) => [name, readReport('preparing')]));
    this.#sightings.set(record.id, { ...NOTHING_SEEN, reports });
    this.#operations.update(record.id, () => ({ shutdown: record }));
  }

  /** Never rejects. */
  async read(): Promise<ShutdownView[]> {
    await this.#operations.advanceAll('shutdown');
    return this.#all.map((record) => this.#describe(record));
  }

  async start(id: string): Promise<void> {
    const record = this.#require(id, true);
    const { phase, title } = this.#describe(record);
    if (phase !== 'off' && phase !== 'starting') throw new Error(title);
    const off = record.nodes.filter(({ name }) => !this.#reportsOf(record).has(name));
    const isSimulated = this.#hostsOf(record).some(({ simulated }) => simulated);
    if (isSimulated) await this.#fleet.lab.change((lab) => lab.start(...off.map(({ name }) => name)));
    const wasSent = await Promise.all(off.map(async ({ nics }) => isSimulated || sendWakePackets(nics)));
    this.#woken.clear();
    for (const host of this.#hostsOf({ nodes: off })) {
      this.#logins.delete(host);
      host.reconnect();
    }
    this.#save(record, { start: { sent: off.flatMap(({ name }, index) => (wasSent[index] ? name : [])) } });
  }

  async answer(id: string, answer: ShutdownAnswer): Promise<void> {
    const record = this.#require(id, answer !== 'dismiss');
    const { answers, title } = this.#describe(record);
    if (!answers.some(({ kind }) => kind === answer)) throw new Error(`This is no longer possible. ${title}`);
    if (answer === 'dismiss') return this.#operations.remove(id);
    const reports = this.#reportsOf(record);
    if (answer === 'join-nodes') return this.#joinIdleNodes(record);
    const guests = listAwaited(reports.values(), 'guests').map(Number);
    const word = answer === 'force-quorum' ? 'skip-nodes' : answer;
    const files = answer === 'force' ? guests.map((vmid) => `answer.force.${vmid}`) : [`answer.${word}`];
    const script = `cd ${quote(record.directory)} && touch ${quoteAll(files)}`;
    const responding = this.#hostsOf({ nodes: record.nodes.filter(({ name }) => reports.has(name)) });
    // The confirmation holds for the nodes that are missing now, and a poll may change them.
    const part = findLargestPart(this.#sightingsOf(record));
    await Promise.all(responding.map((host) => connectTo(host).shell(script, ASK_MS)));
    if (answer === 'force-quorum') await this.#forceQuorum(record, part);
    if (answer === 'skip-nodes') this.#save(record, { isGivenUp: true });
  }

  async #joinIdleNodes(record: ShutdownRecord): Promise<void> {
    const { needs } = record;
    const idle = listIdle(this.#sightingsOf(record));
    const hosts = this.#hostsOf({ nodes: listOfflineHosts(record).filter(({ name }) => idle.includes(name)) });
    if (needs === undefined) return;
    await Promise.all(hosts.map((host) => connectTo(host).shell(formatJoin(needs.kind, needs.rules), JOIN_MS)));
  }

  /** Only one node gets the command: its partition follows. */
  async #forceQuorum(record: ShutdownRecord, part: ReturnType<typeof findLargestPart>): Promise<void> {
    const { directory, needs, nodes } = record;
    const [host] = this.#hostsOf({ nodes: nodes.filter(({ name }) => name === part?.node) });
    if (needs === undefined || part === undefined || host === undefined) return;
    const command = formatForceQuorum(needs.kind, startWithout(needs.rules, part.missing));
    await connectTo(host).shell(`cd ${quote(directory)} && echo ${quote(command)} > answer.force-quorum`, ASK_MS);
  }

  get #all(): ShutdownRecord[] {
    return this.#operations.records().flatMap(({ shutdown }) => shutdown ?? []);
  }

  /** Leaves out those whose hosts were removed, as those of an ended demo are. */
  #list(): ShutdownRecord[] {
    return this.#all.filter((record) => this.#hostsOf(record).length > 0);
  }

  #hostOf({ host, hostId }: Node): RemoteHost | undefined {
    const all = this.#fleet.links();
    return (
      all.find(({ entry, simulated }) => !simulated && routeOf(entry) === routeOf(host)) ??
      // A command may have given the same ID to another host.
      all.find(({ entry, id }) => id === hostId && entry.name === host.name)
    );
  }

  #hostsOf({ nodes }: { readonly nodes: readonly Node[] }): RemoteHost[] {
    return nodes.flatMap((node) => this.#hostOf(node) ?? []);
  }

  #sightingsOf({ id }: ShutdownRecord): Sightings {
    return this.#sightings.get(id) ?? NOTHING_SEEN;
  }

  #reportsOf(record: ShutdownRecord): JobReports {
    return this.#sightingsOf(record).reports;
  }

  #clusterIdOf({ id }: ShutdownRecord): string | null {
    const clusterId = this.#operations.record(id)?.clusterId;
    return this.#fleet.clusters().find((cluster) => cluster.id === clusterId)?.id ?? null;
  }

  #require(id: string, changes: boolean): ShutdownRecord {
    const record = this.#list().find((known) => known.id === id);
    if (record === undefined) throw new Error('This app no longer follows that shutdown.');
    const [refusal] = changes ? this.#hostsOf(record).flatMap((host) => this.#fleet.refusal(host.id, true) ?? []) : [];
    if (refusal !== undefined) throw new Error(refusal);
    return record;
  }

  #describe(record: ShutdownRecord): ShutdownView {
    const reports = this.#reportsOf(record);
    const nodes = record.nodes.map(({ host, name }) => {
      const report = reports.get(name);
      return { name, host, activity: report === undefined ? null : (report.lines.at(-1) ?? '') };
    });
    const { cluster, id } = record;
    const progress = describeProgress(record, this.#sightingsOf(record));
    // The start needs the record. It can be dismissed only while a node is on, and runs no job that would end it.
    const isAnyOn = this.#hostsOf(record).some(({ ssh }) => ssh !== null);
    return {
      id,
      cluster,
      clusterId: this.#clusterIdOf(record),
      nodes,
      offlineHosts: listOfflineHosts(record).map(({ host }) => host),
      isSeenOff: record.seen === 'off',
      ...progress,
      answers: progress.answers.filter(({ kind }) => kind !== 'dismiss' || isAnyOn),
    };
  }

  #save(known: ShutdownRecord, fields: Partial<ShutdownRecord>): void {
    this.#operations.update(known.id, ({ shutdown = known }) => ({ shutdown: { ...shutdown, ...fields } }));
  }

  async #poll(polled: ShutdownRecord): Promise<void> {
    const { directory, id, nodes } = polled;
    const answers = await Promise.all(nodes.map((node) => this.#ask(node, formatReportScript(directory))));
    const reports = new Map(
      nodes.flatMap(({ name }, index) => (answers[index] ? [[name, sanitized(readReport(answers[index]))]] : [])),
    );
    const isStopping = polled.seen !== 'off' && polled.start === undefined;
    const hosts = isStopping ? nodes.map((node) => ({ name: node.name, host: this.#hostOf(node) })) : [];
    const [absent, { isRefusing, lingering }] = await Promise.all([
      this.#askOffline(polled, reports),
      this.#powerOff.check(hosts, reports),
    ]);
    // An answer of the administrator may have changed the record meanwhile.
    let record = this.#operations.record(id)?.shutdown;
    if (record === undefined || this.#operations.isClosed) return;
    this.#sightings.set(id, { reports, absent, lingering });
    const seen = advanceSeen(record, reports, lingering, isRefusing);
    if (seen !== record.seen) this.#save(record, { seen });
    record = { ...record, seen };
    const end = findEnd(record, reports, Date.now());
    const endedMs = this.#endedMs.get(id) ?? Date.now();
    if (end !== undefined) this.#endedMs.set(id, endedMs);
    if (end !== undefined && (reports.size === nodes.length || Date.now() - endedMs > SILENT_MS)) {
      // A command exits when it sees the end, and must leave no mark behind.
      await this.#operations.lock.release(id);
      this.#save(record, { end });
    } else if (record.start !== undefined && reports.size > 0) this.#wakeRest(record, reports);
  }

  /** These nodes matter only while the others wait for quorum. */
  async #askOffline(record: ShutdownRecord, reports: JobReports): Promise<Sightings['absent']> {
    const { needs } = record;
    const absent = new Map<string, 'idle' | 'running'>();
    if (needs === undefined || findLargestPart({ ...NOTHING_SEEN, reports }) === undefined) return absent;
    const script = `systemctl is-active ${quote(JOINING_UNITS[needs.kind][0] ?? '')}; exit 0`;
    const asking = listOfflineHosts(record).map(async (node) => {
      const state = await this.#ask(node, script);
      if (state !== null) absent.set(node.name, /^(inactive|failed)/.test(state) ? 'idle' : 'running');
    });
    await Promise.all(asking);
    return absent;
  }

  /** Null when the node does not respond. */
  async #ask(node: Node, script: string): Promise<string | null> {
    const host = this.#hostOf(node);
    if (host === undefined) return null;
    const retryLogin = this.#logins.get(host) ?? retryRefusedLogins(host);
    this.#logins.set(host, retryLogin);
    retryLogin();
    return runReading(async () => connectTo(host).shell(script, ASK_MS)).catch(() => null);
  }

  /** The first node that is up can reach subnets that this computer cannot. */
  #wakeRest(record: ShutdownRecord, reports: JobReports): void {
    const clusterId = this.#clusterIdOf(record);
    if (clusterId === null || this.#fleet.refusal(clusterId, true) !== null) return;
    for (const { hostId, name, nodeId } of record.nodes) {
      if (reports.has(name) || this.#woken.has(hostId)) continue;
      this.#woken.add(hostId);
      // It fails until the app knows that the first node is online, so the next poll tries again.
      const waking = runChange({ title: `Wake ${name}` }, () => wakeIfPossible(this.#fleet, clusterId, nodeId));
      waking.catch(() => this.#woken.delete(hostId));
    }
  }
}
