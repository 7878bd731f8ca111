/** Tests a Debian container with two images on shared storage, which writes to both while Pacemaker migrates it. */
import assert from 'node:assert/strict';
import { closeSync, copyFileSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { HaState } from '../../../../agent/core/pacemaker/ha-state.ts';
import { BRIDGE_ADDRESS, ContainerNodes, whyNoContainerLab } from './container-nodes.ts';
import { acknowledgementsIn, assertClean, assertKept, recordsIn, type Acknowledgement } from '../guest-records.ts';
import { FENCE } from '../../fenced-nodes.ts';
import { until } from '../../lab-nodes.ts';
import { rootOfNode } from '../node-root.ts';
import { realGuests, ROOT_RECORDS, SRV_RECORDS, whyNoRealGuests } from '../real-guests.ts';

const NODES = ['pve1', 'pve2', 'pve3'] as const;
const VMID = 7320;
const ADDRESS = '192.0.2.2';
/** `records`: the writer's file, as the container sees it. `inImage`: the same file in its volume. */
const VOLUMES = [
  { slot: 'rootfs', records: ROOT_RECORDS, inImage: ROOT_RECORDS },
  { slot: 'mp0', records: SRV_RECORDS, inImage: '/records' },
] as const;

void describe('a real container under HA', { skip: whyNoContainerLab || whyNoRealGuests }, () => {
  const lab = new ContainerNodes();
  /** The writer's output of each boot. It is in the container's memory, and an open file outlasts the container. */
  const outputs: number[] = [];
  const acknowledgedIn = (output: number): Acknowledgement[] =>
    acknowledgementsIn(readFileSync(`/proc/self/fd/${output}`, 'latin1'));

  const place = (): string => {
    const { resources } = JSON.parse(lab.run('pve1', 'pvecm ha status --json')) as HaState;
    const managed = resources.find(({ vmid, state }) => vmid === VMID && state === 'running');
    return managed?.nodes[0] ?? assert.fail(`Pacemaker does not run it: ${JSON.stringify(resources)}`);
  };
  /** Waits until the container has booted and writes on this node, and keeps its output. */
  const followWriter = async (node: string): Promise<void> => {
    const pid = await until(`the writer on ${node}`, 60_000, () => lab.on(node, 'pgrep -x writer').out.trim() || null);
    const output = openSync(join(rootOfNode(lab, node), `proc/${pid}/fd/1`), 'r');
    outputs.push(output);
    await until(`records on ${node}`, 60_000, () => acknowledgedIn(output).length >= 40);
  };
  const assertReleased = (node: string): void =>
    assert.equal(lab.holds(node), '', `${node} still holds the container's images`);

  before(async () => {
    const { template } = await realGuests(console.log);
    await lab.formed({ engine: 'corosync' });
    await lab.connect(NODES, []);
    copyFileSync(template, join(lab.directory, 'nodes/pve1/root/debian.tar.zst'));
    const volumes = '--rootfs common:0.5 --mp0 common:0.1,mp=/srv,backup=1';
    const network = `--hostname writer --net0 name=eth0,bridge=vmbr0,ip=${ADDRESS}/24`;
    lab.run(
      'pve1',
      `pct create ${VMID} /root/debian.tar.zst --unprivileged 1 --features nesting=1 ${volumes} ${network}`,
    );
    lab.run('pve1', `pvecm ha add ${VMID} ${FENCE}`);
    await followWriter(place());
  });
  after(() => {
    for (const output of outputs) closeSync(output);
    lab.remove();
  });

  void test('it boots without a failed service, and has its static address on the bridge', () => {
    const node = place();
    const inside = (command: string): string => lab.on(node, `timeout 60 pct exec ${VMID} -- ${command}`).out;
    const state = inside('systemctl is-system-running --wait');
    assert.equal(state, 'running\n', state + inside('systemctl status --failed --no-pager'));
    assert.match(inside(`ping -c 1 -w 10 -I ${ADDRESS} ${BRIDGE_ADDRESS}`), / 1 received/);
  });

  void test('with nesting it can mount /proc anew, as a container within it would', () => {
    const { code, err } = lab.on(
      place(),
      `pct exec ${VMID} -- unshare --pid --fork --mount-proc test -d /dev/.lxc/proc/1`,
    );
    assert.equal(code, 0, err);
  });

  void test('the status of HA on another node says when its storage is away', () => {
    const node = place();
    const other = node === 'pve1' ? 'pve2' : 'pve1';
    assert.doesNotMatch(lab.run(other, 'pvecm ha status'), /The storage of/);
    const bindfs = lab.run(node, 'pgrep -x bindfs').trim();
    lab.run(node, `kill -STOP ${bindfs}`);
    try {
      const status = lab.run(other, 'pvecm ha status');
      assert.match(status, new RegExp(`ct:${VMID} +runs on ${node}; storage common is UNAVAILABLE`));
      assert.match(status, new RegExp(`FAILED +The storage of ct:${VMID}: On ${node}, .*did not respond`));
    } finally {
      lab.run(node, `kill -CONT ${bindfs}`);
    }
  });

  void test('in a migration, there and back, the former node lets go of the images before the next one opens them', async () => {
    const first = place();
    const other = first === 'pve1' ? 'pve2' : 'pve1';
    for (const [from, to] of [
      [first, other],
      [other, first],
    ] as const) {
      const held = lab.holds(from);
      assert.equal(held.match(/^device /gm)?.length, VOLUMES.length, held);
      assert.match(held, /^mount /m);
      // The end of the migration is too late to look: ext4 delays a second mount, and the former node may let go meanwhile.
      const handover = lab.watchHandover(from, to);
      lab.run(from, `pct migrate ${VMID} ${to} --restart`);
      assert.equal(place(), to);
      assert.match(lab.holds(to), /^device /m);
      const { code, out, err } = await handover;
      assert.equal(code, 0, err);
      assert.equal(out, '', `${from} still held an image when ${to} opened one:\n${out}`);
      assertReleased(from);
      await followWriter(to);
    }
    assert.deepEqual(lab.resets(), []);
  });

  void test('it goes on when vzdump, which has paused it, is killed or loses its console', async () => {
    const node = place();
    const state = `lxc-info -P /run/ringmaster/containers -n ${VMID} -sH`;
    for (const signal of ['KILL', 'HUP']) {
      const hook = `#!/bin/sh\n[ "$1" = pre-restart ] || exit 0\n${state} > /root/seen\nkill -${signal} $PPID\n`;
      writeFileSync(join(lab.directory, 'nodes', node, 'root/hook'), hook, { mode: 0o755 });
      lab.on(node, `vzdump ${VMID} --script /root/hook --exclude-path /usr --dumpdir "$(mktemp -d)"`);
      assert.equal(lab.run(node, 'cat /root/seen; rm /root/seen'), 'FROZEN\n');
      const look = `${state}; grep lock /etc/pve/lxc/${VMID}.conf || true`;
      await until(
        `a running container without a lock after SIG${signal}`,
        30_000,
        () => lab.run(node, look) === 'RUNNING\n',
      );
    }
  });

  void test('after a shutdown both images are clean, and hold every record that was acknowledged', async () => {
    const node = place();
    lab.run(node, `pct shutdown ${VMID}`);
    for (const one of NODES) assertReleased(one);
    const config = lab.run(node, `pct config ${VMID}`);
    const acknowledged = outputs.flatMap(acknowledgedIn);
    for (const { slot, records, inImage } of VOLUMES) {
      const volume = new RegExp(`^${slot}: common:([^,\\n]+)`, 'm').exec(config)?.[1] ?? assert.fail(config);
      const image = join(lab.directory, 'equipment/storage/images', volume);
      await assertClean(image);
      assertKept(
        acknowledged.filter(({ path }) => path === records),
        await recordsIn(image, inImage, lab.directory),
      );
    }
  });

  void test('the status of HA names a node of the ring without Pacemaker, on that node too', () => {
    lab.run('pve3', '/var/lib/ringmaster/current/ringmaster-agent service stop pacemaker');
    for (const node of ['pve1', 'pve3'])
      assert.match(lab.run(node, 'pvecm ha status'), /pve3 is not available for HA: Pacemaker is stopped there/);
  });
});
