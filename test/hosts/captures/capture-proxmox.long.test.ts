/** Captures of Proxmox VE. */
import { openProxmoxTarget } from '../health/proxmox-states-target.ts';
import { whyNoRealPrograms } from '../proxmox/programs.ts';
import { describeCaptures } from './capture-suite.ts';

describeCaptures('proxmox', openProxmoxTarget, '1.41', whyNoRealPrograms());
