/** Tests the check with which the plan of an adopted cluster finds another trial on a node. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { OTHER_TRIAL_CHECK } from '../../../electron/host/drivers/adopted/trial/trial-host.ts';
import { TRIAL_DIRECTORY } from '../../../electron/host/node-scripts/scripts.ts';

test('an undecided trial is refused while its rollback timer runs, and reported without it', (context) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-other-trial-'));
  context.after(() => rmSync(root, { recursive: true }));
  const trial = join(root, 'trial');
  const pid = join(root, 'pid');
  const script = OTHER_TRIAL_CHECK.replaceAll(TRIAL_DIRECTORY, trial).replaceAll('/run/ringmaster-trial.pid', pid);
  const answer = (): string => {
    const { status, stdout } = spawnSync('sh', ['-c', script], { encoding: 'utf8' });
    return `${status} ${stdout}`.trim();
  };
  assert.equal(answer(), '0');
  mkdirSync(trial);
  assert.equal(answer(), '0');
  writeFileSync(join(trial, 'meta.json'), '{}');
  assert.equal(answer(), '0 left');
  writeFileSync(pid, String(process.pid));
  assert.equal(answer(), '73 another change is waiting for confirmation here');
  writeFileSync(join(trial, 'decided'), 'confirmed');
  assert.equal(answer(), '0');
});
