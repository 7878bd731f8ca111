/** The faults of the services and the settings of Proxmox VE that leave the cluster running. */
import assert from 'node:assert/strict';
import { setValue } from '../../../agent/core/conf/index.ts';
import { LOCAL_CONF, NODES } from '../../hosts/proxmox/pve-hosts.ts';
import { withNextVersion } from '../corosync-rig.ts';
import type { Proof } from '../proof.ts';
import type { ProxmoxRig } from '../proxmox-rig.ts';
import { editConf } from '../through-app.ts';

type PveProof = Proof<ProxmoxRig>;

export const STOPPED_API: PveProof = {
  faults: ['pve-service-stopped'],
  provoke: async (rig) =>
    void (await rig.run('hp1', 'systemctl mask --now pveproxy 2>&1 && systemctl disable --now pvestatd 2>&1')),
  async verify(rig) {
    const states = await rig.run('hp1', 'for verb in is-active is-enabled; do systemctl $verb pveproxy pvestatd; done');
    assert.equal(states, 'active\nactive\nenabled\nenabled');
  },
};

const changeAddress = async (rig: ProxmoxRig, verb: string): Promise<void> =>
  void (await rig.run('hp1', `ip address ${verb} ${rig.on.hosts.address('hp1')}/32 dev net20`));

export const REPEATED_ADDRESS: PveProof = {
  faults: ['host-name-address'],
  provoke: (rig) => changeAddress(rig, 'add'),
  proves: 'detection',
  byHand: (rig) => changeAddress(rig, 'delete'),
  verify: async (rig) =>
    assert.equal(await rig.run('hp1', `ip -o address show to ${rig.on.hosts.address('hp1')} | wc -l`), '1'),
};

async function readTimeouts(rig: ProxmoxRig): Promise<number> {
  const keys = await rig.run('hp1', 'corosync-cmapctl -g runtime.config.totem.token runtime.config.totem.consensus');
  return [...keys.matchAll(/= (\d+)/g)].reduce((sum, [, ms]) => sum + Number(ms), 0);
}

export const LONG_TOKEN: PveProof = {
  faults: ['token-long'],
  async provoke(rig) {
    const text = withNextVersion(setValue(await rig.on.readConf(), 'totem', 'token', '23000'));
    await rig.on.hosts.writeSharedConf('hp1', text);
  },
  proves: 'detection',
  byHand: ({ app }) => editConf(app, (text) => setValue(text, 'totem', 'token', '3000')),
  verify: async (rig) => assert.ok((await readTimeouts(rig)) < 30_000),
};

/** The new settings take effect only when Corosync restarts on all nodes, so the repair must disarm the watchdogs first. */
export const MOVED_RING: PveProof = {
  faults: ['tree-drift'],
  provoke: async (rig) =>
    void (await rig.run('hp1', String.raw`sed -i -E 's/(ring0_addr: )([0-9]+\.){3}/\110.10.10./' ${LOCAL_CONF}`)),
  request: { fileEdit: 'complete' },
  proves: 'fix',
  async byHand({ app, on }) {
    const { steps } = await app.api.planRepair(on.cluster.id, { fileEdit: 'complete' });
    assert.match(steps.map(({ title }) => title).join('\n'), /^Disarm HA$.*^Stop Corosync$.*^Arm HA again$/ms);
  },
  async verify(rig) {
    await rig.on.hosts.runOnAll('corosync-cfgtool -s | grep -F 10.10.10.');
    await rig.on.assertCluster(NODES);
    await rig.assertHaStatus(/^service vm:101 \(hp1, started\)/m, /^service vm:102 \(hp2, started\)/m);
  },
};
