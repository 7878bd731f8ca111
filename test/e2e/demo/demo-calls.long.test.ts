/** Tests the demo through the calls of the page, without a browser: what its nodes do, what they refuse, and that it leaves nothing. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import type { GuestsRequest } from '../../../electron/host/api.ts';
import { useFastClock } from '../fast-clock.ts';
import { DemoApp } from '../serve-demo.ts';

useFastClock();
let demo: DemoApp;
before(async () => void (demo = await DemoApp.start()));
after(() => demo?.close());

const inRing = (): string =>
  demo
    .cluster()
    .members.flatMap(({ name, state }) => (state === 'member' ? [name] : []))
    .join(' ');
const isWhole = (names = 'demo1 demo2 demo3'): boolean =>
  inRing() === names && demo.cluster().writability === 'writable' && demo.cluster().apply === null;
const write = (node: string, path: string, text: string, seen: string | null = null) =>
  demo.api.writeFile(demo.hostId(node), path, Buffer.from(text).toString('base64'), seen);
const hasFile = (node: string, path: string, text: string): Promise<void> =>
  demo.waitFor(`${path} on ${node}`, async () => (await demo.read(node, path).catch(() => null)) === text);
/** The ring is whole before its trees are in sync, and a change of the cluster needs both. */
async function inSync(...nodes: string[]): Promise<void> {
  const path = `mark-${Date.now()}`;
  await demo.waitFor('a write', async () => (await write('demo1', path, 'yes').catch(() => null))?.kind === 'done');
  for (const node of nodes) await hasFile(node, path, 'yes');
}
const hasEvent = (words: RegExp): Promise<void> =>
  demo.waitFor(String(words), async () => (await demo.api.eventLog()).some(({ message }) => words.test(message)));

const guests = async (): Promise<string> =>
  (await demo.api.guests(demo.cluster().id)).guests.map(({ node, state, vmid }) => `${vmid} ${node} ${state}`).join();
const hasGuests = (words: string): Promise<void> => demo.waitFor(words, async () => (await guests()).includes(words));
const change = (request: GuestsRequest): Promise<void> => demo.done(demo.api.changeGuests(demo.cluster().id, request));
const tried = (): string => demo.app.snapshot().lab?.demo?.tried.join() ?? '';
const volumes = async (node: string, storage: string): Promise<string[]> =>
  (await demo.api.storageContent(demo.cluster().id, node, storage)).map(({ volume }) => volume);

test('its past day has set up guests, made their backups at night, and had one incident', async () => {
  const { id } = demo.cluster();
  assert.equal(await guests(), '100 demo1 running,101 demo3 running,102 demo2 running,103 demo1 off');
  const backups = (await volumes('demo2', 'nas')).filter((volume) => volume.includes('backup'));
  assert.match(
    backups.join(),
    /^nas:backup\/vzdump-qemu-100-\S+-02_30_\S+,nas:backup\/vzdump-qemu-102-\S+-02_30_[^,]+$/,
  );
  const { incidents, notes } = await demo.api.incidents(id, Date.now() - 48 * 3_600_000);
  assert.deepEqual([incidents.map(({ headline }) => headline), notes], [['demo3 dropped out for 4 min'], []]);
  assert.ok(Date.now() - Date.parse(incidents[0]?.end ?? '') > 3_600_000);
});

test('the check-up gets an answer to every question, and finds a fault that was planted', async () => {
  const { id } = demo.cluster();
  const first = await demo.api.checkUp(id);
  assert.deepEqual([first.findings, first.unchecked], [[], []]);
  await write('demo2', 'nodes/demo2/qemu-server/900.conf', 'memory 512\n');
  assert.match(JSON.stringify((await demo.api.checkUp(id)).findings), /900\.conf has an error/);
  await demo.api.removeFile(demo.hostId('demo2'), 'nodes/demo2/qemu-server/900.conf', hash('sha256', 'memory 512\n'));
});

test('guests migrate while they run and while they are off, with disks on shared and on local storage', async () => {
  assert.equal(tried(), '');
  await change({ kind: 'move', vmids: [100, 102, 103], target: 'demo3' });
  assert.equal(await guests(), '100 demo3 running,101 demo3 running,102 demo3 running,103 demo3 off');
  assert.match((await volumes('demo3', 'local')).join(), /vm-102-disk-0.*vm-103-disk-0/);
  assert.deepEqual([await volumes('demo1', 'local'), await volumes('demo2', 'local')], [[], []]);
  await change({ kind: 'move', vmids: [100], target: 'demo1' });
});

