/** The jobs of a rename, continued after the cluster has changed. The files are written for these tests. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { digestOf } from '../../../electron/host/drivers/adopted/survey.ts';
import { RENAME_PROXMOX_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import { FakeNode, formatConf } from './fake-node.ts';

const BEFORE = formatConf(['peer', 1], ['old', 2]);
const AFTER = formatConf(['peer', 1], ['new', 2]);
const RESOURCES = '/etc/pve/ha/resources.cfg';
const guestOn = (name: string): string => `/etc/pve/nodes/${name}/qemu-server/100.conf`;

function openProxmox(context: TestContext, files: Record<string, string> = {}): FakeNode {
  const node = new FakeNode(context, {
    '/job/settings': `node_id=2 old=old new=new new_hostname=new address=192.0.2.2 hosts_line='192.0.2.2 new' conf_digest=${digestOf(BEFORE)}\n`,
    '/job/corosync.conf': AFTER,
    '/job/resources': 'vm:100\n',
    ...Object.fromEntries(['shared-edits', 'own-edits', 'peers'].map((name) => [`/job/${name}`, ''])),
    '/etc/hosts': '',
    '/etc/pve/.members': '"quorate": 1\n"new": { "id": 2 }\n',
    '/etc/pve/corosync.conf': BEFORE,
    [RESOURCES]: 'vm: 100\n\tstate started\n',
    [guestOn('old')]: 'name: web\n',
    ...files,
  });
  node.fake('getent', 'echo 192.0.2.2');
  node.fake('ha-manager', `printf 'vm: 100\\n\\tstate %s\\n' "$4" > ${RESOURCES}`);
  return node;
}

test('Proxmox VE: HA gets back the state that was requested last', (context) => {
  const node = openProxmox(context, { [RESOURCES]: 'vm: 100\n\tstate stopped\n\nvm: 1000\n\tstate started\n' });
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'done', node.log);
  assert.deepEqual([node.read(RESOURCES), node.read(guestOn('new'))], ['vm: 100\n\tstate stopped\n', 'name: web\n']);
});

test('Proxmox VE: a state that the administrator has set after a crash stays', (context) => {
  const node = openProxmox(context, { '/run/crash-after': '/etc/hostname\n' });
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'crashed');
  assert.equal(node.read(RESOURCES), 'vm: 100\n\tstate ignored\n');
  node.write({ [RESOURCES]: 'vm: 100\n\tstate disabled\n' });
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'done', node.log);
  assert.equal(node.read(RESOURCES), 'vm: 100\n\tstate disabled\n');
});

test('Proxmox VE: the node keeps its name when another host has taken the new one', (context) => {
  const node = openProxmox(context, { '/etc/pve/corosync.conf': formatConf(['peer', 1], ['old', 2], ['new', 3]) });
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'undone', node.log);
  assert.deepEqual([node.read(guestOn('old')), node.read(RESOURCES)], ['name: web\n', 'vm: 100\n\tstate started\n']);
});

test('Proxmox VE: the job does not empty the directory of another host that has taken the old name', (context) => {
  const node = openProxmox(context, { '/etc/pve/corosync.conf': formatConf(['peer', 1], ['new', 2], ['old', 3]) });
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'stuck');
  assert.match(node.log, /Another node is named old now/);
  assert.equal(node.read(guestOn('old')), 'name: web\n');
});
