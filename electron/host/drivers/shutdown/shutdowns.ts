/** Follows the jobs of cluster shutdowns, passes the administrator's answers on, and keeps the app calm meanwhile. */
import { messageOf } from '../../../../agent/core/result.ts';
import { quote, quoteAll } from '../../../../agent/core/shell-word.ts';
import { sanitized } from '../../agent/received.ts';
import type { ClusterView, HostAddress, ShutdownAnswer, ShutdownView } from '../../api.ts';
import { runChange, runReading } from '../../command-scope.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { connectTo, retryRefusedLogins } from '../adopted/membership/node-job.ts';
import { wakeIfPossible } from '../off-nodes/wake.ts';
import { describeProgress, findEnd, formatReportScript, listAwaited, readReport } from './progress.ts';
import type { JobReport, JobReports } from './progress.ts';
import { ShutdownRecords, type ShutdownRecord } from './records.ts';
import { sendWakePackets } from './wake-packets.ts';

const POLL_MS = 2000;
const ASK_MS = 15_000;
/** An app that has just started connects to some nodes later than to others. */
const SILENT_MS = 30_000;

/** The app is calm in these phases. */
const LABELS: Partial<Record<ShutdownView['phase'], string>> = {
  stopping: 'Shutting down',
  undoing: 'Starting',
  off: 'Shut down',
  starting: 'Starting',
};

interface Listeners {
  changed(): void;
  warn(message: string): void;
}

type Node = ShutdownRecord['nodes'][number];

const routeOf = ({ address, jump, port }: HostAddress): string => [address, port, jump].join();

export class Shutdowns {
  readonly #fleet: Fleet;
  readonly #listeners: Listeners;
  readonly #calms: boolean;
  readonly #records: ShutdownRecords;
  /** By the ID of the shutdown. */
  readonly #reports = new Map<string, JobReports>();
  /** When the jobs on all responding nodes were first seen to have ended. */
  readonly #endedMs = new Map<string, number>();
  readonly #logins = new WeakMap<RemoteHost, () => void>();
  /** The hosts that another node was asked to wake. */
  readonly #woken = new Set<string>();
  readonly #timer = setInterval(() => void (this.#polling ?? this.read()), POLL_MS).unref();
  #polling: Promise<unknown> | null = null;
  #shown = '[]';
  #isClosed = false;

  /** `calms` is false for a command, because monitoring must not read a cluster that is off as sound. */
  constructor(settingsDirectory: string, fleet: Fleet, listeners: Listeners, calms: boolean) {
    this.#calms = calms;
    this.#fleet = fleet;
    this.#listeners = listeners;
    this.#records = new ShutdownRecords(settingsDirectory, (message) => listeners.warn(message));
  }

  views(): ShutdownView[] {
    return this.#list().map((record) => this.#describe(record));
  }

