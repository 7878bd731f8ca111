/** The `ringmaster` command on Proxmox VE. */
import { describeCommand } from './suite.ts';

describeCommand('proxmox');