test('a guest is created, changed, rolled back, cloned, backed up by a job, restored and destroyed', async () => {
  const options = { scsi0: 'nas:1', net0: 'virtio,bridge=vmbr0,tag=5', ide2: 'nas:cloudinit', cipassword: 'secret' };
  await change({ kind: 'create', node: 'demo2', guest: 'vm', name: 'new', options, storage: null, start: true });
  await change({ kind: 'snapshot', vmid: 104, name: 'first', description: '', withMemory: true });
  await change({ kind: 'resize', vmid: 104, slot: 'scsi0', size: '+1G' });
  await change({ kind: 'change', vmid: 104, set: { memory: '1024', scsi1: 'local:1' }, remove: [] });
  assert.match(await demo.read('demo1', 'nodes/demo2/qemu-server/104.conf'), /cipassword: \$6\$[^]*size=2G/);
  await change({ kind: 'reboot', vmids: [104] });
  await change({ kind: 'rollback', vmid: 104, name: 'first', start: true });
  await change({ kind: 'delete-snapshot', vmid: 104, name: 'first' });
  const clone = { node: 'demo2', target: 'demo2', name: 'copy', full: true, set: {}, resize: null, start: false };
  await change({ kind: 'clone', vmid: 104, ...clone });
  await change({ kind: 'template', vmid: 105 });
  await change({ kind: 'clone', vmid: 105, ...clone, full: false, start: true });
  await change({ kind: 'shut-down', vmids: [104, 106] });
  const job = { schedule: '*:*:0/5', vmid: '104', storage: 'nas', 'prune-backups': 'keep-all=1' };
  await demo.api.changeBackupJob(demo.cluster().id, { id: 'often', seen: null, options: job });
  await demo.waitFor('its backup', async () => (await volumes('demo1', 'nas')).join().includes('qemu-104'));
  const { jobs } = await demo.api.backupJobs(demo.cluster().id);
  assert.deepEqual(
    jobs.map(({ fault, id }) => [id, fault]),
    [
      ['nightly', null],
      ['often', null],
    ],
  );
  await demo.api.changeBackupJob(demo.cluster().id, { id: 'often', seen: jobs[1]?.options ?? null, options: null });
  const archive = (await volumes('demo1', 'nas')).find((volume) => volume.includes('qemu-104')) ?? '';
  await change({ kind: 'restore', node: 'demo1', archive, storage: 'local', start: false, unique: true });
  await hasGuests('104 demo2 off,105 demo2 off,106 demo2 off,107 demo1 off');
  for (const vmid of [107, 106, 105, 104]) await change({ kind: 'destroy', vmids: [vmid] });
  assert.doesNotMatch((await volumes('demo1', 'nas')).join(), /-10[4-7]-(disk|state|cloudinit)/);
});

test('a container is made from the template, migrated, backed up, enlarged, cloned and restored', async () => {
  const options = {
    ostemplate: 'nas:vztmpl/simulated-container.tar.gz',
    rootfs: 'local:1',
    mp0: 'nas:1,mp=/srv,backup=1',
    net0: 'name=eth0,bridge=vmbr0,ip=203.0.113.50/24',
    unprivileged: '1',
  };
  const guest = { guest: 'container', name: 'ct', password: 'secret', options, storage: null, start: true } as const;
  await change({ kind: 'create', node: 'demo2', ...guest });
  const vmid = (await demo.api.guests(demo.cluster().id)).guests.find(({ name }) => name === 'ct')?.vmid ?? 0;
  await hasGuests(`${vmid} demo2 running`);
  await change({ kind: 'move', vmids: [vmid], target: 'demo1' });
  await hasGuests(`${vmid} demo1 running`);
  await change({ kind: 'back-up', vmids: [vmid], to: 'nas', mode: 'suspend' });
  await change({ kind: 'shut-down', vmids: [vmid] });
  await change({ kind: 'resize', vmid, slot: 'rootfs', size: '+1G' });
  const clone = { node: 'demo1', target: 'demo1', name: 'twin', full: true, set: {}, resize: null, start: false };
  await change({ kind: 'clone', vmid, ...clone });
  const archive = (await volumes('demo1', 'nas')).find((volume) => volume.includes(`lxc-${vmid}`)) ?? '';
  await change({ kind: 'restore', node: 'demo3', archive, storage: 'local', start: true, unique: true });
  await hasGuests(`${vmid} demo1 off,${vmid + 1} demo1 off,${vmid + 2} demo3 running`);
  assert.deepEqual((await demo.api.checkUp(demo.cluster().id)).unchecked, []);
  await change({ kind: 'stop', vmids: [vmid + 2] });
  await change({ kind: 'destroy', vmids: [vmid, vmid + 1, vmid + 2] });
});

