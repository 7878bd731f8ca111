/** The fixes of the links, votes and token timeout that a health check advises. Most are edits of corosync.conf in the app. */
import assert from 'node:assert/strict';
import { addLink, removeKey, setValue } from '../../../agent/core/conf/index.ts';
import type { SbdCluster } from '../../hosts/repair/sbd-cluster.ts';
import type { Proof } from '../proof.ts';
import { editConf } from '../through-app.ts';

type NetworkProof = Proof<SbdCluster>;

const readKey = async ({ nodes: [hp1] }: SbdCluster, key: string): Promise<number> =>
  Number((await hp1.run(`corosync-cmapctl -g ${key}`)).replace(/.*= /, ''));

/** Adds link 1 on net10, as the link that knet prefers. */
function withPreferredLink(text: string, count: number): string {
  const addresses = new Map(Array.from({ length: count }, (_, index) => [index + 1, `10.10.10.${index + 1}`]));
  const added = addLink(text, 1, addresses);
  assert.ok(added.ok);
  const priority = 'linknumber: 1\n    knet_link_priority: 10';
  return added.value.includes('linknumber: 1')
    ? added.value.replace('linknumber: 1', priority)
    : added.value.replace('totem {', `$&\n  interface {\n    ${priority}\n  }`);
}

export const MTU: NetworkProof = {
  faults: ['mtu'],
  provoke: async ({ nodes }) => void (await nodes[1].run('ip link set host0 mtu 1400')),
  verify: async ({ nodes }) => void (await nodes[1].run(`ping -c 1 -M do -s 1472 ${nodes[0].address}`)),
};

/** On a cluster with one link and no sbd. */
export const LINKS: NetworkProof = {
  faults: ['one-link', 'storage', 'migration'],
  async provoke({ nodes: [hp1, hp2] }) {
    // The SSH server of hp2 stands in for an NFS server.
    await hp2.run(`echo 'LoginGraceTime 0' > /etc/ssh/sshd_config.d/wait.conf; systemctl reload ssh
nft 'table ip nfs { chain in { type nat hook prerouting priority -100; tcp dport 2049 redirect to :22; }; }'`);
    await hp1.run(`systemd-run --unit nfs-client bash -c 'exec 3<>/dev/tcp/${hp2.address}/2049; sleep 900'`);
    await hp1.run(
      `mkdir -p /etc/pve; echo 'migration: network=${hp1.address.replace(/\d+$/, '0')}/24' > /etc/pve/datacenter.cfg`,
    );
  },
  proves: 'detection',
  byHand: ({ app }) => editConf(app, (text) => withPreferredLink(text, 3)),
  async verify(rig) {
    assert.equal((await rig.nodes[0].run('corosync-cfgtool -n')).match(/LINK: 1 .* enabled connected/g)?.length, 2);
    assert.equal(await readKey(rig, 'totem.interface.1.knet_link_priority'), 10);
  },
};

/** systemd-networkd removes the address of a NIC that no file matches, so the file gets both names first. */
const rename = (from: string, to: string): string => `set -e
sed -i 's/^Name=net10$/& eno2/' /etc/systemd/network/20-net10.network
networkctl reload
ip link set ${from} down && ip link set ${from} name ${to} && ip link set ${to} up
networkctl reconfigure ${to}`;

/** On a cluster with two links. */
export const NIC_NAMES: NetworkProof = {
  faults: ['nic-names'],
  provoke: async ({ nodes }) => void (await nodes[2].run(rename('net10', 'eno2'))),
  proves: 'detection',
  byHand: async ({ nodes }) => void (await nodes[2].run(rename('eno2', 'net10'))),
  verify: async (rig) => void (await rig.onAll('ip address show net10 | grep 10.10.10')),
};

const PAUSE_S = 8;

export const TOKEN: NetworkProof = {
  faults: ['token-short'],
  // The token timeout is 8.65 s, so the node stays a member.
  provoke: async ({ nodes }) =>
    void (await nodes[2].run(`kill -STOP $(pidof corosync); sleep ${PAUSE_S - 0.8}; kill -CONT $(pidof corosync)`)),
  proves: 'fix',
  async byHand({ app }, { remedy }) {
    const token = /raise token to (\d+)/.exec(remedy?.text ?? '')?.[1] ?? assert.fail(remedy?.text);
    await editConf(app, (text) => setValue(text, 'totem', 'token', token));
  },
  verify: async (rig) => assert.ok((await readKey(rig, 'runtime.config.totem.token')) >= (PAUSE_S + 1) * 1000),
};

export const TWO_QUORUMS: NetworkProof = {
  faults: ['two-quorums'],
  provoke: (rig) => rig.start({ sbd: 'none', quorum: 'two_node: 1' }),
  proves: 'detection',
  byHand: ({ app }) => editConf(app, (text) => removeKey(text, 'quorum', 'two_node')),
  verify: async (rig) => {
    for (const status of await rig.onAll('corosync-quorumtool -s')) assert.doesNotMatch(status, /2Node/);
  },
};

const HEURISTIC = '/usr/local/bin/gateway-is-up';

export const HEURISTICS: NetworkProof = {
  faults: ['heuristics-missing'],
  async provoke(rig) {
    const qnetd = rig.nodes[2];
    const net = `net {\nhost: ${qnetd.address}\ntls: off\nalgorithm: ffsplit\n}`;
    const heuristics = `heuristics {\nmode: on\ninterval: 3000\nexec_gateway: ${HEURISTIC}\n}`;
    await qnetd.run('systemctl restart corosync-qnetd');
    await rig.start({ count: 2, sbd: 'diskless', quorum: `device {\nmodel: net\nvotes: 1\n${net}\n${heuristics}\n}` });
  },
  proves: 'detection',
  byHand: async (rig) => void (await rig.onAll(`install /usr/bin/true ${HEURISTIC}`)),
  verify: async (rig) => void (await rig.onAll('corosync-qdevice-tool -sv | grep "Heuristics result:.Pass"')),
};
