/** Kills and restarts the target of the guest's migration at each step of a rolling reboot. */
import { testEachStep } from './crashing-demo.ts';

testEachStep('the target');
