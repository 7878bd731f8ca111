/** The witness is our own process. */
import { witnessSuite } from './witness-suite.ts';

witnessSuite('totem', 10_000);
