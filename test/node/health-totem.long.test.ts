import { troubleSuite } from './health-suite.ts';

troubleSuite('totem');
