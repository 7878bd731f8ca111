import { describeAddressMatrix } from '../../apply-matrix/addresses/suite.ts';
import { openPcs } from './targets.ts';

describeAddressMatrix('pcs', openPcs);
