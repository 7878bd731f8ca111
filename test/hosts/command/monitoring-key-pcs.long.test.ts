/** A monitoring key on a cluster of pcs. */
import { describeMonitoringKey } from './monitoring-key-suite.ts';

describeMonitoringKey('pcs');
