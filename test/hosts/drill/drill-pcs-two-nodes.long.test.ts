/** The failure drills on two pcs nodes without a QDevice. */
import { runInShape } from '../shape.ts';

await runInShape({ size: 2 }, () => import('./drill-pcs.long.test.ts'));
