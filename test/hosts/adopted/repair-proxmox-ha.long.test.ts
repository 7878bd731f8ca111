/** Repairs changed addresses on Proxmox VE 8, which has no disarm-ha, while guests run. hosts/repair/fixes-proxmox has release 9. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { ReviewedRepair } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { must } from '../../../electron/lab/run.ts';
import { RepairThroughApp } from '../../node/repair/repair-through-app.ts';
import { appOn } from '../app-on-host.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';

const COMPLETE = { fileEdit: 'complete' } as const;

describe('the repair of Proxmox VE 8 with HA armed', { skip: whyNoHosts() }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-repair-'));
  let pve: PveCluster;
  let app: HostApp;
  let repair: RepairThroughApp;

  /** Only a restart of all nodes can move the ring to another network. */
  async function editAddresses(network: string): Promise<ReviewedRepair> {
    await pve.nodes[0].runOnConsole(
      String.raw`sed -i -E 's/(ring0_addr: )([0-9]+\.){3}/\1${network}./' /etc/corosync/corosync.conf`,
    );
    const plan = await repair.plan(['unloaded-edit'], COMPLETE);
    const titles = plan.steps.map(({ title }) => title).join('\n');
    assert.match(titles, /^Disarm HA$.*^Stop Corosync$.*^Arm HA again$/ms);
    return plan;
  }

  async function checkUnharmed(address: string): Promise<void> {
    await pve.waitUntilWritable();
    await pve.waitForHa();
    assert.ok((await pve.nodes[0].runOnConsole('cat /etc/pve/corosync.conf')).includes(`${address}\n`));
    assert.deepEqual(pve.resets, []);
    // One run each, which has not ended: no outage, and no second start.
    const runs = (await pve.lab.readRuns()).map(({ endMs, id, node }) => `${id} ${node} ${endMs}`);
    assert.deepEqual(runs.sort(), ['100 hp1 null', '101 hp2 null']);
    for (const node of pve.nodes)
      assert.doesNotMatch(await node.runOnConsole('journalctl -u corosync'), /my config version/);
  }

  before(async () => {
    pve = await PveCluster.up({ release: 8, hasShortHaRounds: true });
    const [hp1, hp2, hp3] = pve.nodes;
    await hp3.runOnConsole('systemctl stop pve-ha-crm');
    await pve.addGuests([
      { vmid: 100, node: hp1, isHa: true },
      { vmid: 101, node: hp2, isHa: true },
    ]);
    app = await appOn(pve.lab, settings);
    repair = new RepairThroughApp(app, 'virt');
  });
  after(async () => {
    app?.close();
    await pve?.down();
    rmSync(settings, { recursive: true, force: true });
  });

  test('the app disarms HA, restarts Corosync and arms HA again', async () => {
    const { steps } = await repair.run(await editAddresses('10.10.20'), COMPLETE);
    assert.match(steps.flatMap(({ output }) => output).join('\n'), /The watchdog is closed on hp1(,| and) hp2/);
    await checkUnharmed('10.10.20.3');
  });

  test('the copied script does the same', async () => {
    const { script } = await editAddresses('10.10.10');
    const ssh = `ssh -F /dev/null -o BatchMode=yes -o UserKnownHostsFile=${pve.lab.knownHostsFile}`;
    await must('env', [`SSH=${ssh}`, 'sh', '-c', script]);
    await checkUnharmed('10.10.10.3');
  });

  test('a repair leaves a guest with onboot alone that was off before it', async () => {
    await pve.nodes[2].runOnConsole(
      String.raw`printf 'memory: 512\nonboot: 1\n' > /etc/pve/qemu-server/102.conf && systemctl stop corosync`,
    );
    const { isIncomplete, result } = await repair.run(await repair.plan(['service-stopped']));
    assert.equal(isIncomplete, undefined, result);
    assert.deepEqual(await pve.nodesRunning(102), []);
  });
});
