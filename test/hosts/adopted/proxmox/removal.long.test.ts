/** A Proxmox VE cluster of five nodes shrinks to one, through the app's API. The tests build on each other. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { OperationView } from '../../../../electron/host/api.ts';
import { until } from '../../../node/lab-nodes.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import { listSubcommands, ProceduresOnPve, WAIT_MS } from './procedures-on-pve.ts';

const NAMES = ['hp1', 'hp2', 'hp3', 'hp4', 'hp5'];
const AUTHORIZED_KEYS = '/etc/pve/priv/authorized_keys';

describe('removals on Proxmox VE', { skip: whyNoHosts() }, () => {
  let on: ProceduresOnPve;

  const nodeIds = (names: readonly string[]): number[] => names.map((name) => on.nodeIdOf(name));
  const readRootKey = (name: string): Promise<string> => on.run(name, "cut -d ' ' -f 2 /root/.ssh/id_rsa.pub");
  const planRemoval = async (names: readonly string[]) =>
    (await on.app.api.planRemoval(on.cluster.id, nodeIds(names))) ?? assert.fail('there is no plan');
  const remove = (names: readonly string[], isOff = false, state: 'done' | 'failed' = 'done'): Promise<OperationView> =>
    on.finish(on.app.api.removeNodes(on.cluster.id, nodeIds(names), isOff), state);

  async function powerOff(names: readonly string[], totalVotes: number): Promise<void> {
    await on.hosts.cutPower(names);
    await until(`${totalVotes} votes`, WAIT_MS, () => on.cluster.quorum?.totalVotes === totalVotes);
    await until('lost connections', WAIT_MS, () =>
      names.every((name) => on.hostOf(name).connection.kind !== 'connected'),
    );
  }

  before(async () => {
    on = await ProceduresOnPve.up({ nodeCount: 5, hasQnetd: true });
    await on.addHosts(NAMES);
    await until('the cluster', WAIT_MS, () => on.quorate(5));
  });
  after(() => on?.remove());

  test('two dead nodes of five are removed together', async () => {
    await assert.rejects(planRemoval(['hp5']), /hp5 is running/);
    await on.run(
      'hp1',
      String.raw`printf 'dir: shared\n\tpath /mnt/shared\n\tnodes hp1,hp5\n' > /etc/pve/storage.cfg; echo > /etc/pve/nodes/hp4/lxc/100.conf`,
    );
    await powerOff(['hp4', 'hp5'], 3);
    assert.match((await remove(['hp5'], false, 'failed')).error ?? '', /hp4 is offline too/);
    const { guests, procedure, regainsQuorum } = await planRemoval(['hp4', 'hp5']);
    assert.deepEqual([guests, regainsQuorum, procedure?.tolerance], [[100], false, { before: 0, after: 1 }]);
    assert.match(procedure?.losses.join(' ') ?? '', /still refer to hp5: storage\.cfg\./);
    await remove(['hp4', 'hp5']);
    await on.assertCluster(NAMES.slice(0, 3));
  });

  test('a reinstalled node rejoins under its name, and its former keys are no longer trusted', async () => {
    const formerKey = (await on.run('hp1', `grep ' root@hp4$' ${AUTHORIZED_KEYS}`)).split(' ')[1] ?? assert.fail();
    const formerHostKey = await on.run('hp1', 'cat /etc/pve/nodes/hp4/ssh_known_hosts');
    await on.run('hp2', `echo ${quote(formerHostKey)} | tee -a /etc/pve/priv/known_hosts >> /root/.ssh/known_hosts`);
    await on.hosts.cluster.reinstall(on.hosts.get('hp4'));
    const { id } = on.hostOf('hp4');
    await on.app.api.reconnect(id);
    await until('a changed key', WAIT_MS, () => on.hostOf('hp4').connection.kind === 'changed-key');
    await on.app.api.replaceKey(
      id,
      await on.run('hp4', "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub | cut -d ' ' -f 2"),
    );
    await until(
      'a free host',
      WAIT_MS,
      () => on.hostOf('hp4').connection.kind === 'connected' && on.hostOf('hp4').clusterId === null,
    );
    const plan = await on.planJoin(['hp4']);
    assert.match(plan?.losses.join(' ') ?? '', /root key of the former hp4 is revoked/);
    assert.match(plan?.checks.map(({ detail }) => detail).join(' ') ?? '', /inherits the configuration of guest 100/);
    await on.join(['hp4']);
    await on.assertCluster(NAMES.slice(0, 4));
    const authorized = await on.run('hp3', `cat ${AUTHORIZED_KEYS}`);
    assert.ok(!authorized.includes(formerKey));
    for (const name of NAMES.slice(0, 4)) assert.ok(authorized.includes(await readRootKey(name)), name);
    assert.ok(!(await on.run('hp2', 'cat /etc/pve/priv/known_hosts /root/.ssh/known_hosts')).includes(formerHostKey));
    await on.run(
      'hp2',
      `ssh -o BatchMode=yes -o StrictHostKeyChecking=yes -o HostKeyAlias=hp4 root@${on.hosts.address('hp4')} test -e /etc/pve/nodes/hp4/lxc/100.conf`,
    );
  });

  test('dead nodes are removed before the QDevice, which is set up again without a loss of quorum', async () => {
    await on.setUpQDevice(5);
    await powerOff(['hp3', 'hp4'], 3);
    await on.hosts.waitUntilWritable(['hp1', 'hp2']);
    const { procedure } = await planRemoval(['hp3', 'hp4']);
    assert.deepEqual(listSubcommands(procedure), ['delnode hp3', 'delnode hp4', 'qdevice remove']);
    const losses = await on.countQuorumLosses();
    await remove(['hp3', 'hp4']);
    await on.assertCluster(['hp1', 'hp2'], { hasQDevice: true });
    assert.equal(await on.countQuorumLosses(), losses);
  });

  test('the dead node of a pair is removed only when it is off, and that is confirmed', async () => {
    await on.run('hp1', 'pvecm qdevice remove 2>&1');
    await until('two votes', WAIT_MS, () => on.quorate(2));
    await on.run('hp2', 'systemctl stop corosync');
    await until('no quorum', WAIT_MS, () => on.cluster.quorum?.quorate === false);
    assert.match((await remove(['hp2'], true, 'failed')).error ?? '', /hp2 .* responds over SSH/);
    await powerOff(['hp2'], 1);
    const { procedure, regainsQuorum } = await planRemoval(['hp2']);
    assert.deepEqual([regainsQuorum, listSubcommands(procedure)], [true, ['expected 1', 'delnode hp2']]);
    assert.match((await remove(['hp2'], false, 'failed')).error ?? '', /split brain/);
    assert.match(await on.run('hp1', 'pvecm status; :'), /Quorate: +No/);
    await remove(['hp2'], true);
    await on.assertCluster(['hp1']);
  });
});
