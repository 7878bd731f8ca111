/** The sentences of the releases become typed findings. older-findings.long.test.ts runs the code of those releases. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { storeFixOf } from '../../../agent/core/health/node/store-fault.ts';
import {
  fileSystemIn,
  findingsIn,
  readStoredFinding,
  toStoredFinding,
  type StoredFinding,
} from '../../../agent/core/health/older-findings.ts';

test('a stored health check of a release gets its lead', () => {
  for (const path of ['checkup-1/checkup.json', 'ca6ff8d6/tree/ringmaster/checkup.json']) {
    const text = readFileSync(join(import.meta.dirname, '../../fixtures/formats', path), 'utf8');
    const [stored] = (JSON.parse(text) as { findings: StoredFinding[] }).findings;
    assert.ok(stored !== undefined);
    assert.deepEqual(readStoredFinding(stored), { ...stored, lead: stored.message, evidence: [] });
  }
});

test('the advice of 0.4.0 is taken apart, and is stored again as it was', () => {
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
  assert.deepEqual(toStoredFinding(found).remedy, stored.remedy);
  assert.deepEqual(readStoredFinding(toStoredFinding(found)), found);
});

test('a node of release 4ab355c8 that hears nobody gets the id of that fault', () => {
  // From agent/trouble/alone.ts of that release.
  const reason = 'no answer comes from pve2, pve3: they are off, or the network between is down';
  const state = { engine: { state: { kind: 'operational' } }, fileSystem: {}, services: [] } as const;
  const [found] = findingsIn({ ...state, trouble: { part: 'ring', reason, sinceMs: 5 } });
  assert.deepEqual([found?.id, found?.summary, found?.sinceMs], ['no-answer', reason, 5]);
});

test('the restart in the advice of an older node becomes a step', () => {
  // From agent/pmxcfs/store-problems.ts of 0.4.0.
  const step = 'check "dmesg", fix the disk, and run "systemctl restart ringmaster-pmxcfs"';
  const stores = { hasQuorum: true, faults: [{ nodeId: 2, name: 'pve2', cause: 'the disk is read-only', step }] };
  const [fault] = fileSystemIn({ synced: true, writability: { kind: 'writable' }, stores })?.stores?.faults ?? [];
  assert.equal(storeFixOf(fault ?? assert.fail())?.steps[0]?.command, 'systemctl restart ringmaster-pmxcfs');
});
