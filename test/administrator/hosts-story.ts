/** Declares the tests of the administrator on real hosts: a lost quorum, and a node that never returns. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../agent/os/wait.ts';
import { HostApp } from '../../electron/host/app.ts';
import { seeded } from '../../electron/simulator/chance.ts';
import { whyNoHosts, type HostLab } from '../hosts/lab/host-lab.ts';
import type { Host } from '../hosts/lab/host.ts';
import type { PowerSwitch } from '../hosts/power-switch.ts';
import { findDoubleStarts } from '../hosts/run-log.ts';
import { followAdvice } from './administrator.ts';
import { Fates, readCluster, type Desk } from './site.ts';

const WAIT_MS = 120_000;

interface Rig {
  readonly lab: HostLab;
  readonly nodes: readonly [Host, Host, Host];
  /** Missing where watchdogs fence. */
  readonly power?: PowerSwitch;
  /** The ids in the run log of the workloads that HA must keep running. */
  readonly workloads: readonly string[];
  close(): Promise<void>;
}

export function describeAdministrator(name: string, open: () => Promise<Rig>): void {
  describe(`the administrator on ${name}`, { skip: whyNoHosts() }, () => {
    const opened = new AsyncDisposableStack();
    let rig: Rig;
    let desk: Desk;
    let fates: Fates;
    const findHost = (node: string): Host => rig.nodes.find((host) => host.name === node) ?? assert.fail(node);

    before(async () => {
      rig = opened.adopt(await open(), (made) => made.close());
      const settings = mkdtempSync(join(tmpdir(), 'ringmaster-administrator-'));
      opened.defer(() => rmSync(settings, { recursive: true }));
      const { identityFile, knownHostsFile } = rig.lab;
      // The desktop app diagnoses faults without a connected page.
      const options = { settingsDirectory: settings, bundleDirectory: settings, knownHostsFile, lab: null };
      const app = opened.adopt(new HostApp({ ...options, shell: 'electron' }), (made) => made.close());
      for (const { address, name: node } of rig.nodes)
        await app.api.addHost({ name: node, address, port: 22, user: 'root', identityFile });
      fates = new Fates(app, (node) => findHost(node).isOn);
      const startMs = performance.now();
      desk = {
        app,
        api: app.guardedApi(),
        chance: seeded(1),
        log: (text) => console.log(`${Math.round((performance.now() - startMs) / 1000)} s ${text}`),
        site: {
          stateOf: (node) => fates.stateOf(node),
          powerOn(node) {
            rig.power?.withoutSupply.delete(findHost(node));
            return findHost(node).start();
          },
          powerOff: (node) => findHost(node).cutPower(),
          isNetworkCut: () => false,
          fixNetwork: () => assert.fail('The network works.'),
        },
      };
      assert.ok(await until(() => app.snapshot().clusters[0]?.health.isSound === true, WAIT_MS, 1000));
    });
    after(() => opened.disposeAsync());

    async function play(victims: readonly Host[], fate: 'broken' | 'lost'): Promise<void> {
      for (const host of victims) {
        fates.set(host.name, fate);
        rig.power?.withoutSupply.add(host);
      }
      await Promise.all(victims.map((host) => host.cutPower()));
      assert.ok(await until(() => !readCluster(desk).health.isSound, WAIT_MS, 1000), 'The app shows no fault.');
      await followAdvice(desk);
      const runs = await rig.lab.readRuns();
      const stopped = rig.workloads.filter((id) => !runs.some((run) => run.id === id && run.endMs === null));
      assert.deepEqual(stopped, [], 'The app calls the cluster healthy, and these do not run.');
      assert.deepEqual(findDoubleStarts(runs.filter(({ id }) => rig.workloads.includes(id))), []);
    }

    test('two of three nodes fail, and return only after a forced quorum', async () => {
      await play(rig.nodes.slice(1), 'broken');
      assert.equal(readCluster(desk).quorum.totalVotes, 3);
    });

    test('the node of a workload dies, and is removed', async () => {
      const run = (await rig.lab.readRuns()).findLast(({ id }) => id === rig.workloads[0]) ?? assert.fail();
      await play([findHost(run.node)], 'lost');
      assert.deepEqual(
        readCluster(desk).members.map((member) => member.name),
        rig.nodes.map((host) => host.name).filter((node) => node !== run.node),
      );
    });
  });
}
