/** The network tests that the user has started: one for each cluster, and one for the free hosts. */
import { findingText } from '../../../agent/health/finding.ts';
import { resultOf, progressOf } from '../../../agent/probe/result.ts';
import { enginePorts } from '../../../agent/probe/plan.ts';
import { linksOf, networkFindings } from '../../../agent/health/network/rules.ts';
import type { AgentClient } from '../agent/client.ts';
import type { NetworkTest, NetworkTestRequest } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { Operations } from '../operations.ts';
import { measure, type Measured } from './measure.ts';
import { clusterParticipants, freeParticipants, type Participant } from './participants.ts';

export class NetworkTests {
  readonly #fleet: Fleet;
  readonly #operations: Operations;
  readonly #changed: () => void;
  readonly #tests = new Map<string | null, NetworkTest>();

  constructor(fleet: Fleet, operations: Operations, changed: () => void) {
    this.#fleet = fleet;
    this.#operations = operations;
    this.#changed = changed;
  }

  views(): NetworkTest[] {
    return [...this.#tests.values()];
  }

  /** Returns the id of the operation. Throws while another test of the same hosts runs. */
  start(request: NetworkTestRequest): string {
    const { clusterId, packets, intervalMs, soakS } = request;
    const name = clusterId === null ? 'Free hosts' : this.#fleet.cluster(clusterId).name;
    return this.#operations.start(
      // Other changes may run meanwhile, so this locks neither the cluster nor its hosts.
      {
        kind: 'test-network',
        title: clusterId === null ? 'Test the free hosts' : `Test the network of ${name}`,
        result: 'The network page shows the measurements.',
        cancellable: true,
        locks: [`network ${clusterId}`],
        ...(clusterId === null ? {} : { clusterId }),
        again: () => this.start(request),
      },
      async ({ id, signal, step }) => {
        const participants = await this.#participants(request);
        const startedMs = Date.now();
        const show = (measured: Measured, progress: number, endedMs: number | null): void => {
          this.#tests.set(clusterId, {
            operation: id,
            clusterId,
            startedMs,
            endedMs,
            progress,
            links: linksOf(measured.plan),
            packets,
            cells: measured.result.cells,
            findings: measured.findings,
            hosts: participants.map(({ id: host, name: called, hostId }) => ({ id: host, name: called, hostId })),
          });
          this.#changed();
        };
        const shown = { id: 'measure', title: 'Send packets between all hosts', command: null, where: name };
        step({ ...shown, state: 'running', output: [] });
        const measured = await measure({
          participants,
          operation: id,
          signal,
          clientOf: (one) => this.#clientOf(one),
          course: { packets, intervalMs, soakS, multicast: this.#hasMulticast(request) },
          onReports: (plan, reports) => {
            const result = resultOf(plan, reports);
            // The missing packets may still come.
            const findings = networkFindings(plan, result).filter(({ id }) => id !== 'absent' && id !== 'unmeasured');
            show({ plan, result, findings }, progressOf(plan, reports), null);
          },
        });
        show(measured, 1, Date.now());
        const output = measured.findings.map(findingText);
        step({ ...shown, state: 'done', output: output.length === 0 ? ['No problems found.'] : output });
        if (signal.aborted) throw new Error('Cancelled.');
      },
    );
  }

  #clientOf({ hostId }: Participant): AgentClient | null {
    return hostId === null ? null : this.#fleet.host(hostId).client;
  }

  async #participants({ clusterId, freeHostIds }: NetworkTestRequest): Promise<Participant[]> {
    const hosts = this.#fleet.hosts();
    const free = hosts.filter(({ id, clusterId: of }) => freeHostIds.includes(id) && of === null);
    if (clusterId === null) return freeParticipants(free, enginePorts(null));
    const cluster = this.#fleet.cluster(clusterId);
    if (!cluster.capabilities.testNetwork)
      throw new Error(`${cluster.name} runs without the agent, which a network test needs.`);
    return clusterParticipants(cluster, hosts, free, enginePorts(await this.#confOf(clusterId)));
  }

  /** Multicast is tested when the cluster uses it. */
  #hasMulticast({ clusterId, multicast }: NetworkTestRequest): boolean {
    return multicast || (clusterId !== null && this.#fleet.cluster(clusterId).transport === 'udp');
  }

  async #confOf(clusterId: string): Promise<string | null> {
    const conf = await this.#fleet.reachableMembers(clusterId)[0]?.client?.readConf();
    return conf?.local?.text ?? conf?.tree?.text ?? null;
  }
}
