/** Two stories of administrator.long.test.ts: a dead node is removed, and the nodes return after a forced quorum. */
import { testSeeds } from '../../administrator/seeds.ts';

testSeeds('proxmox', [2, 11]);
