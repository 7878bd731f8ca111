/** The symptoms that the checks of workloads and recovery report, for Pacemaker and for the HA of Proxmox VE. */
import type { Fault } from '../faults/fault.ts';

export const RUNNING_TWICE: Fault = {
  id: 'running-twice',
  isSafeInContest: true,
  check: 'workloads',
  needs: [],
  severity: 'error',
  impact: 'data',
  during: 'never',
  explanation: 'A guest or resource runs on two nodes at once, which can corrupt its data.',
  fixSummary:
    'Decide which copy to keep, and stop the other one at once. See [A guest that runs twice](recovery.md#a-guest-that-runs-twice).',
  explains: ['ha-failed'],
  fix: 'diagnosis',
};

export const HA_FAILED: Fault = {
  id: 'ha-failed',
  healthCheck: 'too',
  check: 'workloads',
  needs: [],
  severity: 'error',
  impact: 'service',
  during: 'never',
  explanation: 'HA could not start or stop a guest or resource, and has given up.',
  fixSummary: 'Fix the cause that the failed action names. *Repair* then clears the failure, so that HA tries again.',
};

export const HA_NOT_RUNNING: Fault = {
  id: 'ha-not-running',
  healthCheck: 'too',
  check: 'workloads',
  needs: [],
  severity: 'warning',
  impact: 'service',
  during: ['restart'],
  explanation: 'A guest or resource should be running, but no online node runs it.',
  fixSummary:
    'The finding names the cause if it is known. Otherwise check the scores, the constraints and the capacity of the nodes with `crm_simulate --live-check --show-scores`.',
};

const RECOVERY = { check: 'recovery', needs: [], severity: 'warning', impact: 'redundancy' } as const;

export const NO_DC: Fault = {
  ...RECOVERY,
  id: 'no-dc',
  during: ['restart'],
  explanation: 'Pacemaker has no quorum or no designated controller, so it does not start or recover resources.',
  fixSummary:
    'Restore quorum if it is lost. Otherwise wait up to a minute for the election, and then check `journalctl -b -u pacemaker`.',
};

export const HA_STOPPED: Fault = {
  ...RECOVERY,
  id: 'ha-stopped',
  healthCheck: 'too',
  during: ['ha', 'restart'],
  explanation: 'A node is a cluster member, but its HA service is not responding.',
  fixSummary:
    'Find out from `journalctl -b -u pacemaker` why the service stopped. *Repair* starts it with `systemctl start pacemaker`.',
};

export const HA_PAUSED: Fault = {
  ...RECOVERY,
  id: 'ha-paused',
  healthCheck: 'too',
  impact: 'off',
  during: ['ha'],
  explanation: 'Pacemaker is in maintenance mode, and does not recover resources.',
  fixSummary: 'When the maintenance is finished, start *Repair* from the finding to turn maintenance mode off.',
};

export const HA_FAULTS: readonly Fault[] = [
  RUNNING_TWICE,
  NO_DC,
  HA_STOPPED,
  HA_FAILED,
  HA_NOT_RUNNING,
  HA_PAUSED,
  {
    ...RECOVERY,
    id: 'no-fencing',
    isLasting: true,
    explanation: 'HA cannot fence a node, so it either does not recover its workloads or starts them twice.',
    fixSummary:
      'Only older versions of Ringmaster report this finding. Run the health check again with the current version, which reports the specific fault with its own fix.',
  },
  {
    ...RECOVERY,
    id: 'ha-lacks',
    explanation: 'A part of the HA setup is missing on a node.',
    fixSummary: 'Follow the advice in the finding, which names the missing part.',
  },
];
