/** Operations of the app, as if it had changed an invented cluster. */
import type { Check, OperationView } from '../../electron/host/api.ts';

/** Operations in every state: one runs, one failed in its checks, one on a node, one is done. Add them to a snapshot. */
export function inventedOperations(clusterId: string | null): OperationView[] {
  type Placed = OperationView['steps'][number];
  const step = (id: string, title: string, state: Placed['state'], more: Partial<Placed> = {}): Placed => ({
    id,
    title,
    state,
    command: null,
    output: [],
    where: 'spare1',
    hostId: 'free-1',
    ...more,
  });
  const check = (id: string, title: string, detail: string, state: Check['state'] = 'pass'): Check => ({
    id,
    title,
    detail,
    state,
  });
  const passed = ['Belongs to no cluster yet', 'Has a usable host name', 'The services of the agent run'].map((title) =>
    check(title, title, 'nothing stands in the way'),
  );
  const operation = (id: string, title: string, state: OperationView['state'], more: Partial<OperationView>) => ({
    id,
    title,
    state,
    kind: 'join' as const,
    result: '',
    error: null,
    clusterId,
    hostIds: ['free-1'],
    steps: [],
    cancellable: state === 'running',
    canRetry: state === 'failed',
    startedMs: Date.now() - 95_000,
    endedMs: state === 'running' ? null : Date.now() - 60_000,
    ...more,
  });
  return [
    operation('op1', 'Install the agent on spare1', 'done', {
      kind: 'install-agent',
      result: 'The agent runs on spare1.',
      steps: [step('install-agent', 'Install the agent', 'done', { output: ['version 0.1.0 runs'] })],
    }),
    operation('op2', 'Join spare2 to prod', 'failed', {
      error: 'There is a route to it on every link: pve1 has no route to 10.20.0.7',
      steps: [
        step('preflight', 'Run the checks', 'failed', {
          checks: [
            ...passed,
            {
              ...check('route', 'There is a route to it on every link', 'pve1 has no route to 10.20.0.7', 'fail'),
              cause: { code: 'network' },
            },
          ],
        }),
      ],
    }),
    operation('op3', 'Add link 1 to prod', 'failed', {
      kind: 'live-change',
      error: 'corosync.conf has an error: line 14: ring1_addr is missing for pve3',
      steps: [
        step('check', 'Check that every node takes part', 'done', { where: 'pve1' }),
        step('install', 'Write corosync.conf into the tree and on every disk', 'failed', {
          where: 'pve1',
          hostId: 'prod-1',
          command: 'editor /etc/pve/corosync.conf',
          output: ['corosync.conf has an error: line 14: ring1_addr is missing for pve3'],
          cause: { code: 'conf', line: 14 },
        }),
        step('reload', 'Wait until every node runs it', 'skipped', { where: 'pve1' }),
      ],
    }),
    operation('op4', 'Join spare1 to prod', 'running', {
      startedMs: Date.now() - 12_000,
      steps: [
        step('preflight', 'Run the checks', 'done', {
          checks: [...passed, check('guests', 'Guests that it has', 'guest 104 comes along', 'warn')],
        }),
        step('write', 'Write the node into corosync.conf', 'done', { where: 'pve1' }),
        step('stop', 'Stop pmxcfs', 'done', { command: 'systemctl stop ringmaster-pmxcfs' }),
        step('backup', 'Set the present configuration tree aside', 'done'),
        step('engine', 'Start the cluster engine', 'running', {
          command: 'ringmaster-agent service start engine',
          output: ['waiting for the ring'],
        }),
        step('pmxcfs', 'Start pmxcfs in the cluster', 'waiting'),
        step('sync', 'Wait until the configuration tree is in sync', 'waiting'),
      ],
    }),
  ];
}
