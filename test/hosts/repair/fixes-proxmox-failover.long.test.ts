/** Proves the fixes for what keeps a guest of Proxmox VE from starting on another node. */
import * as failover from '../../fixes/proofs/proxmox-failover.ts';
import { describeProxmoxFixes } from './proxmox-suite.ts';

describeProxmoxFixes('the fixes for the failover of Proxmox VE', [
  [failover.NOT_MOUNTED, failover.LOCAL_IMAGE],
  failover.KILLED_BACKUP,
  failover.SUSPENDED_PVESTATD,
  failover.FAILING_MIGRATION,
]);
