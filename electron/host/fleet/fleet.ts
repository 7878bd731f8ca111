/** All hosts (those in the settings and those of the lab), and the clusters they form. */
import type { ClusterOperation } from '../../../agent/core/health/cluster/assess.ts';
import type { Observation } from '../../../agent/core/health/observation/observation.ts';
import type { FetchRuntime } from '../agent/bootstrap.ts';
import type { EventEntry, Step } from '../../../agent/rpc/api.ts';
import type { Lab } from '../../lab/lab.ts';
import type {
  Capabilities,
  ClusterMark,
  ClusterState,
  ClusterView,
  HostAddress,
  HostView,
  SecretQuestion,
} from '../api.ts';
import type { HostReading } from '../read-host/host-reading.ts';
import { TraySetting } from '../settings.ts';
import { ClusterIds } from './cluster-ids.ts';
import { followed, marksOf, withHostMode, withMark } from '../cluster-marks.ts';
import { whyRefused } from '../../../agent/core/guard/guard.ts';
import { isOld } from './cluster-view.ts';
import { emptyClusters, wasRemoved, type Clusters } from './clusters.ts';
import { DemoRuns, isOfDemo, type DemoOptions } from './demo-runs.ts';
import { FleetLab, type LabLogin } from './fleet-lab.ts';
import { FleetSettings, type ListedHosts, type Visit } from './fleet-settings.ts';
import { withoutDefaultName } from './host-names.ts';
import { informHosts } from './inform-hosts.ts';
import { isSameHost, loginOfJump, wakeHostsBehind, wakeHostsOf } from './jump-hosts.ts';
import { type Keychain, RememberedSecrets } from '../ssh/remembered-secrets.ts';
import { sameQuestion } from '../ssh/credentials.ts';
import type { CommandListener, SentCommand } from '../ssh/observed-connection.ts';
import { SharedSessions } from '../ssh/sessions.ts';
import type { RemoteHostOptions } from './host-options.ts';
import { observedHostOf } from './host-report.ts';
import { connectionOf, findRoles, withAdopted, reportOf, findAdoptedNode } from './host-state.ts';
import { paceOf } from './pace.ts';
import { RemoteHost } from './remote-host.ts';

interface FleetOptions extends DemoOptions {
  readonly settingsDirectory: string;
  readonly knownHostsFile: string;
  readonly bundleDirectory: string;
  readonly fetchRuntime?: FetchRuntime | undefined;
  readonly lab: Lab | null;
  readonly keychain?: Keychain;
  readonly visit?: Visit;
  /** A capture has a fleet of its own, so its hosts never mix with real ones. Its id precedes those of its clusters. */
  readonly capture?: { readonly id: string; readonly hosts: readonly RemoteHost[] };
}

interface FleetEvents {
  changed(): void;
  /** Only measurements have changed. */
  measured(): void;
  /** Nobody sees the window and no operation runs, so hosts are asked less often. */
  isUnwatched(): boolean;
  /** `host` is null for events of the app itself. */
  event(host: RemoteHost | null, entry: EventEntry): void;
  step(host: RemoteHost, operation: string, step: Step): void;
  treeChanged(clusterId: string, path: string): void;
  /** Returns the capabilities of this cluster's driver. */
  capabilities(cluster: ClusterState, isMonitored: boolean): Capabilities;
  /** The title of the operation that changes this host now; null without one. */
  changing(hostId: string): string | null;
  /** The operation that changes this cluster. */
  operationOn?(clusterId: string): ClusterOperation | null;
  /** A rolling run has put this host into standby, and does not expect it to be away now. */
  mustStay?(hostId: string): boolean;
  /** A CommandListener for all hosts. */
  sent?(host: RemoteHost, command: SentCommand): ReturnType<CommandListener>;
  /** A host without an agent was inspected. */
  inspected(host: RemoteHost, facts: HostReading): void;
}

