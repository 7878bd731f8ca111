/** What the app says about generated broken states of a Pacemaker cluster that the real pcs created. */
import { createRunner } from '../../broken-states/run-state.ts';
import { describeBrokenStates } from '../../broken-states/suite.ts';
import { openPcsTarget } from './pcs-states-target.ts';

describeBrokenStates('pcs', async (directory) => createRunner(await openPcsTarget(), directory));
