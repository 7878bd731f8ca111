/** What the app says about generated and about chosen broken states of Proxmox VE. */
import { createRunner } from '../../broken-states/run-state.ts';
import { describeBrokenStates } from '../../broken-states/suite.ts';
import { describeProxmoxChecks } from './proxmox-checks.ts';
import { openProxmoxTarget } from './proxmox-states-target.ts';

describeBrokenStates('proxmox', async (directory) => createRunner(await openProxmoxTarget(), directory));
describeProxmoxChecks();
