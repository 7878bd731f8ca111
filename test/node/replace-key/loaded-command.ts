/**
 * Preloaded into a command of a test (`node --import`): loads pvecm, and starts it when the test says so. On a busy machine, a
 * process would otherwise take longer to start than the ring takes to notice a frozen node.
 */
import { once } from 'node:events';
import '../../../agent/cli/pvecm.ts';

const told = once(process, 'message');
process.send?.('loaded');
await told;
process.disconnect();
