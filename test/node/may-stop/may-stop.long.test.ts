/** Tests on real nodes that what `pvecm may-stop` predicts really happens. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { LastCheckup } from '../../../agent/inspect/full-check/last-checkup.ts';
import type { StopAnswer } from '../../../agent/core/may-stop/may-stop.ts';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';

describe('may a node be switched off', { skip: whyNoLab }, () => {
  const lab = new LabNodes();
  const writes = (node: string): boolean => lab.on(node, 'timeout 10 sh -c "echo x > /etc/pve/x"').code === 0;
  /** Switches a node off in the orderly way. */
  const switchOff = (node: string): void => {
    lab.run(node, '/var/lib/ringmaster/current/ringmaster-agent service stop engine');
    lab.good('kill', node);
  };
  before(() => lab.formed({ free: 1 }));
  after(() => lab.remove());

  test('yes: the others keep quorum, and the disk of a guest is told', async () => {
    const conf = 'name: web\\nmemory: 64\\nscsi0: local:101/a.qcow2\\n';
    lab.run(
      'pve1',
      `mkdir -p /etc/pve/nodes/pve2/qemu-server; printf '${conf}' > /etc/pve/nodes/pve2/qemu-server/101.conf`,
    );
    // Wait for the measurements, which every node writes once in ten seconds.
    await until('all nodes to be in sync', 30_000, () => lab.on('pve1', 'pvecm may-stop pve2').code === 0);
    assert.equal(
      lab.run('pve1', 'pvecm may-stop pve2'),
      `Yes.
  web (101): Only pve2 has the disks.
  Without pve2, the other nodes keep quorum: 2 of 3 votes, 2 needed.
  Until pve2 is back, the cluster cannot tolerate another node failure.
`,
    );
    switchOff('pve2');
    assert.ok(writes('pve1'));
    assert.match(lab.run('pve3', 'pvecm may-stop 2'), /^Yes\.\n {2}pve2 is offline/);
  });

  test('the verdict of pvecm status has the check-up that another node has made, and says when that is old', async () => {
    const verdict = (): string => lab.run('pve3', 'pvecm status').split('Verdict\n~~~~~~~\n')[1] ?? '';
    await until('pve2 to be gone', 20_000, () =>
      verdict().startsWith('Degraded. 1 node offline\npve2 is offline. Degraded: one more failure'),
    );
    assert.match(verdict(), /No health check has been run yet/);
    const kept = (): string[] =>
      (JSON.parse(lab.run('pve3', 'pvecm status --json')) as { checkup: LastCheckup }).checkup.findings.map(
        ({ id }) => id,
      );
    lab.run('pve1', 'echo "migration: network=storage" > /etc/pve/datacenter.cfg');
    assert.equal(lab.on('pve1', 'pvecm doctor').code, 1);
    assert.match(verdict(), /\nThis includes the health check of [^,]*Run "pvecm doctor" for details\.\n$/);
    assert.ok(kept().includes('migration-setting'));
    lab.run('pve3', 'rm /etc/pve/datacenter.cfg; pvecm updatecerts');
    assert.match(verdict(), /which is outdated/);
    lab.on('pve1', 'pvecm doctor');
    assert.ok(!kept().includes('migration-setting'));
  });

  test('no: the rest would lose quorum, and does', async () => {
    await until('pve2 to be gone', 20_000, () => lab.status('pve1')?.quorum.totalVotes === 2);
    const { code, out } = lab.on('pve1', 'pvecm may-stop pve3 --json');
    const said = JSON.parse(out) as StopAnswer & { readonly node: string };
    assert.equal(code, 1);
    assert.equal(`${said.node} ${said.answer} ${said.findings[0]?.id}`, 'pve3 no quorum');
    assert.equal(said.headline, 'No: the other nodes would lose quorum');
    switchOff('pve3');
    await until('the quorum to be lost', 20_000, () => lab.status('pve1')?.quorum.quorate === false);
    assert.match(lab.on('pve1', 'pvecm may-stop pve1').out, /^No: the cluster has no quorum\.\n/);
  });

  test('it cannot be said: the node is unknown, or there is no cluster', () => {
    const unknown = lab.on('pve1', 'pvecm may-stop pve9');
    assert.equal(unknown.code, 2);
    assert.match(unknown.err, /no node of the cluster is named pve9/);
    const free = lab.on('spare1', 'pvecm may-stop pve1');
    assert.equal(free.code, 2);
    assert.match(free.err, /is not in a cluster/);
    assert.equal(lab.on('pve1', 'pvecm may-stop').code, 2);
  });
});
