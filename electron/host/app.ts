/**
 * The desktop's back end: holds all state, pushes it to the connected pages, and runs their calls. Runs in Electron and
 * without a window. The calls are in calls/.
 */
import type { Worker } from 'node:worker_threads';
import type { FetchRuntime } from './agent/bootstrap.ts';
import { messageOf } from '../../agent/core/result.ts';
import { whyRefused } from '../../agent/core/guard/guard.ts';
import { worstFirst } from '../../agent/core/health/finding.ts';
import type { EventEntry } from '../../agent/rpc/api.ts';
import { within } from '../../agent/os/wait.ts';
import type { Lab } from '../lab/lab.ts';
import type { BackendApi, ClusterView, Snapshot } from './api.ts';
import { author } from './author.ts';
import type { CallContext } from './calls/call.ts';
import { checkedApi, permittedApi, unguardedApi } from './calls/guarded-api.ts';
import { OpenCaptures } from './captures/open-captures.ts';
import { runChange, runReading } from './command-scope.ts';
import { Consoles } from './consoles.ts';
import { Drills } from './drill/drills.ts';
import { findMissedChanges, noteVersions } from './drivers/adopted/missed-changes.ts';
import { noteEnded, releaseEnded } from './drivers/adopted/note-ended.ts';
import { ReturningNodes } from './drivers/adopted/returning-nodes.ts';
import { capabilitiesOf, requireFeature, restrictToMonitoring } from './drivers/capabilities.ts';
import { shareMonitoringKeys } from './monitoring-key/monitoring-keys.ts';
import { driverOf } from './drivers/pick-driver.ts';
import { diagnoseCluster } from './drivers/repair/run-repair.ts';
import { Shutdowns } from './drivers/shutdown/shutdowns.ts';
import { emptyEventLog } from './event-log.ts';
import { Acknowledgements } from './fleet/acknowledgements.ts';
import { ApplyChecks } from './fleet/apply-checks.ts';
import { checkCluster } from './fleet/check-cluster.ts';
import { Checkups } from './fleet/checkups.ts';
import { withCheckup } from './fleet/cluster-view.ts';
import { isOfDemo } from './fleet/demo-runs.ts';
import { Diagnoses } from './fleet/diagnoses.ts';
import { Fleet } from './fleet/fleet.ts';
import type { Visit } from './fleet/fleet-settings.ts';
import { MovingHosts } from './fleet/moving-hosts.ts';
import { OffMarks } from './fleet/off-marks.ts';
import type { RemoteHost } from './fleet/remote-host.ts';
import { Screens } from './guests/screens.ts';
import { Uploads } from './guests/uploads.ts';
import { LinkHistories } from './network/link-history.ts';
import { NetworkTests } from './network/network-tests.ts';
import { openOperations } from './open-operations.ts';
import type { Operations } from './operations.ts';
import type { RendererChannel } from './renderer-channel.ts';
import { Renderers } from './renderers.ts';
import { RollingRuns } from './rolling/rolling-runs.ts';
import type { Keychain } from './ssh/remembered-secrets.ts';
import { AdoptedHistory } from './task-log/adopted-history.ts';
import { DamageNotices } from './damage-notices.ts';
import { CommandLog } from './task-log/command-log.ts';
import { OwnTasks } from './task-log/own-tasks.ts';
import { toStoredFinding } from '../../agent/core/health/older-findings.ts';
import packageFile from '../../package.json' with { type: 'json' };

interface HostAppOptions {
  /** The directory of hosts.json; created when missing. */
  readonly settingsDirectory: string;
  /** The app's own known_hosts, for keys that the user verified. */
  readonly knownHostsFile: string;
  /** Sentences about settings that could not be migrated. */
  readonly warnings?: readonly string[];
  readonly lab: Lab | null;
  /** dist/demo, written by build/demo.ts. With it, an app without a lab offers the demo. */
  readonly demoDirectory?: string;
  /** A running thread for the first start of the demo. */
  readonly demoThread?: Worker | undefined;
  /** dist/agent, written by `npm run build:agent`. */
  readonly bundleDirectory: string;
  readonly fetchRuntime?: FetchRuntime | undefined;
  readonly shell: Snapshot['shell'];
  /** Without it the app remembers no secrets. */
  readonly keychain?: Keychain;
  readonly visit?: Visit;
}