export class Fleet {
  readonly #options: FleetOptions;
  readonly #events: FleetEvents;
  readonly #hosts = new Map<string, RemoteHost>();
  readonly #clusters: Clusters;
  readonly #shared = new SharedSessions((account) => wakeHostsOf(this.#hosts.values(), account));
  readonly remembered: RememberedSecrets;
  readonly tray: TraySetting;
  readonly demos: DemoRuns;
  readonly lab: FleetLab;
  #ageTimer: NodeJS.Timeout;
  /** The hosts whose data was old at the last check. */
  #old = '';
  readonly #settings: FleetSettings;
  #views: ClusterView[] = [];
  #stale = true;

  constructor(options: FleetOptions, events: FleetEvents) {
    this.#options = options;
    this.#events = events;
    const storage = {
      directory: options.settingsDirectory,
      isWritable: (options.visit?.purpose ?? 'change') === 'change',
      // A snapshot is being made when an id is saved.
      warn: (message: string) => void setImmediate(() => this.#note('warning', message)),
    };
    const ids = new ClusterIds(options.capture === undefined ? storage : undefined);
    this.#clusters = emptyClusters((clusterId) => events.operationOn?.(clusterId) ?? null, ids);
    this.demos = new DemoRuns(options.lab === null ? options : {});
    this.lab = new FleetLab(options.lab, this.demos, {
      hosts: this.#hosts,
      open: (id, entry, login) => this.#open(id, entry, login),
      isUnwatched: () => events.isUnwatched(),
      warn: (message) => this.#note('warning', message),
      changed: () => this.#changed(),
    });
    // Puts a damaged file of secrets aside, before they are read.
    this.#settings = new FleetSettings(options.settingsDirectory, options.visit);
    this.remembered = new RememberedSecrets(options.settingsDirectory, options.keychain ?? null, (warning) =>
      warning === null ? this.#changed() : this.#note('warning', warning),
    );
    this.tray = new TraySetting(options.settingsDirectory);

    for (const { id, host } of this.#settings.hosts) this.#open(id, host, null);
    for (const host of options.capture?.hosts ?? []) this.#hosts.set(host.id, host);
    this.#ageTimer = setTimeout(() => this.#checkAge());
    void this.lab.refresh();
  }

  hosts(): HostView[] {
    const clusters = this.clusters();
    const isRemoved = (hostId: string): boolean =>
      clusters.some((view) => view.id === this.#clusters.clusterOf(hostId) && wasRemoved(hostId, view));
    return [...this.#hosts.values()].map((host) => ({
      id: host.id,
      host: host.entry,
      ...(host.entered.name !== '' && { typedName: host.entered.name }),
      connection: connectionOf(host),
      ...(host.newLogin !== null && { newLogin: host.newLogin }),
      agent: host.agent,
      report: reportOf(host),
      clusterId: this.#clusters.clusterOf(host.id),
      leftCluster: isRemoved(host.id),
      ...findRoles(host, clusters),
      adopted: findAdoptedNode(host, clusters),
      foreign: host.foreign,
      filesOverSsh: host.filesOverSsh,
      lab: host.lab,
      ...(host.simulated && { simulated: true }),
      remembers: this.remembered.has(host.id),
    }));
  }

  clusters(): ClusterView[] {
    if (this.#stale) {
      this.#stale = false;
      const hostsNow = [...this.#hosts.values()];
      const demo = this.#options.capture?.id ?? this.demos.present?.name;
      const reports = hostsNow.flatMap(({ hostReport, lab }) =>
        hostReport === null ? [] : { ...hostReport, lab: lab || this.#options.capture !== undefined, demo },
      );
      const hosts = hostsNow.map((host) => ({
        id: host.id,
        // Behind its jump host, another cluster may have the same address. The host's report says which node it is.
        address: host.entered.jump !== undefined && host.engine !== null ? '' : host.entry.address,
        connection: connectionOf(host),
        agentFailed: host.agent.kind === 'failed' || host.agent.kind === 'absent',
        maintenanceMs: this.#settings.maintenance[host.id] ?? null,
        changing: this.#events.changing(host.id),
        mustStay: this.#events.mustStay?.(host.id) === true,
      }));
      this.#views = this.#clusters
        .update(reports, hosts, Date.now())
        .map((view) => withAdopted(view, this.#ofCluster(view.id)))
        .map((view): ClusterState => (isOfDemo(view.id) ? { ...view, simulated: true } : view))
        .map((view) => {
          const isMonitored = this.#ofCluster(view.id).some((host) => host.isMonitored);
          return { ...view, capabilities: this.#events.capabilities(view, isMonitored) };
        });
      this.demos.noteClusters(this.#views);
      const members = this.#views.flatMap((view) => view.members);
      informHosts(hostsNow, members);
    }
    return this.#views;
  }

  /** The last observation of each host that has one. */
  observations(): { hostId: string; address: string; isLive: boolean; observation: Observation }[] {
    return [...this.#hosts.values()].flatMap(({ entry: { address }, hostReport }) => {
      if (hostReport === null) return [];
      const { id: hostId, isLive, observation } = observedHostOf(hostReport);
      return { hostId, address, isLive, observation };
    });
  }

  /** An operation has begun or ended, which changes what is expected of a cluster. */
  reassess(): void {
    this.#stale = true;
  }

  /** Asks all hosts at once. */
  refresh(): void {
    for (const host of this.#hosts.values()) host.refresh();
  }

  /** How this app treats the clusters, and the hosts that are in none, by their ids. */
  marks(): Record<string, ClusterMark> {
    const hosts = this.hosts();
    const marks = this.#options.visit ? this.#settings.marks : followed(this.#settings.marks, hosts);
    const warning = marks === this.#settings.marks ? null : this.#settings.follow(this.#listed(), marks);
    // Report the warning later: a snapshot is being made right now.
    if (warning !== null) setImmediate(() => this.#note('warning', warning));
    return marksOf(marks, hosts);
  }

  /** `id` is a cluster, or a host that is in none. */
  mark(id: string, mark: ClusterMark): void {
    const hosts = this.hosts();
    const isStandalone = hosts.some((host) => host.id === id && host.clusterId === null);
    const marks = isStandalone
      ? withHostMode(this.#settings.marks, id, mark.readOnly)
      : withMark(this.#settings.marks, hosts, this.cluster(id).id, mark);
    if (isOfDemo(id)) this.#settings.marks = marks;
    else this.#settings.save(this.#listed(), { marks });
    this.#changed();
  }

  /** Keeps a standby in this app's settings, for a cluster that cannot store it. */
  setStandby(hostId: string, begins: boolean): void {
    if (!begins && this.#settings.maintenance[hostId] === undefined) return;
    const { [hostId]: since = Date.now(), ...others } = this.#settings.maintenance;
    const maintenance = begins ? { ...others, [hostId]: since } : others;
    if (isOfDemo(hostId)) this.#settings.maintenance = maintenance;
    else this.#settings.save(this.#listed(), { maintenance });
    this.#changed();
  }

  get onlyReads(): boolean {
    return (this.#options.visit?.purpose ?? 'change') !== 'change';
  }

  /** Asks the guard for work that no call has started. `id` is a cluster or a host. `endsWork`: as a rollback does. */
  refusal(id: string, endsWork = false): string | null {
    const hosts = this.hosts();
    const marks = marksOf(this.#settings.marks, hosts);
    const state = { hosts, marks, clusters: this.clusters(), operations: [], onlyReads: this.onlyReads };
    return whyRefused(state, { action: endsWork ? 'end-change' : 'background-write', id })?.message ?? null;
  }

  readonly links = (): RemoteHost[] => [...this.#hosts.values()];

  /** Throws when there is no such host. */
  host(id: string): RemoteHost {
    const host = this.#hosts.get(id);
    if (host === undefined) throw new Error('This host is no longer in the list.');
    return host;
  }

  /** Throws when there is no such cluster. */
  cluster(id: string): ClusterView {
    this.clusters();
    const view = this.#views.find((one) => one.id === id);
    if (view === undefined) throw new Error('This cluster no longer exists.');
    return view;
  }

  readonly observed = (clusterId: string) => this.#clusters.observed(this.cluster(clusterId).id);

  /** The reachable hosts of a cluster, the one that the view comes from first. */
  reachableMembers(clusterId: string): RemoteHost[] {
    const { reportedBy } = this.cluster(clusterId);
    const hosts = [...this.#hosts.values()].filter(
      (host) => host.reachable && this.#clusters.clusterOf(host.id) === clusterId,
    );
    return hosts.sort((a, b) => Number(b.id === reportedBy) - Number(a.id === reportedBy));
  }

  /** The hosts of a cluster without our agent whose Corosync answers, the one that the view comes from first. */
  adoptedMembers(clusterId: string): RemoteHost[] {
    const { reportedBy } = this.cluster(clusterId);
    const hosts = this.#ofCluster(clusterId).filter((host) => host.adoptedLive);
    return hosts.sort((a, b) => Number(b.id === reportedBy) - Number(a.id === reportedBy));
  }

  /** The hosts of a cluster that have a shell of their own, in the order of their node IDs. Empty for an unknown cluster. */
  shellMembers(clusterId: string): RemoteHost[] {
    const members = this.clusters().find(({ id }) => id === clusterId)?.members ?? [];
    return members
      .flatMap(({ hostId }) => this.#hosts.get(hostId ?? '') ?? [])
      .filter(({ watcher }) => watcher !== null);
  }

  #ofCluster(clusterId: string): RemoteHost[] {
    return [...this.#hosts.values()].filter((host) => this.#clusters.clusterOf(host.id) === clusterId);
  }

  get options(): Pick<FleetOptions, 'knownHostsFile' | 'visit'> {
    return this.#options;
  }

  add(entry: HostAddress, readOnly = false): string {
    const id = this.#settings.chooseId(entry, this.#listed());
    const host = this.#checked(id, entry);
    const marks = [...this.#settings.marks, ...(readOnly ? [{ hosts: [id], colour: null, readOnly }] : [])];
    this.#settings.save([...this.#listed(), { id, host }], { marks });
    this.#open(id, host, null);
    this.#changed();
    return id;
  }

  /** Another name changes nothing else; another way to reach the host starts a new connection. */
  change(id: string, entry: HostAddress): void {
    const host = this.host(id);
    if (host.lab) throw new Error(`${host.entry.name} belongs to the lab, which manages its address.`);
    const next = this.#checked(id, entry);
    this.#settings.save(this.#listed().map((one) => (one.id === id ? { id, host: next } : one)));
    const isSameWay = JSON.stringify({ ...host.entered, name: '' }) === JSON.stringify({ ...next, name: '' });
    if (isSameWay) host.entered = next;
    else {
      host.stop();
      // The map keeps the place of an id.
      this.#open(id, next, null);
    }
    this.#changed();
  }

  /** The entry as it is kept. Throws when another host has the same account there. */
  #checked(id: string, entry: HostAddress): HostAddress {
    const same = [...this.#hosts.values()].find(
      (host) => host.id !== id && !host.simulated && isSameHost(host.entered, entry),
    );
    if (same !== undefined) throw new Error(`${entry.address} is already in the list as ${same.entry.name}.`);
    return withoutDefaultName(entry);
  }

  /** Answers a host, and with the passphrase of a key all hosts that wait for the same one. */
  async giveSecret(id: string, question: SecretQuestion, value: string, remember: boolean): Promise<void> {
    if (question.kind === 'code') {
      if (remember) throw new Error('A one-time code cannot be saved.');
      return this.host(id).giveSecret(question, value);
    }
    const sealed = remember ? await this.remembered.seal(value) : null;
    const others = [...this.#hosts.values()].filter(
      ({ connection }) =>
        question.kind === 'passphrase' &&
        connection.kind === 'needs-credentials' &&
        sameQuestion(connection.question, question),
    );
    for (const host of new Set([this.host(id), ...others])) {
      host.giveSecret(question, value);
      if (sealed !== null) this.remembered.keep(host.id, question, sealed);
    }
  }

  remove(id: string): void {
    const host = this.host(id);
    if (host.lab) throw new Error(`${host.entry.name} belongs to the lab. "npm run lab -- down" removes the lab.`);
    this.#settings.save(this.#listed().filter((one) => one.id !== id));
    host.stop();
    this.#hosts.delete(id);
    this.#changed();
    this.remembered.forget(id);
  }

  close(): void {
    this.lab.close();
    clearTimeout(this.#ageTimer);
    for (const host of this.#hosts.values()) host.stop();
    this.#hosts.clear();
    this.#shared.close();
    this.demos.end();
  }

  /** Data becomes old without any message. */
  #checkAge(): void {
    this.#ageTimer = setTimeout(() => this.#checkAge(), paceOf(this.#events).ageMs);
    const now = Date.now();
    const old = [...this.#hosts.values()].flatMap(({ id, silent, adopted, answers, heardMs, isMonitored }) =>
      silent || ((adopted !== null || isMonitored) && isOld(heardMs, now)) ? [`${id} ${answers}`] : [],
    );
    const isSame = old.join() === this.#old;
    this.#old = old.join();
    if (!isSame || this.#clusters.settling) this.#changed();
  }

  #open(id: string, entry: HostAddress, ofLab: LabLogin | null): void {
    const noteNews = (): void => (ofLab === null ? undefined : this.demos.noteNews());
    // The constructor already triggers callbacks, but none reads `host` before it is assigned.
    const options: RemoteHostOptions = {
      id,
      entry,
      ...(ofLab !== null && { nodeName: ofLab.nodeName }),
      labKnownHosts: ofLab?.knownHosts ?? null,
      appKnownHosts: this.#options.knownHostsFile,
      clusterKeysFile: this.#options.visit?.clusterKeysFile,
      bundleDirectory: this.#options.bundleDirectory,
      fetchRuntime: this.#options.fetchRuntime,
      remembered: this.remembered,
      listed: (jump) => loginOfJump(this.#hosts.values(), jump),
      shared: this.#shared,
      isUnwatched: () => this.#events.isUnwatched(),
      events: {
        connected: () => wakeHostsBehind(this.#hosts.values(), host),
        changed: () => {
          noteNews();
          this.#changed();
        },
        measured: () => {
          this.#stale = true;
          this.#events.measured();
        },
        event: (event) => {
          noteNews();
          this.#events.event(host, event);
        },
        logged: (severity, message) => {
          this.#events.event(host, { timeMs: Date.now(), severity, source: 'cluster', message });
        },
        step: (operation, step) => this.#events.step(host, operation, step),
        treeChanged: (path) => {
          // The virtual files of /etc/pve begin with a dot, and some of them change with every measurement.
          if (!path.startsWith('.')) noteNews();
          this.#treeChanged(host, path);
        },
        sent: (command) => this.#events.sent?.(host, command) ?? null,
        inspected: (facts) => this.#events.inspected(host, facts),
      },
    };
    const host: RemoteHost = (ofLab && this.demos.openHost(options, ofLab.nodeName)) ?? new RemoteHost(options);
    this.#hosts.set(id, host);
  }

  /** Every member reports every change. Only the one that the view comes from is forwarded. */
  #treeChanged(host: RemoteHost, path: string): void {
    const cluster = this.clusters().find(({ reportedBy }) => reportedBy === host.id);
    if (cluster !== undefined) this.#events.treeChanged(cluster.id, path);
  }

  /** The hosts that the settings keep. Hosts of the lab are not saved. */
  #listed(): ListedHosts {
    return [...this.#hosts.values()].filter((host) => !host.lab).map(({ id, entered: host }) => ({ id, host }));
  }

  #note(severity: EventEntry['severity'], message: string): void {
    this.#events.event(null, { timeMs: Date.now(), severity, source: 'cluster', message });
  }

  #changed(): void {
    this.#stale = true;
    this.#events.changed();
  }
}
