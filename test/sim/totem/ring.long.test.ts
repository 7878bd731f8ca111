/** The ring under faults, with few nodes: no seed breaks an invariant. */
import { seedsHold } from '../seeds.ts';

seedsHold(2, 700);
seedsHold(3, 600);
seedsHold(4, 300);
