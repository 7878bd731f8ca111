/** The fixes that `pvecm doctor` advises for the HA of our agent, on the cluster of hosts/ha/ha. */
import assert from 'node:assert/strict';
import type { HostLab } from '../../hosts/lab/host-lab.ts';
import type { Host } from '../../hosts/lab/host.ts';
import type { Proof } from '../proof.ts';

type HaProof = Proof<{ readonly lab: HostLab; readonly nodes: readonly [Host, Host, Host] }>;

const AGENT = '/usr/sbin/fence_test';

/** The fence device stops responding in the middle of a rename, so Pacemaker keeps the old name. */
export const INTERRUPTED_RENAME: HaProof = {
  faults: ['ha-node-renamed'],
  async provoke({ nodes: [first] }) {
    await first.run(`sed -i.good '2i ! grep -qw hp9 /etc/corosync/corosync.conf || exit 1' ${AGENT}`);
    const { code, stderr, stdout } = await first.attempt('pvecm rename-node hp3 hp9');
    await first.run(`mv ${AGENT}.good ${AGENT}`);
    assert.ok(code !== 0 && stderr.includes('HA stays in maintenance mode'), stdout + stderr);
  },
  async verify({ nodes: [first] }) {
    const status = await first.run('crm_mon -1');
    assert.match(status, /Online: . hp1 hp2 hp9 .[^]*ticker.*Started/);
    assert.doesNotMatch(status, /hp3|maintenance|unmanaged/);
  },
};

/** The removed node becomes the QDevice server. */
export const TWO_NODES: HaProof = {
  faults: ['ha-lacks', 'no-witness'],
  async provoke({ nodes: [first, , third] }) {
    const name = (await third.run('hostname')).trim();
    await first.run(`set -e
crm_standby --node ${name} --update on && crm_resource --wait --timeout 60
pvecm ha pause
pvecm delnode ${name}
pvecm ha resume`);
  },
  proves: 'fix',
  async byHand({ lab, nodes: [first, , third] }, { message, remedy }) {
    const advice = `${message} ${remedy?.text}`;
    const command = /"(pvecm qdevice setup) ADDRESS"/.exec(advice)?.[1] ?? assert.fail(advice);
    await lab.allowLogin(first, third);
    await first.run(`${command} ${third.address}`);
  },
  async verify({ nodes: [first] }) {
    assert.match(await first.run('corosync-quorumtool -s'), /Total votes: +3\b/);
    assert.match(await first.run('crm_mon -1'), /Online: . hp1 hp2 .[^]*ticker.*Started/);
  },
};
