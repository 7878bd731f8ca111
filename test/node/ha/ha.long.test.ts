/**
 * Tests guests that Pacemaker manages: after a node was killed, a link was cut, or a node was shut down, never more than
 * one copy runs.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { setValue } from '../../../agent/core/conf/index.ts';
import type { HaState } from '../../../agent/core/pacemaker/ha-state.ts';
import { FENCE, FencedNodes, whyNoFencedLab } from '../fenced-nodes.ts';
import { until } from '../lab-nodes.ts';
import { NO_SBD, SEEMING_SBD } from '../seeming-sbd.ts';
import { emptyTreeDisk, fillTreeDisk, putTreeOnSmallDisk } from '../small-tree-disk.ts';

const NODES = ['pve1', 'pve2', 'pve3'] as const;
/** The first guest is on shared storage, the second on a disk of its node. */
const SHARED = 7310;
const LOCAL = 7311;

void describe('guests that HA manages', { skip: whyNoFencedLab }, () => {
  const lab = new FencedNodes();
  const state = (node: string): HaState => JSON.parse(lab.run(node, 'pvecm ha status --json')) as HaState;
  const placeOf = (node: string, vmid: number): string | null => {
    const found = state(node).resources.find((one) => one.vmid === vmid);
    return found?.state === 'running' ? (found.nodes[0] ?? null) : null;
  };
  const others = (node: string): string[] => NODES.filter((one) => one !== node);
  const beats = async (vmid: number, withinMs: number): Promise<void> => {
    const was = lab.sharedPulse(vmid);
    await until(`guest ${vmid} goes on`, withinMs, () => {
      const now = lab.sharedPulse(vmid);
      return now !== null && (now.boots !== was?.boots || now.beats > was.beats);
    });
  };
  /** Waits until all nodes are back and Pacemaker uses them. */
  const whole = (): Promise<unknown> =>
    until('all nodes in Pacemaker', 90_000, () => {
      const { code, out } = lab.on('pve1', 'pvecm ha status --json');
      return code === 0 && (JSON.parse(out) as HaState).nodes.filter((one) => one.state === 'online').length === 3;
    });

  before(async () => {
    await lab.formed();
    await lab.connect(NODES, [SHARED, LOCAL]);
    lab.makeSharedVm('pve1', SHARED);
    lab.makeVm('pve2', LOCAL);
  });
  after(() => lab.remove());

  void test('without fencing it is refused, and the plan says what is missing', () => {
    const plan = lab.on('pve2', `pvecm ha add ${SHARED} --plan`);
    assert.equal(plan.code, 1);
    assert.match(plan.out, /warning +Corosync as the engine: Pacemaker requires Corosync/);
    assert.match(plan.out, /FAILED +Fencing: .*two running copies would corrupt the disk/);
    assert.match(plan.out, /ok +VM 7310: Its disks are available on all nodes/);
    assert.equal(lab.on('pve2', `pvecm ha add ${SHARED}`).code, 1);
    assert.equal(lab.status('pve1')?.engine, 'totem');
  });

  void test('a device that names another node is refused', () => {
    const { code, err } = lab.on('pve1', `pvecm ha add ${SHARED} --fence fence_lab pve1:plug=pve2 pve2:plug=pve1`);
    assert.equal(code, 1);
    assert.match(err, /the device for pve[12] controls pve[12]: it would fence the wrong machine/);
    assert.deepEqual(state('pve1').resources, []);
  });

  void test('one command brings the rest, and starts the guests, also on two nodes at once', async () => {
    const plan = lab.run('pve1', `pvecm ha add ${LOCAL} --plan ${FENCE}`);
    assert.match(plan, /VM 7311: HA runs the guest only on pve2/);
    const both = await lab.atOnce({
      pve1: `pvecm ha add ${SHARED} ${FENCE}`,
      pve3: `pvecm ha add vm:${LOCAL} ${FENCE}`,
    });
    assert.match(both, /Waiting for another change/);
    const { fencing, resources } = state('pve2');
    assert.equal(fencing.kind, 'devices');
    for (const { runsOn, targets } of fencing.devices) assert.ok(runsOn !== null && !targets.includes(runsOn));
    assert.deepEqual(resources.map((one) => [one.name, one.state, one.onlyOn]).sort(), [
      [`vm:${SHARED}`, 'running', null],
      [`vm:${LOCAL}`, 'running', ['pve2']],
    ]);
    assert.match(lab.run('pve1', `pvecm ha add ${SHARED}`), /already/);
    const stored = (): string => lab.run('pve1', 'cibadmin --query | grep -o \' epoch="[0-9]*"\'');
    const again = `pvecm ha add ${SHARED} ${FENCE}`;
    const prefer = `pvecm ha prefer ${LOCAL} pve2`;
    lab.run('pve1', prefer);
    const before = stored();
    lab.run('pve1', `${again} && ${prefer}`);
    assert.equal(stored(), before, 'the same commands again leave the configuration of Pacemaker alone');
    assert.equal(lab.run('pve1', 'pvecm log prefer').match(/done +Set the HA rule: prefer pve2 for 7311/g)?.length, 2);
  });

  void test('doctor says in advance that the other nodes lack the ISO image or the bridge of a guest', async () => {
    const place = placeOf('pve1', SHARED) ?? assert.fail();
    const file = `/etc/pve/nodes/${place}/qemu-server/${SHARED}.conf`;
    const ask = (): string => lab.on(place, 'pvecm doctor').out.replaceAll(/\s+/g, ' ');
    const lacks = {
      'ide2: local:iso/only-here.iso,media=cdrom': /cannot start vm:7310: ide2: \S+only-here\.iso does not exist/,
      'net5: virtio=02:00:00:00:73:10,bridge=vmbr77': /cannot start vm:7310: net5: bridge 'vmbr77' does not exist/,
    };
    lab.run(place, `cp ${file} /root/guest.conf`);
    try {
      for (const [line, lack] of Object.entries(lacks)) {
        lab.run(place, `{ cat /root/guest.conf; echo '${line}'; } > ${file}`);
        await until(line, 60_000, () => lack.test(ask()));
      }
    } finally {
      lab.run(place, `cat /root/guest.conf > ${file}`);
    }
    await until('no lack', 60_000, () => !ask().includes('cannot start'));
  });

  void test('a node with sbd refuses a change that risks quorum, wherever it is applied', () => {
    const before = lab.run('pve1', 'cat /etc/pve/corosync.conf');
    const risky = Buffer.from(setValue(before, 'totem', 'token', '800')).toString('base64');
    lab.run('pve2', SEEMING_SBD);
    try {
      assert.match(lab.run('pve2', 'pvecm ha pause && pvecm ha resume'), /sbd .* cannot be disarmed/);
      for (const node of ['pve1', 'pve2']) {
        const { code, err } = lab.on(
          node,
          `echo ${risky} | base64 -d > /root/risky && pvecm conf apply /root/risky --yes`,
        );
        assert.notEqual(code, 0, err);
        assert.match(err, /may cause a loss of quorum.*sbd resets a node 5 s after/s);
      }
    } finally {
      lab.run('pve2', NO_SBD);
    }
    for (const node of NODES) assert.equal(lab.run(node, 'cat /etc/corosync/corosync.conf'), before);
  });

  void test('a restart of Corosync on all nodes, and its rollback, stop Pacemaker first and leave the guests running', async () => {
    const guest = (): string => lab.run('pve2', `cat /run/libvirt/qemu/vm-${LOCAL}.pid`);
    await until('the guest on pve2', 60_000, () => placeOf('pve1', LOCAL) === 'pve2');
    const pid = guest();
    lab.run('pve1', 'pvecm ha pause');
    const newPort = "sed 's/linknumber: 0/&\\n    mcastport: 5415/' /etc/pve/corosync.conf > /root/port";
    lab.run('pve1', `${newPort} && pvecm conf apply /root/port --yes --confirm-within 300`);
    await whole();
    assert.match(lab.run('pve3', 'pvecm conf revert'), /is running again on all nodes/);
    for (const node of NODES) {
      assert.equal(state(node).nodes.filter((member) => member.state === 'online').length, 3);
      assert.doesNotMatch(lab.run(node, 'cat /var/log/ringmaster/events.jsonl'), /pacemaker (exited|was killed)/);
    }
    assert.equal(guest(), pid);
    lab.run('pve1', 'pvecm ha resume');
  });

  void test('qm goes through Pacemaker: stop, start and a live migration', async () => {
    const place = placeOf('pve1', SHARED) ?? assert.fail('it does not run');
    lab.run(place, `qm stop ${SHARED}`);
    await sleep(12_000);
    assert.equal(placeOf('pve1', SHARED), null, 'Pacemaker did not start it again');
    lab.run(place, `qm start ${SHARED}`);
    const now = placeOf('pve1', SHARED) ?? assert.fail('it does not run');
    await beats(SHARED, 10_000);
    const was = lab.sharedPulse(SHARED);
    const target = now === 'pve3' ? 'pve1' : 'pve3';
    lab.run(now, `qm migrate ${SHARED} ${target} --online`);
    assert.equal(placeOf('pve1', SHARED), target);
    await beats(SHARED, 10_000);
    assert.equal(lab.sharedPulse(SHARED)?.boots, was?.boots, 'its memory migrated along');
    lab.run(target, `test -e /etc/pve/nodes/${target}/qemu-server/${SHARED}.conf`);
  });

  void test('a stopped guest that a rollback continues stays running', async () => {
    const drive = `qm set ${LOCAL} --delete scsi0 --scsi1 local:0.001`;
    lab.run('pve2', `qm stop ${LOCAL} && ${drive} && qm start ${LOCAL} && qm snapshot ${LOCAL} warm --vmstate`);
    lab.run('pve2', `qm stop ${LOCAL} && qm rollback ${LOCAL} warm`);
    await until('the guest in Pacemaker', 30_000, () => placeOf('pve1', LOCAL) === 'pve2');
    assert.doesNotMatch(lab.run('pve1', 'pvecm ha status'), /stopped by an administrator/);
  });

  void test('the guest of a killed node is back within 60 s elsewhere; one on a local disk is not', async () => {
    const place = placeOf('pve1', SHARED) ?? assert.fail('it does not run');
    if (place === 'pve2') lab.run('pve2', `qm migrate ${SHARED} pve3 --online`);
    lab.run(place === 'pve2' ? 'pve3' : place, `qm migrate ${SHARED} pve2 --online`);
    const was = lab.sharedPulse(SHARED) ?? assert.fail('it has no pulse');
    lab.good('kill', 'pve2');
    await until('a new boot', 60_000, () => (lab.sharedPulse(SHARED)?.boots ?? 0) > was.boots);
    assert.deepEqual(lab.resets(), ['pve2']);
    await sleep(5_000);
    assert.equal(placeOf('pve1', LOCAL), null);
    lab.run('pve1', `test -e /etc/pve/nodes/pve2/qemu-server/${LOCAL}.conf`);
    lab.good('start', 'pve2');
    await whole();
    await until('the guest on its local disk', 60_000, () => placeOf('pve1', LOCAL) === 'pve2');
  });

  void test('a node that is cut off is fenced before its guest starts elsewhere', async () => {
    const place = placeOf('pve1', SHARED) ?? assert.fail('it does not run');
    const [other = ''] = others(place);
    const was = lab.sharedPulse(SHARED) ?? assert.fail('it has no pulse');
    lab.good('cut', place);
    await until('a new boot', 60_000, () => (lab.sharedPulse(SHARED)?.boots ?? 0) > was.boots);
    assert.equal(lab.resets().at(-1), place);
    assert.notEqual(placeOf(other, SHARED), place);
    lab.good('heal');
    lab.good('start', place);
    await whole();
  });

  void test('while a full disk keeps the rest from writing, the guest of a killed node waits; then it starts once', async () => {
    const place = placeOf('pve1', SHARED) ?? assert.fail('it does not run');
    const [full = '', other = ''] = others(place);
    const was = lab.sharedPulse(SHARED) ?? assert.fail('it has no pulse');
    putTreeOnSmallDisk(lab, full);
    await until(`${full} writes again`, 30_000, () => lab.on(full, 'timeout 5 touch /etc/pve/small').code === 0);
    await fillTreeDisk(lab, full, place);
    lab.good('kill', place);
    await until('the fencing', 30_000, () => lab.resets().at(-1) === place);
    await sleep(10_000);
    assert.equal(lab.sharedPulse(SHARED)?.boots, was.boots, 'no node may take it over');
    emptyTreeDisk(lab, full);
    await until('a new boot', 90_000, () => (lab.sharedPulse(SHARED)?.boots ?? 0) > was.boots);
    assert.notEqual(placeOf(other, SHARED), place);
    lab.good('start', place);
    await whole();
  });

  void test('a migration whose source is killed in the middle ends with one copy', async () => {
    const place = placeOf('pve1', SHARED) ?? assert.fail('it does not run');
    const [target = '', qdevice = ''] = others(place);
    const was = lab.sharedPulse(SHARED) ?? assert.fail('it has no pulse');
    const { ended } = lab.begin(place, `qm migrate ${SHARED} ${target} --online`);
    const journal = join(lab.directory, 'nodes', target, `var/lib/ringmaster/moves/${SHARED}.json`);
    for (const end = Date.now() + 90_000; !existsSync(journal) && Date.now() < end;) await sleep(5);
    assert.ok(existsSync(journal), 'the migration has begun');
    lab.good('kill', place);
    await ended;
    await until('a new boot', 60_000, () => (lab.sharedPulse(SHARED)?.boots ?? 0) > was.boots);
    assert.notEqual(placeOf(qdevice, SHARED), place);
    lab.good('start', place);
    await whole();
  });

  void test('a node that shuts down hands its guest over live, and gets it back when it is preferred', async () => {
    const place = placeOf('pve1', SHARED) ?? assert.fail('it does not run');
    const [other = ''] = others(place);
    lab.run(other, `pvecm ha prefer ${SHARED} ${place}`);
    const was = lab.sharedPulse(SHARED) ?? assert.fail('it has no pulse');
    lab.run(place, 'kill -TERM $(cat /run/ringmaster/supervisor.pid)');
    await until('another node', 60_000, () => ![place, null].includes(placeOf(other, SHARED)));
    await beats(SHARED, 10_000);
    assert.equal(lab.sharedPulse(SHARED)?.boots, was.boots, 'it did not restart');
    await until(
      'the end of the agent',
      60_000,
      () => lab.on(place, 'test -e /run/ringmaster/supervisor.sock').code !== 0,
    );
    lab.good('kill', place);
    lab.good('start', place);
    await until('its return', 120_000, () => placeOf(other, SHARED) === place);
    assert.equal(lab.sharedPulse(SHARED)?.boots, was.boots, 'it did not restart');
  });

  void test('guests and nodes that are taken out run on, and no guest ever had two copies', () => {
    lab.run('pve1', `pvecm ha remove ${SHARED}`);
    assert.equal(
      NODES.filter((node) => lab.on(node, `virsh -q domstate vm-${SHARED}`).out.trim() === 'running').length,
      1,
    );
    const resets = lab.resets();
    lab.run('pve1', `pvecm ha remove ${LOCAL}; pvecm delnode pve3 --yes`);
    assert.deepEqual(
      state('pve1').nodes.map(({ name }) => name),
      ['pve1', 'pve2'],
    );
    assert.deepEqual(lab.resets(), resets, 'a node that leaves is not fenced');
    assert.deepEqual([lab.mostCopies(SHARED), lab.mostCopies(LOCAL)], [1, 1]);
  });

  void test("the lab's fence device takes only nodes of its lab, and its reboot starts a node again", async () => {
    const ask = (action: string, plug: string) =>
      lab.on('pve1', `printf 'action=${action}\\nplug=${plug}' | fence_lab`);
    const resets = lab.resets();
    for (const plug of ['pve9', '../pve2', '']) {
      const { code, err } = ask('off', plug);
      assert.deepEqual([code, err], [1, `the lab has no node "${plug}"\n`]);
    }
    assert.deepEqual(lab.resets(), resets);
    assert.equal(ask('list', '').out, 'pve1,\npve2,\npve3,\n');
    // It has left the cluster, so Pacemaker does not mind.
    assert.equal(ask('reboot', 'pve3').code, 0);
    assert.deepEqual(lab.resets(), [...resets, 'pve3']);
    await until('the boot of pve3', 60_000, () => lab.on('pve3', 'fence_lab -o status -n pve3').code === 0);
  });
});
