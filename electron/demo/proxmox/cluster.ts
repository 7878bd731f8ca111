/** A model of Proxmox VE: pmxcfs copies corosync.conf, HA fences and recovers, and the rollback timers count. It reads no clock. */
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import { PROXMOX_WATCHDOG } from '../../../agent/core/conf/watchdogs/proxmox-limits.ts';
import { findEntry, listPartitions, nodeIdOf, type Partition } from './membership.ts';
import { createGuests, createServers, type Guest, type Server, type Trial } from './servers.ts';
import type { SimulatedShutdown } from './shutdown.ts';

/** The manager waits this long before it fences a node, and as long again for the node's lock. */
const FENCE_MS = 60_000;
/** A timer keeps its report for the app. */
const REPORT_MS = 15_000;

const nameMembers = ({ members }: Partition): string => members.map(({ name }) => name).join();

export class SimulatedCluster {
  readonly servers: readonly Server[];
  guests: readonly Guest[] = createGuests();
  nowMs: number;
  isDisarmed = false;
  hasRolledBack = false;
  shutdown: SimulatedShutdown | null = null;
  partitions: readonly Partition[] = [];
  /** Counts the memberships. */
  ringSequence = 0;
  /** The count at which each present partition has formed, by the names of its members. */
  #rings = new Map<string, number>();

  constructor(nowMs: number) {
    this.servers = createServers(nowMs);
    this.nowMs = nowMs;
    this.advance(nowMs);
  }

  server(name: string): Server {
    const found = this.servers.find((server) => server.name === name);
    if (found === undefined) throw new Error(`The demo has no node ${name}.`);
    return found;
  }

  machine(name: string): Server {
    return this.server(this.servers.find(({ machine }) => machine === name)?.name ?? name);
  }

  partitionOf(server: Server): Partition | undefined {
    return this.partitions.find(({ members }) => members.includes(server));
  }

  ringSequenceOf(partition: Partition): number {
    return this.#rings.get(nameMembers(partition)) ?? this.ringSequence;
  }

  isQuorate(server: Server): boolean {
    return this.partitionOf(server)?.isQuorate === true;
  }

  /** The state of an HA guest in the manager. */
  haStateOf({ isStopped, node }: Guest): 'fence' | 'freeze' | 'started' | 'stopped' {
    if (this.isDisarmed) return 'freeze';
    if (isStopped) return 'stopped';
    return this.nowMs - this.server(node).lastQuorateMs >= FENCE_MS && this.#hasManager() ? 'fence' : 'started';
  }

  powerOff(server: Server): void {
    Object.assign(server, {
      bootMs: null,
      block: null,
      keptRing: null,
      runningConf: null,
      expectedVotes: null,
      isWatchdogArmed: false,
    });
    for (const guest of this.guests.filter(({ node }) => node === server.name)) {
      guest.isLost ||= guest.isRunning;
      guest.isRunning = false;
    }
  }

  boot(server: Server): void {
    if (server.bootMs !== null) return;
    server.bootMs = this.nowMs;
    if (server.trial?.end === null) this.endTrial(server, 'reverted', 'This node restarted during the trial.');
    this.startCorosync(server);
  }

  /** Corosync exits on a node that its file does not list, and does not start on one that is held. */
  startCorosync(server: Server): void {
    if (server.hold === null && findEntry(server.diskConf, server) !== undefined)
      server.runningConf ??= server.diskConf;
  }

  /** Writes /etc/pve/corosync.conf. */
  publish(server: Server, text: string): void {
    for (const member of this.partitionOf(server)?.members ?? []) member.sharedConf = text;
  }

  reload(server: Server): void {
    for (const member of this.partitionOf(server)?.members ?? [])
      Object.assign(member, { runningConf: member.diskConf, expectedVotes: null });
  }

  endTrial(server: Server, decided: 'confirmed' | 'reverted', why: string): void {
    const { trial } = server;
    if (trial?.end !== null) return;
    trial.end = { decided, why, atMs: this.nowMs };
    if ('disarmed' in trial.files) this.isDisarmed = false;
    const back = trial.files['back.conf'];
    if (decided === 'confirmed' || back === undefined) return;
    this.hasRolledBack = true;
    Object.assign(server, { diskConf: back, sharedConf: back, runningConf: back });
  }

