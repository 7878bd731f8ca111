/** The failure drills on two pcs nodes with a QDevice. */
import { runInShape } from '../shape.ts';

await runInShape({ size: 2, hasQDevice: true }, () => import('./drill-pcs.long.test.ts'));
