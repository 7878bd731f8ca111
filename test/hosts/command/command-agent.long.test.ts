/** The `ringmaster` command on a cluster with our agent. */
import { describeCommand } from './suite.ts';

describeCommand('agent');
