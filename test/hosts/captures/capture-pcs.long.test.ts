/** Captures of a Pacemaker cluster that the real pcs created. */
import { openPcsTarget } from '../health/pcs-states-target.ts';
import { describeCaptures } from './capture-suite.ts';

describeCaptures('pcs', openPcsTarget, '1.21');
