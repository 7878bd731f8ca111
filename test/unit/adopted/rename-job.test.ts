/** The job that renames a Proxmox VE node: after failures, and continued after the cluster has changed. The files are written for these tests. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { digestOf } from '../../../electron/host/drivers/adopted/survey.ts';
import { RENAME_PROXMOX_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import { FakeNode, formatConf, withFailingStep } from './fake-node.ts';

const formatVersion = (name: string, version: number): string =>
  `${formatConf(['peer', 1], [name, 2])}totem {\n  config_version: ${version}\n}\n`;
const BEFORE = formatVersion('old', 9);
const AFTER = formatVersion('new', 10);
const STORAGES = '/etc/pve/storage.cfg';
const MEMBERS = '"quorate": 1\n"old": { "id": 2 }\n"new": { "id": 2 }\n';
const RESOURCES = '/etc/pve/ha/resources.cfg';
const guestOn = (name: string): string => `/etc/pve/nodes/${name}/qemu-server/100.conf`;
const START_HA = 'systemctl start --no-block pve-ha-lrm pve-ha-crm';
const STOP_HA = 'systemctl stop --no-block pve-ha-lrm pve-ha-crm';
const lastHaCall = (node: FakeNode): string | undefined => node.takeCalls(/^systemctl st.* pve-ha/).at(-1);

function openProxmox(context: TestContext, files: Record<string, string> = {}): FakeNode {
  const node = new FakeNode(context, {
    '/job/settings': `node_id=2 old=old new=new new_hostname=new address=192.0.2.2 hosts_line='192.0.2.2 new' conf_digest=${digestOf(BEFORE)}\n`,
    '/job/corosync.conf': AFTER,
    '/job/resources': 'vm:100\n',
    '/job/shared-edits': `${STORAGES}\n\tnodes old\n\tnodes new\n`,
    '/job/own-edits': '',
    '/job/peers': '',
    '/etc/hostname': 'old\n',
    '/run/hostname': 'old\n',
    '/run/systemd/system/unit': '',
    '/run/fault': '',
    [STORAGES]: 'dir: fast\n\tnodes old\n',
    '/etc/hosts': '',
    '/etc/pve/.members': `"nodename": "old"\n${MEMBERS}`,
    '/etc/pve/corosync.conf': BEFORE,
    [RESOURCES]: 'vm: 100\n\tstate started\n',
    [guestOn('old')]: 'name: web\n',
    ...files,
  });
  node.fake('hostname', 'echo "$1" > /run/hostname');
  node.fake('uname', 'cat /run/hostname');
  node.fake(
    'systemctl',
    `case $* in
  is-active\\ p*) echo active ;;
  *start\\ pve-cluster)
    rm -f /etc/pve/.members
    [ ! -e "/run/no-start-as-$(uname)" ] && printf '"nodename": "%s"\\n${MEMBERS}' "$(uname)" > /etc/pve/.members ;;
  *' proxmox-firewall') uname > /run/firewall-name ;;
esac`,
  );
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
  assert.deepEqual([node.read('/run/hostname'), lastHaCall(node)], ['new\n', START_HA]);
  assert.match(
    node.read('/job/remains') ?? '',
    /^The node is running as new, .*\nThe guests in \S+\/old were not moved/,
  );

  node.write({ '/etc/pve/corosync.conf': AFTER });
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'done', node.log);
  assertRunsAs(node, 'new');
  assert.equal(node.read('/job/remains'), null);
});

test('Proxmox VE: HA gets its resources back if the old name is taken after the node has the new one', (context) => {
  const node = openProxmox(context, { '/job/own-edits': '/etc/mailname\nold\nnew\n', '/etc/mailname': 'old\n' });
  node.write({ '/run/crash-after': '/etc/mailname\n' });
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'crashed', node.log);
  const foreign = '/etc/pve/nodes/old/qemu-server/200.conf';
  node.write({ '/etc/pve/corosync.conf': formatConf(['peer', 1], ['new', 2], ['old', 3]), [foreign]: 'name: db\n' });
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'stuck', node.log);
  assertRunsAs(node, 'new');
  assert.equal(node.read(foreign), 'name: db\n');
});

const EDIT_SHARED = 'Rename the node in storages, jobs and HA rules';
const RESTORE_CONF = 'Restore the old name in corosync.conf';
const RUNS = /^The node is running as \w+, with pve-ha-lrm and pve-ha-crm\./;
const WRONG_NAME = /^The node is not running under its name in corosync\.conf, \w+\. Do not start pve-ha-lrm and/;

for (const [first, second, call, remains, name] of [
  [EDIT_SHARED, RESTORE_CONF, START_HA, RUNS, 'new'],
  [EDIT_SHARED, 'Restore the host name', START_HA, RUNS, 'new'],
  ['Restart pve-cluster', 'Move the guests back to /etc/pve/nodes/old', START_HA, RUNS, 'old'],
  ['Set the host name', RESTORE_CONF, STOP_HA, WRONG_NAME, 'old'],
  [EDIT_SHARED, 'Restart pve-cluster as old', STOP_HA, WRONG_NAME, 'old'],
] as const)
  test(`Proxmox VE: HA runs only under the right name when "${first}" and "${second}" fail`, (context) => {
    const node = openProxmox(context);
    assert.equal(node.runJob(withFailingStep(withFailingStep(RENAME_PROXMOX_SHELL, first), second)), 'stuck', node.log);
    assert.deepEqual([lastHaCall(node), node.read(RESOURCES)], [call, 'vm: 100\n\tstate ignored\n'], node.log);
    assert.match(node.read('/job/remains') ?? '', remains);
    assert.match(node.read('/job/remains') ?? '', /stay ignored until the job has ended: vm:100\.\n$/);

    node.remove('/run/fault');
    assert.equal(node.runJob(RENAME_PROXMOX_SHELL), name === 'old' ? 'undone' : 'done', node.log);
    // A restart of pve-cluster could let the watchdog reset the node.
    if (call === START_HA) assert.doesNotMatch(node.read('/run/calls') ?? '', /start pve-cluster/);
    assertRunsAs(node, name);
  });

test('Proxmox VE: the job says that pve-cluster starts under neither name', (context) => {
  const node = openProxmox(context, { '/run/no-start-as-new': '', '/run/no-start-as-old': '' });
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'stuck', node.log);
  assert.equal(lastHaCall(node), STOP_HA);
  assert.match(node.log, /^pve-cluster is stopped on this node, .*pve-ha-crm cannot run\.\n.*ignored.*vm:100\.\n$/m);
  node.remove('/run/no-start-as-old');
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'undone', node.log);
  assertRunsAs(node, 'old');
});

function assertRunsAs(node: FakeNode, name: string): void {
  const paths = ['/run/hostname', '/etc/hostname', STORAGES, RESOURCES, guestOn(name)];
  assert.deepEqual(
    paths.map((path) => node.read(path)),
    [`${name}\n`, `${name}\n`, `dir: fast\n\tnodes ${name}\n`, 'vm: 100\n\tstate started\n', 'name: web\n'],
    node.log,
  );
  assert.ok(node.read('/etc/pve/.members')?.startsWith(`"nodename": "${name}"`));
  assert.equal(node.read('/run/firewall-name') ?? 'old\n', `${name}\n`);
  assert.equal(lastHaCall(node), START_HA);
}

for (const [title, name, version] of [
  ['Check that no guest is locked', 'old', 9],
  ['Add new to /etc/hosts', 'old', 9],
  ["Set the node's HA resources to ignored", 'old', 9],
  ['Stop the HA services on this node', 'old', 9],
  ['Write the new name to corosync.conf', 'old', 9],
  ['Wait until Corosync has loaded the new name', 'old', 11],
  ["Copy the node's files to /etc/pve/nodes/new", 'old', 11],
  ['Set the host name', 'old', 11],
  ['Move the guests to /etc/pve/nodes/new', 'old', 11],
  ['Restart pve-cluster', 'old', 11],
  ['Reload the firewall', 'old', 11],
  ['Rename the node in storages, jobs and HA rules', 'old', 11],
  ["Renew the node's certificate and SSH host key entry", 'new', 10],
  ['Rename the node in its own files', 'new', 10],
  ['Reload the services that have read the host name', 'new', 10],
  ['Remove /etc/pve/nodes/old', 'new', 10],
] as const)
  test(`Proxmox VE: the node and HA run under the ${name} name when "${title}" fails`, (context) => {
    const node = openProxmox(context);
    assert.equal(
      node.runJob(withFailingStep(RENAME_PROXMOX_SHELL, title)),
      name === 'old' ? 'undone' : 'done',
      node.log,
    );
    assert.match(node.log, /^Failed: /m);
    assert.equal(node.read('/etc/pve/corosync.conf'), formatVersion(name, version));
    assertRunsAs(node, name);
  });

test('Proxmox VE: pve-cluster starts under the old name if it refuses the new one, also after a crash', (context) => {
  const node = openProxmox(context, {
    '/run/no-start-as-new': '',
    '/run/crash-after': '/nodes/old/qemu-server/100.conf\n',
  });
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'crashed');
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'undone', node.log);
  assert.deepEqual([node.read('/etc/pve/corosync.conf'), node.read('/etc/hosts')], [formatVersion('old', 11), '']);
  assertRunsAs(node, 'old');
});

test('Proxmox VE: the files that were edited before a failure get the old name back', (context) => {
  const edits = `${STORAGES}\n\tnodes old\n\tnodes new\n/etc/pve/jobs.cfg\n\tnode old\n\tnode new\n`;
  const locked = { '/etc/pve/jobs.cfg': '\tnode old\n', '/etc/pve/priv/lock/file-jobs_cfg/held': '' };
  const node = openProxmox(context, { '/job/shared-edits': edits, ...locked });
  assert.equal(node.runJob(RENAME_PROXMOX_SHELL), 'undone', node.log);
  assertRunsAs(node, 'old');
});
