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
};

const RECOVERY = { check: 'recovery', needs: [], severity: 'warning', impact: 'redundancy' } as const;

export const NO_DC: Fault = {
  ...RECOVERY,
  id: 'no-dc',
  during: ['restart'],
  explanation: 'Pacemaker has no quorum or no designated controller, so it does not start or recover resources.',
};

export const HA_STOPPED: Fault = {
  ...RECOVERY,
  id: 'ha-stopped',
  healthCheck: 'too',
  during: ['ha', 'restart'],
  explanation: 'A node is a cluster member, but its HA service is not responding.',
};

export const HA_PAUSED: Fault = {
  ...RECOVERY,
  id: 'ha-paused',
  healthCheck: 'too',
  impact: 'off',
  during: ['ha'],
  explanation: 'Pacemaker is in maintenance mode, and does not recover resources.',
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
  },
  { ...RECOVERY, id: 'ha-lacks', explanation: 'A part of the HA setup is missing on a node.' },
];
