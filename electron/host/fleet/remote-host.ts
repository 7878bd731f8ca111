/** One host: keeps its SSH connection and its agent connected, and holds its last report. */
import type { Change } from '../../../agent/core/read-host/observation/questions.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { isCorosyncHost } from '../../../agent/core/health/observation/host-state.ts';
import { statusOf, valueOf, type Observation } from '../../../agent/core/health/observation/observation.ts';
import { until } from '../../../agent/os/wait.ts';
import { messageOf, ok } from '../../../agent/core/result.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import type { AgentState, ConnectionState, ForeignSoftware, HostAddress, LoginState, SecretQuestion } from '../api.ts';
import { detectAgent, startAgent } from '../agent/bootstrap.ts';
import { agentSilentOn, type AgentClient } from '../agent/client.ts';
import { LimitExceeded, unlessLimitExceeded } from '../agent/received.ts';
import type { HostReading } from '../read-host/host-reading.ts';
import { openConnection, type ConnectFailure, type ConnectOptions, type SshConnection } from '../ssh/connection.ts';
import type { Secrets } from '../ssh/credentials.ts';
import type { NodeCapture } from '../read-host/capture-file.ts';
import { HostWatcher, inspectOnce, type WatcherCalls } from '../read-host/host-watcher.ts';
import { hasProxmoxFiles, HostSources } from './host-sources.ts';
import { paceOf, type AgentPulse } from './pace.ts';
import { shownName } from './host-names.ts';
import { asksFor, HostLogin, toConnectedState, type MountSign } from './host-login.ts';
import { observeConnection } from '../ssh/observed-connection.ts';
import { CONNECTION_CLOSED, stoppedAnswering } from '../ssh/login-failures.ts';
import { unlessSilent } from '../ssh/silence.ts';
import { openAgentSession, type AgentSession } from './agent-session.ts';
import { installBundledAgent, uninstallAgent, upgradeLabAgent } from './agent-upkeep.ts';
import { connectOptionsOf, type RemoteHostOptions } from './host-options.ts';
import type { HostReport } from './host-report.ts';
import { CAPTURE_STALE_MS, takeNextCapture, untilNextCaptureMs } from './monitored-captures.ts';
import { outlastSilence } from './outlast-silence.ts';
import { pollBesideAgent, type Polling } from './poll-beside-agent.ts';
import { interruptibleWait, retryDelayMs } from './reconnect.ts';

type Login = Awaited<ReturnType<typeof openConnection>>;

const GIVES_UP_MS = 10_000;
const PAST_EVENTS = 200;
/** How often a node of the lab is searched for an agent, in milliseconds. */
const LAB_SEARCH_MS = 2000;
/** After this time without an answer a report counts as the last known state. */
const STALE_MS = 45_000;

export const notConnected = (name: string): string => `${name} is not connected.`;

export class RemoteHost {
  readonly id: string;
  readonly lab: boolean;
  readonly simulated: boolean;
  /** The recorded answers of a host that is not connected at all (captured-host.ts), or the last ones through a monitoring key. */
  capture: NodeCapture | null;
  /** The address that the user entered. Its name is empty unless the user typed one. */
  entered: HostAddress;
  /** The name in its cluster, or else its own host name; null while it is unknown. */
  nodeName: string | null;
  connection: ConnectionState = { kind: 'connecting' };
  /** A second login that needs the user, beside the open connection. */
  newLogin: LoginState | null = null;
  agent: AgentState = { kind: 'unknown' };
  /** When the report arrived, in milliseconds since 1970. */
  reportedMs = 0;
  /** When the agent last answered at all, or Corosync without an agent. */
  heardMs = 0;
  /** Software that manages the host, such as Proxmox VE; null when there is none. */
  foreign: ForeignSoftware | null = null;

