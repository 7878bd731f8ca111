/** A network test beside a running cluster, and before a host joins it. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { COMMANDS, processesIn } from '../../jepsen/processes.ts';
import { LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
/** Lists the processes that take part in a test; the brackets keep the command from finding itself. */
const TAKING_PART = "pgrep -f 'agent.mjs prob[e]'";

describe('a network test beside a running cluster', { skip: whyNoLab }, () => {
  const lab = new LabNodes();
  before(() => lab.formed({ free: 1 }));
  after(() => lab.remove());

  test('finds no problem, and does not disturb the ring', () => {
    const before = NODES.map((node) => lab.status(node));
    assert.match(lab.run('pve2', 'pvecm probe --packets 3000'), /^No problems found\./);
    for (const [index, node] of NODES.entries()) {
      const was = before[index];
      const is = lab.status(node);
      assert.deepEqual(is?.ringId, was?.ringId);
      assert.deepEqual(
        is?.links.map(({ failures }) => failures),
        was?.links.map(({ failures }) => failures),
      );
    }
  });

  test('ends on every node when the command that leads it is killed', async () => {
    const { child, ended } = lab.begin('pve1', 'exec pvecm probe --soak 10m');
    await until('the others take part', 20_000, () => lab.on('pve3', TAKING_PART).code === 0);
    lab.run('pve1', "kill -9 $(pgrep -f 'agent.mjs pvecm prob[e]')");
    await ended;
    child.kill();
    await until('nobody takes part', 15_000, () => NODES.every((node) => lab.on(node, TAKING_PART).code !== 0));
  });

  test('finds a port that is blocked before a host joins, and leaves the cluster as it was', () => {
    const { nodes } = JSON.parse(lab.good('status', '--json')) as { nodes: { name: string; address: string }[] };
    const addressOf = (name: string): string => nodes.find((node) => node.name === name)?.address ?? '';
    const members = (): string => lab.run('pve1', "grep 'name: ' /etc/pve/corosync.conf");
    const before = members();
    const rule = `ip saddr ${addressOf('spare1')} udp dport 5405 drop`;
    const table = `table inet test { chain input { type filter hook input priority 0; ${rule}; }; }`;
    lab.run('pve2', `echo '${table}' | nft -f -`);
    const refused = lab.on('spare1', `pvecm add ${addressOf('pve1')}`);
    lab.run('pve2', 'nft delete table inet test');
    assert.equal(refused.code, 1);
    assert.match(refused.err, /UDP port 5405, which the cluster uses, is blocked from spare1 to pve2\./);
    assert.equal(members(), before);
    assert.equal(lab.on('spare1', 'test -e /etc/corosync/corosync.conf').code, 1);
  });

  test('is not carried out by a node that hears of it only after its end', async () => {
    const count = 'table inet late { chain output { type filter hook output priority 0; udp sport 5411 counter; }; }';
    lab.run('pve3', `echo '${count}' | nft -f -`);
    const [pmxcfs = assert.fail()] = processesIn(lab.directory, 'pve3', COMMANDS.pmxcfs);
    process.kill(pmxcfs, 'SIGSTOP');
    const { out } = lab.on('pve1', 'pvecm probe --packets 500');
    process.kill(pmxcfs, 'SIGCONT');
    assert.match(out, /pve3/);
    // A node that hears nobody begins to send after five seconds.
    await sleep(8000);
    const sent = Number(/packets (\d+)/.exec(lab.run('pve3', 'nft list table inet late'))?.[1]);
    assert.ok(sent < 50, `pve3 has sent ${sent} packets`);
  });
});

describe('the direct acks beside Corosync', { skip: whyNoCorosyncLab }, () => {
  const lab = new LabNodes();
  before(() => lab.formed({ engine: 'corosync' }));
  after(() => lab.remove());

  const filter = (verdict: string): void =>
    void lab.run(
      'pve1',
      `echo 'table inet test; delete table inet test; table inet test { chain input { type filter hook input priority 0; udp dport 5404 counter ${verdict}; }; }' | nft -f -`,
    );
  const write = (): string =>
    lab.run('pve1', 'for n in $(seq 50); do echo $n > /etc/pve/acks; done; cat /etc/pve/acks');
  const findings = (): string => lab.on('pve1', 'pvecm probe --packets 500').out;

  test('take a new key of the cluster', () => {
    // The id of the key follows the 8 bytes of UDP and 14 of the envelope (totem/security/envelope.ts).
    const keysInUse = (): string | undefined => {
      const rules = `set keys { typeof @th,176,32; flags dynamic; }; chain input { type filter hook input priority 0; udp dport 5404 add @keys { @th,176,32 }; }`;
      lab.run('pve1', `echo 'table inet keys { ${rules}; }' | nft -f -`);
      write();
      return /elements = \{([^}]*)\}/.exec(
        lab.run('pve1', 'nft list set inet keys keys; nft delete table inet keys'),
      )?.[1];
    };
    const old = keysInUse();
    lab.run('pve1', 'pvecm rekey');
    const now = keysInUse();
    for (const keys of [old, now]) assert.match(keys ?? 'no ack came directly', /^ \w+ $/);
    assert.notEqual(now, old);
  });

  test('stop no writer when a firewall blocks them, and the network test names it', async () => {
    filter('accept');
    assert.equal(write(), '50\n');
    const packets = Number(/packets (\d+)/.exec(lab.run('pve1', 'nft list table inet test'))?.[1]);
    assert.ok(packets >= 40, `only ${packets} acks of 50 writes came directly`);
    assert.doesNotMatch(findings(), /5404/);
    filter('drop');
    await until('the test names the port', 60_000, () => {
      assert.equal(write(), '50\n');
      return /There is no response on UDP port 5404 .*pve1.* Writes to \/etc\/pve work/.test(findings());
    });
  });
});
