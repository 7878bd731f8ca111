/** A monitoring key on a cluster of Proxmox VE. */
import { describeMonitoringKey } from './monitoring-key-suite.ts';

describeMonitoringKey('proxmox');
