/** Tests which flows storages, Ceph and fence devices need, and how new files are held against them and against open connections. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { readCephConf, readMonitors } from '../../../agent/core/conf/ceph.ts';
import { applyEdits } from '../../../agent/core/conf/index.ts';
import { fenceServers, proxmoxFenceDevices } from '../../../agent/core/firewall/rules/fence-devices.ts';
import { flowWords, type Flow } from '../../../agent/core/firewall/rules/flows.ts';
import { blockedWords, judgeFiles } from '../../../agent/core/firewall/rules/judge-files.ts';
import { readConnections, seeFlows } from '../../../agent/core/firewall/rules/open-connections.ts';
import { serviceFlows, unresolvedServers, type Services } from '../../../agent/core/firewall/rules/service-flows.ts';
import { blockedByFiles, shadowedGiven } from '../../../agent/core/firewall/rules/shadowed-given.ts';
import { usualSurroundings } from '../../../agent/core/firewall/rules/surroundings.ts';
import { readStorages } from '../../../agent/core/guests/conf/storage-conf.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
const facts = {
  addresses: new Map(NODES.map((name, at) => [name, [0, 1, 2].map((net) => `10.0.${net}.${at + 1}`)])),
  resolved: [{ name: 'nas', addresses: ['10.0.1.9'] }],
};
const around = usualSurroundings({ nodes: ['10.0.0.1', '10.0.0.2', '10.0.0.3'], localNetwork: ['10.0.0.0/24'] });
const services = (known: Partial<Services>): Services => ({ storages: [], ceph: '', fenceDevices: [], ...known });
const ofStorage = (text: string): Flow[] => serviceFlows(facts, services({ storages: readStorages(text) }));
const ofCeph = (ceph: string): Flow[] => serviceFlows(facts, services({ ceph }));
const rules = (...lines: readonly string[]): string => `[OPTIONS]\nenable: 1\n[RULES]\n${lines.join('\n')}\n`;
const files = (cluster: string, isOurs: boolean) => () => ({ texts: { cluster, host: '' }, around, isOurs });

const CEPH = '[global]\npublic_network = 10.0.1.1/24\ncluster_network = 10.0.2.1/24\nmon_host = 10.0.1.1 10.0.1.2\n';

describe('ceph.conf', () => {
  test('is read as people write it', () => {
    const text = [
      '\uFEFF# by hand',
      '[global] ; all',
      '\tpublic network = 10.9.9.0/24',
      '  public  network= "10.0.1.0/24, fd00:1::/64" # two',
      'cluster-network = 10.0.2.0/24,\\',
      '   10.0.3.0/24',
      ';cluster_network = 10.8.0.0/24',
      'mon host = [v2:10.0.1.1:3300/0,v1:10.0.1.1:6789/0]',
      '[osd]',
      'ms bind port max = 6900',
      '[mon.old]',
      'mon addr = 10.0.1.7:6790',
      '[osd.4]',
      'cluster addr = 10.0.4.4',
    ].join('\r\n');
    assert.deepEqual(readCephConf(text), {
      monitors: [
        { host: '10.0.1.1', port: 3300 },
        { host: '10.0.1.1', port: 6789 },
        { host: '10.0.1.7', port: 6790 },
      ],
      public: { networks: ['10.0.1.0/24', 'fd00:1::/64'], addresses: [] },
      cluster: { networks: ['10.0.2.0/24', '10.0.3.0/24'], addresses: ['10.0.4.4'] },
      ports: { port: 6800, lastPort: 6900 },
    });
  });

  test('names its monitors in many ways', () => {
    const read = (list: string): string =>
      readMonitors(list)
        .map(({ host, port }) => `${host} ${port}`)
        .join();
    assert.equal(read('a;b:1, v2:10.0.0.1'), 'a 3300,a 6789,b 1,10.0.0.1 3300');
    assert.equal(read('fd00::1 [fd00::2]:6789'), 'fd00::1 3300,fd00::1 6789,fd00::2 6789');
    assert.equal(
      read('[v2:[fd00::3]:3300/0,v1:[fd00::3]:6789/0] [10.0.0.4:6789]'),
      'fd00::3 3300,fd00::3 6789,10.0.0.4 6789',
    );
  });
});

describe('the cluster needs', () => {
  test('Ceph on both of its networks', () => {
    assert.equal(
      flowWords(ofCeph(CEPH)),
      "Ceph's monitors (tcp port 3300) and Ceph's monitors (tcp port 6789) from pve1, pve2 and pve3 to pve1 and pve2; " +
        'Ceph public network traffic (tcp port 6800 to 7568) and Ceph cluster network traffic (tcp port 6800 to 7568) between pve1, pve2 and pve3',
    );
    for (const { from, purpose, to } of ofCeph(CEPH))
      for (const { address } of [from, to])
        assert.match(address, purpose.includes('cluster') ? /^10\.0\.2/ : /^10\.0\.1/);
  });

  test('no way in for a Ceph whose monitors are elsewhere', () => {
    assert.deepEqual(
      new Set(ofCeph('[global]\npublic_network = 10.0.1.0/24\nmon_host = nas').map(({ to }) => to.node)),
      new Set([null]),
    );
  });

  test('the servers of its storages', () => {
    const ports = (section: string): string =>
      [...new Set(ofStorage(section).map(({ port, protocol, to }) => `${to.address} ${protocol} ${port}`))]
        .join()
        .replaceAll('10.0.1.9 ', '');
    const cases = {
      'nfs: a\n server nas\n export /x': 'tcp 2049',
      'nfs: a\n server nas\n export /x\n options vers=3,proto=udp,mountport=20048': 'udp 2049,udp 111,udp 20048',
      'nfs: a\n server nas\n export /x\n disable': '',
      'cifs: a\n server nas': 'tcp 445',
      'iscsi: a\n portal nas:3261': 'tcp 3261',
      'zfs: a\n portal 10.0.1.9': 'tcp 3260,tcp 22',
      'pbs: a\n server nas\n port 443': 'tcp 443',
      'pbs: a\n server localhost': '',
      'pbs: a\n server 127.0.0.1': '',
      'rbd: a\n monhost nas;10.0.1.8:6789': 'tcp 3300,tcp 6800,tcp 6789,10.0.1.8 tcp 6789,10.0.1.8 tcp 6800',
      'rbd: a\n pool vms': '',
    };
    for (const [section, wanted] of Object.entries(cases)) assert.equal(ports(section), wanted, section);
    assert.equal(
      flowWords(ofStorage('pbs: a\n server 10.0.2.1\n nodes pve1,pve3')),
      'the storage a (tcp port 8007) from pve3 to pve1',
    );
    assert.deepEqual(unresolvedServers(facts, services({ storages: readStorages('cifs: a\n server gone') })), [
      'The rules were not checked for the storage a: no address was found for gone.',
    ]);
  });

  test('its fence devices, from the other nodes', () => {
    const server = (agent: string, options: Record<string, string>): string =>
      fenceServers({ id: 'a', agent, targets: [], options: new Map(Object.entries(options)) })
        .map(({ host, port, protocol }) => `${host} ${protocol} ${port}`)
        .join();
    assert.equal(server('fence_idrac', { ipaddr: 'bmc' }), 'bmc udp 623');
    assert.equal(server('fence_apc_snmp', { ip: 'pdu' }), 'pdu udp 161');
    assert.equal(server('fence_apc', { ip: 'pdu', ssh: 'true' }), 'pdu tcp 22');
    assert.equal(server('fence_vmware_rest', { ip: 'vc', ssl_insecure: '1' }), 'vc tcp 443');
    assert.equal(server('fence_redfish', { ip: 'bmc', ipport: '8443' }), 'bmc tcp 8443');
    assert.equal(server('fence_ipmilan', { port_as_ip: '1', pcmk_host_map: 'pve1:a;pve2:b' }), 'a udp 623,b udp 623');
    assert.equal(server('fence_new', { ip: 'x' }), 'x tcp null');
    assert.equal(server('fence_sbd', { devices: '/dev/sdb' }), '');
    const text = '# power\n device pdu:2 fence_apc ip="10.0.0.7" x\nconnect pdu:2 node=pve2 plug=2\n';
    const words = (datacenter: string): string =>
      flowWords(serviceFlows(facts, services({ fenceDevices: proxmoxFenceDevices(text, datacenter) })));
    assert.deepEqual(
      [words('fencing: both'), words('')],
      ['the fence device pdu (tcp port 22) from pve1 and pve3 to 10.0.0.7', ''],
    );
  });
});

/** In the format of `ss -Htuanp` of iproute2 6.1 and of /proc/net/nf_conntrack. node/firewall/firewall runs the real ones. */
const SOCKETS = `udp UNCONN 0 0 0.0.0.0:51820 0.0.0.0:*
tcp LISTEN 0 511 *:9100 *:* users:(("node_exporter",pid=7,fd=3))
tcp LISTEN 0 511 10.0.2.2:6803 0.0.0.0:* users:(("ceph-osd",pid=8,fd=3))
tcp ESTAB 0 0 [::ffff:10.0.0.2]:9100 [::ffff:10.0.0.50]:41000 users:(("node_exporter",pid=7,fd=4))
tcp ESTAB 0 0 [::ffff:10.0.0.2]:9100 [::ffff:10.0.0.50]:41002 users:(("node_exporter",pid=7,fd=5))
tcp ESTAB 0 0 10.0.2.2:6803 10.0.2.1:50000 users:(("ceph-osd",pid=8,fd=4))
tcp ESTAB 0 0 10.0.1.2:801 10.0.1.9:40001
tcp ESTAB 0 0 [fd00::2]:50001 [fd00::5]:5432 users:(("psql",pid=9,fd=3))
tcp ESTAB 0 0 127.0.0.1:50002 127.0.0.53:53 users:(("dig",pid=10,fd=3))
tcp TIME-WAIT 0 0 10.0.0.2:50003 10.0.0.60:80
tracked ipv4 2 udp 17 119 src=10.0.0.70 dst=10.0.0.2 sport=4000 dport=51820 src=10.0.0.2 dst=10.0.0.70 sport=51820 dport=4000 [ASSURED] mark=0
tracked ipv4 2 udp 17 119 src=10.0.0.71 dst=10.0.0.2 sport=4000 dport=53 src=172.17.0.2 dst=10.0.0.71 sport=53 dport=4000 mark=0
`;

