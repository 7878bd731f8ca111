/** `npm run manual`: writes the parts of agent/manual that come from code, such as the tables of options. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withGenerated } from '../agent/cli/manual/generated.ts';
import { MANUAL_FOLDER, readSources } from '../agent/cli/manual/manual.ts';
import { manualParts } from './manual-parts.ts';

const parts = manualParts();
for (const [page, markdown] of readSources()) {
  const fresh = withGenerated(markdown, parts);
  if (fresh === markdown) continue;
  writeFileSync(join(MANUAL_FOLDER, page), fresh);
  console.log(`Wrote agent/manual/${page}.`);
}
