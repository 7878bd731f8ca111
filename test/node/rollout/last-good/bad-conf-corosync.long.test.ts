import { badConfSuite } from './bad-conf-suite.ts';

badConfSuite('corosync');
