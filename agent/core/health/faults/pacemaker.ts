/** The reasons why a Pacemaker resource does not run, or would not recover. The probes in checks/pacemaker*.ts report them. */
import type { Fault } from './fault.ts';
import type { FaultId } from '../finding-ids.ts';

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
    fixSummary: 'Follow [Recover from a node that cannot be fenced](guides/failed-fencing.md).',
  },
  'awaiting-fencing': {
    ...DOWN,
    isSafeInContest: true,
    explains: ['dependency-down', 'node-unfenceable', 'remote-node-lost'],
    explanation: 'A node has failed, and Pacemaker recovers its resources only after it has been fenced.',
    fixSummary:
      'Wait for the fencing. If it does not finish, follow [Recover from a node that cannot be fenced](guides/failed-fencing.md).',
  },
  'stop-failed': {
    ...FAILED,
    explanation:
      'A resource has failed to stop, and its node was not fenced. Pacemaker starts it nowhere else, because it may still be active.',
    fixSummary:
      'Fix the cause, and stop what is left of the resource by hand. Only then clear the failure with *Repair* or `pcs resource cleanup`.',
  },
  'fail-count': {
    ...FAILED,
    explanation: 'A resource has failed too often on every node that could run it, and Pacemaker has stopped trying.',
    fixSummary:
      'Fix the cause that the failed action names. Then reset the fail counts with *Repair* or `pcs resource cleanup`.',
  },
  'resource-banned': {
    ...DOWN,
    explanation:
      'A resource is stopped, because an earlier move or ban command has left constraints that ban it from every available node.',
    fixSummary: 'Remove the constraints with *Repair* or `pcs resource clear`. A cleanup does not remove them.',
  },
  'no-eligible-node': {
    ...DOWN,
    during: ['restart', 'host'],
    explanation:
      'A resource is stopped because no node can run it. Each node is offline, in standby, excluded by a constraint, or has failed the probe of the resource.',
    fixSummary:
      'The finding gives the reason for each node. *Repair* can end a standby, or probe again after you have installed a missing resource agent. You must change permanent constraints yourself.',
  },
  'not-promoted': {
    ...DOWN,
    explanation: 'A promotable clone is running, but Pacemaker promotes none of its instances.',
    fixSummary:
      'Check the replication of the resource. If the data is in sync, restart the resource with the commands of the finding, so that its agent sets the promotion scores again.',
  },
  'order-loop': {
    ...DOWN,
    during: 'never',
    explains: ['ha-not-running'],
    explanation: 'The order constraints of resources form a loop, so Pacemaker cannot start any of them.',
    fixSummary: 'Delete the constraint that is wrong. The finding lists the constraints of the loop.',
  },
  'dependency-down': {
    ...DOWN,
    severity: 'warning',
    explains: [],
    explanation: 'A resource is stopped because one that it depends on is not running.',
    fixSummary: 'Fix the resource that it depends on. Pacemaker then starts both.',
  },
  'all-resources-stopped': {
    ...DOWN,
    severity: 'warning',
    impact: 'off',
    explanation: 'All resources are stopped, because the cluster property stop-all-resources is set.',
    fixSummary: 'When the resources should run again, start *Repair* from the finding to turn the property off.',
  },
  'remote-node-lost': {
    ...NO_RECOVERY,
    releasedId: 'ha-stopped',
    severity: 'error',
    during: ['restart'],
    explanation: 'Pacemaker has lost its connection to a remote or guest node.',
    fixSummary:
      '*Repair* starts `pacemaker_remote` on that node and clears the failed connection. Add the remote node under *Hosts* first, or run the commands yourself.',
  },
  'clone-instance-failed': {
    ...NO_RECOVERY,
    releasedId: 'ha-failed',
    explanation: 'An instance of a clone has failed, and Pacemaker does not start it on that node again.',
    fixSummary:
      'Fix the cause that the failed action names. Then reset the fail count with *Repair* or `pcs resource cleanup`.',
  },
  'node-excluded': {
    ...NO_RECOVERY,
    explanation:
      'Pacemaker runs no resources on a node, because its node health is red or an action with on-fail=standby has failed there.',
    fixSummary: 'Fix the cause on that node. *Repair* then deletes its `#health` attributes or clears its failures.',
  },
  'past-failures': {
    ...NO_RECOVERY,
    impact: 'advice',
    explanation:
      'A resource is running, but has fail counts. At its failure limit, Pacemaker no longer uses that node for it.',
    fixSummary: 'Fix the cause. Then reset the fail counts with *Repair* or `pcs resource cleanup`.',
  },
  'failover-banned': {
    ...NO_RECOVERY,
    explanation:
      'A resource cannot fail over, because an earlier move or ban command has left constraints that ban it from the other nodes.',
    fixSummary: 'Remove the constraints with *Repair* or `pcs resource clear`. A cleanup does not remove them.',
  },
  'failover-fail-count': {
    ...NO_RECOVERY,
    explanation: 'Old fail counts prevent the failover of a resource.',
    fixSummary:
      'Fix the cause of the old failures. Then reset the fail counts with *Repair* or `pcs resource cleanup`.',
  },
  'no-spare-node': {
    ...NO_RECOVERY,
    during: ['membership', 'ha', 'host'],
    explanation: 'The nodes that could take over a resource are offline, in standby or in maintenance.',
    fixSummary:
      "Start another node, or end its standby or maintenance mode with *Repair*. If you started the standby in the app, end it in the node's menu.",
  },
  'no-failover': {
    ...NO_RECOVERY,
    explanation:
      'The scheduler would not recover a resource if its node failed, or the new node lacks something that the resource needs.',
    fixSummary:
      'If the finding names something that a node lacks, such as a unit, a network or a storage, provide it there. *Repair* unmasks a masked unit. Otherwise check the scores, the constraints and the capacity of the other nodes with `crm_simulate --live-check --show-scores`. If the finding names a rule, a failed probe or a loop of order constraints, correct that.',
  },
  'resource-pinned': {
    ...OFF,
    releasedId: 'ha-lacks',
    explanation: 'The permanent constraints of a resource allow no other node, so it stops with its node.',
    fixSummary:
      'If this is intended, do nothing. Otherwise change the constraints. The finding shows the commands that allow another node.',
  },
  'resource-unmanaged': {
    ...OFF,
    explanation: 'Pacemaker does not manage a resource, and so does not recover it.',
    fixSummary:
      'When the maintenance is finished, start *Repair* from the finding. It removes the meta attribute `is-managed` or `maintenance`, and enables the monitor operations that are disabled. If a rule sets the attribute, remove that rule by hand.',
  },
  'monitor-disabled': {
    check: 'workloads',
    needs: ['pacemaker'],
    healthCheck: 'too',
    severity: 'warning',
    impact: 'advice',
    explanation:
      'All monitor operations of a managed resource are disabled, so Pacemaker does not notice when it fails. `pcs resource manage` without `--monitor` leaves this behind after `pcs resource unmanage --monitor`.',
    fixSummary: 'Start *Repair* from the finding. It enables the monitor operations.',
  },
  'dependency-off': {
    check: 'workloads',
    needs: ['pacemaker'],
    severity: 'info',
    impact: 'advice',
    explanation:
      'A resource is stopped only because it depends on one that an administrator has stopped, or keeps unpromoted with `target-role`.',
    fixSummary: 'If this is intended, do nothing. Otherwise start or promote the resource that the finding names.',
  },
  'unit-enabled-at-boot': {
    check: 'reboot',
    needs: ['pacemaker'],
    healthCheck: 'too',
    severity: 'warning',
    impact: 'redundancy',
    isLasting: true,
    explanation:
      'A service that Pacemaker manages is also enabled at boot. A node that reboots starts it, although it is already running on another node. For a clone, this is only a note.',
    fixSummary: '*Repair* runs `systemctl disable` on each node, which does not stop the service.',
  },
  'unit-running-outside': {
    check: 'workloads',
    needs: ['pacemaker'],
    severity: 'error',
    impact: 'data',
    during: 'never',
    explanation:
      'A service that Pacemaker runs on one node is also running on another node, where Pacemaker is stopped or does not monitor it.',
    fixSummary: '*Repair* stops the second copy with `systemctl stop`.',
  },
  'fencing-disabled': {
    ...NO_FENCING,
    explanation: 'Fencing is disabled, so the resources of an isolated node may run twice.',
    fixSummary:
      '[Set up fencing](guides/set-up-fencing.md). If every node already has a tested fence device, *Repair* can enable fencing.',
  },
  'node-unfenceable': {
    ...NO_FENCING,
    explanation: 'Neither a fence device nor a watchdog covers a node, or only offline nodes may use its fence device.',
    fixSummary:
      "Add the node's name to `pcmk_host_list` or `pcmk_host_map` of an enabled fence device. *Repair* does this if it is clear which device is meant. Otherwise, [set up fencing](guides/set-up-fencing.md). If the nodes that may use the device are offline, bring one online.",
  },
  'fence-device-failed': {
    ...NO_FENCING,
    severity: 'warning',
    explanation: 'The start or monitor operation of a fence device has failed.',
    fixSummary:
      'Check the address and the password of the device, and that its agent is installed on all nodes. *Repair* then clears the failure.',
  },
  'fence-login-failed': {
    ...NO_FENCING,
    severity: 'warning',
    explanation:
      'The nodes that would have to fence a node cannot log in to its fence device. Pacemaker monitors a device from one node only, so it may not have noticed.',
    fixSummary:
      'Check the address and the password of the device, and the firewall between it and the named nodes. Then run the health check.',
  },
  'last-fencing-failed': {
    ...NO_FENCING,
    severity: 'warning',
    explanation: 'The last attempt to fence a node has failed, so the next one may fail too.',
    fixSummary:
      'Fix the fence device and test it. *Repair* then clears the fencing history, which only removes this warning.',
  },
  'ha-node-renamed': {
    ...NO_FENCING,
    explanation:
      'A node with the Ringmaster agent was renamed, but Pacemaker still has its old name and cannot move guests to it.',
    fixSummary: '*Repair* runs `pvecm ha pause` and `pvecm ha resume`, which gives Pacemaker the new name.',
  },
  'pcsd-unreachable': {
    ...NO_RECOVERY,
    releasedId: 'pcsd-unreachable',
    check: 'management',
    needs: ['pcsd'],
    during: ['membership', 'host'],
    explanation: 'pcs cannot reach pcsd on a node, so it can neither change the cluster nor start it there.',
    fixSummary:
      '*Repair* enables and restarts pcsd. If pcsd is running, open TCP port 2224 between the nodes. If pcs has stored an old address, run the `pcs host auth` command of the finding.',
  },
  'pcsd-unauthenticated': {
    ...NO_RECOVERY,
    releasedId: 'pcsd-unauthenticated',
    check: 'management',
    needs: ['pcsd'],
    during: ['membership', 'host'],
    explanation: 'pcs on one node has no valid token for another node.',
    fixSummary:
      'Run the `pcs host auth` command of the finding yourself, because it asks for the password of `hacluster`.',
  },
} as const satisfies Partial<Record<FaultId, Omit<Fault, 'id'>>>;

export type PacemakerFaultId = keyof typeof ENTRIES;

export const pacemakerFault = (id: PacemakerFaultId): Fault => ({ id, ...ENTRIES[id] });

export const PACEMAKER_FAULTS: readonly Fault[] = (Object.keys(ENTRIES) as PacemakerFaultId[]).map(pacemakerFault);
