import { whyNoCorosyncLab } from '../lab-nodes.ts';
import { addressSuite } from './addresses-suite.ts';

addressSuite('corosync', whyNoCorosyncLab);
