/** The apply matrix on Proxmox VE. */
import { describeApplyMatrix } from '../../apply-matrix/suite.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { openProxmoxTarget } from '../proxmox-target.ts';

describeApplyMatrix({ name: 'proxmox', skip: whyNoHosts(), extraStates: ['ha-armed'], open: openProxmoxTarget });
