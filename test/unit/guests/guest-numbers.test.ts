/** Tests which number a new guest gets, and whose a backup is. test/node/guests/guest-data.long.test.ts tests the commands. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { nextNumber } from '../../../agent/core/conf/guest-numbers.ts';
import { whyNotOwn, withEvent, type NumberEvent, type Period } from '../../../agent/guests/backup/whose-backup.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { takenNumbers } from '../../../agent/guests/create/taken-numbers.ts';
import { memoryNode } from '../members/memory-node.ts';

describe('the next free number', () => {
  const next = (range: string, ...taken: number[]): number | string => {
    const found = nextNumber({ range, taken });
    return found.ok ? found.value : found.error;
  };

  test('is the lowest of the range of next-id, and a wrong or full range is refused', () => {
    assert.deepEqual([next(''), next('', 100, 101, 103), next('upper=300, lower=200', 200)], [100, 102, 201]);
    assert.equal(next('lower=200,upper=201', 200), 'unable to get any free VMID in range [200, 201]');
    for (const wrong of ['lower=5', 'lowr=200', '200']) assert.match(String(next(wrong)), /^invalid setting/, wrong);
  });

  test('skips every number that the tree names, and former ones while a storage cannot be searched', async () => {
    const node = memoryNode('pve1');
    node.tree = new Map([
      ['datacenter.cfg', 'keyboard: de\nnext-id: upper=300\n'],
      ['nodes/pve1/qemu-server/100.conf', 'scsi0: local:101/base-101-disk-0.qcow2/102/vm-102-disk-0.qcow2\n'],
      ['priv/ringmaster/removed/pve2/lxc/103.conf', 'rootfs: tank:subvol-104-disk-0\n'],
      ['firewall/105.fw', ''],
      ['ringmaster/numbers/106.json', ''],
    ]);
    const taken = [100, 101, 102, 103, 104, 105];
    assert.deepEqual(await takenNumbers(node.ports), { taken, range: 'upper=300', unseen: [] });
    node.tree.set('storage.cfg', 'dir: old\n\tpath /srv/old\n\tdisable\n');
    assert.deepEqual((await takenNumbers(node.ports)).taken, [...taken, 106]);
  });
});

describe('whose a backup is', () => {
  const DAY = 86_400_000;
  const EARLIER = 'the backup belongs to an earlier guest that had the same VMID';
  const [MADE, DESTROYED] = [{ kind: 'made' }, { kind: 'destroyed' }] as const;
  const restored = (day: number): NumberEvent => ({ kind: 'restored', backupMs: day * DAY });
  const record = (...events: (readonly [day: number, event: NumberEvent])[]): readonly Period[] =>
    events.reduce<readonly Period[]>((periods, [day, event]) => withEvent(periods, event, day * DAY), []);
  const why = (periods: readonly Period[], day: number, own = '', archived: string | null = own, writtenDay = day) =>
    whyNotOwn(
      { periods, conf: readGuest(own), nowMs: 100 * DAY },
      { atMs: day * DAY, writtenMs: writtenDay * DAY, conf: archived === null ? null : readGuest(archived) },
    );
  const id = (digit: number): string => `smbios1: uuid=${digit}dddb0cc-0393-4269-a504-1eb46604cb8a\n`;
  const card = (digit: number): string => `net0: name=eth0,hwaddr=BC:24:11:00:00:0${digit}\n`;

  test('one from before the guest joined the cluster is not pruned, also after a restore', () => {
    const periods = record([10, { kind: 'imported' }], [20, restored(5)]);
    assert.match(why(periods, 5, id(1)) ?? '', /before the guest joined this cluster/);
    assert.equal(why(periods, 15, id(1)), null);
  });

  test('one from before the guest was made is not its own, also when both files are the same', () => {
    const periods = record([10, MADE], [20, DESTROYED], [30, MADE]);
    for (const text of ['', id(1), card(1)])
      assert.deepEqual(
        [5, 15, 35].map((day) => why(periods, day, text)),
        [EARLIER, EARLIER, null],
      );
    // A person has written the file of the second guest.
    assert.deepEqual(
      [15, 25].map((day) => why(record([10, MADE], [20, DESTROYED]), day)),
      [EARLIER, null],
    );
  });

  test('a restored guest goes on with its own backups, and not with those of the guest in between', () => {
    const periods = record([10, MADE], [20, DESTROYED], [30, MADE], [40, restored(15)]);
    assert.deepEqual(
      [5, 15, 35, 45].map((day) => why(periods, day)),
      [EARLIER, null, EARLIER, null],
    );
  });

  test("without a record, the guest's file in the archive decides", () => {
    const another = (mark: string): string => `the guest in the archive has a different ${mark}`;
    assert.equal(why([], 5, `${id(1)}${card(1)}`, `${id(1)}${card(2)}`), null);
    assert.equal(why([], 5, `${id(1)}${card(1)}`, `${id(2)}${card(1)}`), another('id'));
    assert.equal(why([], 5, `${card(1)}hostname: a\n`, `${card(1)}hostname: b\n`), null);
    assert.equal(why([], 5, card(1), card(2)), another('MAC address'));
    assert.equal(why([], 5, 'hostname: a\n', 'hostname: b\n'), another('name'));
    assert.equal(why([], 5, id(1), null), 'the archive cannot be read, so the guest that it belongs to is unknown');
  });

  test('from its first backup on, a guest may be renamed and its archives encrypted', () => {
    const periods = record([10, { kind: 'backed-up' }], [20, { kind: 'backed-up' }]);
    assert.equal(why(periods, 5), null);
    assert.equal(why(periods, 15, 'hostname: a\n', 'hostname: b\n'), null);
    assert.equal(why(periods, 15, id(1), null), null);
    // Another cluster writes to the same folder.
    assert.match(why(periods, 15, id(1), id(2)) ?? '', /a different id/);
  });

  test('a wrong clock neither gives a guest the backups of another one, nor ends its pruning', () => {
    assert.equal(why(record([10, MADE], [20, DESTROYED], [1, MADE]), 15), EARLIER);
    assert.equal(why(record([9000, MADE]), 50, id(1)), null);
    assert.equal(why(record([10, MADE]), 9.9, id(1), id(1), 10.1), null);
    // A copy has a new time too.
    assert.equal(why(record([10, MADE]), 5, card(1), card(1), 15), EARLIER);
  });

  test('the record stays small, and a guest that it has forgotten is never the present one', () => {
    const many = Array.from({ length: 50 }, (_, index) => [10 + index, MADE] as const);
    const periods = record(...many, [70, restored(5)]);
    assert.equal(periods.length, 20);
    assert.deepEqual(
      [5, 12, 75].map((day) => why(periods, day)),
      [EARLIER, EARLIER, null],
    );
  });
});
