/** The apply matrix on Proxmox VE. RINGMASTER_TEST_PMXCFS and RINGMASTER_TEST_PVECM name the real programs. */
import { describeApplyMatrix } from '../../../apply-matrix/suite.ts';
import { whyNoProxmoxCluster } from './proxmox-cluster.ts';
import { openProxmoxTarget } from './proxmox-target.ts';

describeApplyMatrix({
  name: 'proxmox',
  skip: whyNoProxmoxCluster,
  allowsNoConfigVersion: false,
  open: openProxmoxTarget,
});
