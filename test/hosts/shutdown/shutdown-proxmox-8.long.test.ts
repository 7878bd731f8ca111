/** Shuts down and starts Proxmox VE 8, whose HA cannot be disarmed. */
import { openProxmox } from './proxmox-rig.ts';
import { describeShutdown } from './rounds.ts';

describeShutdown('Proxmox VE 8', () => openProxmox(8), '^(cancel|cycle)');
