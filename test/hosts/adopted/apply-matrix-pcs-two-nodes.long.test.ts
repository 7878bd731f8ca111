/** The apply matrix on two pcs nodes without a QDevice. */
import { runInShape } from '../shape.ts';

await runInShape({ size: 2 }, () => import('./apply-matrix-pcs.long.test.ts'));
