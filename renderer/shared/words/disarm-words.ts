/** Proxmox VE "disarms" HA where Pacemaker has "maintenance mode". Proxmox's own maintenance mode drains one node. */
import type { ClusterView } from '../../../electron/host/api.ts';

const PROXMOX = {
  command: 'Disarm HA…',
  question: 'Disarm HA?',
  disarm: 'Disarm HA',
  arm: 'Arm HA',
  armFailed: 'Could not arm HA',
  effect:
    'Guests keep running, and every node closes its watchdog. Until you arm HA again, it does not restart guests or fence nodes. Do not shut down or reboot a node meanwhile: its HA guests would be killed without a guest shutdown.',
  banner: 'HA is disarmed: nothing is started, stopped or fenced until you arm it.',
  nodeState: 'Disarmed',
};

const PACEMAKER: typeof PROXMOX = {
  command: 'Put HA into maintenance mode…',
  question: 'Put HA into maintenance mode?',
  disarm: 'Enter maintenance mode',
  arm: 'End maintenance mode',
  armFailed: 'Could not end maintenance mode',
  effect:
    'Guests keep running. Until you end maintenance mode, HA does not restart guests or fence nodes, and does not stop or move the resources of a node that shuts down. Only sbd, if configured, still resets a node that loses quorum.',
  banner: 'HA is in maintenance mode: nothing is started, stopped or fenced until you end it.',
  nodeState: 'Maintenance mode',
};

export const disarmWords = (cluster: Pick<ClusterView, 'capabilities'> | undefined): typeof PROXMOX =>
  cluster?.capabilities.disarmsHa ? PROXMOX : PACEMAKER;