test('open connections are read with their direction', () => {
  assert.deepEqual(
    readConnections(SOCKETS, 'pve2', facts).map((flow) => flowWords([flow])),
    [
      'a recent exchange (udp port 51820) from 10.0.0.70 to pve2',
      'node_exporter (tcp port 9100) from 10.0.0.50 to pve2',
      'ceph-osd (tcp port 6803) from pve1 to pve2',
      'the kernel (tcp port 40001) from pve2 to 10.0.1.9',
      'psql (tcp port 5432) from pve2 to fd00::5',
    ],
  );
});

for (const isOurs of [true, false])
  describe(isOurs ? 'on our own nodes new files' : 'on Proxmox VE new files', () => {
    async function judged(after: string, { before = '', needed = ofCeph(CEPH), sockets = SOCKETS } = {}) {
      const routes = '10.0.0.50 dev vmbr0 src 10.0.0.2 uid 0 \\    cache \n';
      const run = async (_script: string, input: string) => (input !== '' ? routes : sockets || assert.fail('no ss'));
      const seen = await seeFlows([{ name: 'pve2', run }], needed, facts);
      const { added, warnings } = judgeFiles(seen, ['pve2'], {
        before: files(before, isOurs),
        after: files(after, isOurs),
      });
      return { refused: added.length === 0 ? '' : blockedWords(added), warnings };
    }

    test('are refused when they cut Ceph off, unless the old ones do', async () => {
      assert.match((await judged(rules())).refused, /monitors.*public network.*cluster network.*, by policy_in$/);
      assert.equal(
        (await judged(rules('IN Ceph(ACCEPT) -source 10.0.1.0/24'))).refused,
        'Ceph cluster network traffic (tcp port 6800 to 7568) between pve1, pve2 and pve3, by policy_in',
      );
      const same = await judged(rules('IN SSH(ACCEPT)'), { before: rules() });
      assert.deepEqual(
        [same.refused, same.warnings[0]?.startsWith('Both the old and the new rules block ')],
        ['', true],
      );
    });

    test('are refused when they close a port that a daemon of Ceph uses, also in a network that no file names', async () => {
      const some = rules('IN ACCEPT -p tcp -dport 3300,6789,6800:6801');
      assert.match(
        (await judged(some)).refused,
        /^Ceph cluster network traffic \(tcp port 6802 to 7568\) from pve1 to pve2/,
      );
      const needed = ofCeph('[global]\nmon_host = 10.0.1.1');
      assert.match(
        (await judged(rules('IN Ceph(ACCEPT) -source 10.0.1.0/24'), { needed })).refused,
        /^Ceph's daemons .* from pve1 to pve2/,
      );
    });

    test('pass with the macro, and the connections that could not be opened again are named', async () => {
      const after = rules('IN Ceph(ACCEPT)', 'IN ACCEPT -i vmbr1 -p tcp -dport 9100', 'OUT DROP -p tcp -dport 5432');
      assert.deepEqual(await judged(after), {
        refused: '',
        warnings: [
          'These connections are open now, but could not be reestablished: psql (tcp port 5432) from pve2 to fd00::5, by line 6 of cluster.fw.',
          'These connections are open now, but could not be reestablished: a recent exchange (udp port 51820) from 10.0.0.70 to pve2, by policy_in.',
          'These connections are open now, but could not be reestablished: node_exporter (tcp port 9100) from 10.0.0.50 to pve2, by policy_in.',
          'The new rules close ports that may be needed later: Ceph public network traffic (tcp port 7301 to 7568) and Ceph cluster network traffic (tcp port 7301 to 7568) between pve1, pve2 and pve3, by policy_in.',
        ],
      });
      assert.doesNotMatch((await judged(after.replace('vmbr1', 'vmbr0'))).warnings.join(), /9100/);
    });

    test('say when a node has not listed its connections', async () => {
      assert.deepEqual((await judged(rules(), { needed: [], sockets: '' })).warnings, [
        'The open connections on pve2 were not checked: "ss" did not list them.',
      ]);
    });

    test('get a warning in the editor, whose fix lets the flows through', () => {
      const flows = [...ofCeph(CEPH), ...ofStorage('nfs: a\n server nas\n export /x')];
      const blocked = (cluster: string) => blockedByFiles(flows, files(cluster, isOurs));
      let text = rules('OUT DROP -p tcp -dport 2049');
      for (let turn = 0; turn < 2; turn += 1) {
        const found = { [isOurs ? 'ours' : 'proxmox']: { node: null, blocked: blocked(text) } };
        const [first] = shadowedGiven({ texts: { cluster: text, host: '' }, file: 'cluster.fw', around, ...found });
        assert.match(first?.message ?? '', /blocks traffic that the cluster needs/);
        text = applyEdits(text, first?.fix?.edits ?? []);
      }
      assert.deepEqual(blocked(text), [], text);
    });
  });
