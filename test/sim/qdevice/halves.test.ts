/** Two halves and a QDevice under faults, with a few seeds. halves.long.test.ts runs more. */
import { halvesHold } from './seeds.ts';

halvesHold(2, 8);
