/** What the app says about generated and about chosen broken states of Proxmox VE, live and from a capture. */
import { createRunner } from '../../broken-states/run-state.ts';
import { describeBrokenStates } from '../../broken-states/suite.ts';
import type { Target } from '../../broken-states/target.ts';
import { describeCaptures } from '../captures/capture-suite.ts';
import { describeProxmoxChecks } from './proxmox-checks.ts';
import { openProxmoxTarget } from './proxmox-states-target.ts';

let target: Target;

describeBrokenStates(
  'proxmox',
  async (directory) => createRunner((target = await openProxmoxTarget()), directory),
  () => describeCaptures('proxmox', () => target, '1.41'),
);
describeProxmoxChecks();
