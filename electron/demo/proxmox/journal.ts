/** The lines that the simulated servers log about links, memberships and HA. */
import { effectiveTimers, parse } from '../../../agent/core/conf/index.ts';
import type { EvidenceLine } from '../../../agent/core/incidents/incident.ts';
import type { SimulatedCluster } from './cluster.ts';
import { findEntry, isLinkUp, nodeIdOf } from './membership.ts';
import type { Server } from './servers.ts';

const MAX_LINES = 2000;

export class Journal {
  lines: readonly EvidenceLine[] = [];
  readonly #members = new Map<Server, readonly number[]>();
  readonly #links = new Map<string, boolean>();
  readonly #places = new Map<string, Server>();

  write({ name: node }: Server, program: string, text: string, atMs: number): void {
    const line = { time: new Date(atMs).toISOString(), node, program, text };
    this.lines = [...this.lines.slice(-MAX_LINES), line].sort((a, b) => a.time.localeCompare(b.time));
  }

  /** Logs what has changed since the last call. */
  follow(cluster: SimulatedCluster): void {
    const running = cluster.servers.filter(({ runningConf }) => runningConf !== null);
    for (const server of running) this.#followMembers(cluster, server);
    for (const server of running) this.#followLinks(cluster, server);
    for (const { node, sid } of cluster.guests) {
      const server = cluster.server(node);
      const former = this.#places.get(sid) ?? server;
      this.#places.set(sid, server);
      if (former === server || cluster.isQuorate(former)) continue;
      const log = (program: string, text: string): void => this.write(server, program, text, cluster.nowMs);
      log('pve-ha-crm', `fencing: acknowledged - got agent lock for node '${former.name}'`);
      log('pve-ha-lrm', `starting service ${sid}`);
      // shellcheck skip: This is a line of a log.
      log('pve-ha-lrm', `service status ${sid} started`);
    }
  }

  #followMembers(cluster: SimulatedCluster, server: Server): void {
    const members = cluster.partitionOf(server)?.members.map(nodeIdOf) ?? [];
    const former = this.#members.get(server) ?? members;
    this.#members.set(server, members);
    const changes = Object.entries({
      joined: members.filter((id) => !former.includes(id)),
      left: former.filter((id) => !members.includes(id)),
    }).flatMap(([word, ids]) => (ids.length === 0 ? [] : `${word}: ${ids.join(' ')}`));
    if (changes.length === 0) return;
    const { consensus } = effectiveTimers(parse(server.runningConf ?? ''));
    if (members.length < former.length)
      this.write(
        server,
        'corosync',
        '[TOTEM ] A processor failed, forming new configuration.',
        cluster.nowMs - consensus,
      );
    const ring = `${members[0]}.${cluster.ringSequence.toString(16)}`;
    this.write(
      server,
      'corosync',
      `[TOTEM ] A new membership (${ring}) was formed. Members ${changes.join(' ')}`,
      cluster.nowMs,
    );
  }

  #followLinks(cluster: SimulatedCluster, server: Server): void {
    for (const peer of cluster.servers.filter((other) => other !== server && other.runningConf !== null))
      for (const { link } of findEntry(server.runningConf, peer)?.addresses ?? []) {
        const key = `${server.name} ${peer.name} ${link}`;
        const isUp = isLinkUp(server, peer, link);
        if (isUp !== (this.#links.get(key) ?? isUp))
          this.write(
            server,
            'corosync',
            `[KNET  ] link: host: ${nodeIdOf(peer)} link: ${link} is ${isUp ? 'up' : 'down'}`,
            cluster.nowMs,
          );
        this.#links.set(key, isUp);
      }
  }
}
