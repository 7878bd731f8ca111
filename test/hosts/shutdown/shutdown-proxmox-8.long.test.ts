/** Tests the cluster shutdown and start on Proxmox VE 8. It lacks disarm-ha, so the job sets the HA resources to "ignored". */
import { openProxmox } from './proxmox-rig.ts';
import { describeShutdown } from './rounds.ts';

describeShutdown('Proxmox VE 8', () => openProxmox(8), '^(cancel|cycle)');
