import { whyNoLab } from '../lab-nodes.ts';
import { addressSuite } from './addresses-suite.ts';

addressSuite('totem', whyNoLab);
