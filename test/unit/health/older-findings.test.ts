/** The health checks that earlier releases have stored become typed findings. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readStoredFinding, toStoredFinding, type StoredFinding } from '../../../agent/core/health/older-findings.ts';

test('a stored health check of a release gets its lead', () => {
  for (const path of ['checkup-1/checkup.json', 'ca6ff8d6/tree/ringmaster/checkup.json']) {
    const text = readFileSync(join(import.meta.dirname, '../../fixtures/formats', path), 'utf8');
    const [stored] = (JSON.parse(text) as { findings: StoredFinding[] }).findings;
    assert.ok(stored !== undefined);
    assert.deepEqual(readStoredFinding(stored), { ...stored, lead: stored.message, evidence: [] });
  }
});

test('the advice of 0.4.0 is taken apart, and is read the same after it was stored again', () => {
  // From faults/keys.ts of that release.
  const stored = {
    id: 'key-invalid',
    severity: 'error',
    message: 'The authkey is missing or too short on n1.example. Corosync cannot start without a valid key.',
    nodes: ['n1.example'],
    remedy: {
      text: 'Do not restart Corosync or reboot yet. Choose "Repair…" in the app. By hand: restore the authkey from a backup, or from a node that still has it.',
    },
  } as const;
  const found = readStoredFinding(stored);
  assert.deepEqual([found.lead, found.fix], ['The authkey is missing or too short on n1.example.', 'repair']);
  assert.deepEqual(found.remedy, {
    text: 'Do not restart Corosync or reboot yet.',
    byHand: 'Restore the authkey from a backup, or from a node that still has it.',
  });
  assert.deepEqual(readStoredFinding(toStoredFinding(found)), found);
});
