/** Tests `npm run lab -- up --guests` as the README has it: once, on nodes that never had a guest, and without a second try. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { GuestNodes, whyNoGuests } from '../guest-nodes.ts';

const lab = new GuestNodes();
after(() => lab.remove());

test('a new lab comes up with its guests running', { skip: whyNoGuests }, () => {
  lab.good('up', '--nodes', '2', '--free', '0', '--guests');
  assert.equal(
    lab.run('pve1', 'qm status 100; pct status 102') + lab.run('pve2', 'qm status 101'),
    'status: running\n'.repeat(3),
  );
});
