/** Tests the demo through the calls of the page, without a browser: what its nodes do, what they refuse, and that it leaves nothing. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { DemoApp } from './serve-demo.ts';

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
const hasEvent = (words: RegExp): Promise<void> =>
  demo.waitFor(String(words), async () => (await demo.api.eventLog()).some(({ message }) => words.test(message)));

test('a file reaches every node, has a history, and survives a power cut of all nodes', async () => {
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
  const titles = (await demo.api.tasks({ most: 50 })).tasks.map(({ title }) => title).join('\n');
  assert.match(titles, /Join the cluster demo with spare1/);
  assert.match(titles, /Remove spare1/);
});

test('what needs a real machine is refused with a sentence', async () => {
  const [{ id }, host] = [demo.cluster(), demo.hostId('demo1')];
  const test = { clusterId: id, freeHostIds: [], packets: 1, intervalMs: 1, soakS: 0, multicast: false };
  for (const call of [
    () => demo.api.openConsole(host, { columns: 80, rows: 24 }, false),
    () => demo.api.installAgent(host),
    () => demo.api.uninstallAgent(demo.hostId('spare1')),
    () => demo.api.firewall(id),
    () => demo.api.planMove(id, 'corosync'),
    () => demo.api.testNetwork(test),
  ])
    await assert.rejects(call, /is simulated\. This needs (a real machine|real machines)\.$/);
  await assert.rejects(demo.api.labKill('pve1'), /The demo has no node pve1\./);
});

test('it stores nothing, does not mix with a real host, and is new after a reset', async () => {
  const { id } = demo.cluster();
  await demo.api.markCluster(id, { colour: 'red', readOnly: false });
  await demo.api.setStandby(id, 2, true);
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
  assert.deepEqual([demo.app.snapshot().marks, demo.app.snapshot().operations], [{}, []]);

  await demo.api.leaveDemo();
  const { clusters, hosts, lab } = demo.app.snapshot();
  assert.deepEqual([clusters, hosts.map((host) => host.id), lab], [[], [real], null]);
  assert.ok((await demo.api.eventLog()).every(({ hostName }) => !/^(demo|spare)/.test(hostName)));
});
