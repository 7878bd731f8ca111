/** The incidents, the events and the log of tasks of invented clusters. */
import type { BackendApi, Explanation, HostEvent, HostView, Incident, Task } from '../../electron/host/api.ts';
import { LEFT_MS } from './invented-clusters.ts';

export const inventedLog = (
  hosts: () => readonly HostView[],
): Pick<BackendApi, 'eventLog' | 'incidents' | 'tasks'> => ({
  eventLog: async () => hosts().slice(0, 5).flatMap(eventsOf),
  incidents: async () => explanationOf(hosts().map(({ host }) => host.name)),
  tasks: async () => ({ tasks: tasksOf(hosts()), missing: [] }),
});

function eventsOf({ id: hostId, host: { name: hostName } }: HostView, at: number): HostEvent[] {
  const event = (id: number, severity: HostEvent['severity'], source: HostEvent['source'], message: string) => ({
    id: at * 10 + id,
    hostId,
    hostName,
    timeMs: LEFT_MS - 3_600_000 + id * 700_000 + at * 900,
    severity,
    source,
    message,
  });
  return [
    event(1, 'notice', 'engine', 'ring 1.240: 3 of 3 votes; the ring formed'),
    event(2, 'info', 'cluster', 'corosync.conf version 14 is loaded'),
    event(3, 'warning', 'engine', 'link 1 to pve3 is down: 3 packets were not answered'),
    event(4, 'error', 'pmxcfs', '/etc/pve is read-only: there is no quorum'),
  ];
}

function explanationOf(names: readonly string[]): Explanation {
  const node = names.at(-1) ?? '';
  const time = new Date(LEFT_MS - 2 * 86_400_000).toISOString();
  const incident: Incident = {
    id: `${Date.parse(time)}-${node}-stall`,
    begin: time,
    end: time,
    ongoing: false,
    severity: 'warning',
    nodes: [node],
    headline: `${node} dropped out for 14 s`,
    summary: `${node} dropped out for 14 s: its Corosync was not scheduled for 10.4 s. The cluster kept quorum.`,
    causes: ['stall'],
    remedy: 'Find what took its processors.',
    decide: null,
    evidence: [{ time, node, program: 'corosync', text: 'Corosync main process was not scheduled for 10400 ms' }],
    steps: [],
    unusual: [],
    gaps: [],
    before: { members: names, absent: [], quorate: true, linksDown: [] },
    during: { members: names.slice(0, -1), absent: [node], quorate: true, linksDown: [] },
  };
  const nodes = names.map((name, at) => ({ name, nodeId: at + 1, lines: 1000, clockAheadMs: 0 }));
  return { incidents: [incident], nodes, unusual: [], notes: [] };
}

function tasksOf(hosts: readonly HostView[]): Task[] {
  const [one, two = one] = hosts.map(({ host }) => host.name);
  if (one === undefined || two === undefined) return [];
  const task = (id: number, outcome: Task['outcome'], title: string, detail = ''): Task => ({
    format: 1,
    id: `t${id}`,
    kind: 'apply-conf',
    title,
    by: 'ann@laptop',
    from: '192.0.2.9',
    node: one,
    startedMs: LEFT_MS - id * 9_000_000,
    endedMs: LEFT_MS - id * 9_000_000 + 4_200,
    outcome,
    detail,
    steps: [{ title: 'Changes', state: 'done', output: ['The token timeout changes from 1000 to 3000.'] }],
  });
  return [
    task(1, 'running', 'Apply corosync.conf version 15'),
    task(2, 'done', `Restart the cluster engine of ${two}`),
    task(3, 'undone', 'Apply corosync.conf version 14', `${two} did not come back into the ring within 12 s (${one})`),
    task(
      4,
      'failed',
      'Write corosync.conf version 13 with mv',
      'its config_version 13 is lower than the present one (14)',
    ),
    task(5, 'broken-off', `Join the cluster with ${two}`, 'The program that did it has ended before it was done.'),
  ];
}
