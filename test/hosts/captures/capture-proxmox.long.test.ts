/** Captures of Proxmox VE. */
import { openProxmoxTarget } from '../health/proxmox-states-target.ts';
import { describeCaptures } from './capture-suite.ts';

describeCaptures('proxmox', openProxmoxTarget, '1.41');
