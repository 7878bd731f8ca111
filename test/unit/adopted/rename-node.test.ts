/** The plan of a rename. The files are written for these tests. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { findRivalLines } from '../../../agent/core/conf/renamed-host.ts';
import { formatEdits, sortUses } from '../../../agent/core/changes/rename/name-uses.ts';
import { planRename } from '../../../agent/core/changes/rename/plan-rename.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { listFailures } from '../../../electron/host/drivers/adopted/membership/node-job.ts';
import { formatHostNameTest } from '../../../electron/host/drivers/adopted/rename.ts';
import { readFilteredGuests } from '../../../electron/host/drivers/proxmox/rename-firewall.ts';
import {
  checkRename,
  formatSshOptions,
  listResources,
  planHostsLine,
} from '../../../electron/host/drivers/proxmox/rename-rules.ts';
import type { ProxmoxRenameFacts } from '../../../electron/host/drivers/proxmox/rename-rules.ts';
import { EDIT_FILES_SHELL, NODE_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import { FakeNode } from './fake-node.ts';

const NAMES = { from: 'pve', to: 'web', addresses: ['10.0.0.1', 'fd00::1'] };
const usesOf = (path: string, line: string) => sortUses([{ path, line }], NAMES);

test('each setting that names the node follows, and nothing else in its line', () => {
  for (const [path, line, next] of [
    ['/etc/pve/storage.cfg', '\tnodes pve2,pve,pve-b', '\tnodes pve2,web,pve-b'],
    ['/etc/pve/ha/rules.cfg', '\tnodes pve:2,a-pve:1', '\tnodes web:2,a-pve:1'],
    ['/etc/pve/ha/groups.cfg', '\tnodes pve', '\tnodes web'],
    ['/etc/pve/jobs.cfg', '\tnode pve', '\tnode web'],
    ['/etc/pve/replication.cfg', '\tsource pve', '\tsource web'],
    ['/etc/pve/sdn/zones.cfg', '\texitnodes-primary pve', '\texitnodes-primary web'],
    ['/etc/pve/mapping/directory.cfg', '\tmap node=pve,path=/mnt/pve', '\tmap node=web,path=/mnt/pve'],
    [
      '/etc/pve/vzdump.cron',
      '0 2 * * * root vzdump --node pve --storage pve',
      '0 2 * * * root vzdump --node web --storage pve',
    ],
    ['/etc/pve/user.cfg', 'acl:1:/nodes/pve:pve@pve:PVEAdmin:', 'acl:1:/nodes/web:pve@pve:PVEAdmin:'],
    ['/etc/pve/notifications.cfg', '\tmatch-field exact:hostname=a,pve', '\tmatch-field exact:hostname=a,web'],
    ['/etc/pve/priv/known_hosts', 'pve ssh-rsa AAAApve', 'web ssh-rsa AAAApve'],
    ['/etc/pve/priv/authorized_keys', 'ssh-rsa AAAA root@pve', 'ssh-rsa AAAA root@web'],
    ['/etc/hosts', '10.0.0.1\tPVE.pve.lan pve pve2 # pve', '10.0.0.1\tweb.pve.lan web pve2 # pve'],
    ['/etc/postfix/main.cf', 'myhostname=pve.lan', 'myhostname=web.lan'],
  ] as const)
    assert.deepEqual(usesOf(path, line), { edits: [{ path, line, next }], blockers: [], others: [] });
});

test('other uses are named or block, and a common word is not a use', () => {
  const nothing = { edits: [], blockers: [], others: [] };
  for (const line of ['\tvgname pve', '\tpath /mnt/pve/a', '\tnodes pve2', '# pve'])
    assert.deepEqual(usesOf('/etc/pve/storage.cfg', line), nothing, line);
  const lines = ['vzdump: pve', '\tnode pve', '\tcomment all of pve with a secret'];
  assert.deepEqual(
    sortUses(
      lines.map((line) => ({ path: '/etc/pve/jobs.cfg', line })),
      NAMES,
    ).others,
    ['/etc/pve/jobs.cfg ("vzdump: pve", "comment … pve")'],
  );
  assert.match(usesOf('/etc/pve/storage.cfg', '\tserver pve.lan').blockers.join(), /IP address/);
  assert.match(usesOf('/etc/pve/ceph.conf', '[mon.pve]').blockers.join(), /Ceph/);
  assert.match(usesOf('/etc/pve/sdn/controllers.cfg', '\tnode pve').blockers.join(), /SDN/);
  for (const line of ['ospf_node: core_pve', 'openfabric_node: dc-1_pve'])
    assert.match(usesOf('/etc/pve/sdn/fabrics.cfg', line).blockers.join(), /SDN/);
  assert.deepEqual(usesOf('/etc/pve/sdn/fabrics.cfg', 'ospf_node: dc-1_pve-2').blockers, []);
});

test('only the lines of the node change in /etc/hosts', () => {
  const lines = ['10.0.0.1 pve web', 'FD00:0::1 pve.lan', '127.0.1.1 pve', '10.9.0.1 pve.ipmi.lan', '10.0.0.11 pve'];
  const found = lines.map((line) => ({ path: '/etc/hosts', line }));
  const editOn = (isOnPeer: boolean) => sortUses(found, { ...NAMES, isOnPeer }).edits.map(({ next }) => next);
  assert.deepEqual(editOn(false), ['10.0.0.1 web', 'FD00:0::1 web.lan', '127.0.1.1 web']);
  assert.deepEqual(editOn(true), ['10.0.0.1 web', 'FD00:0::1 web.lan']);
  assert.deepEqual(sortUses(found, NAMES).others, ['/etc/hosts ("10.9.0.1 pve.ipmi.lan", "10.0.0.11 pve")']);
});

test('another machine that has one of the new names in /etc/hosts is found', () => {
  const lines = ['10.0.0.1 pve.lan', 'fd00::1 web', '10.0.0.7 WEB', '10.0.0.8 web.lan', '10.9.0.1 web.ipmi.lan'];
  assert.deepEqual(
    findRivalLines(lines, NAMES).map(({ address }) => address),
    ['10.0.0.7', '10.0.0.8'],
  );
});

test('the node tests the name with its own hostname program, and keeps its name', (context) => {
  const node = new FakeNode(context, { '/etc/hostname': 'pve\n' });
  node.fake('unshare', 'shift; "$@"');
  node.fake('hostname', '[ "$1" = web ] || { echo invalid; exit 1; }');
  const ask = (name: string): string | null => {
    node.runJob(`{\n${formatHostNameTest(name)}\n} > /run/answer`);
    return node.read('/run/answer');
  };
  assert.equal(ask('web'), '');
  assert.deepEqual(node.takeCalls(/hostname/), ['unshare --uts hostname web', 'hostname web']);
  assert.equal(ask('db'), 'The host does not accept the name db (invalid). Choose another name.\n');
});

test('the login uses the key file of the node only where Proxmox VE has one', () => {
  assert.equal(formatSshOptions('web', false), '-o BatchMode=yes -o HostKeyAlias=web');
  assert.match(
    formatSshOptions('web', true),
    /File=\/etc\/pve\/nodes\/web\/ssh_known_hosts -o GlobalKnownHostsFile=none$/,
  );
});

test('the filtered guests are read from the chains of both firewalls', () => {
  const chains = [':tap100i0-IN - [0:0]', ':tap100i1-IN - [0:0]', ':veth101i0-IN - [0:0]', ':PVEFW-FWBR-IN - [0:0]'];
  assert.deepEqual(
    readFilteredGuests([...chains, '\tchain guest-102-in {', '\tchain vm-in {'].join('\n')),
    [100, 101, 102],
  );
});

test('the node applies the edits to a file that has changed since, and may repeat them', (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'edits-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'hosts');
  writeFileSync(path, 'new line\n\ta \\n & $x\n\ngone\n\n', { mode: 0o640 });
  const input = formatEdits([
    { path, line: '\ta \\n & $x', next: '\tb \\t &' },
    { path: `${path}-missing`, line: 'a', next: 'b' },
    { path, line: 'gone', next: '' },
  ]);
  for (const round of [1, 2]) {
    execFileSync('sh', ['-c', `${NODE_SHELL}${EDIT_FILES_SHELL}apply_edits`], { input });
    assert.deepEqual(
      [readFileSync(path, 'utf8'), statSync(path).mode & 0o777],
      ['new line\n\tb \\t &\n\n\n', 0o640],
      `${round}`,
    );
  }
});

const CONF = `nodelist {\n  node {\n    name: pve\n    nodeid: 1\n    ring0_addr: pve.lan\n  }\n  node {\n    name: two\n    nodeid: 2\n    ring0_addr: 10.0.0.2\n  }\n}\n`;

test('the planner checks the name, the node and the directory of a former node', () => {
  const members = [{ nodeId: nodeId(1), state: 'member' } as const];
  const facts = { present: CONF, members, filesOf: (node: string) => (node === 'old' ? ['lxc/1.conf'] : []) };
  const refusalOf = (from: string, to: string): string => {
    const planned = planRename(facts, from, to);
    return planned.ok ? '' : planned.error;
  };
  assert.match(refusalOf('pve', 'a.b'), /not a valid node name/);
  assert.match(refusalOf('pve', 'TWO'), /already exists/);
  assert.match(refusalOf('pve', 'old'), /1 file from a former node/);
  assert.match(refusalOf('two', 'web'), /offline/);
  assert.deepEqual(planRename({ ...facts, filesOf: null }, 'pve', 'a.b'), {
    ok: true,
    value: {
      nodeId: 1,
      from: 'pve',
      to: 'a.b',
      after: CONF.replace('name: pve', 'name: a.b'),
      addressKeys: ['ring0_addr'],
    },
  });
});

test('a name that a program would refuse is refused by the planner', () => {
  const refusalOf = (to: string, hostname = 'pve'): string => {
    const members = [{ nodeId: nodeId(1), state: 'member' } as const];
    const planned = planRename({ present: CONF, members, filesOf: null, hostname }, 'pve', to);
    return planned.ok ? '' : planned.error;
  };
  for (const name of ['db_1', 'db-']) assert.match(refusalOf(name), /not a valid host name/);
  assert.match(refusalOf('db1', 'pve.my_lan'), /not a valid host name/);
  assert.match(refusalOf('a'.repeat(61), 'pve.lan'), /65 characters, and Linux allows 64/);
  assert.match(refusalOf('a'.repeat(254), 'other'), /the maximum is 253/);
  for (const name of ['2', '0x10', '10.0.0.7', '99999999999']) assert.match(refusalOf(name), /IP address or a node ID/);
  assert.match(refusalOf('Localhost'), /loopback/);
  assert.deepEqual([refusalOf('a'.repeat(60), 'pve.lan'), refusalOf('db_1', 'other'), refusalOf('1a')], ['', '', '']);
});

test('Proxmox VE: HA must be able to forget the node, and the new name must not resolve elsewhere', () => {
  const service = { sid: 'vm:100', node: 'pve', state: 'started', isRunning: true };
  const manager = { disarm: null, services: [service] };
  const requested = { 'vm:100': 'started', 'ct:101': 'ignored', 'vm:1100': 'started' };
  const facts: ProxmoxRenameFacts = {
    rename: { ...NAMES, nodeId: 1, after: '', addressKeys: [] },
    hostname: 'pve.lan',
    address: '10.0.0.1',
    resolved: [],
    searchDomain: null,
    hasCephServices: false,
    paths: [],
    guests: [100, 101, 1100].map((vmid) => ({ vmid, node: vmid < 1000 ? 'pve' : 'two', text: '' })),
    ha: { manager, requested },
    uses: { edits: [], blockers: [], others: [] },
  };
  const refusalOf = (changes: Partial<ProxmoxRenameFacts>): string =>
    checkRename({ ...facts, ...changes })
      .flatMap(({ detail, state }) => (state === 'fail' ? detail : []))
      .join();
  assert.deepEqual([refusalOf({}), listResources(facts)], ['', [['vm:100', 'started']]]);
  assert.match(refusalOf({ ha: null }), /not reported/);
  assert.match(refusalOf({ ha: { requested, manager: { ...manager, disarm: 'disarmed' } } }), /Arm HA first/);
  assert.match(refusalOf({ ha: { requested, manager: { ...manager, maintained: ['pve'] } } }), /maintenance/);
  assert.match(
    refusalOf({ ha: { requested, manager: { ...manager, services: [{ ...service, state: 'error' }] } } }),
    /"error"/,
  );
  assert.match(refusalOf({ searchDomain: 'a'.repeat(61) }), /certificate .* 65 characters/);
  assert.equal(refusalOf({ searchDomain: 'a'.repeat(60) }), '');
  assert.match(refusalOf({ resolved: ['10.0.0.9'] }), /resolves to 10\.0\.0\.9/);
  assert.match(refusalOf({ guests: [{ vmid: 7, node: 'two', text: 'lock: migrate\n' }] }), /Guest 7 is locked/);
});

test('the added line of /etc/hosts stays only where no other line has the new name', () => {
  const editsFor = (line: string) => planHostsLine('10.0.0.1', 'web', usesOf('/etc/hosts', line).edits).edits.length;
  assert.deepEqual(['10.0.0.1 pve.lan pve', '10.0.0.1 pve.lan', '127.0.1.1 pve'].map(editsFor), [1, 0, 0]);
});

test('a failed step of a job is reported with its reason, unless a later try has succeeded', () => {
  const log = [
    'Move',
    'no quorum',
    'Failed: Move',
    'Move',
    'Renew',
    'CA expired',
    '',
    'Failed: Renew',
    'Reload',
    'Failed: Reload',
  ];
  assert.deepEqual(listFailures(log), ['"Renew" failed: CA expired', '"Reload" failed.']);
});
