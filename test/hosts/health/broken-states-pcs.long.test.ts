/** What the app says about generated broken states of a Pacemaker cluster that the real pcs created, live and from a capture. */
import { createRunner } from '../../broken-states/run-state.ts';
import { describeBrokenStates } from '../../broken-states/suite.ts';
import type { Target } from '../../broken-states/target.ts';
import { describeCaptures } from '../captures/capture-suite.ts';
import { shapeOfRun } from '../shape.ts';
import { openPcsTarget } from './pcs-states-target.ts';

let target: Target;

describeBrokenStates(
  'pcs',
  async (directory) => createRunner((target = await openPcsTarget()), directory),
  // The captures do not depend on the number of nodes.
  () => shapeOfRun().size === 3 && describeCaptures('pcs', () => target, '1.21'),
);
