/** Holds what the shell and the agent have last told of one host, and combines both into its observation. */
import { withAgentFacts } from '../../../agent/core/health/observation/from-agent.ts';
import { hasAgent, isCorosyncHost, isProxmox } from '../../../agent/core/health/observation/host-state.ts';
import { statusOf, type Observation } from '../../../agent/core/health/observation/observation.ts';
import type { Change } from '../../../agent/core/read-host/observation/questions.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import { parseReport } from '../agent/received.ts';
import type { ForeignSoftware } from '../api.ts';
import { toReading, type HostReading } from '../read-host/host-reading.ts';
import { observeReport } from './host-report.ts';
import { newsIn, newsInObservation } from './pace.ts';
import { showObservation } from './shown-report.ts';

/** Summarizes the fields of a report that reflect files and processes. If the summary changes, the shell's last reading may be outdated. */
const describeFiles = ({ engine, fileSystem, leftCluster, localConfigVersion, underWay }: NodeReport): string =>
  JSON.stringify([
    engine && [engine.engine, engine.configVersion, engine.state.kind === 'down'],
    [fileSystem?.mode, leftCluster, localConfigVersion, typeof underWay],
  ]);

const describeRing = ({ addresses, engine }: NodeReport): string =>
  JSON.stringify([addresses, engine?.ringId, engine?.links.map(({ state }) => state)]);

const FILE_CHANGES: readonly Change[] = ['files', 'services', 'ring', 'pmxcfs'];

/** Proxmox VE has /etc/pve without our agent, also on a host that is in no cluster. */
export const hasProxmoxFiles = (adopted: HostReading | null, foreign: ForeignSoftware | null): boolean =>
  (adopted !== null && isProxmox(adopted.observation)) || (foreign?.owner === 'Proxmox VE' && !foreign.remainsOnly);

export class HostSources {
  #reading: HostReading | null = null;
  #agent: { readonly report: NodeReport; readonly atMs: number } | null = null;
  /** The last report that changed the files, until a reading that began after it has ended. */
  #unread: NodeReport | null = null;
  #observation: Observation | null = null;
  #cabling: Observation['cabling'];
  #isShellOnly = false;
  /** The SSH connection has ended since `#reading` was collected, so the host may have rebooted. */
  #isReadingLeftOver = false;
  #news = '';

  /** The host has no agent, or one that has stopped reporting. Otherwise a reading waits for the agent's report. */
  get isShellOnly(): boolean {
    return this.#isShellOnly;
  }

  /** The agent has reported a change that the shell has not read yet, so some facts are unknown. */
  get isOutdated(): boolean {
    return this.#unread !== null;
  }

  /** Null while no agent has reported, and after it has stopped doing so on a host that still answers. */
  get report(): NodeReport | null {
    return this.#agent?.report ?? null;
  }

  get observation(): Observation | null {
    const shell = this.#reading?.observation ?? null;
    if (this.#agent === null) return this.#isShellOnly ? shell : null;
    const own = observeReport(this.#agent.report, this.#agent.atMs);
    if (shell === null) return (this.#observation ??= this.#cabling ? { ...own, cabling: this.#cabling } : own);
    return (this.#observation ??= withAgentFacts(shell, own, this.#unread === null));
  }

  /** The reading of a host that has Corosync, and no trace of our agent. */
  get adopted(): HostReading | null {
    const reading = this.#isShellOnly ? this.#reading : null;
    return reading !== null && isCorosyncHost(reading.observation) && !hasAgent(reading.observation) ? reading : null;
  }

  /** Adds the agent's facts to a reading that has just been made. */
  complete(reading: HostReading): HostReading {
    if (this.#agent === null) return reading;
    const own = observeReport(this.#agent.report, this.#agent.atMs);
    return toReading(withAgentFacts(reading.observation, own, true), reading.secrets);
  }

  /** Throws LimitExceeded for an observation that no real host gives. */
  takeReading(reading: HostReading): void {
    parseReport({ ...showObservation(reading.observation), engine: statusOf(reading.observation) });
    this.#reading = reading;
    this.#isReadingLeftOver = false;
    this.#observation = null;
  }

  /** For a host whose shell gives no readings. */
  takeCabling(cabling: Observation['cabling']): void {
    this.#cabling = cabling;
    this.#observation = null;
  }

  /** Returns the changes after which the shell should read the host again. */
  takeReport(report: NodeReport, atMs: number): readonly Change[] {
    const before = this.report;
    // The host may have rebooted, and the new report would make the old reading look current.
    if (this.#isReadingLeftOver) this.#reading = null;
    this.#agent = { report, atMs };
    this.#isShellOnly = false;
    this.#observation = null;
    if (before !== null && describeFiles(before) === describeFiles(report))
      return describeRing(before) === describeRing(report) ? [] : ['ring'];
    this.#unread = report;
    return FILE_CHANGES;
  }

  /** Call it before a reading begins, and call its result when the reading has ended. That returns true if the observation changes. */
  beginReading(): () => boolean {
    const unread = this.#unread;
    return () => {
      if (unread === null || this.#unread !== unread) return false;
      this.#unread = null;
      this.#observation = null;
      return true;
    };
  }

  /** True if more than the measurements has changed since the last call. */
  hasNews(): boolean {
    const before = this.#news;
    this.#news = `${this.report && newsIn(this.report)} ${this.#isShellOnly} ${this.#reading && newsInObservation(this.#reading.observation)}`;
    return this.#news !== before;
  }

  endConnection(): void {
    this.#isReadingLeftOver = true;
  }

  dropReport(): void {
    this.#isShellOnly = true;
    this.#agent = null;
    this.#unread = null;
  }

  dropReading(): void {
    this.#reading = null;
    this.#observation = null;
  }
}