test('a report has the files and the tools of every node', async () => {
  const { contents, id } = await demo.api.supportReport(demo.cluster().id, Date.now() - 3_600_000);
  assert.deepEqual(contents.missing, []);
  const paths = contents.files.map(({ path }) => path);
  for (const file of ['etc/corosync/corosync.conf', 'etc/pve/qemu-server/101.conf', 'tools/pvecm-status.out'])
    assert.ok(paths.includes(`nodes/demo3/${file}`), paths.join());
  const text = gunzipSync(Buffer.from(await demo.api.reportPiece(id, 0), 'base64')).toString();
  assert.match(text, /Quorate: +Yes/);
  assert.doesNotMatch(text, /the simulated \w+ (lacks|cannot)|sh: .*not found/);
});

test('a storage on the file server is proven to be shared, and a folder of each node is not', async () => {
  const { id } = demo.cluster();
  const add = (type: string, options: Record<string, string>) =>
    demo.api.changeStorage(id, 'demo1', { kind: 'add', id: type, type, options });
  await demo.done(add('nfs', { server: 'nas', export: '/export/spare' }));
  assert.equal((await demo.api.proveShared(id, 'demo2', 'nfs')).verdict, 'proven');
  assert.match((await demo.ended(add('dir', { path: '/srv/own', shared: '1' }))).error ?? '', /is not shared/);
  await demo.done(demo.api.changeStorage(id, 'demo1', { kind: 'remove', id: 'nfs' }));
});

test('the firewall is tried and kept, and its rules then decide about the packets of the check-up', async () => {
  const { id } = demo.cluster();
  const apply = (text: string, seen: string | null) =>
    demo.api.applyFirewall(id, { files: [{ path: 'firewall/cluster.fw', text, seen }], confirmWithinMs: 60_000 });
  const onTrial = (): Promise<void> =>
    demo.waitFor('the trial', () => demo.cluster().firewallChange?.phase === 'confirm');
  const refused = await demo.ended(apply('[OPTIONS]\nenable: 1\npolicy_out: DROP\n', null));
  assert.match(refused.error ?? '', /block.* nas/);
  await demo.waitFor('its end', () => !demo.cluster().firewallChange);
  const text = '[OPTIONS]\nenable: 1\n\n[RULES]\nIN ACCEPT -p tcp -dport 8080\n';
  await apply(text, null);
  await onTrial();
  assert.equal(tried(), 'migrate');
  await demo.api.confirmFirewall(id);
  await demo.waitFor('its tick', () => tried() === 'migrate,firewall');
  await demo.waitFor('its end', () => !demo.cluster().firewallChange);
  assert.deepEqual(
    (await demo.api.firewall(id)).nodes.map(({ state }) => state),
    ['on', 'on', 'on'],
  );
  const ask = async (port: string) =>
    (await demo.api.reaches(id, { source: '192.0.2.99', node: 'demo2', port })).action;
  assert.deepEqual([await ask('8080'), await ask('8081')], ['ACCEPT', 'DROP']);
  assert.deepEqual((await demo.api.checkUp(id)).unchecked, []);
  await apply('[OPTIONS]\nenable: 0\n', hash('sha256', text));
  await onTrial();
  await demo.api.rollBackFirewall(id);
  await demo.waitFor('its end', () => !demo.cluster().firewallChange);
  assert.equal(await demo.read('demo3', 'firewall/cluster.fw'), text);
});

test('the network test finds nothing on whole cables, and names the link that is cut', async () => {
  const { id } = demo.cluster();
  const problems = async (): Promise<string[]> => {
    const request = { clusterId: id, freeHostIds: [], packets: 100, intervalMs: 5, soakS: 0, multicast: true };
    await demo.done(demo.api.testNetwork(request));
    const { findings = [] } = demo.app.snapshot().networkTests.find(({ clusterId }) => clusterId === id) ?? {};
    return findings.flatMap(({ message, severity }) => (severity === 'info' ? [] : message));
  };
  assert.deepEqual(await problems(), []);
  await demo.api.labCutLink('demo2', 1);
  assert.match((await problems()).join(), /(?=.*demo2)(?=.*link 1)/i);
  await demo.api.labHeal();
});

