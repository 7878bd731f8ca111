/** Disarms HA with the functions of node-scripts/ha.sh, for a change or at the administrator's request. */
import type { Disarmed } from './active-ha.ts';
import { onAll, onAnyNode } from './on-nodes.ts';

/** The manager finishes migrations and recoveries first, and a new manager waits 120 s for the lock of a dead one. */
const DISARM_S = 200;
export const HA_STEP_MS = (DISARM_S + 30) * 1000;

interface Phase {
  readonly on: 'any' | 'all';
  readonly command: string;
}

// shellcheck allow undefined wait_until_disarmed: TrialHost.runHa() adds ha.sh.
const WAIT: Phase = { on: 'all', command: `wait_until_disarmed ${DISARM_S}` };

// shellcheck allow undefined stop_ha_service: The same reason.
const PHASES: Readonly<Record<Disarmed['by'], readonly Phase[]>> = {
  proxmox: [{ on: 'any', command: 'request_disarm' }, WAIT],
  'proxmox-services': [
    { on: 'all', command: `stop_ha_service pve-ha-lrm ${DISARM_S}` },
    { on: 'all', command: `stop_ha_service pve-ha-crm ${DISARM_S}` },
    WAIT,
  ],
  pacemaker: [{ on: 'any', command: 'start_maintenance' }],
};

/** What an administrator would type instead. The services are stopped and started on every node. */
export const DISARM_COMMANDS: Readonly<Record<Disarmed['by'], { readonly disarm: string; readonly arm: string }>> = {
  proxmox: { disarm: 'ha-manager crm-command disarm-ha freeze', arm: 'ha-manager crm-command arm-ha' },
  'proxmox-services': {
    disarm: 'systemctl stop pve-ha-lrm; systemctl stop pve-ha-crm',
    arm: 'systemctl start pve-ha-crm pve-ha-lrm',
  },
  pacemaker: {
    disarm: 'crm_attribute --type crm_config --name maintenance-mode --update true',
    arm: 'crm_attribute --type crm_config --name maintenance-mode --delete',
  },
};

type Run<Node> = (node: Node, command: string) => Promise<unknown>;

function runPhase<Node>({ command, on }: Phase, nodes: readonly Node[], run: Run<Node>): Promise<unknown> {
  const work = (node: Node): Promise<unknown> => run(node, command);
  return on === 'all' ? onAll(nodes, work) : onAnyNode(nodes, work);
}

/** On Proxmox VE this resolves when each of the nodes has closed its watchdog. */
export async function disarmHa<Node>(by: Disarmed['by'], nodes: readonly Node[], run: Run<Node>): Promise<void> {
  for (const phase of PHASES[by]) await runPhase(phase, nodes, run);
}

/** Only requests it. */
export const armHa = <Node>(by: Disarmed['by'], nodes: readonly Node[], run: Run<Node>): Promise<unknown> =>
  runPhase({ on: by === 'proxmox-services' ? 'all' : 'any', command: 'arm_ha' }, nodes, run);
