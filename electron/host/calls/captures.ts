/** The calls about captures. None of them changes a node. */
import * as z from 'zod';
import { formatCaptureScript } from '../captures/capture-script.ts';
import { saveCapture } from '../captures/save-capture.ts';
import type { Calls } from './call.ts';
import { id, TOO_MANY_NODES } from './schemas.ts';

const name = z.string().max(4096);
const files = z
  .array(z.union([z.object({ name, text: z.string() }), z.object({ name, gzip: z.base64() })]))
  .min(1, 'Choose at least one file.')
  // A report has a dozen files for each node.
  .max(1024, TOO_MANY_NODES);

export const captureCalls = {
  captureScript: {
    input: z.tuple([]),
    permission: 'always',
    run: formatCaptureScript,
  },
  openCapture: {
    input: z.tuple([files, id.optional()]),
    permission: 'always',
    run: async ({ captures }, given, addTo) => ({ clusterId: await captures.open(given, addTo) }),
  },
  closeCapture: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ captures }, captureId) => captures.close(captureId),
  },
  saveCapture: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ fleet }, clusterId) => saveCapture(fleet, clusterId),
  },
} satisfies Partial<Calls>;
