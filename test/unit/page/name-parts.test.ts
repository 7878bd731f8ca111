/** Tests that the end of a long name stays visible. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partsOfName } from '../../../renderer/shared/ui/name-parts.ts';

const parts = (name: string): string => Object.values(partsOfName(name)).join('|');

test('a long name is cut before its last words, and its domain gives way first', () => {
  assert.equal(parts('pve1'), 'pve1||');
  assert.equal(parts('hypervisor-frankfurt-rack-07-unit-00003'), 'hypervisor-frankfurt-rack-07-|unit-00003|');
  assert.equal(parts('hv-frankfurt-rack3-01.example.com'), 'hv-frankfurt-|rack3-01|.example.com');
  assert.equal(parts('averylongnamewithoutanyend'), 'averylongnamewith|outanyend|');
});

test('an address and a file have no domain', () => {
  assert.equal(parts('root@10.10.10.201'), 'root@10.|10.10.201|');
  assert.equal(parts('storage.cfg'), 'storage.cfg||');
});
