/**
 * Checks the real HA manager of Proxmox VE and its stand-in against the same expectations (programs.ts chooses which one runs).
 * HA spends most of its time waiting, so three clusters run at once. The tests of one cluster build on each other.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../agent/os/wait.ts';
import { connect } from '../app-on-host.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { findDoubleStarts, findOutages } from '../run-log.ts';
import { ROOT_PASSWORD } from './installation.ts';
import { PveCluster, type PveOptions } from './pve-cluster.ts';

const TIMEOUT_MS = 360_000;
/** HA recovers a guest once the lock of its node has expired, which takes 120 s. */
const LONGER_THAN_RECOVERY_MS = 160_000;

/** Each node has the HA guest 100 + its number. */
const guestOf = (node: Host): number => 100 + node.number;
const secondsSince = (startMs: number): string => `${Math.round((Date.now() - startMs) / 1000)} s`;

async function waitFor(what: string, isReached: () => boolean | Promise<boolean>): Promise<void> {
  assert.ok(await until(isReached, TIMEOUT_MS, 1000), `timeout while waiting for ${what}`);
}

async function listArmed(cluster: PveCluster): Promise<string[]> {
  const nodes = cluster.nodes.filter(({ isOn }) => isOn);
  const areActive = await Promise.all(nodes.map((node) => cluster.isWatchdogActive(node)));
  return nodes.filter((_, index) => areActive[index]).map(({ name }) => name);
}

/** The master comes first. */
async function sortByRole(cluster: PveCluster): Promise<[Host, Host, Host]> {
  const { master_node: name } = await cluster.readManagerStatus(cluster.nodes[0]);
  const master = cluster.nodes.find((node) => node.name === name);
  const [second, third] = cluster.nodes.filter((node) => node !== master);
  assert.ok(master && second && third, 'HA has no master');
  return [master, second, third];
}

const readState = async (cluster: PveCluster, node: Host, vmid: number): Promise<string | undefined> =>
  (await cluster.readManagerStatus(node)).service_status?.[`vm:${vmid}`]?.state;

const runsElsewhere = async (cluster: PveCluster, node: Host): Promise<boolean> =>
  (await cluster.nodesRunning(guestOf(node))).some((name) => name !== node.name);

function describeCluster(title: string, options: PveOptions, define: (get: () => PveCluster) => void): void {
  describe(title, { concurrency: 1 }, () => {
    let cluster: PveCluster | undefined;
    before(async () => {
      cluster = await PveCluster.up(options);
    });
    after(() => cluster?.down());
    define(() => cluster ?? assert.fail('the cluster did not start'));
  });
}

