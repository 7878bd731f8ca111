/** The ring under faults, with a few seeds. ring.long.test.ts and ring-larger.long.test.ts run hundreds. */
import { seedsHold } from '../seeds.ts';

seedsHold(3, 60);
seedsHold(5, 20);