/** A check-up waits this long for the state of HA. */
const HA_MS = 30_000;
const RELOAD_MS = 10_000;

export class HostApp {
  /** The calls of the page. `connectRenderer` validates their arguments. */
  readonly api: BackendApi;
  readonly #shell: Snapshot['shell'];
  readonly #events = emptyEventLog();
  readonly #renderers: Renderers;
  readonly #operations: Operations;
  readonly #fleet: Fleet;
  readonly #movingHosts: MovingHosts;
  readonly #captures: OpenCaptures;
  readonly #checkups: Checkups;
  readonly #diagnoses: Diagnoses;
  readonly #applyChecks: ApplyChecks;
  readonly #drills: Drills;
  readonly #networkTests: NetworkTests;
  readonly #linkHistories: LinkHistories;
  readonly #adopted: AdoptedHistory;
  readonly #opened = { consoles: new Consoles(), screens: new Screens(), uploads: new Uploads() };
  readonly #ownTasks: OwnTasks;
  readonly #rolling: RollingRuns;
  readonly #shutdowns: Shutdowns;
  readonly #damage: DamageNotices | undefined;
  readonly #returning: ReturningNodes | undefined;
  readonly #reloading: NodeJS.Timeout | undefined;

  constructor(options: HostAppOptions) {
    this.#shell = options.shell;
    const isVisit = options.visit !== undefined;
    this.#renderers = new Renderers(
      () => this.snapshot(),
      () => this.#fleet.refresh(),
    );
    const changed = (): void => this.changed();
    const warn = (message: string): void =>
      this.#event(null, { timeMs: Date.now(), severity: 'warning', source: 'cluster', message });
    const reassess = (): void => {
      this.#fleet.reassess();
      changed();
    };
    this.#operations = openOperations(options, () => context, {
      changed: reassess,
      warn,
      begun: (view) => {
        const noteEnd = this.#ownTasks.begin(view);
        return (end) => {
          noteEnd(end);
          shareMonitoringKeys(this.#fleet, end).catch((error: unknown) => warn(messageOf(error)));
        };
      },
    });
    // A command prints the notices itself.
    this.#damage = isVisit ? undefined : new DamageNotices(options.settingsDirectory, options.warnings ?? [], changed);
    const commandLog = new CommandLog(options.settingsDirectory, warn);
    const offMarks = new OffMarks(options.settingsDirectory, warn);
    const acknowledgements = new Acknowledgements(options.settingsDirectory);
    this.#captures = new OpenCaptures(options.settingsDirectory, changed);
    const watched = {
      changed,
      clusters: () => this.#clusters(),
      operations: () => this.#operations.views(),
      // The desktop shell gives its alarms without a window too.
      isShown: () => this.#renderers.count > 0 || this.#shell !== 'browser' || isVisit,
    };
    this.#diagnoses = new Diagnoses({
      ...watched,
      news: (cluster) => this.#checkups.stateOf(cluster).last?.news ?? [],
      diagnose: (id) => runReading(() => diagnoseCluster(context, id)),
    });
    this.#checkups = new Checkups({
      ...watched,
      isShown: () => (options.visit === undefined ? watched.isShown() : options.visit.purpose === 'watch'),
      examine: (id, how) => runReading(() => checkCluster(this.#fleet, id, how)),
      haState: async (id) =>
        this.#fleet.cluster(id).engine === 'corosync' && this.#fleet.cluster(id).adopted === null
          ? within(this.api.haState(id), HA_MS, `no response within ${HA_MS / 1000} s`)
          : null,
      keep: async (id, findings) => {
        if (this.#fleet.refusal(id) !== null) return;
        const host = this.#fleet.reachableMembers(id)[0];
        await host?.client?.keepCheckup(findings.map(toStoredFinding)).catch(() => false);
      },
    });
    this.#applyChecks = new ApplyChecks({
      changed,
      clusters: () => this.#fleet.clusters(),
      applyHealth: (id) => runReading(() => driverOf(this.#fleet.cluster(id)).applyHealth(context, id)),
    });
    this.#fleet = new Fleet(options, {
      changed,
      measured: () => this.#renderers.measured(),
      isUnwatched: () =>
        this.#renderers.areHidden && this.#operations.views().every(({ state }) => state !== 'running'),
      event: (host, entry) => this.#event(host, entry),
      step: (host, operation, step) =>
        this.#operations.stepOfAgent(operation, { where: host.entry.name, hostId: host.id }, step),
      capabilities: (cluster, isMonitored) => {
        const all = capabilitiesOf(driverOf(cluster));
        return isMonitored ? restrictToMonitoring(all, cluster.adopted === null) : all;
      },
      changing: (hostId) => this.#operations.changing(hostId) ?? this.#rolling.changing(hostId),
      operationOn: (clusterId) => ({
        ...this.#operations.changingCluster(clusterId),
        offMarks: offMarks.list(),
        acknowledged: acknowledgements.of(clusterId),
      }),
      mustStay: (hostId) => this.#rolling.mustStay(hostId),
      treeChanged: (clusterId, path) => {
        this.#renderers.treeChanged(clusterId, path);
        this.#rolling.treeChanged(clusterId, path);
        if (this.#checkups.treeChanged(clusterId, path)) changed();
      },
      sent: (host, command) => commandLog.begin(host, command),
      inspected: (host, facts) => {
        const history = this.#historyOf(host.id);
        noteVersions(history, facts);
        const message = noteEnded(history, host.entry.name, facts, Date.now());
        if (message !== null)
          this.#event(host, { timeMs: Date.now(), severity: 'warning', source: 'cluster', message });
        const { ssh } = host;
        if (ssh !== null && facts.observation.trial.state === 'known' && this.#fleet.refusal(host.id) === null)
          void runChange({ title: 'Remove the files of a rollback' }, () => releaseEnded(history, ssh, facts));
      },
    });
    this.#movingHosts = new MovingHosts(options.settingsDirectory, this.#fleet, !isVisit);
    this.#networkTests = new NetworkTests(this.#fleet, this.#operations, changed);
    this.#drills = new Drills(() => context);
    this.#operations.setFollower('drill', this.#drills);
    this.#linkHistories = new LinkHistories(this.#fleet);
    this.#adopted = new AdoptedHistory(options.settingsDirectory, warn);
    this.#ownTasks = new OwnTasks({
      settingsDirectory: options.settingsDirectory,
      // The demo leaves nothing on the disk.
      keepsTaskLog: (clusterId) => isOfDemo(clusterId) || this.#fleet.cluster(clusterId).capabilities.keepTaskLog,
      demoLog: (clusterId) => this.#fleet.demos.findProxmox(clusterId),
      applies: (cluster) => (cluster === null ? this.#adopted.all() : this.#adopted.of(cluster)),
      author,
      warn,
    });
    this.#shutdowns = new Shutdowns(this.#operations, this.#fleet, { changed: reassess, warn }, !isVisit);
    this.#operations.setFollower('shutdown', this.#shutdowns);
    this.#rolling = new RollingRuns({
      operations: this.#operations,
      fleet: this.#fleet,
      edgeOf: (id) => {
        const cluster = this.#fleet.cluster(id);
        const rolling = requireFeature(driverOf(cluster), 'rolling', () => cluster.name);
        if (rolling.ledBy === 'nodes')
          throw new Error(`The nodes of ${cluster.name} coordinate rolling updates themselves.`);
        return rolling.edge(context, id);
      },
      noteTask: (task) => this.#ownTasks.note(task),
      changed,
    });
    const context: CallContext = {
      ...this.#opened,
      fleet: this.#fleet,
      movingHosts: this.#movingHosts,
      captures: this.#captures,
      commandLog,
      dismissDamage: (notices) => this.#damage?.dismiss(notices),
      drills: this.#drills,
      checkups: this.#checkups,
      diagnoses: this.#diagnoses,
      applyChecks: this.#applyChecks,
      operations: this.#operations,
      history: this.#adopted,
      bundleDirectory: options.bundleDirectory,
      fetchRuntime: options.fetchRuntime,
      networkTests: this.#networkTests,
      linkHistories: this.#linkHistories,
      offMarks,
      acknowledgements,
      ownTasks: this.#ownTasks,
      rolling: this.#rolling,
      shutdowns: this.#shutdowns,
      events: () => this.#events.all().filter(({ hostId }) => !this.#fleet.demos.hasEnded(hostId)),
      snapshot: () => this.snapshot(),
      changed,
    };
    this.#returning = isVisit ? undefined : new ReturningNodes(context);
    // `watch` runs for weeks beside the app and the drills, which acknowledge fencings and mark nodes as off.
    if (options.visit?.purpose === 'watch')
      this.#reloading = setInterval(() => {
        acknowledgements.reload();
        offMarks.reload();
        this.#fleet.reassess();
        changed();
      }, RELOAD_MS).unref();
    this.api = unguardedApi(context);
  }

  /** Serves one page until the returned function is called. */
  connectRenderer(channel: RendererChannel): () => void {
    this.#damage?.refresh();
    this.#checkups.changed();
    this.#diagnoses.changed();
    return this.#renderers.connect(channel, this.#permittedApi());
  }

  /** The calls with the guards that a page gets, for a client in this process. */
  guardedApi(): BackendApi {
    return checkedApi(this.#permittedApi());
  }

  #permittedApi(): BackendApi {
    return permittedApi(this.api, (attempt) =>
      whyRefused({ ...this.snapshot(), onlyReads: this.#fleet.onlyReads }, attempt),
    );
  }

  snapshot(): Snapshot {
    const operations = this.#operations.views();
    const clusters = this.#clusters();
    const shutdowns = this.#shutdowns.views();
    const damagedSettings = this.#damage?.messages ?? [];
    this.#fleet.demos.noteOperations(operations);
    this.#fleet.demos.noteRolling(clusters);
    return {
      version: packageFile.version,
      shell: this.#shell,
      hosts: this.#fleet.hosts(),
      clusters: clusters.map((cluster) =>
        withCheckup(
          this.#applyChecks.addTo(this.#drills.addTo(cluster)),
          this.#checkups.stateOf(cluster),
          this.#diagnoses.stateOf(cluster),
        ),
      ),
      ...(shutdowns.length > 0 && { shutdowns }),
      captures: this.#captures.views(),
      operations: operations.filter(
        ({ clusterId, hostIds }) => !this.#fleet.demos.hasEnded(clusterId ?? hostIds[0] ?? ''),
      ),
      networkTests: this.#networkTests.views(),
      lab: this.#fleet.lab.view(),
      offersDemo: this.#fleet.demos.isOffered,
      canRemember: this.#fleet.remembered.isAvailable,
      ...(this.#shell === 'electron' && { staysInTray: this.#fleet.tray.stays }),
      marks: this.#fleet.marks(),
      ...(damagedSettings.length > 0 && { damagedSettings }),
    };
  }

  /** What is known about each host, as plain JSON without secrets. */
  observations(): ReturnType<Fleet['observations']> {
    return this.#fleet.observations();
  }

  /** Pushes the present state to every page soon. */
  changed(): void {
    this.#renderers.changed();
    this.#checkups.changed();
    this.#diagnoses.changed();
    this.#applyChecks.changed();
    this.#returning?.changed();
  }

  /** Closes every connection. */
  close(): void {
    clearInterval(this.#reloading);
    this.#renderers.close();
    this.#damage?.close();
    this.#captures.closeAll();
    this.#checkups.close();
    this.#diagnoses.close();
    this.#applyChecks.close();
    this.#opened.consoles.closeAll();
    this.#opened.screens.closeAll();
    this.#opened.uploads.closeAll();
    this.#linkHistories.close();
    this.#operations.close();
    this.#returning?.close();
    this.#movingHosts.close();
    this.#fleet.close();
  }

  #clusters(): ClusterView[] {
    return this.#fleet.clusters().map((cluster) => this.#rolling.addTo(this.#withMissedChanges(cluster)));
  }

  #historyOf(id: string): AdoptedHistory {
    return this.#fleet.demos.historyOf(id) ?? this.#adopted;
  }

  #withMissedChanges(cluster: ClusterView): ClusterView {
    if (cluster.adopted === null || cluster.members.every(({ state }) => state === 'member')) return cluster;
    const answering = this.#fleet.adoptedMembers(cluster.id).flatMap(({ adopted }) => adopted ?? []);
    const missed = findMissedChanges(this.#historyOf(cluster.id), cluster, answering);
    return missed.length === 0 ? cluster : { ...cluster, findings: worstFirst([...cluster.findings, ...missed]) };
  }

  #event(host: RemoteHost | null, entry: EventEntry): void {
    const event = this.#events.add(host?.id ?? 'app', host?.entry.name ?? 'Ringmaster', entry);
    if (event !== null) this.#renderers.event(event);
  }
}
