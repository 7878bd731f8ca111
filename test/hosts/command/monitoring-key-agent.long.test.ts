/** A monitoring key on a cluster of the Ringmaster agent. */
import { describeMonitoringKey } from './monitoring-key-suite.ts';

describeMonitoringKey('agent');
