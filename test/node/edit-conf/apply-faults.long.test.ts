/** Applies that fail, on three real nodes with the bundled engine: the tests of apply-suite.ts and more. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { AGENT_PROGRAM } from '../../../agent/os/engine-preference.ts';
import type { LabStatus } from '../../../electron/lab/lab.ts';
import { COMMANDS, processesIn } from '../../jepsen/processes.ts';
import { AppOnCluster } from '../app-on-cluster.ts';
import { apply, Applies, CONF, edit, faultsOnEitherEngine, NODES } from './apply-suite.ts';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';

describe('an apply of corosync.conf', { skip: whyNoLab }, () => {
  const lab = new LabNodes();
  const applies = new Applies(lab);
  let formed: LabStatus;
  const TOKEN = 's/^  version: 2/  version: 2\\n  token: 1900/';

  before(async () => {
    formed = await lab.formed();
    applies.remember();
  });
  after(() => lab.remove());
  afterEach(() => applies.allIsAsBefore());

  faultsOnEitherEngine(lab, applies, { expression: TOKEN, mark: 'token: 1900' });

  test('proceeds when another begins at once, which is refused with the name of the first', async () => {
    lab.run('pve2', edit('s/^  version: 2/  version: 2\\n  join: 60/'));
    lab.run('pve1', edit(TOKEN));
    const both = await Promise.all([
      lab.begin('pve1', apply('--confirm-within 5')).ended,
      lab.begin('pve2', apply('--confirm-within 5')).ended,
    ]);
    assert.deepEqual(both.map(({ code }) => code).sort(), [0, 1], JSON.stringify(both));
    assert.match(both.find(({ code }) => code === 1)?.err ?? '', /root@pve[12] is applying corosync.conf version \d+/);
    await until('the end of the apply', 20_000, () => applies.outcome()?.outcome === 'reverted');
    await applies.allIsAsBefore();
  });

  test('is rolled back by "pvecm conf revert" on any node', async () => {
    lab.run('pve1', `${edit(TOKEN)} && ${apply('--confirm-within 60')}`);
    assert.match(lab.run('pve3', 'pvecm conf revert'), /is running again on all nodes/);
    assert.match(applies.outcome()?.reason ?? '', /root@pve3 rolled it back/);
    await applies.allIsAsBefore();
  });

  test('is rolled back when its command is killed, at any moment', async () => {
    for (const afterMs of [250, 400, 600]) {
      lab.run(
        'pve2',
        `${edit(TOKEN)}; ${apply('--confirm-within 5')} >/dev/null 2>&1 & p=$!; sleep ${afterMs / 1000}; kill -9 $p; sleep 0.1`,
      );
      await applies.allIsAsBefore(60_000);
    }
  });

  test('is refused when it would cut the nodes off from each other, and rolled back when that is accepted', async () => {
    for (const name of NODES) {
      lab.run(
        name,
        'nft add table inet cut; nft "add chain inet cut in { type filter hook input priority 0; }"; nft add rule inet cut in udp dport 5999 drop',
      );
    }
    try {
      const moved = 's/linknumber: 0/linknumber: 0\\n    mcastport: 5999/';
      const former = applies.outcome();
      const refused = lab.on('pve1', `${edit(moved)} && ${apply('--confirm-within 5')}`);
      assert.equal(refused.code, 1);
      assert.match(refused.err, /Nothing was changed.*would lose quorum.*--allow-quorum-loss\.\n.*UDP port 5999/);
      assert.deepEqual(applies.outcome(), former);
      lab.run('pve1', 'nft flush chain inet cut in');
      lab.run('pve2', 'nft flush chain inet cut in');
      assert.match(lab.on('pve1', apply('--dry-run')).err, /pve3 would be cut off and lose quorum/);
      lab.run('pve3', 'nft flush chain inet cut in');
      assert.doesNotMatch(lab.run('pve1', apply('--dry-run')), /network test shows|is blocked|No packets/);
      for (const name of NODES) lab.run(name, 'nft add rule inet cut in udp dport 5999 drop');
      const { code, err } = lab.on('pve1', apply('--confirm-within 5 --allow-quorum-loss'));
      assert.equal(code, 1);
      assert.match(err, /ring|were online|rejoin|did not report|had not reported|respond|answer|quorum|writable/);
      await applies.allIsAsBefore(90_000);
    } finally {
      for (const name of NODES) lab.on(name, 'nft delete table inet cut');
    }
  });

  test('is refused when it moves all nodes to a network that passes nothing', () => {
    const block = 'table inet cut { chain in { type filter hook input priority 0; ip daddr 172.30.9.0/24 drop; }; }';
    NODES.forEach((name, index) => lab.run(name, `ip address add 172.30.9.${index + 1}/24 dev eth0; nft '${block}'`));
    try {
      const move = NODES.map(
        (name, index) => `/name: ${name}$/,/}/s/ring0_addr: .*/ring0_addr: 172.30.9.${index + 1}/`,
      );
      const { code, err } = lab.on('pve1', `${edit(move.join(';'))} && ${apply('--confirm-within 5')}`);
      assert.equal(code, 1);
      assert.match(err, /Nothing was changed.*would lose quorum[^]*No packets arrive/);
    } finally {
      NODES.forEach((name, index) =>
        lab.on(name, `nft delete table inet cut; ip address del 172.30.9.${index + 1}/24 dev eth0`),
      );
    }
  });

  test('changes nothing when one node rejects the file', () => {
    const former = applies.outcome();
    for (const name of ['pve1', 'pve2']) lab.run(name, 'echo 10.99.0.9 faraway >> /etc/hosts');
    const added =
      '/^nodelist {/a\\\n  node {\\\n    name: pve9\\\n    nodeid: 9\\\n    quorum_votes: 1\\\n    ring0_addr: faraway\\\n  }';
    const { code, err } = lab.on('pve1', `${edit(added)}; ${apply('')}`);
    assert.equal(code, 1);
    assert.match(err, /ring0_addr faraway cannot be resolved on pve3\..* \(line \d+\).*Nothing was changed/s);
    // The plan says it, so no apply begins.
    assert.equal(err.replace('. Nothing was changed.', ''), lab.on('pve1', 'pvecm conf diff /root/new.conf').err);
    assert.deepEqual(applies.outcome(), former);
  });

  test('leaves no trace on a node that was off from its begin to its end', async () => {
    lab.good('kill', 'pve3');
    await until('two votes', 20_000, () => lab.quorate('pve1', 2));
    const { out } = lab.on('pve1', `${edit(TOKEN)} && ${apply('--confirm-within 5')}`);
    assert.match(out, /pve3 is offline. It receives the file when it rejoins/);
    await until('the end of the apply', 30_000, () => applies.outcome()?.outcome === 'reverted');
    lab.good('start', 'pve3');
  });

  test('is rolled back when its node is cut off before the confirmation', async () => {
    lab.run('pve1', `${edit(TOKEN)} && ${apply('--confirm-within 6')}`);
    lab.good('cut', 'pve1');
    const { code, err } = lab.on('pve1', 'pvecm conf confirm');
    assert.notEqual(code, 0, err);
    for (const name of ['pve2', 'pve1']) await lab.shows(name, `cat ${CONF}`, applies.old, 40_000);
    lab.good('heal');
  });

  test('is refused on both sides of a split brain, like a join, a removal and a QDevice', async (t) => {
    const chains = ['input', 'output'].map(
      (hook) =>
        `add chain inet cut ${hook} { type filter hook ${hook} priority 0; }; add rule inet cut ${hook} meta l4proto udp drop`,
    );
    lab.run('pve3', `nft 'add table inet cut; ${chains.join('; ')}'`);
    try {
      await until(
        'two partitions',
        60_000,
        () => lab.quorate('pve1', 2) && lab.status('pve3')?.quorum.totalVotes === 1,
      );
      lab.run('pve3', 'pvecm expected 1');
      await until('the refusal', 30_000, () => lab.on('pve1', 'pvecm delnode pve3 --dry-run').code === 1);
      const changes = [
        `${edit(TOKEN)} && ${apply('')}`,
        'pvecm delnode pve2 --yes',
        'pvecm addnode pve9',
        'pvecm qdevice setup pve2',
        'pvecm rekey',
      ];
      for (const [name, command] of ['pve1', 'pve3'].flatMap((node) => changes.map((line) => [node, line] as const))) {
        const { code, err } = lab.on(name, command);
        assert.match(err, /cannot be changed during a split brain/, `${name}: ${command}`);
        assert.equal(code, 1);
        if (command === changes[0]) t.diagnostic(err.trim());
      }
    } finally {
      lab.run('pve3', 'nft delete table inet cut');
    }
  });

  test('raises an alarm when its rollback timer has stopped, and another app ends it', async (t) => {
    const { identityFile, knownHostsFile: knownHosts, nodes, user } = formed;
    const hosts = { paths: { knownHosts }, path: () => '', remove: async () => undefined };
    const on = new AppOnCluster(hosts, lab.status('pve1')?.clusterName ?? '');
    t.after(() => on.remove());
    const { api } = on.app;
    for (const { address, name, port } of nodes) await api.addHost({ name, address, port, user, identityFile });
    await until('the cluster in the app', 90_000, () => on.ringOf(3) && on.knowsAllFiles());
    const waitForAlarm = async (names: string, decided: string): Promise<void> => {
      await until(`the alarm for ${names}`, 60_000, () => {
        const { facts, findings } = on.cluster;
        const message = findings.find(({ id }) => id === 'timer-stopped')?.message ?? '';
        return (
          message.startsWith(`The rollback timer has stopped on ${names}.`) && facts.stoppedTrial?.decided === decided
        );
      });
    };

    lab.run('pve1', `${edit(TOKEN)} && ${apply('--confirm-within 300')}`);
    for (const name of NODES) lab.run(name, `${AGENT_PROGRAM} service stop pmxcfs`);
    await waitForAlarm('pve1, pve2 and pve3', 'open');
    await api.revertConf(on.cluster.id);
    await applies.allIsAsBefore();

    lab.run('pve1', `${edit(TOKEN)} && ${apply('--confirm-within 60')}`);
    process.kill(processesIn(lab.directory, 'pve3', COMMANDS.pmxcfs)[0] ?? assert.fail(), 'SIGSTOP');
    await waitForAlarm('pve3', 'open');
    await until('a ring without pve3', 60_000, () => lab.quorate('pve1', 2));
    await api.confirmConf(on.cluster.id, ['member:pve3']);
    await waitForAlarm('pve3', 'confirmed');
    await assert.rejects(
      on.plan((text) => `# next\n${text}`),
      /\/etc\/pve hangs on pve3/,
    );
    assert.match(await api.confirmConf(on.cluster.id), /pmxcfs was restarted on pve3\./);
    await until('a healthy cluster', 180_000, () => on.cluster.health.isSound && on.ringOf(3));
    assert.match(lab.run('pve3', `cat ${CONF}`), /token: 1900/);
    await on.succeeded(await on.apply(await on.plan((text) => text.replace(/ *token: 1900\n/, '')), 60_000));
    await api.confirmConf(on.cluster.id);
    applies.remember();
  });

  describe('on a node with a full disk', () => {
    before(() => {
      lab.run(
        'pve2',
        'cp -a /etc/corosync /root/kept && mount -t tmpfs -o size=64k none /etc/corosync && cp -a /root/kept/. /etc/corosync/',
      );
    });
    after(() => {
      lab.run('pve2', 'umount /etc/corosync && rm -r /root/kept');
    });

    test('changes nothing when the disk was full before', () => {
      lab.on('pve2', 'dd if=/dev/zero of=/etc/corosync/full bs=1k 2>/dev/null');
      const { code, err } = lab.on('pve1', `${edit(TOKEN)}; ${apply('')}`);
      lab.run('pve2', 'rm /etc/corosync/full');
      assert.equal(code, 1);
      assert.match(err, /pve2: it cannot be written here: .*ENOSPC.*Nothing was changed/s);
    });

    test('is rolled back when the disk fills up after the new file was installed', async () => {
      lab.run('pve1', `${edit(TOKEN)} && ${apply('--confirm-within 5')}`);
      lab.on('pve2', 'dd if=/dev/zero of=/etc/corosync/full bs=1k 2>/dev/null');
      await applies.allIsAsBefore();
      lab.run('pve2', 'rm /etc/corosync/full');
    });
  });
});
