/** How often hosts are asked. An idle app costs by how often it wakes, so a hidden window asks less. All times are milliseconds. */
import { valueOf, type Observation } from '../../../agent/core/health/observation/observation.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import type { AgentClient } from '../agent/client.ts';

interface Pace {
  /** The app looks at the age of its data this often. */
  readonly ageMs: number;
  /** An agent reports this often when nothing changes. It reports a change at once. */
  readonly reportMs: number;
  readonly askEveryMs: number;
  /** The app asks an agent whether it lives when it has said nothing for this time. */
  readonly askAfterMs: number;
  /** After this time without a word an agent counts as silent. */
  readonly silentMs: number;
  /** The pause between two inspections of Corosync on a host without an agent. */
  readonly inspectMs: number;
}

interface Window {
  isUnwatched(): boolean;
}

const WATCHED: Pace = {
  ageMs: 500,
  reportMs: 2000,
  askEveryMs: 1000,
  askAfterMs: 1500,
  silentMs: 4000,
  inspectMs: 3000,
};
/** Alarms must still come, and the data must not become old (cluster-view.ts). */
const UNWATCHED: Pace = {
  ageMs: 3000,
  reportMs: 6000,
  askEveryMs: 3000,
  askAfterMs: 5000,
  silentMs: 12_000,
  inspectMs: 8000,
};

export const paceOf = (window: Window): Pace => (window.isUnwatched() ? UNWATCHED : WATCHED);

/** Asks one agent whether it lives, and tells it how often to report. */
export class AgentPulse {
  readonly #client: Pick<AgentClient, 'hello' | 'reportEvery'>;
  readonly #window: Window;
  readonly #canHang: boolean;
  #pace = WATCHED;
  #paceBefore = WATCHED;
  #timer: NodeJS.Timeout;
  /** The date of the next beat. After it the app is not running: it is paused, starved or asleep. */
  #dueMs = Date.now() + WATCHED.askEveryMs;
  /** The agent's quiet at its last word or at the last beat, and the date of that. */
  #counted = { quietMs: 0, atMs: Date.now() };

  /** A simulated host cannot hang. It is quiet only while the clock of the demo stands still. */
  constructor(client: Pick<AgentClient, 'hello' | 'reportEvery'>, window: Window, canHang = true) {
    this.#client = client;
    this.#window = window;
    this.#canHang = canHang;
    this.#timer = setTimeout(() => this.beat(), WATCHED.askEveryMs);
  }

  /** The time since the agent's last word, without the times in which the app could neither ask nor hear. */
  get quietMs(): number {
    if (!this.#canHang) return 0;
    return this.#counted.quietMs + Math.max(0, Math.min(Date.now(), this.#dueMs) - this.#counted.atMs);
  }

  /** The longer limit of a hidden window holds for one more beat, in which the agent can answer. */
  get isSilent(): boolean {
    return this.quietMs > Math.max(this.#pace.silentMs, this.#paceBefore.silentMs);
  }

  heard(): void {
    this.#counted = { quietMs: 0, atMs: Date.now() };
  }

  beat(): void {
    clearTimeout(this.#timer);
    [this.#paceBefore, this.#pace] = [this.#pace, paceOf(this.#window)];
    const { askAfterMs, askEveryMs, reportMs } = this.#pace;
    this.#counted = { quietMs: this.quietMs, atMs: Date.now() };
    this.#dueMs = Date.now() + askEveryMs;
    const ignore = (): void => undefined;
    if (this.#pace !== this.#paceBefore) this.#client.reportEvery(reportMs).catch(ignore);
    else if (this.#canHang && this.quietMs >= askAfterMs) this.#client.hello().catch(ignore);
    this.#timer = setTimeout(() => this.beat(), askEveryMs);
  }

  stop(): void {
    clearTimeout(this.#timer);
  }
}

/**
 * Tells the news in a report from its measurements, which differ every time. Two reports give the same text when only
 * clock, load, round trips and the counters of /etc/pve differ.
 */
export function newsIn({ clockMs: _, load: __, engine, fileSystem, ...rest }: NodeReport): string {
  const links = engine?.links.map(({ connected, link, peer, state }) => [link, peer, state, connected]);
  const files = fileSystem && [
    fileSystem.mode,
    fileSystem.mount,
    fileSystem.writability,
    fileSystem.synced,
    fileSystem.stores,
    fileSystem.emptied,
  ];
  return JSON.stringify([rest, engine && { ...engine, links }, files]);
}

const STEADY_FACTS = [
  'system',
  'software',
  'addresses',
  'processes',
  'diskConf',
  'sharedConf',
  'keyDigest',
  'runningConf',
  'ringFaults',
  'pmxcfs',
  'guests',
  'pacemaker',
  'sbd',
  'standby',
  'trial',
  'operationMark',
] as const;

/** The same for what the shell has read. */
export function newsInObservation(observation: Observation): string {
  const { engine, proxmoxHa } = observation;
  const status = valueOf(engine);
  const links = status?.links.map(({ connected, link, peer }) => [link, peer, connected]);
  const ha = JSON.stringify(valueOf(proxmoxHa), (key, value: unknown) => (key === 'timestamp' ? undefined : value));
  const ages = STEADY_FACTS.map((name) => observation[name]).map((fact) =>
    fact?.state === 'known' ? fact.sinceMs : fact?.state,
  );
  return JSON.stringify([ages, engine.state, status && { ...status, links }, ha]);
}
