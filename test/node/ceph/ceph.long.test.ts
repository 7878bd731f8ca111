/** Tests may-stop, the gates of a rolling run, the flag noout and the check-up against Debian's real Ceph. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { cephDaemonsUp } from '../../../agent/core/ceph/daemons.ts';
import { cephIsBack, cephMayStop } from '../../../agent/core/ceph/gates.ts';
import { setNoout, takeBackNoout } from '../../../agent/core/ceph/noout.ts';
import type { Checkup } from '../../../agent/core/health/full-check/checkup.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { unpackCeph } from '../../../build/test-run/prepare.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { labPaths, readState } from '../../../electron/lab/state.ts';
import { factsOf } from '../../../renderer/features/may-stop/facts-of.ts';
import { describeStopAnswer } from '../../stop-sentences.ts';
import { NOOUT, toRig } from '../../fixes/proofs/ceph.ts';
import { askDoctor, provePrinted } from '../../fixes/prove-printed.ts';
import { LabCeph } from './lab-ceph.ts';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';

const unpacked = whyNoLab === false ? await unpackCeph() : null;

describe('a cluster with Ceph', { skip: whyNoLab || (unpacked === null && "Debian's Ceph is not unpacked") }, () => {
  const lab = new LabNodes();
  let ceph: LabCeph;
  before(async () => (ceph = new LabCeph(lab, await lab.formed(), unpacked ?? '')));
  after(() => lab.remove());

  /** Waits for an answer of may-stop, because Ceph's statistics follow a change within seconds. */
  async function says(on: string, node: string, expected: RegExp): Promise<number | null> {
    let last = { code: null as number | null, out: '' };
    const matches = (): boolean => expected.test((last = lab.on(on, `pvecm may-stop ${node}`)).out);
    await until(`${expected}`, 40_000, matches, () => last.out);
    return last.code;
  }
  async function opens(node: string, running?: readonly string[]): Promise<void> {
    let last = {};
    const isOpen = async (): Promise<boolean> => {
      const answer = await cephIsBack(ceph.shell(node), running);
      last = answer;
      return answer.kind === 'yes';
    };
    await until(`Ceph to be back on ${node}`, 60_000, isOpen, () => JSON.stringify(last));
  }
  const flagged = (): string[] => {
    const map = JSON.parse(lab.run('pve1', 'ceph osd dump -f json')) as { flags: string; crush_node_flags: object };
    assert.doesNotMatch(map.flags, /noout/);
    return Object.keys(map.crush_node_flags).sort();
  };
  const leftBehind = (): string[] => {
    const { findings, unchecked } = JSON.parse(lab.on('pve1', 'pvecm doctor --json').out) as Checkup;
    assert.ok(
      unchecked.every(({ check }) => check !== 'Ceph flags'),
      JSON.stringify(unchecked),
    );
    return findings.flatMap(({ id, remedy }) => (id === 'ceph-noout' ? (remedy?.steps?.[0]?.command ?? '') : []));
  };

  test('a mere client is not asked about a Ceph that does not answer, and a backup says no until it has ended', async () => {
    assert.equal(await says('pve1', 'pve2', /^Yes\.\n {2}Without pve2/), 0);
    lab.run(
      'pve2',
      String.raw`set -e
mkdir -p /etc/pve/nodes/pve2/qemu-server
printf 'name: web\nmemory: 64\n' > /etc/pve/nodes/pve2/qemu-server/101.conf
printf '#!/bin/sh\n[ "$1" != backup-end ] || { touch /run/held; timeout 60 sh -c "until [ -e /run/go ]; do sleep 0.1; done"; }\n' > /root/hook
chmod +x /root/hook`,
    );
    const backup = lab.begin('pve2', 'vzdump 101 --dumpdir /root --script /root/hook');
    await Promise.race([
      lab.shows('pve2', 'ls /run/held', '/run/held\n', 30_000),
      backup.ended.then(({ err, out }) => assert.fail(out + err)),
    ]);
    assert.equal(await says('pve1', 'pve2', /^No: a backup is running\.\n {2}pve2 is backing up web \(101\)/), 1);
    lab.run('pve2', 'touch /run/go');
    assert.equal((await backup.ended).code, 0);
  });

  test('yes while Ceph is clean, though it has warnings, once its error is muted', async () => {
    await ceph.create();
    await opens('pve1');
    assert.doesNotMatch(lab.run('pve1', 'ceph health'), /HEALTH_OK/);
    // The unpacked Ceph lacks the Python libraries of its manager's modules.
    assert.equal(
      await says(
        'pve1',
        'pve2',
        /^No: Ceph reports an error\.\n.*HEALTH_ERR.*\n.*\n +ceph health mute MGR_MODULE_ERROR\n/,
      ),
      1,
    );
    lab.run('pve1', 'ceph health mute MGR_MODULE_ERROR --sticky');
    assert.equal(await says('pve1', 'pve2', /^Yes\.\n[^]*Ceph can run without osd\.1, mon\.pve2 and mds\.pve2\./), 0);
  });

  test('a rolling reboot sets noout for the empty node, and an abort takes it back', () => {
    const { code, err, out } = lab.on('pve1', 'pvecm rolling reboot pve2 --hold');
    assert.match(out, /paused\. pve2 is drained/, err);
    assert.deepEqual([code, flagged()], [3, ['store-pve2']]);
    lab.run('pve1', 'pvecm rolling abort');
    assert.deepEqual(flagged(), []);
  });

  test("noout is on the node's host alone, and only another flag is a finding while the run holds it", async () => {
    const claim = { run: 'first', node: 'pve2', forS: 3600 };
    assert.deepEqual(await setNoout(ceph.shell('pve2'), claim), { kind: 'yes' });
    assert.deepEqual(flagged(), ['store-pve2']);
    lab.run('pve3', 'ceph osd set-group noout store-pve3');
    assert.deepEqual(await setNoout(ceph.shell('pve3'), { ...claim, node: 'pve3' }), { kind: 'yes' });
    assert.deepEqual(leftBehind(), ['ceph osd unset-group noout store-pve3']);
  });

  test('with one OSD down Ceph refuses the others, on the node and in the app, and the gate opens when its groups are back', async () => {
    const stopping = await cephMayStop(ceph.shell('pve2'));
    const running = stopping.kind === 'yes' ? stopping.running : assert.fail(JSON.stringify(stopping));
    ceph.stop('pve2', 'osd.1');
    assert.notEqual((await cephMayStop(ceph.shell('pve3'))).kind, 'yes');
    const refused =
      /^No: Ceph needs the node\.\n {2}Ceph refuses to stop osd\.2: unsafe to stop osd\(s\) at this time \(9 PGs/;
    assert.equal(await says('pve3', 'pve3', refused), 1);
    assert.match(await inApp(3), refused);
    assert.deepEqual(await cephIsBack(ceph.shell('pve2'), running), {
      kind: 'no',
      reason: "Ceph's osd.1 is not running again yet.",
    });
    const listed = await cephDaemonsUp(ceph.shell('pve3'));
    const up = listed.kind === 'yes' ? listed.up : assert.fail(JSON.stringify(listed));
    assert.deepEqual(
      running.filter((name) => !up.includes(name)),
      ['osd.1'],
    );
    assert.deepEqual(new Set(up.map((name) => name.slice(0, 3))), new Set(['mon', 'osd', 'mgr', 'mds']));
    ceph.start('pve2', 'osd.1');
    await opens('pve2', running);
    assert.match(lab.run('pve1', 'ceph pg stat'), /^9 pgs: 9 active\+clean;/);
  });

  test("the run's flag is a finding once its time is over, and another node takes back that flag alone", async () => {
    await setNoout(ceph.shell('pve2'), { run: 'first', node: 'pve2', forS: 0 });
    const remedies = leftBehind().sort();
    assert.deepEqual(remedies, ['ceph osd unset-group noout store-pve2', 'ceph osd unset-group noout store-pve3']);
    assert.deepEqual(await takeBackNoout(ceph.shell('pve1'), { run: 'first' }), { kind: 'yes' });
    assert.deepEqual(flagged(), ['store-pve3']);
    assert.doesNotMatch(lab.run('pve1', 'ceph config-key ls'), /ringmaster/);
    await provePrinted(toRig(lab, 'pve1'), askDoctor, [NOOUT]);
  });

  test('Ceph refuses the last metadata server, and a monitor that its quorum needs', async () => {
    ceph.stop('pve2', 'mds.pve2');
    await says('pve1', 'pve1', /Ceph refuses to stop mds\.pve1: /);
    ceph.stop('pve3', 'mon.pve3');
    await says('pve1', 'pve1', /Ceph refuses to stop mon\.pve1: not enough monitors/);
  });

  test('without a quorum of monitors it says no within its limit', async () => {
    ceph.stop('pve2', 'mon.pve2');
    // The last monitor goes on answering until its lease has run out.
    const state = (): string => lab.run('pve1', 'ceph --admin-daemon /run/ceph/ceph-mon.pve1.asok mon_status');
    await until('the last monitor to lose its quorum', 60_000, () => /"state": "probing"/.test(state()), state);
    const began = performance.now();
    const { code, out } = lab.on('pve1', 'pvecm may-stop pve2');
    assert.match(out, /^No: Ceph's state is unknown\.\n.*timed out: the monitors may have no quorum/);
    assert.equal(code, 1);
    assert.ok(performance.now() - began < 30_000);
  });

  async function inApp(nodeId: number): Promise<string> {
    const paths = labPaths(lab.directory);
    const { nodes, port } = readState(paths) ?? assert.fail('no lab');
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-settings-'));
    const app = new HostApp({
      settingsDirectory: settings,
      knownHostsFile: paths.knownHosts,
      lab: null,
      shell: 'browser',
      bundleDirectory: join(settings, 'no-bundle'),
    });
    try {
      for (const { address, name } of nodes)
        await app.api.addHost({ name, address, port, user: 'root', identityFile: paths.clientKey });
      const cluster = await until('the app to see all nodes', 60_000, () => {
        const { clusters, hosts } = app.snapshot();
        return hosts.every(({ agent }) => agent.kind === 'running') && (clusters[0] ?? false);
      });
      const details = await app.api.askBeforeStop(cluster.id, nodeId);
      return describeStopAnswer(mayStop(factsOf({ cluster, guests: [], operations: [], details }, nodeId, 'off')));
    } finally {
      app.close();
      rmSync(settings, { recursive: true });
    }
  }
});
