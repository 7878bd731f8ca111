/** Tests the prediction of Proxmox VE's firewall: it reads the same files, and puts its own rules around them. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { rulesInForce } from '../../../agent/core/firewall/rules/in-force.ts';
import { reached } from '../../../agent/core/firewall/rules/reaches.ts';
import { lockOf } from '../../../electron/host/drivers/proxmox/file-locks.ts';
import {
  localNetworkOf,
  proxmoxPlan,
  readLoading,
  readStatus,
} from '../../../electron/host/drivers/proxmox/firewall-rules.ts';

const FILE = '[OPTIONS]\nenable: 1\n[IPSET management]\n10.9.0.7\n[RULES]\nIN DROP -p tcp -dport 3128\n';

const answer = (source: string, port: string, cluster = FILE): string => {
  const plan = proxmoxPlan({ cluster, host: '' }, { nodes: ['10.0.0.1', '10.0.0.2'], localNetwork: ['10.0.0.0/24'] });
  assert.ok(plan.ok, plan.ok ? '' : plan.error.message);
  const found = reached(plan.value, { source, port, node: 'pve2', targets: ['10.0.0.2'], networks: [] });
  return found.ok ? found.value.sentence : found.error;
};

describe('the firewall of Proxmox VE', () => {
  test('lets the node network and the set "management" in, after the rules', () => {
    assert.match(answer('10.0.0.77', '8006'), /^Yes: Proxmox VE allows access to .+ from the node network/);
    assert.match(answer('10.9.0.7', '22'), /^Yes: /);
    assert.match(answer('10.0.0.77', '3128'), /^No: line 6 of cluster\.fw/);
    assert.match(answer('10.0.0.1', '5405/udp'), /^Yes: .*cluster traffic/);
    assert.match(answer('10.0.0.77', '5405/udp'), /^No: /);
    assert.match(answer('10.0.0.1', '5406/udp'), /^No: /);
  });

  test('lists each given rule in its place', () => {
    const cluster = `${FILE}[IPSET blacklist]\n10.6.6.6\n`;
    const plan = proxmoxPlan({ cluster, host: '' }, { nodes: ['10.0.0.1'], localNetwork: ['10.0.0.0/24'] });
    assert.ok(plan.ok && plan.value !== 'off');
    const incoming = rulesInForce(plan.value).filter(({ direction }) => direction === 'in');
    const of = (wanted: string): string[] => incoming.filter(({ kind }) => kind === wanted).map((one) => one.packets);
    assert.ok(of('first').includes('all traffic from 10.6.6.6'));
    assert.deepEqual(of('last').slice(0, -1), [
      ...['8006', '5900-5999', '3128', '22', '60000-60050'].map(
        (ports) => `tcp port ${ports} from 10.0.0.0/24, 10.9.0.7`,
      ),
      'udp port 5404-5405 from 10.0.0.1',
    ]);
    assert.equal(incoming.filter(({ hiddenBy }) => hiddenBy === 'Line 6 of cluster.fw takes precedence.').length, 1);
  });

  test('lets nobody else in by SSH, as our own nodes would', () => {
    assert.match(answer('10.9.0.8', '22'), /^No: no rule matches/);
    assert.match(answer('10.9.0.8', '22', FILE.replace('enable: 1', 'enable: 0')), /^Yes: /);
  });

  test('tells in its status whether it is on, and which line it skips', () => {
    const read = (stdout: string, stderr = ''): string => {
      const { refusal, state } = readStatus('pve1', { stdout, stderr }, 0);
      return [state, refusal?.path, refusal?.line, refusal?.reason].filter((one) => one !== undefined).join(' ');
    };
    assert.equal(read('Status: enabled/running\n'), 'on');
    assert.equal(read('Status: enabled/running (pending changes)\n'), 'on');
    assert.equal(read('Status: disabled/running\n'), 'off');
    assert.equal(read('Status: enabled/stopped\n'), 'off');
    assert.equal(read(''), 'unknown');
    const skipped = '/etc/pve/firewall/cluster.fw (line 17): unknown macro Pong\n';
    assert.equal(read('Status: enabled/running\n', skipped), 'on firewall/cluster.fw 17 unknown macro Pong');
  });

  test('is off on a node whose host.fw says so, whatever the status says', () => {
    const state = (hostFile: string): string =>
      readStatus('pve1', { stdout: 'Status: enabled/running\n', stderr: '' }, 0, hostFile).state;
    assert.equal(state('[OPTIONS]\nenable: 0\n'), 'off');
    assert.equal(state('[OPTIONS]\nenable: 0\nenable: 1\n'), 'on');
    assert.equal(state('[RULES]\nenable: 0\n'), 'on');
  });

  test('has loaded the files only when no changes are pending', () => {
    const outputs = ['enabled/running', 'disabled/running', 'enabled/running (pending changes)', 'enabled/stopped', ''];
    assert.deepEqual(
      outputs.map((status) => readLoading(`Status: ${status}\n`).state),
      ['loaded', 'loaded', 'pending', 'stopped', 'unknown'],
    );
  });

  test('calls the network of the name of a node local, not that of the ring', () => {
    // cfs_create_memberlist_msg in src/pmxcfs/status.c of pve-cluster writes these lines.
    const members =
      '"nodelist": {\n  "pve1": { "id": 1, "online": 1, "ip": "192.168.1.11"},\n  "pve2": { "id": 2, "online": 0}\n  }\n';
    const own = [
      { address: '10.10.10.1', prefix: 24 },
      { address: '192.168.1.11', prefix: 24 },
    ];
    assert.deepEqual(localNetworkOf('pve1', members, own), ['192.168.1.0/24']);
    assert.deepEqual(localNetworkOf('pve2', members, own), []);
  });
});

test('a file is changed under the lock that Proxmox VE takes for it', () => {
  for (const [path, name] of [
    ['firewall/cluster.fw', 'firewall-cluster'],
    ['nodes/pve2/host.fw', 'firewall-host-pve2'],
    ['firewall/100.fw', 'firewall-vm-100'],
    ['ha/rules.cfg', 'domain-ha'],
    ['storage.cfg', 'file-storage_cfg'],
  ] as const)
    assert.deepEqual(lockOf(path), { kind: 'cluster', name });
  const file = '/var/lock/qemu-server/lock-100.conf';
  assert.deepEqual(lockOf('nodes/pve2/qemu-server/100.conf'), { kind: 'node', file, node: 'pve2' });
  assert.deepEqual(lockOf('qemu-server/100.conf'), { kind: 'node', file, node: null });
});
