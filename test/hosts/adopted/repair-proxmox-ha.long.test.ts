/** Repairs changed addresses on Proxmox VE while HA is armed and guests run: through the app, and with the copied script. */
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

const NETWORK = '10.10.10';
const COMPLETE = { fileEdit: 'complete' } as const;

for (const release of [9, 8] as const)
  describe(`the repair of Proxmox VE ${release} with HA armed`, { skip: whyNoHosts() }, () => {
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-repair-'));
    let pve: PveCluster;
    let app: HostApp;
    let repair: RepairThroughApp;

    /** Moves the ring off the addresses that SSH uses, so that the app still reaches a node whose ring address changes. */
    async function useOwnNetwork(): Promise<void> {
      const [hp1] = pve.nodes;
      const edits = pve.nodes.map(({ address, number }) => `s/addr: ${address}$/addr: ${NETWORK}.${number}/`);
      await hp1.runOnConsole(`sed '${edits.join('; ')}; s/config_version: .*/config_version: 10/' /etc/pve/corosync.conf > /root/new.conf
cat /root/new.conf > /etc/pve/corosync.conf.new && mv /etc/pve/corosync.conf.new /etc/pve/corosync.conf`);
      const installed = `timeout 60 sh -c 'until grep -q "config_version: 10" /etc/corosync/corosync.conf; do sleep 0.3; done'`;
      for (const script of [installed, 'systemctl stop corosync', 'systemctl start corosync'])
        await Promise.all(pve.nodes.map((node) => node.runOnConsole(script)));
      await pve.waitUntilWritable();
    }

    /** hp3 has no guest and is not the HA manager, so losing quorum does not reset it. */
    async function moveAddress(last: number): Promise<ReviewedRepair> {
      const [, , hp3] = pve.nodes;
      assert.equal(await pve.isWatchdogActive(hp3), false);
      await hp3.runOnConsole(`set -e
sed -i 's|^Address=.*|Address=${NETWORK}.${last}/24|' /etc/systemd/network/20-net10.network
networkctl reload && ip -4 addr flush dev net10 && networkctl reconfigure net10`);
      return repair.plan(
        ['address-changed'],
        {},
        ({ blockers, nodes }) =>
          blockers.length === 0 && nodes.map(({ state }) => state).join() === 'quorate,quorate,no-quorum',
      );
    }

    /** Only a restart of all nodes can move the ring to another network. */
    async function editAddresses(edit: string): Promise<ReviewedRepair> {
      await pve.nodes[0].runOnConsole(`sed -i '${edit}' /etc/corosync/corosync.conf`);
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
      pve = await PveCluster.up({ release });
      const [hp1, hp2, hp3] = pve.nodes;
      await useOwnNetwork();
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

    test('one node with a new address rejoins while HA stays armed on the others', async () => {
      const { steps } = await repair.run(await moveAddress(33));
      assert.doesNotMatch(steps.map(({ title }) => title).join(), /Disarm/);
      await checkUnharmed('10.10.10.33');
    });

    test('the app disarms HA, restarts Corosync and arms HA again', async () => {
      const { steps } = await repair.run(await editAddresses('s/10.10.10./10.10.20./; s/20.33$/20.3/'), COMPLETE);
      assert.match(steps.flatMap(({ output }) => output).join('\n'), /The watchdog is closed on hp1(,| and) hp2/);
      await checkUnharmed('10.10.20.3');
    });

    test('the copied script does the same', async () => {
      const { script } = await editAddresses('s/10.10.20./10.10.10./; s/10.10.10.3$/&3/');
      const ssh = `ssh -F /dev/null -o BatchMode=yes -o UserKnownHostsFile=${pve.lab.knownHostsFile}`;
      await must('env', [`SSH=${ssh}`, 'sh', '-c', script]);
      await checkUnharmed('10.10.10.33');
    });
  });