  readonly #options: RemoteHostOptions;
  readonly #pause = interruptibleWait();
  #ssh: SshConnection | null = null;
  #retrySilent: (() => void) | null = null;
  #client: AgentClient | null = null;
  #pulse: AgentPulse | null = null;
  #installing: Promise<unknown> | null = null;
  /** When the last installation ended with an answer of its agent, or without one. Infinity until then. */
  #replacedMs = 0;
  readonly #login = new HostLogin((question) => this.#options.remembered?.forget(this.id, question));
  readonly secrets: Secrets = this.#login.secrets;
  #stopped = false;
  #watcher: HostWatcher | null = null;
  #polling: Polling | null = null;
  /** The latest facts from the shell and from the agent. */
  protected readonly sources = new HostSources();
  #isAgentless = false;
  /** The reading of `capture`, if that came through a monitoring key. */
  #monitored: HostReading | null = null;
  /** `agent` has failed by itself, and not in an installation. */
  #hasAgentEnded = false;

  /** `connects` is false for a subclass that gets its observation without SSH. */
  constructor(options: RemoteHostOptions, connects = options.capture === undefined) {
    this.#options = options;
    this.id = options.id;
    this.entered = options.entry;
    this.nodeName = options.nodeName ?? null;
    this.lab = options.labKnownHosts !== null;
    this.simulated = options.connectSimulated !== undefined;
    this.capture = options.capture ?? null;
    if (connects) void this.#run();
  }

  /** The address, with the name that is shown everywhere. */
  get entry(): HostAddress {
    return { ...this.entered, name: shownName(this.entered, this.nodeName) };
  }

  /** The last report of its agent. */
  get report(): NodeReport | null {
    return this.sources.report;
  }

  /** Null until the shell or the agent has answered. */
  get observation(): Observation | null {
    return this.sources.observation;
  }

  /** The last reading of a host that has Corosync, and no trace of our agent. */
  get adopted(): HostReading | null {
    return this.sources.adopted;
  }

  /** The last status of its cluster engine, with or without an agent. */
  get engine(): EngineStatus | null {
    return this.observation && statusOf(this.observation);
  }

  get hostReport(): HostReport | null {
    const { observation, report } = this;
    if (observation === null) return null;
    const heard = { hostId: this.id, reportedMs: this.reportedMs, heardMs: this.vouchedMs, observation };
    const reachable = this.reachable || this.#isWatched;
    return report === null ? { ...heard, reachable } : { ...heard, reachable, report };
  }

  /** Runs scripts that change nothing in the session that watches the host. Null without that session. */
  get watcher(): WatcherCalls | null {
    return this.observation === null ? null : this.#watcher;
  }

  readonly awaitsReading = (): boolean => this.#polling !== null && this.sources.isOutdated;

  /** The app has closed, or has removed or replaced this host. It never connects again. */
  get isStopped(): boolean {
    return this.#stopped;
  }

  /** The connected agent. */
  get client(): AgentClient | null {
    return this.#client;
  }

  /** Null also while the host is silent. */
  get ssh(): SshConnection | null {
    return this.#ssh?.silence?.isSilent() === true ? null : this.#ssh;
  }

  /** The agent answers, so the report is current. */
  get reachable(): boolean {
    return this.#client !== null && this.connection.kind === 'connected' && !this.silent && !this.sources.isShellOnly;
  }

  /** The connection is open, but neither the agent nor the shell answers: the host or the network hangs. */
  get silent(): boolean {
    return this.#client !== null && this.#pulse?.isSilent === true && !this.#isWatched;
  }

