/** What the app says about generated broken states of Proxmox VE. */
import { describeBrokenStates } from '../../broken-states/suite.ts';
import { openProxmoxTarget } from './proxmox-states-target.ts';

describeBrokenStates('proxmox', openProxmoxTarget);
