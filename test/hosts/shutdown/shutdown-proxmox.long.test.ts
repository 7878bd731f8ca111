/** Shuts down and starts Proxmox VE 9, whose HA can be disarmed. */
import { openProxmox } from './proxmox-rig.ts';
import { describeShutdown } from './rounds.ts';

describeShutdown('Proxmox VE 9', () => openProxmox(9), '^(cancel|cycle)');
