import { describeAddressMatrix } from '../../apply-matrix/addresses/suite.ts';
import { openProxmox } from './targets.ts';

describeAddressMatrix('proxmox', openProxmox);