  /** The date by which its report ages. A pause of the app or of the demo does not make the report of a reachable agent old. */
  get vouchedMs(): number {
    if (this.isMonitored && this.#isWatched) return Date.now();
    return this.reachable ? Date.now() - (this.#pulse?.quietMs ?? 0) : this.heardMs;
  }

  /** The last reading came through a monitoring key. */
  get isMonitored(): boolean {
    return this.#monitored !== null;
  }

  /** There is no agent, but Corosync answers. */
  get adoptedLive(): boolean {
    return this.adopted !== null && this.#isWatched;
  }

  get #isWatched(): boolean {
    const ageMs = Date.now() - this.reportedMs;
    const isFresh = this.isMonitored ? ageMs < CAPTURE_STALE_MS : ageMs < STALE_MS && this.sources.isShellOnly;
    return isFresh && this.connection.kind === 'connected' && this.agent.kind !== 'refused';
  }

  /** The agent answers, or Corosync where there is none. */
  get answers(): boolean {
    return this.reachable || this.adoptedLive || (this.isMonitored && this.#isWatched);
  }

  get filesOverSsh(): boolean {
    return this.#client === null && !this.isMonitored && hasProxmoxFiles(this.adopted, this.foreign);
  }

  /** Inspects a host without an agent now. Null without Corosync. Rejects when it is not connected. */
  async inspect(): Promise<HostReading | null> {
    const reading = await this.observe();
    return isCorosyncHost(reading.observation) ? reading : null;
  }

  /** The same for any host. */
  async observe(): Promise<HostReading> {
    if (this.#ssh === null) throw new Error(notConnected(this.entry.name));
    if (this.#monitored !== null) return this.#monitored;
    // A lab node may not be watched, and then keeps no session.
    return this.sources.complete(await (this.#watcher?.inspect() ?? inspectOnce(this.#ssh)));
  }

  /** Gets a new report from its agent, or inspects it again. */
  async reread(): Promise<void> {
    if (this.#client === null) await this.observe();
    else this.#takeReport(await this.#client.watch());
  }

  /** Asks the host at once, because somebody looks at the window again. */
  refresh(): void {
    this.#pulse?.beat();
    if (this.adoptedLive) this.#watcher?.poll().catch(() => undefined);
  }

  /** Retries now. An open connection stays open, and so does a login that waits for an answer. */
  reconnect(): void {
    if (this.#ssh === null && this.#login.isAsking) return;
    if (this.#ssh === null) this.#setConnection({ kind: 'connecting' });
    this.#retrySilent?.();
    this.#pause.wake();
  }

  readonly mayRetryKeys = (): boolean => this.#login.mayRetryKeys;

  /** Repeats a refused login when a sign turns good. */
  noteSign(sign: MountSign, isGood: boolean): void {
    if (this.#login.hasTurnedGood(sign, isGood) && this.#login.mayRetryKeys) this.#pause.wake();
  }

  /** `question` is the one the user answered: meanwhile the host may ask for another secret. */
  giveSecret(question: SecretQuestion, value: string): void {
    if (!asksFor(this.connection, question) && !asksFor(this.newLogin, question))
      throw new Error(`${this.entry.name} is no longer waiting for this input.`);
    if (!this.#login.answer(question, value)) this.reconnect();
  }

  /** Records a verified host key, for the next attempt to connect. Returns the path of the backup of known_hosts, if one was made. */
  trustKey(kind: 'unknown' | 'changed', fingerprint: string): string | null {
    return this.#login.trustKey(kind, fingerprint, this.#options.labKnownHosts ?? this.#options.appKnownHosts);
  }

  /** Installs or upgrades the agent, and waits until it answers. Resolves to its notes on the host. Rejects with the reason. */
  install(onProgress: (doing: string, fraction: number) => void = () => undefined): Promise<readonly string[]> {
    const tell = (doing: string, fraction: number): void => {
      this.#setAgent({ kind: 'installing', doing, fraction });
      onProgress(doing, fraction);
    };
    return this.#replaceAgent((ssh) => installBundledAgent(ssh, this.#options, tell));
  }

  /** Switches to a version of the agent that is on the host, and waits until it answers. Otherwise like `install`. */
  startAgent(version: string): Promise<readonly string[]> {
    return this.#replaceAgent((ssh) => startAgent(ssh, version));
  }

  async #replaceAgent<Done>(replace: (ssh: SshConnection) => Promise<Done>): Promise<Done> {
    const ssh = this.#ssh;
    if (ssh === null) throw new Error(notConnected(this.entry.name));
    if (this.#installing !== null || this.#replacedMs === Infinity)
      throw new Error(`The agent is already being installed on ${this.entry.name}.`);
    this.#replacedMs = Infinity;
    try {
      const done = await (this.#installing = replace(ssh)).finally(() => (this.#installing = null));
      // The client of the former agent counts as reachable for a moment after it is closed.
      const former = this.#client;
      const isBack = (): boolean => this.reachable && this.#client !== former;
      former?.close();
      this.#setAgent({ kind: 'installing', doing: 'Connecting to the agent', fraction: 1 });
      this.#pause.wake();
      await until(() => isBack() || this.#stopped, 30_000, 50);
      if (!isBack()) throw new Error(agentSilentOn(this.entry.name));
      return done;
    } catch (error) {
      this.#setAgent({ kind: 'failed', reason: messageOf(error) });
      throw error;
    } finally {
      this.#replacedMs = Date.now();
    }
  }

  async uninstall(): Promise<void> {
    if (this.#ssh === null) throw new Error(notConnected(this.entry.name));
    const work = uninstallAgent(this.#ssh, this.#options.bundleDirectory);
    this.#installing = work.catch(() => undefined);
    try {
      await work;
    } finally {
      const client = this.#client;
      client?.close();
      // Wait for the end of the connection: #listen would otherwise report it as a failure of the agent, which was removed on
      // purpose.
      await client?.closed;
      this.#installing = null;
      this.#pause.wake();
    }
    this.sources.dropReport();
    this.sources.dropReading();
    this.#setAgent({ kind: 'absent' });
  }

  stop(): void {
    this.#stopped = true;
    this.#login.stop();
    this.#client?.close();
    this.#stopWatching();
    this.#ssh?.close();
    this.#pause.wake();
  }

  async #run(): Promise<void> {
    for (const { question, value } of (await this.#options.remembered?.of(this.id)) ?? []) {
      this.secrets.give(question, value);
    }
    let failures = 0;
    let failed: ConnectFailure['kind'] | null = null;
    let next: SshConnection | null = null;
    while (!this.#stopped) {
      const opened: Login = next === null ? await this.#connect((state) => this.#setConnection(state)) : ok(next);
      next = null;
      if (this.#stopped) {
        if (opened.ok) opened.value.close();
        return;
      }
      if (!opened.ok) {
        this.#setConnection(this.#login.failed(opened.error, this.connection));
        if (opened.error.kind !== failed) failures = 0;
        failed = opened.error.kind;
        // A retry requested during this attempt is done: another would send a wrong password twice.
        if (!this.#login.hasUntriedPassword) this.#pause.forget();
        // Where the keys have worked before, a request for the password is no reason to wait for the user.
        const isPassing = this.#login.mayRetryKeys && this.observation !== null;
        const woken = await this.#pause.wait(
          retryDelayMs(isPassing ? { kind: 'login-refused' } : opened.error, failures, this.lab),
        );
        failures = woken ? 0 : failures + 1;
        continue;
      }
      if (failures > 0 || this.observation !== null) this.#options.events.logged('notice', 'Reconnected.');
      failures = 0;
      next = await this.#use(this.#observe(opened.value));
      if (next === null && !this.#stopped) await this.#pause.wait(200);
    }
    next?.close();
  }

  /** Serves one connection until it ends. Resolves to the connection that has replaced it, if there is one. */
  async #use(ssh: SshConnection): Promise<SshConnection | null> {
    const end: { reason: string | null; next: SshConnection | null } = { reason: null, next: null };
    const connected = toConnectedState(ssh);
    if (ssh.readCapture === undefined) [this.capture, this.#monitored] = [null, null];
    this.#ssh = ssh;
    void ssh.closed.then((reason) => {
      if (end.next !== null) return;
      end.reason = reason;
      this.#pause.wake();
    });
    this.#retrySilent = outlastSilence(ssh, {
      changed: (isSilent) => {
        if (isSilent) return this.#noteLoss(stoppedAnswering(this.entry.name));
        this.#options.events.logged('notice', 'Reconnected.');
        this.#setConnection(connected);
        this.#pause.wake();
      },
      logIn: () => openConnection(this.entry, { ...this.connectOptions(), isNewLogin: true }),
      replace: (next) => {
        Object.assign(end, { reason: CONNECTION_CLOSED, next });
        this.#client?.close();
        ssh.drain?.();
        this.#pause.wake();
      },
    });
    this.#setConnection(connected);
    this.#options.events.connected?.();
    while (!this.#stopped && end.reason === null) await this.#serve(ssh, () => end.reason !== null);
    this.#stopWatching();
    this.sources.endConnection();
    [this.#ssh, this.#client, this.#retrySilent] = [null, null, null];
    if (this.#stopped) return end.next;
    this.agent = { kind: 'unknown' };
    if (this.connection.kind === 'connected') this.#noteLoss(end.reason ?? CONNECTION_CLOSED);
    return end.next;
  }

  #noteLoss(reason: string): void {
    // A silence is noticed some seconds after it began.
    const sinceMs = Date.now() - this.heardMs < GIVES_UP_MS ? this.heardMs : Date.now();
    this.#setConnection({ kind: 'unreachable', reason, sinceMs });
    this.#options.events.logged('warning', `Connection lost. ${reason}`);
  }

  /** Finds the agent, connects to it, and returns when it ends. Never rejects. */
  async #serve(ssh: SshConnection, lost: () => boolean): Promise<void> {
    await this.#installing?.catch(() => undefined);
    if (lost()) return;
    try {
      if (ssh.readCapture !== undefined) return await this.#readCapture(ssh.readCapture);
      // A simulated host always has the agent of this app.
      if (this.simulated) return await this.#listen(ssh).then(async () => void (await this.#pause.wait(300)));
      const found = await unlessSilent(ssh.silence, detectAgent(ssh), CONNECTION_CLOSED);
      this.foreign = found.foreign;
      this.#isAgentless = found.version === null;
      if (found.version === null) return await this.#watch(ssh, lost);
      const show = (doing: string, fraction: number): void => this.#setAgent({ kind: 'installing', doing, fraction });
      if (this.lab && (await upgradeLabAgent(ssh, found.version, this.#options.bundleDirectory, show))) return;
      if (found.isRootless === true) {
        // Its shell would describe the machine that runs the lab.
        this.#stopWatching();
        this.sources.dropReading();
      } else this.#polling ??= pollBesideAgent((changes) => this.#poll(ssh, changes));
      await this.#listen(ssh);
      await this.#pause.wait(300);
    } catch (error) {
      if (lost()) return;
      if (this.ssh === null) return void (await this.#pause.wait(5000));
      const kind = error instanceof LimitExceeded || ssh.readCapture !== undefined ? 'refused' : 'failed';
      this.#noteNoAgent({ kind, reason: messageOf(error) });
      await this.#pause.wait(5000);
    }
  }

  async #readCapture(read: () => Promise<string>): Promise<void> {
    const { agent, capture, reading } = await takeNextCapture(this.sources, this.entry.name, read);
    [this.capture, this.#monitored] = [capture, reading];
    this.heardMs = this.reportedMs = capture.endMs;
    this.agent = agent;
    this.#options.events.changed();
    await this.#pause.wait(untilNextCaptureMs(Date.now()));
  }

  /** Watches a host without an agent. Returns when it may have got one: from the start of the lab, from this app, or from a colleague. */
  async #watch(ssh: SshConnection, lost: () => boolean): Promise<void> {
    this.#stopPolling();
    for (;;) {
      // A failed poll of a busy host is ignored; its last observation then ages.
      if (!this.lab) await this.#poll(ssh, []).catch(unlessLimitExceeded(null));
      // Keep the reason of a failed installation.
      if (this.agent.kind !== 'failed' || this.#hasAgentEnded) this.#noteNoAgent({ kind: 'absent' });
      const pauseMs = this.lab ? LAB_SEARCH_MS : paceOf(this.#options).inspectMs;
      if (lost() || this.#stopped || (await this.#pause.wait(pauseMs)) || this.lab) return;
    }
  }

  async #poll(ssh: SshConnection, changes: readonly Change[]): Promise<void> {
    this.#watcher ??= new HostWatcher(ssh, {
      observed: (reading) => this.#takeReading(reading),
      softwareChanged: () => void (this.#client === null && this.#pause.wake()),
      isAgentReporting: () => this.reachable,
    });
    const finish = this.sources.beginReading();
    await this.#watcher.poll(changes);
    if (finish()) this.#options.events.changed();
  }

  #stopPolling(): void {
    this.#polling?.stop();
    this.#polling = null;
  }

  #stopWatching(): void {
    this.#stopPolling();
    this.#watcher?.close();
    this.#watcher = null;
  }

  #takeReading(reading: HostReading): void {
    const wasAnswering = this.reachable || this.#isWatched;
    this.sources.takeReading(reading);
    // The process of a deleted agent goes on reporting, but nothing that it starts works.
    const { installation } = reading.observation;
    const isCurrent = this.#installing === null && (installation?.atMs ?? 0) > this.#replacedMs;
    if (valueOf(installation)?.isDeleted === true && isCurrent) this.#client?.close();
    const hasFailed = this.agent.kind === 'failed' || this.#pulse?.isSilent === true;
    if (this.#isAgentless || (hasFailed && Date.now() - this.heardMs > GIVES_UP_MS)) this.sources.dropReport();
    if (this.adopted !== null) this.#options.events.inspected(reading);
    if (this.sources.isShellOnly) this.heardMs = this.reportedMs = Date.now();
    this.#noteNews(wasAnswering);
  }

  /** `former`: the session that this one replaces. It is closed as soon as this one reports. */
  async #listen(ssh: SshConnection, former?: AgentSession): Promise<void> {
    const { events } = this.#options;
    const session = await openAgentSession(ssh, this.#options, {
      report: (report) => this.#takeReport(report),
      heard: () => void (this.heardMs = Date.now()),
      isInstalling: () => this.#replacedMs === Infinity,
    });
    const { client } = session;
    this.#pulse = session.pulse;
    try {
      // Nothing may wait between the first report and the client: a join would take the agent for missing, and install it.
      const report = await client.watch();
      this.#client = client;
      this.agent = session.state;
      former?.close();
      this.#takeReport(report, false);
      for (const entry of await client.events(PAST_EVENTS)) events.event(entry);
      const reason = await session.ended;
      if (reason === 'replaced') return await this.#listen(ssh, session);
      if (reason instanceof LimitExceeded) throw reason;
      if (this.#installing === null) this.#noteNoAgent({ kind: 'failed', reason: reason.message });
    } finally {
      session.close();
      [this.#client, this.#pulse] = [null, null];
      events.changed();
    }
  }

  #takeReport(report: NodeReport, wasAnswering = this.reachable): void {
    this.heardMs = this.reportedMs = Date.now();

    const changes = this.sources.takeReport(report, this.reportedMs);
    this.#polling?.announce(changes);
    this.#noteNews(wasAnswering);
  }

  #noteNews(wasAnswering: boolean): void {
    this.#options.events[this.sources.hasNews() || !wasAnswering ? 'changed' : 'measured']();
  }

  #connect(show: (state: LoginState) => void, own: Partial<ConnectOptions> = {}, entry = this.entry): Promise<Login> {
    const options = { ...this.connectOptions(), isNewLogin: false, ...own };
    return (
      this.#options.connectSimulated?.() ??
      this.#login.attend((attendant) => openConnection(entry, { ...options, attendant }), show)
    );
  }

  #observe(connection: SshConnection): SshConnection {
    return observeConnection(connection, (command) => this.#options.events.sent?.(command) ?? null);
  }

  /** Opens a second connection, which the caller closes. `entry` may be another address of this host. */
  async logInAgain(entry = this.entry, options: Partial<ConnectOptions> = {}): Promise<Login> {
    const show = (state: LoginState | null): void => {
      this.newLogin = state;
      this.#options.events.changed();
    };
    const opened = await this.#connect(show, { ...options, isNewLogin: true }, entry).finally(() => show(null));
    return opened.ok ? ok(this.#observe(opened.value)) : opened;
  }

  connectOptions(): ConnectOptions {
    return connectOptionsOf(this.#options, this.secrets);
  }

  #setConnection(state: ConnectionState): void {
    this.connection = state;
    this.#options.events.changed();
  }

  /** An installation ends the former agent on purpose, and outdates a search that has found none. It reports its own result. */
  #noteNoAgent(state: AgentState): void {
    if (this.#replacedMs !== Infinity || state.kind === 'refused') this.#setAgent(state, state.kind !== 'absent');
  }

  #setAgent(state: AgentState, hasEnded = false): void {
    this.#hasAgentEnded = hasEnded;
    const isSame = state.kind === 'absent' && this.agent.kind === 'absent';
    this.agent = state;
    this.#options.events[isSame ? 'measured' : 'changed']();
  }
}
