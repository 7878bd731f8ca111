/** Plants secrets on a real node, and looks for them in a report. */
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { quote } from '../../agent/core/shell-word.ts';
import { PLANTED_FILES, SECRET_MARK } from '../unit/health/planted-secrets.ts';

const PATHS = Object.keys(PLANTED_FILES).map((path) => `/${path}`);

export const PLANTING = Object.entries(PLANTED_FILES)
  .map(([path, text]) => `mkdir -p "$(readlink -m /${dirname(path)})" && printf %s ${quote(text)} > /${path}`)
  .join(' && ');
export const UNPLANTING = `rm ${PATHS.join(' ')}`;

export function assertNoSecrets(archive: Uint8Array): void {
  const text = gunzipSync(archive).toString();
  assert.deepEqual(
    text.split('\n').filter((line) => SECRET_MARK.test(line)),
    [],
  );
  for (const kept of ['\tpassword [removed]', 'cipassword: [removed]', '-cipassword [removed] -ciuser ann'])
    assert.ok(text.includes(kept), kept);
}