test('a file reaches every node, has a history, and survives a power cut of all nodes, after which the guests start', async () => {
  assert.deepEqual(await write('demo1', 'note', 'first'), { kind: 'done' });
  assert.deepEqual(await write('demo1', 'note', 'kept', hash('sha256', 'first')), { kind: 'done' });
  for (const node of ['demo2', 'demo3']) await hasFile(node, 'note', 'kept');
  await demo.waitFor('the history', async () => {
    return (await demo.api.fileHistory(demo.hostId('demo2'), 'note')).versions.length > 0;
  });
  for (const node of ['demo1', 'demo2', 'demo3']) await demo.api.labKill(node);
  await demo.waitFor('no node answers', () => demo.cluster().reportedBy === null);
  for (const node of ['demo1', 'demo2', 'demo3']) await demo.api.labStart(node);
  await hasFile('demo3', 'note', 'kept');
  await demo.waitFor('the ring', () => demo.cluster().reportedBy !== null && isWhole());
  await hasGuests('100 demo1 running,101 demo3 running,102 demo3 running,103 demo3 off');
});

test('the ring outlives one cut link, and a node without both refuses writes until they are healed', async () => {
  const sinceMs = Date.now();
  await demo.api.labCutLink('demo3', 0);
  await hasEvent(/link 0 to demo3 is down/);
  assert.deepEqual(await write('demo3', 'over-link-1', 'yes'), { kind: 'done' });
  await demo.api.labCutLink('demo3', 1);
  await demo.waitFor('a ring of two', () => inRing() === 'demo1 demo2');
  assert.equal((await write('demo3', 'alone', 'no')).kind, 'refused');
  assert.deepEqual(await write('demo1', 'missed', 'yes'), { kind: 'done' });
  await demo.api.labHeal();
  await hasFile('demo3', 'missed', 'yes');
  await demo.waitFor('the ring', () => isWhole());
  const { incidents, nodes } = await demo.api.incidents(demo.cluster().id, sinceMs);
  assert.ok(nodes.every(({ lines }) => lines !== null));
  assert.match(JSON.stringify(incidents), /demo3/);
});

test('a port that the network does not pass breaks the ring, and each node rolls back by its own clock', async () => {
  const toClosedPort = (text: string): string => text.replaceAll(/linknumber: (\d)/g, '$&\n    mcastport: 600$1');
  const ended = demo.ended(demo.apply(toClosedPort, 5_000));
  await hasEvent(/listens on 192\.0\.2\.1\d port 6000/);
  assert.notEqual((await ended).state, 'done');
  await demo.waitFor('the old file everywhere', async () => {
    if (!isWhole()) return false;
    const texts = Object.values(await demo.confsOnDisk());
    return texts.length === 3 && texts.every((text) => !text.includes('mcastport'));
  });
});

