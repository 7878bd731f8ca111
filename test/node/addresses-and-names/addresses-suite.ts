/** The addresses of a running cluster change under writers. The same for both engines. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { until } from '../lab-nodes.ts';
import { EngineMoveCluster, NODES } from '../engine-move-cluster.ts';

export function addressSuite(engine: EngineKind, skip: string | false): void {
  describe(`the addresses of a cluster on ${engine}`, { skip }, () => {
    const lab = new EngineMoveCluster();
    const pvecm = (command: string) => lab.begin('pve1', `pvecm ${command}`).ended;
    const conf = (node: string): string => lab.run(node, 'cat /etc/corosync/corosync.conf');
    const engineStarts = (): string[] =>
      NODES.map((node) => lab.run(node, `pgrep -f "${engine === 'corosync' ? '^corosync' : 'agent.mjs pmxcf[s]'}"`));
    /** Takes each node's address in a network away, as at the end of a move to another one. */
    const leave = (network: string): void =>
      NODES.forEach((node, index) => void lab.run(node, `ip address del ${network}.${index + 1}/24 dev eth0`));

    before(async () => {
      await lab.formed({ engine });
      NODES.forEach((node, index) => void lab.run(node, `ip address add 10.99.0.${index + 1}/24 dev eth0`));
    });
    after(() => lab.remove());

    test('change to another network without a refused write or a restart', async () => {
      const former = /ring0_addr: ([0-9.]+)\.1\n/.exec(conf('pve1'))?.[1] ?? assert.fail();
      const processes = engineStarts();
      const { code, out, err } = await lab.underWriters(() => pvecm('readdress --network 10.99.0.0/24 --yes'));
      assert.equal(code, 0, out + err);
      assert.deepEqual(lab.refused(), ['', '', ''], 'no write was refused');
      assert.deepEqual(engineStarts(), processes, 'no engine restarted');
      for (const node of NODES) {
        assert.doesNotMatch(conf(node), new RegExp(former.replaceAll('.', String.raw`\.`)));
        assert.equal(conf(node), lab.run(node, 'cat /etc/pve/corosync.conf'));
        assert.match(conf('pve1'), /ring0_addr: 10\.99\.0\.1\n/);
        const known = lab.run(node, 'cat /etc/pve/priv/known_hosts');
        assert.match(known, new RegExp(`^${node},10[.]99[.]0[.]${node.at(-1)}[, ]`, 'm'), 'by SSH too');
      }
      leave(former);
      await sleep(6_000);
      for (const node of NODES) assert.ok(lab.whole(node), `${node} needs the old network no more`);
    });

    test('do not matter to names: the cluster gets another one without a refused write, and a node with its guests', async () => {
      const renamed = await lab.underWriters(() => pvecm('rename-cluster other'));
      assert.equal(renamed.code, 0, renamed.err);
      assert.deepEqual(lab.refused(), ['', '', ''], 'writers wait');
      assert.equal(lab.status('pve2')?.clusterName, 'other');
      lab.run('pve1', 'mkdir -p /etc/pve/nodes/pve3/lxc; echo 1 > /etc/pve/nodes/pve3/lxc/100.conf');
      for (const [from, to] of [
        ['pve3', 'web3'],
        ['web3', 'pve3'],
      ] as const) {
        const { code, err } = await pvecm(`rename-node ${from} ${to}`);
        assert.equal(code, 0, err);
        assert.equal(lab.run('pve3', 'hostname'), `${to}\n`);
        await lab.shows('pve3', 'cat /etc/pve/lxc/100.conf', '1\n');
        await lab.shows('pve1', 'cd /etc/pve/nodes; ls */lxc/100.conf', `${to}/lxc/100.conf\n`);
      }
    });

    test('a node that cannot take its new name keeps the old one, and no rename touches the line of its BMC', async () => {
      const bmc = '198.51.100.3 pve3.ipmi.example db3';
      lab.run('pve3', `echo '${bmc}' >> /etc/hosts`);
      assert.match((await pvecm('rename-node pve3 db3')).err, /maps pve3\.ipmi\.example, db3 to 198\.51\.100\.3/);
      const hosts = lab.run('pve3', 'cat /etc/hosts');
      // A mount point cannot be replaced, which only the attempt shows.
      lab.run('pve3', 'mount --bind /etc/hostname /etc/hostname');
      const { err } = await pvecm('rename-node pve3 app3');
      lab.run('pve3', 'umount /etc/hostname');
      assert.match(err, /the host name cannot be changed/);
      assert.equal(lab.run('pve3', 'hostname; cat /etc/hosts'), `pve3\n${hosts}`);
      await lab.shows('pve1', 'cd /etc/pve/nodes; ls */lxc/100.conf', 'pve3/lxc/100.conf\n');
      await until('all nodes', 20_000, () => NODES.every((node) => lab.whole(node) && !conf(node).includes('app3')));
      for (const names of ['pve3 app3', 'app3 pve3']) assert.equal((await pvecm(`rename-node ${names}`)).code, 0);
      assert.equal(lab.run('pve3', 'grep ipmi /etc/hosts'), `${bmc}\n`);
    });

    test('a link, a file and storages that three nodes ask for at once all arrive, each once in the log', async () => {
      NODES.forEach((node, index) => void lab.run(node, `ip address add 10.98.0.${index + 1}/24 dev eth0`));
      const link = `pvecm link add 1 ${NODES.map((node, index) => `${node}=10.98.0.${index + 1}`).join(' ')}`;
      await until('the new addresses', 10_000, () => lab.on('pve1', `${link} --dry-run`).code === 0);
      lab.run('pve2', "sed 's/debug: off/debug: off\\n  timestamp: on/' /etc/pve/corosync.conf > /root/new.conf");
      const apply = 'pvecm conf apply /root/new.conf --yes';
      const store = (id: string): string => `pvesm add dir ${id} --path /var/tmp/${id}`;
      await lab.atOnce({
        pve1: `${store('one')} && ${link}`,
        pve2: `${store('two')} && ${apply}`,
        pve3: `${store('three')} && pvecm rekey`,
      });
      const all = lab.run('pve2', 'cat /etc/pve/corosync.conf');
      assert.match(all, /timestamp: on.*ring1_addr: 10\.98\.0\.3/s);
      assert.equal(lab.run('pve3', 'grep -c ^dir /etc/pve/storage.cfg'), '3\n');
      for (const again of [link, apply]) assert.equal(lab.on('pve2', again).code, 1, again);
      assert.equal(lab.run('pve2', 'cat /etc/pve/corosync.conf'), all);
      for (const title of ['Add a link', 'Apply corosync.conf', 'Replace the cluster key'])
        await lab.shows('pve1', `pvecm log | grep -c '${title}'`, '1\n', 15_000);
      lab.run('pve1', 'pvecm link remove 1');
    });

    test('stay as they are on every node when one does not answer at its new address', async () => {
      // The address is its own, and its answers leave through an interface that leads nowhere.
      for (const node of ['pve1', 'pve2']) lab.run(node, `ip address add 10.97.0.${node.at(-1)}/24 dev eth0`);
      lab.run(
        'pve3',
        'ip link add nowhere type veth peer name beyond; ip link set nowhere up; ip link set beyond up; ip address add 10.97.0.3/24 dev nowhere',
      );
      const old = conf('pve1');
      await until('the interfaces of each node', 10_000, () => {
        const { err } = lab.on('pve1', 'pvecm readdress pve3=10.97.0.99 --dry-run');
        return err.includes('It has') && err.includes('10.97.0.3/24');
      });
      const { code, out, err } = await lab.underWriters(() => pvecm('readdress --network 10.97.0.0/24 --yes'));
      assert.equal(code, 1, out);
      assert.match(err, /responding (at|to packets sent from) 10\.97\.0\.\d, UDP port 540\d/);
      assert.match(err, /This change requires all links to be up: .* try again\./);
      assert.deepEqual(lab.refused(), ['', '', ''], 'no write was refused');
      for (const node of NODES) {
        assert.equal(conf(node), old);
        assert.ok(lab.whole(node));
      }
    });
  });
}
