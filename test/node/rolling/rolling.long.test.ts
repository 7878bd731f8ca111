/** Reboots three nodes with guests one after the other. The leading process is killed, and the last node does not come back at first. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Task } from '../../../agent/core/task-log/task.ts';
import { whyNoGuests } from '../guest-nodes.ts';
import { until } from '../lab-nodes.ts';
import { NODES, PATIENCE, RollingNodes } from './rolling-nodes.ts';

const WRITER = 7500;
const CONTAINER = 7502;
const OFF = 7503;

void describe('a rolling reboot', { skip: whyNoGuests }, () => {
  const lab = new RollingNodes();
  let longestPause = (): number => Infinity;

  before(async () => {
    await lab.formed();
    await lab.connect(NODES, [WRITER]);
    lab.makeSharedVm('pve1', WRITER);
    // Only its own node has the folder, so it cannot migrate.
    lab.makeContainer('pve2', CONTAINER, 'mp0: /var/spool,mp=/tmp');
    lab.makeVm('pve3', OFF, 'onboot: 1');
    await lab.atOnce({ pve1: `qm start ${WRITER}`, pve2: `pct start ${CONTAINER}` });
    await until('the boot', 60_000, () => lab.sharedPulse(WRITER)?.boots === 1);
    longestPause = lab.watchWrites(WRITER);
  });
  after(() => lab.remove());

  void test('is planned with the memory that a machine has, and stops none that would not start again', () => {
    const plan = (more = ''): string => lab.on('pve1', `pvecm rolling reboot pve1 --plan ${more}`).out;
    const file = `/etc/pve/qemu-server/${WRITER}.conf`;
    lab.run(
      'pve1',
      `cp ${file} /root/writer.conf; echo 'memory: 9000000' > /root/waits; grep -v ^memory ${file} >> /root/waits; cat /root/waits > ${file}`,
    );
    assert.match(plan(), /VM 7500 .* migrates live/);
    assert.doesNotMatch(lab.on('pve2', 'pvecm may-stop pve1').out, /do not have enough memory/);
    assert.match(
      plan(`--shut-down ${WRITER}`),
      /would not start again on pve1: memory: 9000000 MiB.*\n +Choose: --skip pve1\n/,
    );
    lab.run('pve1', `cat /root/writer.conf > ${file}`);
  });

  void test('names the settings of SSH that keep a machine from migrating', async () => {
    const refusal = (): string => lab.on('pve1', `qm migrate ${WRITER} pve2 --online`).err;
    lab.run('pve2', 'echo AllowTcpForwarding no >> /etc/ssh/sshd_config');
    assert.match(refusal(), /needs SSH forwarding, but its sshd_config has "AllowTcpForwarding no"/);
    lab.run('pve2', "sed -i '$d' /etc/ssh/sshd_config; : > /root/.ssh/authorized_keys");
    assert.match(refusal(), /Permission denied.*Run "pvecm updatecerts" on pve2/);
    assert.match(lab.on('pve2', 'pvecm status').out, /authorized_keys is missing the cluster’s SSH keys/);
    const isTold = (): boolean =>
      /cannot log in to pve2.*On pve2, run "pvecm updatecerts"/.test(lab.on('pve1', 'pvecm status').out);
    await until('the warning on another node', 90_000, () => isTold() || null);
    assert.doesNotMatch(lab.run('pve2', 'pvecm updatecerts; pvecm status'), /authorized_keys/);
    await until('the end of that warning', 90_000, () => !isTold() || null);
  });

  void test('goes on after its leader is killed in a migration, and holds other changes off', async () => {
    lab.breakReboot('pve3');
    const plan = lab.run('pve1', `pvecm rolling reboot pve1 pve2 pve3 --shut-down all ${PATIENCE} --detach`);
    assert.match(
      plan,
      /^These cannot be migrated automatically:\n +CT 7502 .*bind mount point 'mp0'.*\n +Chosen: --shut-down 7502/,
    );
    assert.match(plan, /1\. pve1\n +VM 7500 .* migrates live to[^]*3\. pve3\n[^]*VM 7503 .* stays off/);
    await lab.untilRun('the first migration', ({ doing }) => doing?.startsWith('Migrate') === true);
    const [, leader = '', pid = ''] = lab.read('ringmaster/rolling-leader').split(' ');
    lab.run(leader, `grep -q rolling-leader /proc/${pid}/cmdline && kill -KILL ${pid}`);
    assert.match(lab.on('pve3', 'pvecm may-stop pve2').out, /^No: a cluster change .*is running a rolling reboot/s);
    assert.match(
      lab.on('pve3', 'pvecm rolling reboot').err,
      /rolling reboot started by root@pve1 is still in progress/,
    );
    await lab.untilRun('the second turn', ({ turn }) => turn?.node === 'pve2');
    await lab.untilRun('the last turn', ({ turn }) => turn?.node === 'pve3');
  });

  void test('pauses when a node does not come back, and resumes', async () => {
    await lab.untilRun('the pause', ({ pause }) => pause !== null);
    assert.match(lab.run('pve2', 'pvecm rolling status'), /paused\. pve3 is offline\.\n +pvecm rolling resume /);
    assert.match(lab.on('pve1', `qm migrate ${WRITER} pve3 --online`).err, /target node 'pve3' is in standby/);
    lab.good('start', 'pve3');
    assert.match(
      lab.run('pve1', 'pvecm rolling resume'),
      /pve1 +done\n +pve2 +done\n +pve3 +done\nIt took [^]*VM 7500 .*: 2 moves, no downtime seen\n[^]*Maintenance is done\./,
    );
  });

  void test('has rebooted each node once, and left every guest as it was', async () => {
    assert.deepEqual(lab.switched(), ['reboot pve1', 'reboot pve2', 'off pve3']);
    assert.equal(lab.run('pve1', `qm status ${WRITER}`), 'status: running\n');
    assert.equal(lab.run('pve2', `pct status ${CONTAINER}`), 'status: running\n');
    const boots = [lab.sharedPulse(WRITER)?.boots, lab.pulse('pve3', OFF)];
    assert.deepEqual([boots, lab.mostCopies(WRITER)], [[1, null], 1]);
    assert.equal(lab.run('pve1', 'ls /etc/pve/ringmaster/standby'), '');
    console.log(`The longest time between two writes of the guest was ${longestPause()} ms.`);
    assert.ok(longestPause() < 15_000);
    const isLogged = (): boolean =>
      (JSON.parse(lab.run('pve3', 'pvecm log --json')) as { tasks: Task[] }).tasks.some(
        ({ kind, outcome }) => kind === 'rolling-reboot' && outcome === 'done',
      );
    await until('the task', 20_000, isLogged);
  });

  void test('is maintenance in the timeline', () => {
    const { out } = lab.on('pve2', 'pvecm explain');
    console.log(out);
    for (const node of NODES) assert.match(out, new RegExp(`Ringmaster rebooted ${node} for maintenance`));
  });
});
