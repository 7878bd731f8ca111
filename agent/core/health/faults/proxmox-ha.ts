/** The faults for which the HA of Proxmox VE does not run or recover a guest. checks/proxmox-ha.ts reports those without a `find`. */
import type { ClusterFacts } from '../cluster/facts.ts';
import { listProxmoxNodes } from '../cluster/live-nodes.ts';
import { haOf, isHaDisarmed } from '../cluster/proxmox-ha.ts';
import { isBooting } from '../cluster/proxmox-node.ts';
import { quoteLog } from '../cluster/tool-output.ts';
import type { Remedy } from '../finding.ts';
import { runsDaemon } from '../observation/host-state.ts';
import { onNodes, type Fault } from './fault.ts';
import { startWatchdogMux } from './proxmox-ha-fixes.ts';

const OUTAGE = { check: 'workloads', needs: [], severity: 'error', impact: 'service' } as const;
const GAP = { check: 'recovery', needs: [], severity: 'warning', impact: 'redundancy' } as const;

export const GUEST_FAILED: Fault = {
  ...OUTAGE,
  id: 'guest-failed',
  releasedId: 'ha-failed',
  during: 'never',
  explanation: 'The HA of Proxmox VE could not start or stop a guest, and has put it into the error state.',
  fixSummary:
    "Correct the cause, which the finding quotes from the guest's task log. *Repair* then disables the guest in HA and requests its former state again, which clears the error.",
};

export const GUEST_DOWN: Fault = {
  ...OUTAGE,
  id: 'guest-down',
  releasedId: 'ha-not-running',
  during: ['restart'],
  explanation: 'An HA guest of Proxmox VE should be running, but no online node runs it.',
  fixSummary:
    "The finding gives the reason. If the guest's node has just failed, HA recovers the guest after about two minutes by itself.",
};

export const FROZEN_OFFLINE: Fault = {
  ...OUTAGE,
  id: 'frozen-offline',
  releasedId: 'ha-frozen',
  isLasting: true,
  explanation: 'HA guests are frozen on a node that is offline. HA does not recover them until that node returns.',
  fixSummary:
    'Start the node. If you cannot, make sure that it is powered off, and [recover the guests](ha-and-fencing.md#recover-frozen-guests).',
};

export const HA_FROZEN: Fault = {
  ...GAP,
  id: 'ha-frozen',
  isLasting: true,
  explains: ['guest-down', 'no-recovery', 'no-watchdog-mux', 'not-enabled', 'ha-not-enabled'],
  explanation: 'The HA of Proxmox VE has frozen guests. It neither starts nor recovers them.',
  fixSummary: '*Repair* starts the HA services on the node of these guests, or ends its maintenance mode.',
};

export const LRM_DEAD: Fault = {
  ...GAP,
  id: 'lrm-dead',
  releasedId: 'ha-stopped',
  severity: 'error',
  during: ['ha', 'restart'],
  explains: ['watchdog-stalled', 'guest-down', 'no-recovery', 'no-watchdog-mux', 'not-enabled', 'ha-not-enabled'],
  explanation:
    'pve-ha-lrm is stopped or silent on an online node. HA still assigns guests to it, which then do not start.',
  fixSummary:
    '*Repair* starts or restarts `pve-ha-lrm`. Never kill that process, because the watchdog would then reset the node.',
};

export const NO_HA_MANAGER: Fault = {
  ...GAP,
  id: 'no-ha-manager',
  during: ['ha', 'restart'],
  explanation: 'No pve-ha-crm is acting as the HA manager.',
  fixSummary:
    "If the manager's node has just failed, wait two minutes for another node to take over. Otherwise *Repair* starts or restarts `pve-ha-crm`.",
};

export const HA_DISARMED: Fault = {
  ...GAP,
  id: 'ha-disarmed',
  releasedId: 'no-fencing',
  impact: 'off',
  during: ['ha'],
  explanation: 'The HA of Proxmox VE is disarmed. It neither fences nodes nor recovers guests.',
  fixSummary:
    'When the maintenance is finished, start *Repair* from the finding to arm HA. First make sure that every offline node is powered off.',
};

export const NO_RECOVERY: Fault = {
  ...GAP,
  id: 'no-recovery',
  during: ['ha', 'restart', 'membership'],
  explanation:
    'An HA guest would stay down if its node failed, because of its rules, its disks, or something that it needs and that the other nodes lack.',
  fixSummary:
    'Depending on the cause, let the HA rule allow another node, move the disks to shared storage or replicate them, or give the other nodes the storage, bridge, mapped device or memory. *Repair* ejects an ISO image that they lack, and starts their HA services.',
};

export const MIGRATION_FAILING: Fault = {
  ...GAP,
  id: 'ha-migration-failing',
  check: 'workloads',
  explains: ['guest-down'],
  explanation: 'The HA of Proxmox VE keeps trying to migrate a guest, and each attempt fails.',
  fixSummary:
    'Correct the cause, which the finding names or the task log has. HA then completes the migration by itself. To end the attempts instead, end the maintenance mode or change the HA rule.',
};

export const NO_NODE_LEFT: Fault = {
  ...NO_RECOVERY,
  id: 'no-node-left',
  isInHeadline: true,
  explanation:
    'The failure of a node with HA guests or resources would leave no quorum, or no node that can take them.',
  fixSummary: 'Bring the other nodes online or end their maintenance mode, or add a node or a QDevice.',
};

export function adviseOnNoNodeLeft({ nodes }: ClusterFacts): Remedy {
  if (nodes.some(({ state }) => state === 'absent'))
    return { text: 'Bring the other nodes online, or add a node or a QDevice.', needsAbsentNodes: true };
  return { text: nodes.length === 1 ? 'Add a node.' : 'Add a node or a QDevice.' };
}

const NO_WATCHDOG_MUX: Fault = {
  ...GAP,
  id: 'no-watchdog-mux',
  releasedId: 'no-fencing',
  severity: 'error',
  during: ['ha', 'restart'],
  explains: ['no-recovery'],
  explanation: 'watchdog-mux is not running on a node of Proxmox VE, so HA cannot arm its watchdog.',
  fixSummary:
    '*Repair* starts `watchdog-mux`. If it fails again, check the watchdog module in `/etc/default/pve-ha-manager`.',
  find(_hosts, facts) {
    const nodes = listProxmoxNodes(facts);
    const hasGuests = nodes.some((node) => Object.keys(haOf(node)?.requested ?? {}).length > 0);
    if (!hasGuests || isHaDisarmed(nodes)) return [];
    const bare = nodes.filter(
      ({ observation: host }) =>
        host.pmxcfs.state === 'known' && runsDaemon(host, 'watchdog-mux') === false && !isBooting(host),
    );
    return onNodes(bare, (names) => ({
      message: `HA manages guests, but ${names} cannot be fenced: watchdog-mux is not running there.`,
      evidence: bare.flatMap((node) => [
        { node: node.name, text: 'The process watchdog-mux is not running.' },
        ...quoteLog(node, 'watchdog-mux'),
      ]),
      remedy: startWatchdogMux(bare),
    }));
  },
};

export const PROXMOX_HA_FAULTS: readonly Fault[] = [
  FROZEN_OFFLINE,
  HA_FROZEN,
  NO_HA_MANAGER,
  LRM_DEAD,
  GUEST_FAILED,
  GUEST_DOWN,
  MIGRATION_FAILING,
  HA_DISARMED,
  NO_WATCHDOG_MUX,
  NO_RECOVERY,
  NO_NODE_LEFT,
];
