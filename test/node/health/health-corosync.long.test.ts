import { healthSuite } from './health-suite.ts';

healthSuite('corosync');
