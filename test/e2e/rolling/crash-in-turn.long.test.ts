/** Kills and restarts the node in turn at each step of a rolling reboot. */
import { testEachStep } from './crashing-demo.ts';

testEachStep('the node in turn');
