import { byHandSuite } from './by-hand-suite.ts';

byHandSuite('totem');
