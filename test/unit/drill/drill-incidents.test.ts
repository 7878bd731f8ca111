/** A drill in the incidents. The logs are those of a real fencing, with the lines of a drill added. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explained, recorded } from '../incidents/incident-logs.ts';

const BEGUN = '2026-12-26T23:50:03.900000+0000 pve1 ringmaster[900]: The failure drill d-1 has begun\n';
const PASSED = '2026-12-26T23:50:47.000000+0000 pve1 ringmaster[901]: The failure drill d-1 has passed after 37 s\n';

async function listHeadlines(...lines: string[]): Promise<string[]> {
  const texts = recorded('pacemaker');
  const log = lines.reduce((text, line) => {
    const at = [...text.matchAll(/^2026\S+/gm)].find(([time]) => time > line)?.index ?? assert.fail();
    return text.slice(0, at) + line + text.slice(at);
  }, texts['pve1.log'] ?? '');
  const { incidents } = await explained({ ...texts, 'pve1.log': log });
  return incidents.map(({ headline, severity }) => `${severity}: ${headline}`);
}

test('a drill that has passed replaces its own incident, and no other', async () => {
  const [own, ...later] = await listHeadlines();
  assert.match(own ?? '', /^error: pve3/);
  assert.deepEqual(await listHeadlines(BEGUN, PASSED), ['info: Ringmaster ran a failure drill', ...later]);
  assert.deepEqual(await listHeadlines(BEGUN), [own, ...later]);
});