  /** Replaces the alarms that a shutdown explains. A coming reset and a split brain stay alarms. */
  addTo(cluster: ClusterView): ClusterView {
    const record = this.#findOpen(cluster.id);
    if (record === undefined || record.isGivenUp || !this.#calms) return cluster;
    const { phase, title } = this.#describe(record);
    const { diagnosis: _diagnosis, facts, health, ...rest } = cluster;
    const label = LABELS[phase];
    if (label === undefined || health.reset !== null || health.level === 'split-brain') return cluster;
    const calm = { level: 'notice', label, isSound: true, alarm: [title], headline: title } as const;
    const off = { state: 'off', isOut: true, ...(phase === 'starting' && { why: 'Waiting for it to boot.' }) } as const;
    return {
      ...rest,
      isShutDown: true,
      findings: [],
      members: rest.members.map(({ findings: _findings, ...member }) => ({
        ...member,
        trouble: null,
        ...(member.status.isOut &&
          cluster.reportedBy !== null &&
          record.nodes.some(({ nodeId }) => nodeId === member.nodeId) && {
            status: member.status.responds ? ({ state: 'changing', isOut: true } as const) : off,
          }),
      })),
      facts: { ...facts, underWay: [...facts.underWay, title] },
      health: { ...health, ...calm, checks: [], causes: [], outages: [], risks: [], haGaps: [] },
    };
  }

  whyOpen(clusterId: string): string | null {
    const record = this.#findOpen(clusterId);
    return record === undefined ? null : `${this.#describe(record).title} Wait until the cluster has started.`;
  }

  /** A repair must be possible once the administrator has stopped waiting. */
  whyHeld(clusterId: string): string | null {
    return this.#findOpen(clusterId)?.isGivenUp ? null : this.whyOpen(clusterId);
  }

  /** Takes the place of the earlier shutdowns of the same hosts. */
  add(record: ShutdownRecord): void {
    const hosts = this.#hostsOf(record);
    for (const former of this.#records.all)
      if (this.#hostsOf(former).some((host) => hosts.includes(host))) this.#records.replace(former, null);
    this.#reports.set(record.id, new Map(record.nodes.map(({ name }) => [name, readReport('preparing')])));
    this.#save(record, record);
  }

  /** Never rejects. */
  async read(): Promise<ShutdownView[]> {
    this.#polling ??= this.#pollAll().finally(() => (this.#polling = null));
    await this.#polling;
    return this.#records.all.map((record) => this.#describe(record));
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
    this.#save(record, { ...record, start: { sent: off.flatMap(({ name }, index) => (wasSent[index] ? name : [])) } });
  }

  async answer(id: string, answer: ShutdownAnswer): Promise<void> {
    const record = this.#require(id, answer !== 'dismiss');
    const { answers, title } = this.#describe(record);
    if (!answers.some(({ kind }) => kind === answer)) throw new Error(`This is no longer possible. ${title}`);
    if (answer === 'dismiss') return this.#save(record, null);
    const reports = this.#reportsOf(record);
    const guests = listAwaited(reports.values(), 'guests').map(Number);
    const files = answer === 'force' ? guests.map((vmid) => `answer.force.${vmid}`) : [`answer.${answer}`];
    const script = `cd ${quote(record.directory)} && touch ${quoteAll(files)}`;
    const responding = this.#hostsOf({ nodes: record.nodes.filter(({ name }) => reports.has(name)) });
    await Promise.all(responding.map((host) => connectTo(host).shell(script, ASK_MS)));
    if (answer === 'skip-nodes') this.#save(record, { ...record, isGivenUp: true });
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
  }

  /** Leaves out those whose hosts were removed, as those of an ended demo are. */
  #list(): ShutdownRecord[] {
    return this.#records.all.filter((record) => this.#hostsOf(record).length > 0);
  }

  #hostOf({ host, hostId }: Node): RemoteHost | undefined {
    const all = this.#fleet.links();
    return (
      all.find(({ entry, simulated }) => !simulated && routeOf(entry) === routeOf(host)) ??
      // A command may have given the same ID to another host.
      all.find(({ entry, id }) => id === hostId && entry.name === host.name)
    );
  }

  #hostsOf({ nodes }: Pick<ShutdownRecord, 'nodes'>): RemoteHost[] {
    return nodes.flatMap((node) => this.#hostOf(node) ?? []);
  }

  #reportsOf({ id }: ShutdownRecord): JobReports {
    return this.#reports.get(id) ?? new Map<string, JobReport>();
  }

  #clusterIdOf(record: ShutdownRecord): string | null {
    const ids: (string | null)[] = this.#hostsOf(record).map(({ id }) => id);
    const isOfRecord = ({ members, name }: ClusterView): boolean =>
      name === record.cluster && members.some(({ hostId }) => ids.includes(hostId));
    return this.#fleet.clusters().find(isOfRecord)?.id ?? null;
  }

  #findOpen(clusterId: string): ShutdownRecord | undefined {
    return this.#records.all.find((record) => record.end === undefined && this.#clusterIdOf(record) === clusterId);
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
    return { id, cluster, clusterId: this.#clusterIdOf(record), nodes, ...describeProgress(record, reports) };
  }

  #save(known: ShutdownRecord, next: ShutdownRecord | null): void {
    this.#records.replace(known, next);
    this.#listeners.changed();
  }

  async #pollAll(): Promise<void> {
    this.#records.reload();
    const open = this.#list().filter(({ end }) => end === undefined);
    await Promise.all(
      open.map((record) => this.#poll(record).catch((error: unknown) => this.#listeners.warn(messageOf(error)))),
    );
    const shown = this.#isClosed ? this.#shown : JSON.stringify(this.views());
    if (shown !== this.#shown) this.#listeners.changed();
    this.#shown = shown;
  }

  async #poll({ directory, id, nodes }: ShutdownRecord): Promise<void> {
    const answers = await Promise.all(nodes.map((node) => this.#ask(node, directory)));
    const reports = new Map(nodes.flatMap(({ name }, index) => (answers[index] ? [[name, answers[index]]] : [])));
    // An answer of the administrator may have changed the record meanwhile.
    const record = this.#records.all.find((known) => known.id === id);
    if (record === undefined || this.#isClosed) return;
    this.#reports.set(id, reports);
    const end = findEnd(record, reports, Date.now());
    const endedMs = this.#endedMs.get(id) ?? Date.now();
    if (end !== undefined) this.#endedMs.set(id, endedMs);
    if (end !== undefined && (reports.size === nodes.length || Date.now() - endedMs > SILENT_MS))
      this.#save(record, { ...record, end });
    else if (record.start !== undefined && reports.size > 0) this.#wakeRest(record, reports);
  }

  async #ask(node: Node, directory: string): Promise<JobReport | null> {
    const host = this.#hostOf(node);
    if (host === undefined) return null;
    const retryLogin = this.#logins.get(host) ?? retryRefusedLogins(host);
    this.#logins.set(host, retryLogin);
    retryLogin();
    const asking = runReading(() => connectTo(host).shell(formatReportScript(directory), ASK_MS));
    return asking.then(
      (printed) => sanitized(readReport(printed)),
      () => null,
    );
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