describe('HA of Proxmox VE', { skip: whyNoHosts(), concurrency: true }, () => {
  describeCluster('disarming', {}, (get) => {
    it('arms the watchdog only on the master and on nodes with an HA guest', async () => {
      const cluster = get();
      const [hp1, hp2, hp3] = cluster.nodes;
      assert.deepEqual(await listArmed(cluster), []);
      await cluster.addGuests([{ vmid: guestOf(hp1), node: hp1, isHa: true }]);
      const [master] = await sortByRole(cluster);
      assert.deepEqual(await listArmed(cluster), [...new Set([hp1.name, master.name])]);
      await cluster.addGuests([hp2, hp3].map((node) => ({ vmid: guestOf(node), node, isHa: true })));
      assert.deepEqual(await listArmed(cluster), ['hp1', 'hp2', 'hp3']);
      assert.match(await hp1.run('ha-manager status'), /^fencing armed /m);
    });

    it('closes all watchdogs at disarm-ha, and freezes the guests', async (t) => {
      const cluster = get();
      const [hp1] = cluster.nodes;
      const startMs = Date.now();
      await hp1.run('ha-manager crm-command disarm-ha freeze');
      await waitFor('closed watchdogs', async () => (await listArmed(cluster)).length === 0);
      t.diagnostic(`disarmed after ${secondsSince(startMs)}`);
      await waitFor('the status', async () => /^fencing disarmed/m.test(await hp1.run('ha-manager status')));
      for (const node of cluster.nodes) assert.equal(await readState(cluster, hp1, guestOf(node)), 'freeze');
    });

    it('leaves the guest of a node that died meanwhile frozen after arm-ha, until the node returns', async (t) => {
      const cluster = get();
      const [master, other, victim] = await sortByRole(cluster);
      await victim.cutPower();
      const startMs = Date.now();
      await cluster.waitUntilWritable([master, other]);
      await master.run('ha-manager crm-command arm-ha');
      await waitFor('armed watchdogs', async () => (await listArmed(cluster)).length === 2);
      t.diagnostic(`armed ${secondsSince(startMs)} after the power cut`);
      await sleep(LONGER_THAN_RECOVERY_MS);
      assert.equal(await readState(cluster, master, guestOf(other)), 'started');
      assert.equal(await readState(cluster, master, guestOf(victim)), 'freeze');
      assert.deepEqual(await cluster.nodesRunning(guestOf(victim)), []);

      await victim.start();
      await cluster.waitForHa();
      const runs = await cluster.lab.readRuns();
      assert.deepEqual(findDoubleStarts(runs), []);
      for (const node of [master, other]) assert.equal(runs.filter(({ id }) => id === `${guestOf(node)}`).length, 1);
      assert.deepEqual(cluster.resets, []);
    });
  });

  describeCluster('fencing', {}, (get) => {
    it('resets a node without quorum, and only then starts its guest elsewhere', async (t) => {
      const cluster = get();
      await cluster.addGuests(cluster.nodes.map((node) => ({ vmid: guestOf(node), node, isHa: true })));
      const [, , victim] = await sortByRole(cluster);
      await cluster.addGuests([{ vmid: 200, node: victim, isHa: false }]);
      const startMs = Date.now();
      await victim.setLink('host0', false);
      await waitFor('the reset', () => cluster.resets.length > 0);
      t.diagnostic(`reset after ${secondsSince(startMs)}`);
      // The 60 s of watchdog-mux count from the last round of the LRM, which was before the cut.
      assert.ok(Date.now() - startMs > 45_000, 'the reset came before the timeout of the watchdog');
      await waitFor('the recovery', () => runsElsewhere(cluster, victim));
      t.diagnostic(`recovered after ${secondsSince(startMs)}`);

      // The node has booted, but starts nothing without quorum.
      assert.ok(Number.parseFloat(await victim.runOnConsole('cat /proc/uptime')) * 1000 < Date.now() - startMs);
      assert.deepEqual(await cluster.nodesRunning(200), []);
      await victim.setLink('host0', true);
      await waitFor('the guest without HA', async () => (await cluster.nodesRunning(200)).includes(victim.name));
      assert.deepEqual(findDoubleStarts(await cluster.lab.readRuns()), []);
      assert.deepEqual(
        cluster.resets.map(({ node }) => node),
        [victim.name],
      );
    });

    it('restarts the guests of a master that has lost power', async (t) => {
      const cluster = get();
      await cluster.waitUntilWritable();
      const [master] = await sortByRole(cluster);
      const startMs = Date.now();
      await master.cutPower();
      await waitFor('the recovery', () => runsElsewhere(cluster, master));
      t.diagnostic(`recovered after ${secondsSince(startMs)}`);
      await cluster.waitForHa();
      const runs = await cluster.lab.readRuns();
      const [outage, ...later] = findOutages(runs, `${guestOf(master)}`, startMs, Date.now());
      assert.ok(outage && outage.endMs - outage.startMs > 100_000, 'HA did not wait for the lock of the node');
      assert.deepEqual([later, findDoubleStarts(runs), cluster.resets.length], [[], [], 1]);
    });
  });

  describeCluster('Proxmox VE 8', { release: 8 }, (get) => {
    it("accepts only root's password while pmxcfs is down", async () => {
      const cluster = get();
      const [hp1] = cluster.nodes;
      await hp1.runOnConsole('systemctl stop pve-cluster');
      const byKey = await hp1.attempt('true');
      const byPassword = await connect(cluster.lab, hp1, { user: 'root', password: ROOT_PASSWORD });
      if (byPassword.ok) byPassword.value.close();
      await hp1.runOnConsole('systemctl start pve-cluster');
      await cluster.waitUntilWritable();
      assert.match(byKey.stderr, /Permission denied/);
      assert.ok(byPassword.ok, JSON.stringify(byPassword));
    });

    it('has no disarm-ha', async () => {
      const cluster = get();
      const [hp1] = cluster.nodes;
      await cluster.addGuests([{ vmid: guestOf(hp1), node: hp1, isHa: true }]);
      assert.match(
        await hp1.run('dpkg-query -W pve-ha-manager; pveversion'),
        /^pve-ha-manager\t4\..*\npve-manager\/8\./,
      );
      assert.notEqual((await hp1.attempt('ha-manager crm-command disarm-ha freeze')).code, 0);
      const status = await hp1.run('ha-manager status');
      assert.match(status, /^service vm:101 \(hp1, started\)$/m);
      assert.doesNotMatch(status, /^fencing/m);
    });

    it('freezes the guests when the LRM stops, and closes the watchdogs with the CRM', async () => {
      const cluster = get();
      const [hp1] = cluster.nodes;
      const [master] = await sortByRole(cluster);
      const onAll = (script: string): Promise<string[]> => Promise.all(cluster.nodes.map((node) => node.run(script)));
      await onAll('systemctl stop pve-ha-lrm');
      assert.match(await hp1.run('ha-manager status'), /^service vm:101 \(hp1, freeze\)$/m);
      assert.deepEqual(await listArmed(cluster), [master.name]);
      await onAll('systemctl stop pve-ha-crm');
      assert.deepEqual(await listArmed(cluster), []);

      await cluster.blockCorosync(hp1, true);
      await sleep(80_000);
      assert.match(await hp1.run('cat /etc/pve/.members'), /"quorate": 0/);
      assert.deepEqual(cluster.resets, []);
      await cluster.blockCorosync(hp1, false);
      await cluster.waitUntilWritable();
      await onAll('systemctl start pve-ha-lrm');
      await cluster.waitForHa();
      assert.equal((await cluster.lab.readRuns()).length, 1);
    });

    it('migrates a guest, and starts it again after an orderly reboot', async () => {
      const cluster = get();
      const [hp1, hp2] = cluster.nodes;
      await hp1.run('qm migrate 101 hp2 --online 1');
      await waitFor('the migration', () => runsElsewhere(cluster, hp1));
      await cluster.waitForHa();
      await hp2.reboot();
      await cluster.waitForHa();
      const runs = await cluster.lab.readRuns();
      assert.deepEqual(
        runs.map(({ node }) => node),
        ['hp1', 'hp2', 'hp2'],
      );
      assert.deepEqual([findDoubleStarts(runs), cluster.resets], [[], []]);
    });

    it('only queues "qm stop" of an HA guest, and the manager then changes the requested state', async () => {
      const cluster = get();
      const [, hp2] = cluster.nodes;
      assert.equal(await hp2.run('qm stop 101 && qm status 101'), 'Requesting HA stop for VM 101\nstatus: running\n');
      await waitFor('the stop', async () => (await cluster.nodesRunning(101)).length === 0);
      assert.match(await hp2.run('ha-manager config'), /state stopped/);
    });
  });
});
