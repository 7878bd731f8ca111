/**
 * Tests auto_tie_breaker, last_man_standing, two_node, other rules and a forced quorum, with a few seeds. rules.long.test.ts runs more.
 */
import { mergesHold, rulesHold } from './seeds.ts';

rulesHold(2, 3);
rulesHold(4, 3);
mergesHold(3, 3);
