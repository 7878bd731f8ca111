/** Faults that no generator makes, and whose logs were once explained wrongly. Pure. */
import type { IncidentCause } from '../../agent/core/incidents/incident.ts';
import { NODES, type TargetType } from './cluster.ts';
import { caused, incidental, waitFor, type Fault } from './fault.ts';

const onHp2 = (label: string, cause: IncidentCause, script: string, recovery: Fault['recovery']): Fault => ({
  label: `${label} on hp2`,
  facts: [caused(['hp2'], cause)],
  steps: [{ nodes: ['hp2'], script }],
  changesMembership: true,
  recovery,
});

const DELETE_FENCE_DEVICE = `cibadmin --delete --scope resources --xml-text '<primitive id="power"/>'; sleep 2`;

/** The agent fails once, because it deletes the marker. */
const FAIL_STOP = `crm_resource --resource service --move --node hp2
${waitFor('test -e /run/Dummy-app.state', 20)}
sed -i '1a [ "$1" = stop ] && rm /run/fail-stop 2> /dev/null && exit 1' /usr/lib/ocf/resource.d/pacemaker/Dummy
touch /run/fail-stop
crm_resource --resource app --meta --set-parameter target-role --parameter-value Stopped`;

const PAUSE_COROSYNC = 'systemctl kill --signal=STOP corosync; sleep 6; systemctl kill --signal=CONT corosync';
const WAIT_FOR_WATCHDOG = waitFor('journalctl --since=-20s --identifier=watchdog-mux | grep -q "watchdog expired"', 75);

export const CHOSEN_FAULTS: Readonly<Partial<Record<TargetType, Readonly<Record<string, Fault>>>>> = {
  pcs: {
    'failed-stop': onHp2('the stop of app fails', 'resource-failure', FAIL_STOP, 'reset'),
    'corosync-terminated': onHp2(
      'corosync stopped under a running Pacemaker',
      'restart',
      'systemctl kill corosync',
      'reset',
    ),
    'corosync-paused': onHp2('corosync paused for 6 s', 'stall', PAUSE_COROSYNC, 'reset'),
    'no-fence-device': {
      label: 'the fence device deleted, and corosync killed on hp2',
      facts: [caused(['hp2'], 'crash'), incidental(NODES, 'bad-config', 'fence-failed')],
      steps: [{ nodes: ['hp2'], script: `${DELETE_FENCE_DEVICE}\nsystemctl kill --signal=KILL corosync` }],
      changesMembership: true,
      recovery: 'reset',
    },
  },
  proxmox: {
    'pmxcfs-restarted': onHp2('pve-cluster restarted', 'restart', 'systemctl restart pve-cluster', 'none'),
    'pmxcfs-killed': onHp2('pve-cluster killed', 'crash', 'systemctl kill --signal=KILL pve-cluster', 'none'),
    'corosync-restarted': onHp2('corosync restarted', 'restart', 'systemctl restart corosync', 'none'),
    'corosync-paused': onHp2('corosync paused for 6 s', 'stall', PAUSE_COROSYNC, 'none'),
    'watchdog-expired': onHp2(
      'pve-cluster stopped until the watchdog expires',
      'restart',
      `systemctl stop pve-cluster\n${WAIT_FOR_WATCHDOG}`,
      'reset',
    ),
  },
};
