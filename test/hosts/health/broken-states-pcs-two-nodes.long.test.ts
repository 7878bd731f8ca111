/** The broken states on two pcs nodes without a QDevice. */
import { runInShape } from '../shape.ts';

await runInShape({ size: 2 }, () => import('./broken-states-pcs.long.test.ts'));
