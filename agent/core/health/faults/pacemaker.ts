/** The reasons why a Pacemaker resource does not run, or would not recover. The probes in checks/pacemaker*.ts report them. */
import type { Fault } from './fault.ts';

const DOWN = {
  releasedId: 'ha-not-running',
  check: 'workloads',
  needs: ['pacemaker'],
  healthCheck: 'too',
  severity: 'error',
  impact: 'service',
  during: ['restart'],
  explains: ['dependency-down'],
} as const;

const FAILED = { ...DOWN, releasedId: 'ha-failed', during: 'never' } as const;

const NO_RECOVERY = {
  releasedId: 'ha-lacks',
  check: 'recovery',
  needs: ['pacemaker'],
  healthCheck: 'too',
  severity: 'warning',
  impact: 'redundancy',
  isLasting: true,
} as const;

const NO_FENCING = { ...NO_RECOVERY, releasedId: 'no-fencing', severity: 'error' } as const;
const OFF = { ...NO_RECOVERY, releasedId: 'ha-paused', severity: 'info', impact: 'off' } as const;

const ENTRIES = {
  'fencing-failed': {
    ...FAILED,
    isSafeInContest: true,
    releasedId: 'no-fencing',
    isLasting: true,
    explains: ['dependency-down', 'node-unfenceable', 'remote-node-lost'],
    explanation:
      'Pacemaker could not fence a failed node. It recovers nothing from that node until it knows that the node is off.',
  },
  'awaiting-fencing': {
    ...DOWN,
    isSafeInContest: true,
    explains: ['dependency-down', 'node-unfenceable', 'remote-node-lost'],
    explanation: 'A node has failed, and Pacemaker recovers its resources only after it has been fenced.',
  },
  'stop-failed': {
    ...FAILED,
    explanation:
      'A resource has failed to stop, and its node was not fenced. Pacemaker starts it nowhere else, because it may still be active.',
  },
  'fail-count': {
    ...FAILED,
    explanation: 'A resource has failed too often on every node that could run it, and Pacemaker has stopped trying.',
  },
  'resource-banned': {
    ...DOWN,
    explanation:
      'A resource is stopped, because an earlier move or ban command has left constraints that ban it from every available node.',
  },
  'no-eligible-node': {
    ...DOWN,
    during: ['restart', 'host'],
    explanation:
      'A resource is stopped because no node can run it. Each node is offline, in standby, excluded by a constraint, or has failed the probe of the resource.',
  },
  'not-promoted': {
    ...DOWN,
    explanation: 'A promotable clone is running, but Pacemaker promotes none of its instances.',
  },
  'order-loop': {
    ...DOWN,
    during: 'never',
    explains: ['ha-not-running'],
    explanation: 'The order constraints of resources form a loop, so Pacemaker cannot start any of them.',
  },
  'dependency-down': {
    ...DOWN,
    severity: 'warning',
    explains: [],
    explanation: 'A resource is stopped because one that it depends on is not running.',
  },
  'all-resources-stopped': {
    ...DOWN,
    severity: 'warning',
    impact: 'off',
    explanation: 'All resources are stopped, because the cluster property stop-all-resources is set.',
  },
  'remote-node-lost': {
    ...NO_RECOVERY,
    releasedId: 'ha-stopped',
    severity: 'error',
    during: ['restart'],
    explanation: 'Pacemaker has lost its connection to a remote or guest node.',
  },
  'clone-instance-failed': {
    ...NO_RECOVERY,
    releasedId: 'ha-failed',
    explanation: 'An instance of a clone has failed, and Pacemaker does not start it on that node again.',
  },
  'node-excluded': {
    ...NO_RECOVERY,
    explanation:
      'Pacemaker runs no resources on a node, because its node health is red or an action with on-fail=standby has failed there.',
  },
  'past-failures': {
    ...NO_RECOVERY,
    impact: 'advice',
    explanation:
      'A resource is running, but has fail counts. At its failure limit, Pacemaker no longer uses that node for it.',
  },
  'failover-banned': {
    ...NO_RECOVERY,
    explanation:
      'A resource cannot fail over, because an earlier move or ban command has left constraints that ban it from the other nodes.',
  },
  'failover-fail-count': { ...NO_RECOVERY, explanation: 'Old fail counts prevent the failover of a resource.' },
  'no-spare-node': {
    ...NO_RECOVERY,
    during: ['membership', 'ha', 'host'],
    explanation: 'The nodes that could take over a resource are offline, in standby or in maintenance.',
  },
  'no-failover': { ...NO_RECOVERY, explanation: 'The scheduler would not recover a resource if its node failed.' },
  'resource-pinned': {
    ...OFF,
    releasedId: 'ha-lacks',
    explanation: 'The permanent constraints of a resource allow no other node, so it stops with its node.',
  },
  'resource-unmanaged': { ...OFF, explanation: 'Pacemaker does not manage a resource, and so does not recover it.' },
  'fencing-disabled': {
    ...NO_FENCING,
    explanation: 'Fencing is disabled, so the resources of an isolated node may run twice.',
  },
  'node-unfenceable': { ...NO_FENCING, explanation: 'Neither a fence device nor a watchdog covers a node.' },
  'fence-device-failed': {
    ...NO_FENCING,
    severity: 'warning',
    explanation: 'The start or monitor operation of a fence device has failed.',
  },
  'last-fencing-failed': {
    ...NO_FENCING,
    severity: 'warning',
    explanation: 'The last attempt to fence a node has failed, so the next one may fail too.',
  },
  'ha-node-renamed': {
    ...NO_FENCING,
    explanation:
      'A node with the Ringmaster agent was renamed, but Pacemaker still has its old name and cannot move guests to it.',
  },
  'pcsd-unreachable': {
    ...NO_RECOVERY,
    releasedId: 'pcsd-unreachable',
    check: 'management',
    needs: ['pcsd'],
    during: ['membership', 'host'],
    explanation: 'pcs cannot reach pcsd on a node, so it can neither change the cluster nor start it there.',
  },
  'pcsd-unauthenticated': {
    ...NO_RECOVERY,
    releasedId: 'pcsd-unauthenticated',
    check: 'management',
    needs: ['pcsd'],
    during: ['membership', 'host'],
    explanation: 'pcs on one node has no valid token for another node.',
  },
} as const satisfies Record<string, Omit<Fault, 'id'>>;

export type PacemakerFaultId = keyof typeof ENTRIES;

export const pacemakerFault = (id: PacemakerFaultId): Fault => ({ id, ...ENTRIES[id] });

export const PACEMAKER_FAULTS: readonly Fault[] = Object.entries(ENTRIES).map(([id, entry]) => ({ id, ...entry }));
