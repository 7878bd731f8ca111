/** The `ringmaster` command on a cluster of pcs. */
import { describeCommand } from './suite.ts';

describeCommand('pcs');
