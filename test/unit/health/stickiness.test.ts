/** The warning that a fix may move resources depends on the CIB as the nodes filter it. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { READ_PUBLIC_CIB, summarizeCib } from '../../../agent/core/pacemaker/read-cib.ts';

function isSticky(name: string): boolean {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ringmaster-cib-'));
  const pair = `<nvpair id="pair" name="${name}" value="1"/>`;
  const cib = `<cib epoch="1"><configuration><rsc_defaults><meta_attributes id="set">${pair}</meta_attributes></rsc_defaults></configuration></cib>`;
  for (const program of ['cibadmin', 'pidof'])
    writeFileSync(join(folder.path, program), `#!/bin/sh\necho '${cib}'\n`, { mode: 0o755 });
  const env = { PATH: `${folder.path}:${process.env['PATH']}` };
  return summarizeCib(execFileSync('sh', ['-c', READ_PUBLIC_CIB], { env, encoding: 'utf8' })).options.isSticky === true;
}

test('a default stickiness survives the filter', { skip: process.platform !== 'linux' && 'needs GNU sed' }, () => {
  assert.deepEqual(['resource-stickiness', 'migration-threshold'].map(isSticky), [true, false]);
});
