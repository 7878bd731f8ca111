/** The network tests that the user has started: one for each cluster, and one for the free hosts. */
import { findingText } from '../../../agent/core/health/finding.ts';
import { resultOf, progressOf } from '../../../agent/core/probe/result.ts';
import { enginePorts } from '../../../agent/core/probe/plan.ts';
import { linksOf, networkFindings, type NetworkFinding } from '../../../agent/core/health/network/rules.ts';
import type { AgentClient } from '../agent/client.ts';
import type { NetworkTest, NetworkTestRequest } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { Operations } from '../operations.ts';
import { measure, type Measured } from './measure.ts';
import { clusterParticipants, freeParticipants, type Participant } from './participants.ts';
import { needsSsh, prepareSshTest } from './ssh-probe/fleet-test.ts';
import { measureOverSsh, type SshMeasured } from './ssh-probe/measure-over-ssh.ts';

const NEEDS_END: ReadonlySet<string> = new Set(['absent', 'unmeasured', 'not-measured']);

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
    const name = clusterId === null ? 'Standalone hosts' : this.#fleet.cluster(clusterId).name;
    return this.#operations.start(
      // Other changes may run meanwhile, so this locks neither the cluster nor its hosts.
      {
        kind: 'test-network',
        title: clusterId === null ? 'Test the standalone hosts' : `Test the network of ${name}`,
        result: 'The test results are shown on the Network page.',
        cancellable: true,
        locks: [`network ${clusterId}`],
        ...(clusterId === null ? {} : { clusterId }),
        again: () => this.start(request),
      },
      async ({ id, signal, step }) => {
        const overSsh = needsSsh(this.#fleet, request) ? await prepareSshTest(this.#fleet, request) : null;
        const participants = overSsh?.hosts ?? (await this.#participants(request));
        const startedMs = Date.now();
        const show = (measured: Measured | SshMeasured, progress: number, endedMs: number | null): void => {
          // The missing packets of a running test may still come.
          const isShown = ({ id: rule }: NetworkFinding): boolean => endedMs !== null || !NEEDS_END.has(rule);
          this.#tests.set(clusterId, {
            operation: id,
            clusterId,
            startedMs,
            endedMs,
            progress,
            links: linksOf(measured.plan),
            packets: 'course' in measured.plan ? measured.plan.course.packets : packets,
            cells: measured.result.cells,
            findings: measured.findings.filter(isShown),
            hosts: participants.map(({ id: host, name: called, hostId }) => ({ id: host, name: called, hostId })),
          });
          this.#changed();
        };
        const shown = { id: 'measure', title: 'Send packets between all hosts', command: null, where: name };
        step({ ...shown, state: 'running', output: [] });
        const course = { packets, intervalMs, soakS, multicast: this.#hasMulticast(request) };
        const measured = await (overSsh === null
          ? measure({
              participants,
              operation: id,
              signal,
              clientOf: (one) => this.#clientOf(one),
              course,
              onReports: (plan, reports) => {
                const result = resultOf(plan, reports);
                show({ plan, result, findings: networkFindings(plan, result) }, progressOf(plan, reports), null);
              },
            })
          : measureOverSsh({ ...overSsh, multicast: course.multicast, signal }, course, (partial, progress) =>
              show(partial, progress, null),
            ));
        show(measured, 1, Date.now());
        const output = measured.findings.map(findingText);
        step({ ...shown, state: 'done', output: output.length === 0 ? ['No problems found.'] : output });
        if (signal.aborted) throw new Error('Canceled.');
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
    return clusterParticipants(this.#fleet.cluster(clusterId), hosts, free, enginePorts(await this.#confOf(clusterId)));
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
