/**
 * Tests the ring on broken paths, with hundreds of seeds: nodes that are connected in any way form one ring, and keep it.
 */
import { pathsHold } from './seeds.ts';

pathsHold(3, 120);
pathsHold(4, 60);
pathsHold(5, 40);
pathsHold(7, 15);
