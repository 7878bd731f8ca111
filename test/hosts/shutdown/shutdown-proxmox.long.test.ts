/** Tests the cluster shutdown and start on Proxmox VE 9, where the job uses "ha-manager crm-command disarm-ha". */
import { openProxmox } from './proxmox-rig.ts';
import { describeShutdown } from './rounds.ts';

describeShutdown('Proxmox VE 9', () => openProxmox(9), '^(cancel|cycle)');