  /** Advances the simulation to this time, and applies the effects of all changes since the last call. */
  advance(nowMs: number): void {
    this.nowMs = nowMs;
    for (const { block } of this.servers) if (block) block.isActive = nowMs >= block.fromMs && nowMs < block.untilMs;
    this.#formMemberships();
    for (const server of this.servers)
      if (server.bootMs !== null && server.trial !== null) this.#runTimer(server, server.trial);
    for (const server of this.servers) {
      if (!server.isWatchdogArmed || this.isQuorate(server)) continue;
      if (nowMs - server.lastQuorateMs < PROXMOX_WATCHDOG.timeoutS * 1000) continue;
      server.resetsMs.push(nowMs);
      this.powerOff(server);
      this.boot(server);
    }
    this.shutdown?.advance(this);
    this.#formMemberships();
    this.#runHa();
  }

  #hasManager(): boolean {
    return this.partitions.some(({ isQuorate, members }) => isQuorate && members[0]?.hasGuests === true);
  }

  #formMemberships(): void {
    this.partitions = listPartitions(this.servers);
    const names = this.partitions.map(nameMembers);
    if (names.join(' ') !== [...this.#rings.keys()].join(' ')) this.ringSequence += 4;
    this.#rings = new Map(names.map((own) => [own, this.#rings.get(own) ?? this.ringSequence]));
    const versionIn = (text: string | null): number => versionOf(text ?? '') ?? 0;
    for (const { isQuorate, members } of this.partitions) {
      const [newest = null] = members.map(({ sharedConf }) => sharedConf).sort((a, b) => versionIn(b) - versionIn(a));
      for (const member of members) {
        member.sharedConf = newest;
        if (versionIn(newest) > versionIn(member.diskConf)) member.diskConf = newest;
        if (isQuorate) member.lastQuorateMs = this.nowMs;
      }
    }
  }

  #runTimer(server: Server, trial: Trial): void {
    if (trial.end !== null) {
      if (trial.end.decided === 'confirmed' || this.nowMs - trial.end.atMs > REPORT_MS) server.trial = null;
      return;
    }
    const present = this.partitionOf(server)?.members.map(nodeIdOf) ?? [];
    const gone = trial.meta === null ? [] : trial.members.filter((id) => !present.includes(id));
    trial.brokenSinceMs = gone.length === 0 ? null : (trial.brokenSinceMs ?? this.nowMs);
    if (this.nowMs - (trial.brokenSinceMs ?? this.nowMs) >= trial.graceMs && gone.length > 0)
      this.endTrial(
        server,
        'reverted',
        this.isQuorate(server) ? `Node ${gone.join(', ')} left the membership.` : 'Quorum was lost.',
      );
    else if (this.nowMs >= trial.deadlineMs) this.endTrial(server, 'reverted', 'Nobody confirmed it in time.');
  }

  #runHa(): void {
    const countGuests = ({ name }: Server): number =>
      this.guests.filter(({ isHa, node }) => isHa && node === name).length;
    for (const guest of this.guests) {
      const host = this.server(guest.node);
      const mustMove = this.isQuorate(host) ? host.isInMaintenance : this.nowMs - host.lastQuorateMs >= 2 * FENCE_MS;
      const [target] = this.servers
        .filter((server) => server.hasGuests && this.isQuorate(server) && !server.isInMaintenance)
        .sort((a, b) => countGuests(a) - countGuests(b));
      if (guest.isHa && mustMove && !this.isDisarmed && target !== undefined) guest.node = target.name;
      const isHeld = guest.isStopped || (guest.isHa && this.isDisarmed) || this.shutdown?.isOpen === true;
      if (!this.isQuorate(this.server(guest.node))) continue;
      guest.isLost = false;
      if (!isHeld) guest.isRunning = true;
    }
    for (const server of this.servers)
      if (this.isQuorate(server))
        server.isWatchdogArmed = !this.isDisarmed && (server.isWatchdogArmed || countGuests(server) > 0);
  }
}
