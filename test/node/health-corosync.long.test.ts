import { troubleSuite } from './health-suite.ts';

troubleSuite('corosync');
