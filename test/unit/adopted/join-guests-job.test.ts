/** The job of a join with guests, continued after a crash. One directory is both the host and the member. The files are written for these tests. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { formatMemberScripts, formatPlaceholder } from '../../../electron/host/drivers/proxmox/join-reservation.ts';
import { JOIN_GUESTS_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import { FakeNode, formatConf } from './fake-node.ts';

const PLACEHOLDER = `${formatPlaceholder('new')}\n`;
const GUESTS = [200, 201, 202].map((vmid) => `nodes/new/qemu-server/${vmid}.conf`);
const [FIRST = '', SECOND = '', THIRD = ''] = GUESTS.map((path) => `/etc/pve/${path}`);
const FIREWALL = '/etc/pve/firewall/200.fw';
const QUORATE = '"cluster": { "quorate": 1 }\n';

function openJob(context: TestContext, marks: readonly string[], files: Record<string, string>): FakeNode {
  return new FakeNode(context, {
    '/job/settings': 'member=old member_address=192.0.2.1\n',
    '/job/guests': `${GUESTS.join('\n')}\n`,
    '/job/companions': 'firewall/200.fw\n',
    '/job/saved/firewall/200.fw': 'saved\n',
    '/job/release.sh': '',
    ...Object.fromEntries(GUESTS.map((path) => [`/job/saved/${path}`, 'name: saved\n'])),
    ...Object.fromEntries(['begun', 'reserving', ...marks].map((mark) => [`/job/mark.${mark}`, ''])),
    ...files,
  });
}

const openImport = (context: TestContext): FakeNode =>
  openJob(context, ['removing', 'added'], {
    '/etc/pve/.members': QUORATE,
    '/etc/pve/nodes/old/config': '',
    ...Object.fromEntries([FIRST, SECOND, THIRD].map((path) => [path, PLACEHOLDER])),
  });

test('an import that has crashed keeps the guests that were edited or migrated since', (context) => {
  const node = openImport(context);
  node.write({ '/run/crash-after': `${SECOND}\n` });
  assert.equal(node.runJob(JOIN_GUESTS_SHELL), 'crashed');
  node.remove(FIRST);
  node.remove(FIREWALL);
  node.write({ [SECOND]: 'name: edited\n' });
  assert.equal(node.runJob(JOIN_GUESTS_SHELL), 'done', node.log);
  assert.deepEqual(
    [FIRST, FIREWALL, SECOND, THIRD].map((path) => node.read(path)),
    [null, null, 'name: edited\n', 'name: saved\n'],
  );
});

test('an import that has crashed keeps an edited firewall file, and needs no placeholder', (context) => {
  const node = openImport(context);
  node.write({ '/run/crash-after': `${FIREWALL}\n` });
  assert.equal(node.runJob(JOIN_GUESTS_SHELL), 'crashed');
  node.write({ [FIREWALL]: 'edited\n' });
  node.remove(FIRST);
  assert.equal(node.runJob(JOIN_GUESTS_SHELL), 'done', node.log);
  assert.deepEqual([node.read(FIREWALL), node.read(FIRST)], ['edited\n', 'name: saved\n']);
});

test('an import does not replace another guest that has taken the VMID', (context) => {
  const node = openImport(context);
  node.write({ [FIRST]: 'name: other\n' });
  assert.equal(node.runJob(JOIN_GUESTS_SHELL), 'stuck');
  assert.match(node.log, /200\.conf belongs to another guest/);
  assert.deepEqual([node.read(FIRST), node.read(THIRD)], ['name: other\n', 'name: saved\n']);
});

test('a failed release is reported, and its repetition leaves the host alone', (context) => {
  const node = openJob(context, ['removing'], { '/etc/pve/.members': '', '/etc/corosync/authkey': '' });
  node.fake('ssh', 'exit 255');
  assert.equal(node.runJob(JOIN_GUESTS_SHELL), 'half-undone', node.log);
  assert.equal(node.read(FIRST), 'name: saved\n');
  assert.deepEqual(node.takeCalls(/disable/), []);
  node.remove(FIRST);
  node.fake('ssh', '');
  assert.equal(node.runJob(JOIN_GUESTS_SHELL), 'undone');
  assert.deepEqual([node.read(FIRST), node.takeCalls(/^tar|pve-cluster/)], [null, []]);
});

test('a host that was joined by hand since releases nothing, and a mark ends its job', (context) => {
  const node = openJob(context, ['removing', 'restored'], { '/etc/pve/.members': QUORATE });
  assert.equal(node.runJob(JOIN_GUESTS_SHELL), 'half-undone');
  assert.match(node.log, /touch \S+\/job\/mark\.released/);
  node.write({ '/job/mark.released': '' });
  assert.deepEqual([node.runJob(JOIN_GUESTS_SHELL), node.takeCalls(/^ssh/)], ['undone', []]);
});

test('a job that ends does not reload systemd, which would kill it after 90 s', (context) => {
  const node = openImport(context);
  assert.equal(node.runJob(JOIN_GUESTS_SHELL), 'done');
  assert.deepEqual(node.takeCalls(/^systemctl/), ['systemctl --quiet --no-reload disable ringmaster-job.service']);
});

/** Returns what the member has left of the node, its storage, its directory and its placeholder. */
function release(context: TestContext, files: Record<string, string>): string[] {
  const { 'release.sh': script } = formatMemberScripts({
    name: 'new',
    entry: { nodeId: 2, addresses: [{ link: 0, address: '192.0.2.2' }] },
    knownKeys: 'OWN',
    paths: GUESTS,
    texts: new Map([['storage.cfg', 'dir: tank\n']]),
    before: new Map(),
    hasFolder: false,
  });
  const node = new FakeNode(context, {
    '/job/release.sh': script,
    '/etc/pve/.members': QUORATE,
    '/etc/pve/corosync.conf': formatConf(['old', 1], ['new', 2]),
    '/etc/pve/storage.cfg': 'dir: tank\n',
    '/etc/pve/nodes/new/pve-ssl.pem': 'certificate',
    [FIRST]: PLACEHOLDER,
    ...files,
  });
  node.fake('pvecm', `printf '${formatConf(['old', 1])}' > /etc/pve/corosync.conf`);
  const outcome = node.runJob('if sh /job/release.sh; then echo released; else echo failed; fi > /job/outcome');
  const left = Object.entries({
    node: node.takeCalls(/^pvecm delnode new$/).length === 0,
    storage: node.read('/etc/pve/storage.cfg') !== '',
    directory: node.read('/etc/pve/nodes/new/pve-ssl.pem') !== null,
    placeholder: node.read(FIRST) !== null,
  });
  return [outcome.split('\n').at(-1) ?? '', ...left.flatMap(([name, isLeft]) => (isLeft ? name : []))];
}

test('a late release removes the host, but no other host that has its name and is off', (context) => {
  const withKey = (key: string) => ({ '/etc/pve/nodes/new/ssh_known_hosts': `new ssh-rsa ${key}` });
  const withNode = (nodeId: number, host: number) => ({
    '/etc/pve/corosync.conf': formatConf(['old', 1], ['new', nodeId, host], ['newer', 2]),
  });
  for (const own of [{}, withKey('OWN')]) assert.deepEqual(release(context, own), ['released']);
  for (const other of [withNode(3, 2), withNode(2, 22), withKey('OTHER')])
    assert.deepEqual(release(context, other), ['released', 'node', 'storage', 'directory']);
});

test('a member without quorum reports that it has released nothing', (context) => {
  const files = { '/etc/pve/.members': '', '/etc/pve/corosync.conf': '' };
  assert.deepEqual(release(context, files), ['failed', 'node', 'storage', 'directory', 'placeholder']);
});
