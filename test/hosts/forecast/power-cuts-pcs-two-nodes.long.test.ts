/** The power cuts on two pcs nodes without a QDevice. */
import { runInShape } from '../shape.ts';

await runInShape({ size: 2 }, () => import('./power-cuts-pcs.long.test.ts'));
