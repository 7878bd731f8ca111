/** The power cuts on two pcs nodes with a QDevice. */
import { runInShape } from '../shape.ts';

await runInShape({ size: 2, hasQDevice: true }, () => import('./power-cuts-pcs.long.test.ts'));
