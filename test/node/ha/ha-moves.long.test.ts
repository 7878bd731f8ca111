/**
 * Tests that a move which cannot be made, or fails midway, leaves a guest of HA running where it was, whoever has ordered it, and that
 * a guest which no node could start runs again when its error is cleared.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { HaState } from '../../../agent/core/pacemaker/ha-state.ts';
import { agentDirectory } from '../../../build/agent-bundle.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { containerScript } from '../../../electron/lab/guests/tiny-guests.ts';
import { openLab } from '../../../electron/lab/open.ts';
import { whyNoFencedLab } from '../fenced-nodes.ts';
import { GUEST, HeldNodes, NODES, OUTPUTS } from '../held-nodes.ts';
import { until } from '../lab-nodes.ts';

const LOCAL = 7402;
const CONTAINER = 7403;

const sharedContainer = `pvesm set common --content images,rootdir
${containerScript('pve1', CONTAINER, ['startup: down=1']).replace('/var/lib/vz/', '/var/lib/shared/').replace('local:', 'common:')}`;

void describe('moves of guests under HA', { skip: whyNoFencedLab }, () => {
  const lab = new HeldNodes();
  const state = (node: string): HaState => JSON.parse(lab.run(node, 'pvecm ha status --json')) as HaState;
  async function scene() {
    const source = await lab.reset(true);
    const [second = '', third = ''] = NODES.filter((node) => node !== source);
    const process = (): string => lab.on(source, `cat /run/libvirt/qemu/vm-${GUEST}.pid`).out;
    const pid = process();
    const boots = lab.diskOf(GUEST)?.boots;
    const isUntouched = (): void => {
      assert.deepEqual([process(), lab.runsOn()], [pid, [source]]);
      const found = state(second).resources.find(({ vmid }) => vmid === GUEST);
      assert.deepEqual([found?.state, found?.isManaged, found?.nodes], ['running', true, [source]]);
    };
    return { source, second, third, boots, isUntouched };
  }
  const orders = (source: string, target: string): string[] => [
    `qm migrate ${GUEST} ${target} --online`,
    `pvecm ha standby ${source}`,
    `pvecm ha prefer ${GUEST} ${target}`,
  ];
  const NO_NETWORK = 'echo migration: secure,network=10.99.0.0/24 > /etc/pve/datacenter.cfg';

  before(() => lab.build());
  after(() => lab.remove());

  void test("the app lists HA's error of a guest, clears it, and reboots the guest", async (context) => {
    const { source } = await scene();
    const home = join(lab.directory, 'settings');
    const app = new HostApp({
      settingsDirectory: home,
      knownHostsFile: join(home, 'known_hosts'),
      lab: await openLab(lab.directory),
      bundleDirectory: agentDirectory,
      shell: 'browser',
    });
    context.after(() => app.close());
    const id = await until('the cluster in the app', 60_000, () => {
      const { clusters, hosts } = app.snapshot();
      return hosts.every(({ agent }) => agent.kind === 'running') ? (clusters[0]?.id ?? null) : null;
    });
    const listed = (haState: string) =>
      until(
        `${haState} in the list`,
        60_000,
        async () => (await app.api.guests(id)).guests.find((one) => one.haState === haState) ?? null,
      );
    assert.match((await listed('started')).obstacles?.['destroy'] ?? '', /Remove it from HA first/);
    assert.equal(lab.run(source, `pvecm ha clear ${GUEST}`), `vm:${GUEST} has no error.\n`);

    // Without its file the start fails at once, on one node after the other.
    const file = `/etc/pve/qemu-server/${GUEST}.conf`;
    lab.run(source, `qm stop ${GUEST} && mv ${file} /var/tmp/kept.conf`);
    lab.run(source, `crm_resource -r vm-${GUEST} --meta -d target-role && crm_resource --wait --timeout 60s`);
    lab.run(source, `cp /var/tmp/kept.conf ${file}`);
    assert.match(
      (await listed('error')).haNote ?? '',
      /^Its start failed on pve\d: .*no node has its configuration file/,
    );
    assert.deepEqual(lab.runsOn(), []);
    const boots = lab.diskOf(GUEST)?.boots ?? 0;
    assert.match(await app.api.clearHaError(id, `vm:${GUEST}`), /is cleared\. HA starts it/);
    await listed('started');
    await until('the boot', 60_000, () => lab.diskOf(GUEST)?.boots === boots + 1);
    assert.match(lab.run(source, 'pvecm log'), new RegExp(`Clear the HA error of vm:${GUEST}`));

    const { operation } = await app.api.changeGuests(id, { kind: 'reboot', vmids: [GUEST] });
    const { error } = await until(
      'the reboot',
      90_000,
      () => app.snapshot().operations.find((one) => one.id === operation && one.state !== 'running') ?? null,
    );
    assert.equal(error, null);
    await until('the second boot', 60_000, () => lab.diskOf(GUEST)?.boots === boots + 2);
  });

  void test('each order is refused when the target cannot be reached, and names the reason', async () => {
    const { isUntouched, second, source, third } = await scene();
    lab.run(source, NO_NETWORK);
    for (const order of orders(source, second)) {
      const { code, err } = lab.on(order.startsWith('qm') ? source : third, order);
      assert.notEqual(code, 0, order);
      assert.match(
        err,
        /cannot move to pve\d: pve\d has no address in the migration network.*Nothing was moved/,
        order,
      );
    }
    lab.run(source, 'rm /etc/pve/datacenter.cfg');
    assert.deepEqual(lab.ordersInForce(), []);
    isUntouched();
  });

  void test('each order is taken back when its migration fails midway', async () => {
    const { isUntouched, second, source } = await scene();
    for (const order of orders(source, second)) {
      const { ended } = await lab.holdMidway(source, order, 'migrateuri');
      lab.run(source, "pkill -KILL -f '[s]sh .*/run/libvirt/libvirt-sock'");
      lab.letGo(source);
      const { code, err } = await ended;
      assert.notEqual(code, 0, order);
      assert.match(err, new RegExp(`did not migrate to pve\\d: .*keeps running on ${source}`, 's'), order);
      assert.deepEqual(lab.ordersInForce(), []);
      isUntouched();
    }
  });

  void test('a preference waits for a migration that has arrived and has not removed its constraint yet', async () => {
    const { second, source, third } = await scene();
    lab.run(source, `crm_resource --move --resource vm-${GUEST} --node ${second} --lifetime PT1H`);
    lab.run(source, 'crm_resource --wait --timeout 120s');
    const { child, ended } = lab.begin(source, `pvecm ha prefer ${GUEST} ${third}`);
    await Promise.race([ended, new Promise((resolve) => child.stderr?.once('data', resolve))]);
    lab.run(source, `crm_resource --clear --resource vm-${GUEST}`);
    const { code, err, out } = await ended;
    assert.match(out + err, new RegExp(`has moved to ${third}.*Waiting: the migration constraint of vm:${GUEST}`, 's'));
    assert.deepEqual([code, lab.runsOn()], [0, [third]]);
  });

  void test('a preference is refused while the constraint of a killed migration would override it', async () => {
    const { second, source, third } = await scene();
    lab.run(source, `crm_resource --move --resource vm-${GUEST} --node ${second} --lifetime PT1H`);
    lab.run(source, 'crm_resource --wait --timeout 120s');
    const { code, err } = await lab.begin(source, `pvecm ha prefer ${GUEST} ${third}`).ended;
    lab.run(source, `crm_resource --clear --resource vm-${GUEST}`);
    assert.match(err, /constraint of \S+ is still set.*crm_resource --clear --resource vm-\d+\. Nothing was moved/);
    assert.deepEqual([code, lab.ordersInForce(), lab.runsOn()], [1, [], [second]]);
  });

  void test('a move that Pacemaker begins by itself waits under HA until it can be made', async () => {
    const { boots, isUntouched, second, source } = await scene();
    lab.run(source, `pvecm ha standby ${second} && pvecm ha prefer ${GUEST} ${second} && ${NO_NETWORK}`);
    // A preferred node that returns from a reboot asks nobody either.
    lab.run(source, `crm_attribute --node ${second} --name standby --delete`);
    await until('the postponed move', 90_000, () => {
      const ids = state(source).checks.map(({ id }) => id);
      return ids.some((id) => id.endsWith('postponed-move')) && !ids.some((id) => id.endsWith('failed-move'));
    });
    assert.match(
      lab.run(second, 'pvecm ha status'),
      /remains on pve\d and will move to pve\d when .*migration network/s,
    );
    isUntouched();
    lab.run(source, 'rm /etc/pve/datacenter.cfg');
    await until('the move', 120_000, () => lab.runsOn().join() === second);
    assert.equal(lab.diskOf(GUEST)?.boots, boots);
  });

  void test("a standby by Pacemaker's own tools waits for a backup", async () => {
    const { boots, source } = await scene();
    const { ended } = await lab.holdMidway(source, `vzdump ${GUEST} --dumpdir ${OUTPUTS}`, 'domjobinfo');
    lab.run(source, `crm_standby --node ${source} --update on`);
    await until('the hold', 40_000, () => state(source).checks.some(({ id }) => id.endsWith('failed-move')));
    lab.letGo(source);
    assert.equal((await ended).code, 0);
    await until('the move', 120_000, () => !['', source].includes(lab.runsOn().join()));
    assert.equal(lab.diskOf(GUEST)?.boots, boots);
  });

  void test('HA starts a guest again that a backup has stopped, when its process or its node dies', async () => {
    const backup = `vzdump ${GUEST} --dumpdir ${OUTPUTS} --mode stop`;
    const first = await scene();
    const killed = await lab.holdMidway(first.source, backup, 'map');
    lab.run(first.source, `pkill -KILL -f '[v]zdump ${GUEST}'; true`);
    lab.letGo(first.source);
    await killed.ended;
    await lab.untilAtRest('a killed backup', true);
    const { source } = await scene();
    await lab.holdMidway(source, backup, 'map');
    await lab.switchOff(source, 'at once');
    await until('the failover', 120_000, () => lab.runsOn().length === 1);
    assert.doesNotMatch(lab.fileOf(GUEST)?.text ?? '', /^lock/m);
  });

  void test('a standby stops no guest that can run only there', async () => {
    const { isUntouched, source } = await scene();
    lab.makeVm(source, LOCAL);
    lab.run(source, `pvecm ha add ${LOCAL} && crm_resource --wait`);
    const { code, err } = lab.on(source, `pvecm ha standby ${source}`);
    assert.equal(code, 1);
    assert.match(err, new RegExp(`vm:${LOCAL} cannot leave ${source}: no other node is allowed to run the guest`));
    assert.equal(lab.run(source, `qm status ${LOCAL}`), 'status: running\n');
    isUntouched();
    lab.run(source, `qm stop ${LOCAL}`);
    assert.equal(lab.run(source, `pvecm ha standby ${source}`), `${source} has handed over vm:${GUEST}.\n`);
  });

  void test('a container stays during its backup, and goes to its preferred node afterwards', async () => {
    await lab.reset(true);
    lab.run('pve1', sharedContainer);
    lab.run('pve1', `pct start ${CONTAINER} && pvecm ha add ${CONTAINER} && crm_resource --wait`);
    lab.run('pve1', `pvecm ha standby pve2 && pvecm ha prefer ${CONTAINER} pve2`);
    const hook = '[ $1 != backup-start ] || { touch /run/begun; while [ -e /run/begun ]; do sleep 0.2; done; }';
    lab.run('pve1', `printf '#!/bin/sh\\n%s\\n' '${hook}' > /root/hook && chmod +x /root/hook`);
    const { ended } = lab.begin('pve1', `vzdump ${CONTAINER} --dumpdir ${OUTPUTS} --script /root/hook`);
    await until('the backup', 60_000, () => lab.on('pve1', 'test -e /run/begun').code === 0);
    assert.match(lab.on('pve3', 'pvecm ha standby pve1').err, /CT 7403 is locked \(backup\)/);
    lab.run('pve1', 'crm_attribute --node pve2 --name standby --delete && crm_resource --wait');
    assert.equal(lab.run('pve1', `pct status ${CONTAINER} && rm /run/begun`), 'status: running\n');
    assert.equal((await ended).code, 0);
    await until('the move', 120_000, () => lab.on('pve2', `pct status ${CONTAINER}`).out === 'status: running\n');
  });
});
