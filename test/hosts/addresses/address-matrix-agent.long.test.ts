import { describeAddressMatrix } from '../../apply-matrix/addresses/suite.ts';
import { openAgent } from './targets.ts';

describeAddressMatrix('agent', openAgent);
