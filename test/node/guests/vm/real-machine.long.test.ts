/** Tests the backup of a virtual machine with Debian's kernel and ext4, which writes all the time. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { serialSocket } from '../../../../agent/guests/vm/domain-xml.ts';
import { must } from '../../../../electron/lab/run.ts';
import { ROOT_OFFSET } from '../../../hosts/lab/guest-images.ts';
import { whyNoGuests } from '../../guest-nodes.ts';
import { acknowledgementsIn, assertClean, assertKept, recordsIn, type Acknowledgement } from '../guest-records.ts';
import { LabNodes, until } from '../../lab-nodes.ts';
import { rootOfNode } from '../node-root.ts';
import { realGuests, ROOT_RECORDS, whyNoRealGuests } from '../real-guests.ts';

const VMID = 7330;
const RESTORED = 7331;
/** For an emulated machine on a busy host. */
const BOOT_MS = 240_000;

void describe('a real machine', { skip: whyNoGuests || whyNoRealGuests }, () => {
  const lab = new LabNodes();
  const home = join(lab.directory, 'nodes/pve1');
  let serial: Socket | undefined;
  let printed = '';

  /** Resolves to all acknowledgements, when the machine has made this many more. */
  const afterMore = (count: number, withinMs: number): Promise<Acknowledgement[]> => {
    const goal = acknowledgementsIn(printed).length + count;
    const look = (): Acknowledgement[] | null => {
      const all = acknowledgementsIn(printed);
      return all.length < goal ? null : all;
    };
    return until(`${count} more records`, withinMs, look, () => printed.slice(-2_000));
  };

  before(async () => {
    const { disk } = await realGuests(console.log);
    await lab.formed({ nodes: 1 });
    await must('cp', [disk, join(home, 'root/debian.raw')]);
    const disks = '--scsihw virtio-scsi-pci --scsi0 local:0,import-from=/root/debian.raw';
    lab.run('pve1', `qm create ${VMID} --memory 128 ${disks} --start`);
    serial = connect(join(rootOfNode(lab, 'pve1'), serialSocket('/run/ringmaster/guests', VMID)));
    serial.setEncoding('latin1').on('data', (text: string) => (printed += text));
    await once(serial, 'connect');
  });
  after(() => {
    serial?.destroy();
    lab.remove();
  });

  void test('a backup under writes restores every record from before it, on a clean file system', async () => {
    const earlier = await afterMore(50, BOOT_MS);
    // Not with run(), which blocks this process: the machine stops writing while nobody reads its serial port.
    const { code, out, err } = await lab.begin('pve1', `timeout 180 vzdump ${VMID} --mode snapshot --compress zstd`)
      .ended;
    assert.equal(code, 0, out + err);
    const untilItsEnd = acknowledgementsIn(printed).length;
    const all = await afterMore(10, 30_000);
    lab.run('pve1', `qm stop ${VMID}`);

    const archive = /archive '([^']+)'/.exec(out)?.[1] ?? assert.fail(`vzdump names no archive: ${out}`);
    lab.run('pve1', `qmrestore ${archive} ${RESTORED}`);
    const config = lab.run('pve1', `qm config ${RESTORED}`);
    const volume = new RegExp(`^scsi0: local:(${RESTORED}/[^,\\n]+)`, 'm').exec(config)?.[1] ?? assert.fail(config);
    const raw = join(lab.directory, 'restored.raw');
    await must('qemu-img', ['convert', '-O', 'raw', join(home, 'var/lib/vz/images', volume), raw]);
    const root = join(lab.directory, 'restored.ext4');
    await must('dd', [`if=${raw}`, `of=${root}`, 'bs=1M', `skip=${ROOT_OFFSET}`, 'iflag=skip_bytes', 'conv=sparse']);
    // Without a guest agent the backup is like a power cut. The replay of the journal is the only repair that it may need.
    await must('e2fsck', ['-p', '-E', 'journal_only', root]);
    await assertClean(root);

    const sums = await recordsIn(root, ROOT_RECORDS, lab.directory);
    assertKept(earlier, sums);
    assertKept(
      all.filter(({ number }) => number < sums.length),
      sums,
    );
    assert.ok(untilItsEnd > sums.length, 'the machine wrote nothing during the backup');
  });
});
