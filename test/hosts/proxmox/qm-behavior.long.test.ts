/** Checks the real qm with QEMU and its stand-in against the same expectations. programs.ts chooses which one runs. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PveCluster } from './pve-cluster.ts';

describe('qm', { skip: whyNoHosts() }, () => {
  let pve: PveCluster;

  const startWith = (lines: string) =>
    pve.spare.attemptOnConsole(`printf '${lines}\\n' > /etc/pve/qemu-server/100.conf && qm start 100`);

  /** Resolves to whether the command has killed guest 100. */
  async function kills(command: string): Promise<boolean | undefined> {
    await pve.spare.runOnConsole('PVE_CALLER=ha qm start 100');
    assert.ok(await until(async () => (await pve.nodesRunning(100)).length === 1, 20_000, 100));
    await pve.spare.runOnConsole(command);
    assert.ok(await until(async () => (await pve.nodesRunning(100)).length === 0, 20_000, 100));
    return (await pve.lab.readRuns()).at(-1)?.wasKilled;
  }

  before(async () => {
    pve = await PveCluster.up({ nodeCount: 0, spareCount: 1 });
    await pve.spare.runOnConsole(String.raw`set -e
mkdir -p /srv/tank/images/100 && truncate -s 1M /srv/tank/images/100/vm-100-disk-0.raw
printf '\ndir: tank\n\tpath /srv/tank\n\tcontent images\n\ndir: off\n\tpath /srv/tank\n\tcontent images\n\tdisable\n' >> /etc/pve/storage.cfg`);
  });
  after(() => pve?.down());

  test('does not start a VM without its storage, volume or bridge', async () => {
    for (const [line, error] of [
      ['scsi0: gone:100/vm-100-disk-0.raw', /storage 'gone' does not exist/],
      ['scsi0: off:100/vm-100-disk-0.raw', /storage 'off' is disabled/],
      ['scsi0: tank:100/vm-100-disk-1.raw', /volume 'tank:100\/vm-100-disk-1.raw' does not exist/],
      ['net0: virtio=BC:24:11:00:00:01,bridge=vmbr9', /bridge 'vmbr9' does not exist/],
    ] as const) {
      const { code, stderr, stdout } = await startWith(line);
      assert.match(stdout + stderr, error);
      assert.notEqual(code, 0);
    }
    assert.deepEqual(await pve.lab.readRuns(), []);
  });

  test('starts a VM with a disk, which pvesm lists meanwhile', async () => {
    const { code, stderr } = await startWith('scsi0: tank:100/vm-100-disk-0.raw');
    assert.equal(code, 0, stderr);
    assert.match(await pve.spare.runOnConsole('pvesm list tank && qm stop 100'), /^tank:100\/vm-100-disk-0.raw /m);
  });

  test('asks the guest only at a shutdown', async () => {
    assert.equal(await kills('qm shutdown 100'), false);
    assert.equal(await kills('qm stop 100'), true);
    assert.equal(await kills('kill -KILL "$(cat /run/qemu-server/100.pid)"'), true);
  });

  test('shuts a locked VM down only with --skiplock, and does not start it', async () => {
    assert.equal(await kills('qm set 100 --lock backup && ! qm shutdown 100 && qm shutdown 100 --skiplock 1'), false);
    const { stderr, stdout } = await pve.spare.attemptOnConsole('qm start 100');
    assert.match(stdout + stderr, /VM is locked \(backup\)/);
  });
});
