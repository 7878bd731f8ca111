/** The broken states on two pcs nodes with a QDevice. */
import { runInShape } from '../shape.ts';

await runInShape({ size: 2, hasQDevice: true }, () => import('./broken-states-pcs.long.test.ts'));