test('a standby is stored in the cluster, and ends for the app when somebody else ends it', async () => {
  const standby = () => demo.cluster().members[2]?.maintenanceMs ?? null;
  const file = 'ringmaster/standby/3.json';
  await demo.api.setStandby(demo.cluster().id, 3, true);
  await demo.waitFor('the standby', () => demo.cluster().members[2]?.standby !== undefined);
  const stored = await demo.read('demo1', file);
  assert.match(stored, /^\{"format":1,"nodeId":3,/);
  await demo.api.removeFile(demo.hostId('demo1'), file, hash('sha256', stored));
  await demo.waitFor('its end', () => standby() === null);
  await demo.api.setStandby(demo.cluster().id, 3, true);
  await demo.api.setStandby(demo.cluster().id, 3, false);
  await demo.waitFor('its second end', () => standby() === null);
});

test('the spare joins and gets the files, leaves again, and the log of tasks has both', async () => {
  const { id } = demo.cluster();
  await demo.done(demo.api.join(id, [demo.hostId('spare1')]));
  await hasFile('spare1', 'note', 'kept');
  await demo.waitFor('four', () => isWhole('demo1 demo2 demo3 spare1'));
  await demo.done(demo.api.removeNodes(id, [4], false));
  await demo.waitFor('three', () => isWhole() && demo.cluster().members.length === 3);
  // The nodes look for the end of a rollout every two seconds (agent/rollout/task-log/keep-tasks.ts).
  for (const words of [/Join the cluster demo with spare1/, /Remove spare1/])
    await demo.waitFor(words.source, async () =>
      (await demo.api.tasks({ most: 50 })).tasks.some(({ title }) => words.test(title)),
    );
  // The only change of corosync.conf was rolled back.
  assert.match(tried(), /^migrate,firewall,network,(break,heal,)?grow$/);
});

test('a link moves to another network, where it can still be cut, and a node gets another name', async () => {
  const { id } = demo.cluster();
  const readdress = (network: string): Promise<void> => {
    const addresses = Object.fromEntries([1, 2, 3].map((node) => [`demo${node}`, `${network}.1${node}`]));
    return demo.done(demo.api.changeLive(id, { kind: 'readdress', link: 1, addresses }));
  };
  await readdress('203.0.113');
  for (const text of Object.values(await demo.confsOnDisk())) assert.match(text, /ring1_addr: 203\.0\.113\.12/);
  for (const link of [0, 1]) await demo.api.labCutLink('demo2', link);
  await demo.waitFor('a ring of two', () => inRing() === 'demo1 demo3');
  await demo.api.labHeal();
  await demo.waitFor('the ring', () => isWhole());
  await inSync('demo1', 'demo2', 'demo3');
  await demo.done(demo.api.changeLive(id, { kind: 'rename-node', from: 'demo2', to: 'second' }));
  await demo.waitFor('the new name', () => isWhole('demo1 second demo3'));
  await inSync('demo1', 'second', 'demo3');
  await demo.waitFor('its host name', () => demo.app.snapshot().hosts[1]?.report?.hostname === 'second');
});

test('two nodes get a QDevice, with which one of them goes on alone, and notices when the QDevice is cut off', async () => {
  const { id } = demo.cluster();
  await demo.done(demo.api.removeNodes(id, [2], false));
  await demo.waitFor('two', () => isWhole('demo1 demo3') && demo.cluster().members.length === 2);
  await inSync('demo1', 'demo3');
  await demo.done(demo.api.addQDevice(id, { hostId: demo.hostId('spare1') }));
  await demo.api.labKill('demo3');
  await demo.waitFor('one node that writes', () => isWhole('demo1'));
  assert.deepEqual(await write('demo1', 'with-witness', 'yes'), { kind: 'done' });
  await demo.api.labCut(['spare1']);
  await demo.waitFor('a silent QDevice', () => demo.cluster().quorum.witness?.members[0]?.client !== 'answers');
  await demo.api.labHeal();
  await demo.api.labStart('demo3');
  await hasFile('demo3', 'with-witness', 'yes');
  await demo.waitFor('the ring', () => isWhole('demo1 demo3'));
  await inSync('demo1', 'demo3');
  await demo.done(demo.api.removeQDevice(id));
});

test('what needs a real machine is refused with a sentence', async () => {
  const { id } = demo.cluster();
  const host = demo.hostId('demo1');
  for (const call of [
    () => demo.api.openConsole(host, { columns: 80, rows: 24 }, false),
    () => demo.api.installAgent(host),
    () => demo.api.uninstallAgent(demo.hostId('spare1')),
    () => demo.api.openGuestScreen(id, 100),
    () => demo.api.planMove(id, 'corosync'),
  ])
    await assert.rejects(
      call,
      /is simulated\. This (action requires a real machine|feature requires real machines)\.$/,
    );
  await assert.rejects(demo.api.labKill('pve1'), /The demo has no node pve1\./);
});

test('it stores nothing, does not mix with a real host, and is new after a reset', async () => {
  const { id } = demo.cluster();
  await demo.api.markCluster(id, { colour: 'red', readOnly: false });
  await demo.api.setStandby(id, 3, true);
  assert.deepEqual(readdirSync(demo.home), []);

  // This server hangs up, so that the host stays unreachable.
  const server = createServer((socket) => socket.destroy())
    .listen(0, '127.0.0.1')
    .unref();
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const entry = { name: 'real', address: '127.0.0.1', port, user: 'root', identityFile: null };
  const real = (await demo.api.addHost(entry)).id;
  for (const call of [demo.api.join, demo.api.preflightJoin])
    await assert.rejects(call(id, [real]), /Simulated and real/);
  await assert.rejects(demo.api.join('prod', [demo.hostId('spare1')]), /Simulated and real/);
  assert.doesNotMatch(readFileSync(join(demo.home, 'hosts.json'), 'utf8'), /demo/);

  await demo.api.startDemo();
  await demo.ready();
  await assert.rejects(demo.read('demo1', 'note'), /ENOENT/);
  assert.equal(tried(), '');
  assert.deepEqual([demo.app.snapshot().marks, demo.app.snapshot().operations], [{}, []]);

  await demo.api.leaveDemo();
  const { clusters, hosts, lab } = demo.app.snapshot();
  assert.deepEqual([clusters, hosts.map((host) => host.id), lab], [[], [real], null]);
  assert.ok((await demo.api.eventLog()).every(({ hostName }) => !/^(demo|spare)/.test(hostName)));
});
