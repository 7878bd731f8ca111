/** A model of the jobs of a cluster shutdown (host/node-scripts/shutdown.sh). It takes one step at a time. */
import type { Guest, Server } from './servers.ts';

const STEP_MS = 1500;

interface Cluster {
  readonly servers: readonly Server[];
  readonly guests: readonly Guest[];
  readonly nowMs: number;
  isDisarmed: boolean;
  isQuorate(server: Server): boolean;
  powerOff(server: Server): void;
}

const nameOf = ({ sid, vmid }: Guest): string => `${sid.slice(0, 2).toUpperCase()} ${vmid}`;

export class SimulatedShutdown {
  readonly #servers: readonly Server[];
  readonly #ran: readonly Guest[];
  /** The last line of each server's log. */
  readonly #lines = new Map<string, string>();
  #phase: 'stopping' | 'powering-off' | 'starting' | 'undoing' | 'done' | 'undone' = 'stopping';
  #skipsNodes = false;
  #nextMs: number;

  constructor(servers: readonly Server[], { guests, nowMs }: Cluster) {
    this.#servers = servers;
    this.#ran = guests.filter(({ isRunning }) => isRunning);
    this.#nextMs = nowMs + STEP_MS;
  }

  get isOpen(): boolean {
    return this.#phase !== 'done' && this.#phase !== 'undone';
  }

  answer(answer: string): void {
    if (answer === 'cancel' && this.#phase === 'stopping') this.#phase = 'undoing';
    this.#skipsNodes ||= answer === 'skip-nodes';
  }

  report(cluster: Cluster, server: Server): string {
    return `${[this.#phase, ...this.#listAwaited(cluster, server)].join(' ')}\n${this.#lines.get(server.name) ?? ''}`;
  }

  advance(cluster: Cluster): void {
    if (!this.isOpen || cluster.nowMs < this.#nextMs) return;
    this.#nextMs = cluster.nowMs + STEP_MS;
    if (this.#phase === 'stopping') return this.#stopNext(cluster);
    if (this.#phase !== 'powering-off') return this.#startNext(cluster);
    for (const server of this.#servers) cluster.powerOff(server);
    this.#phase = 'starting';
    this.#logOnAll('Wait for all nodes');
  }

  #logOnAll(line: string): void {
    for (const { name } of this.#servers) this.#lines.set(name, line);
  }

  #listAwaited(cluster: Cluster, server: Server): string[] {
    if (this.#phase !== 'starting') return [];
    const listOff = (servers: readonly Server[]): string[] =>
      servers.flatMap(({ bootMs, name }) => (bootMs === null ? name : []));
    if (!cluster.isQuorate(server)) return ['quorum', ...listOff(cluster.servers)];
    const missing = listOff(this.#servers);
    return missing.length === 0 || this.#skipsNodes ? [] : ['nodes', ...missing];
  }

  #stopNext(cluster: Cluster): void {
    const guest = this.#ran.findLast(({ isRunning }) => isRunning);
    if (!cluster.isDisarmed) {
      cluster.isDisarmed = true;
      this.#logOnAll('Suspend HA');
    } else if (guest === undefined) {
      this.#phase = 'powering-off';
      this.#nextMs += STEP_MS;
      this.#logOnAll('Power off');
    } else {
      guest.isRunning = false;
      this.#lines.set(guest.node, `Shut down ${nameOf(guest)}`);
    }
  }

  #startNext(cluster: Cluster): void {
    const ready = this.#servers.filter((own) => cluster.isQuorate(own) && this.#listAwaited(cluster, own).length === 0);
    if (ready.length === 0) return;
    const guest = this.#ran.find(({ isRunning, node }) => !isRunning && ready.some(({ name }) => name === node));
    if (guest === undefined) {
      cluster.isDisarmed = false;
      this.#phase = this.#phase === 'starting' ? 'done' : 'undone';
      // The manager has not counted the time in which HA was disarmed.
      for (const server of this.#servers) server.lastQuorateMs = cluster.nowMs;
    } else {
      guest.isRunning = true;
      this.#lines.set(guest.node, `Start ${nameOf(guest)}`);
    }
  }
}
