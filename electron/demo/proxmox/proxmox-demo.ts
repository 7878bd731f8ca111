/** The Proxmox VE demo: a lab of five modeled servers in this process. It uses no file, port or program of this computer. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import type { Executed } from '../../host/ssh/connection.ts';
import type { Task } from '../../../agent/core/task-log/task.ts';
import { AdoptedHistory } from '../../host/task-log/adopted-history.ts';
import type { Lab, LabStatus } from '../../lab/lab.ts';
import { LINKS } from '../plan.ts';
import { prepareAnswers } from './answers.ts';
import { SimulatedCluster } from './cluster.ts';
import { runDrillScript } from './drill-scripts.ts';
import { Journal } from './journal.ts';
import { runMarkScript } from './operation-marks.ts';
import { runScript } from './scripts.ts';

const TICK_MS = 1000;
/** A change takes a moment, so that its steps can be followed. */
const CHANGE_MS = 300;

export class ProxmoxDemo implements Lab {
  /** The applies of the demo stay in memory. */
  readonly history = new AdoptedHistory(null, () => undefined);
  /** The task log of the simulated cluster, which must not be stored with that of the real ones. */
  readonly tasks: Task[] = [];
  /** A node that is only cut off or fenced does not count for the tour's step "Lose a node". */
  hasKilled = false;
  readonly #cluster = new SimulatedCluster(Date.now());
  readonly #journal = new Journal();
  readonly #listeners = new Set<(hasChanged: boolean) => void>();
  readonly #timer = setInterval(() => this.#advance(), TICK_MS).unref();
  #state = '';

  /** Calls `listener` every second, and after each change. Returns the function that ends this. */
  watch(listener: (hasChanged: boolean) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  get hasRolledBack(): boolean {
    return this.#cluster.hasRolledBack;
  }

  get journal(): Journal['lines'] {
    return this.#journal.lines;
  }

  isOn(name: string): boolean {
    return this.#cluster.machine(name).bootMs !== null;
  }

  answer(name: string): (question: string) => Extract<Answer, { kind: 'said' }> {
    return prepareAnswers(this.#cluster, this.#cluster.machine(name));
  }

  async run(name: string, script: string, input = ''): Promise<Executed> {
    if (script.startsWith('# Change: ') || script.includes('\npvecm add ')) await sleep(CHANGE_MS);
    if (!this.isOn(name)) throw new Error(`${name} is powered off.`);
    const server = this.#cluster.machine(name);
    const stdout = this.#change(() => runMarkScript(server, script, this.#cluster.nowMs));
    if (stdout !== null) return { code: 0, stdout, stderr: '' };
    return this.#change(() =>
      runDrillScript(this.#cluster, this.#journal, server, script)
        ? { code: 0, stdout: '', stderr: '' }
        : runScript(this.#cluster, server, script, input),
    );
  }

  hasServer(name: string): boolean {
    return this.#cluster.servers.some((server) => server.name === name);
  }

  /** Makes a change that has no script. */
  async simulate(work: (cluster: SimulatedCluster) => unknown): Promise<void> {
    await sleep(CHANGE_MS);
    this.#change(() => work(this.#cluster));
  }

  async status(): Promise<LabStatus> {
    return {
      kind: 'simulated',
      directory: '',
      engine: 'corosync',
      user: 'root',
      identityFile: '',
      knownHostsFile: '',
      starting: false,
      nodes: this.#cluster.servers.map(({ addresses, bootMs, cutLinks, diskConf, isIsolated, machine }) => ({
        name: machine,
        address: addresses[1] ?? '',
        port: 22,
        state: bootMs === null ? 'stopped' : 'running',
        member: diskConf !== null,
        cut: isIsolated,
        cutLinks,
      })),
    };
  }

  async kill(...names: readonly string[]): Promise<void> {
    this.hasKilled = true;
    this.#change(() => names.forEach((name) => this.#cluster.powerOff(this.#cluster.machine(name))));
  }

  async start(...names: readonly string[]): Promise<void> {
    this.#change(() => names.forEach((name) => this.#cluster.boot(this.#cluster.machine(name))));
  }

  async cut(names: readonly string[]): Promise<void> {
    this.#change(() => names.forEach((name) => (this.#cluster.machine(name).isIsolated = true)));
  }

  async cutLink(name: string, link: number): Promise<void> {
    if (!LINKS.includes(link)) throw new Error(`The demo has no link ${link}.`);
    const server = this.#cluster.machine(name);
    this.#change(() => (server.cutLinks = LINKS.filter((own) => own === link || server.cutLinks.includes(own))));
  }

  async replaceKey(name: string): Promise<void> {
    this.#change(() => (this.#cluster.machine(name).key = `the wrong key of ${name}`));
  }

  async heal(): Promise<void> {
    this.#change(() =>
      this.#cluster.servers.forEach((server) => Object.assign(server, { isIsolated: false, cutLinks: [] })),
    );
  }

  close(): void {
    clearInterval(this.#timer);
    this.#listeners.clear();
  }

  #change<T>(work: () => T): T {
    this.#cluster.advance(Date.now());
    const result = work();
    this.#advance();
    return result;
  }

  #advance(): void {
    const cluster = this.#cluster;
    cluster.advance(Date.now());
    this.#journal.follow(cluster);
    const state = JSON.stringify(
      [cluster.servers, cluster.isDisarmed, cluster.guests, cluster.guests.map((guest) => cluster.haStateOf(guest))],
      (key, value: unknown) => (key === 'lastQuorateMs' || key === 'untilMs' || key === 'files' ? undefined : value),
    );
    const hasChanged = state !== this.#state;
    this.#state = state;
    for (const listener of this.#listeners) listener(hasChanged);
  }
}
