/** Tests the ring on broken paths, with a few seeds. paths.long.test.ts runs hundreds. */
import { pathsHold } from './seeds.ts';

pathsHold(3, 12);
pathsHold(5, 4);
