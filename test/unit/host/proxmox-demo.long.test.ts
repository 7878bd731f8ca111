/** The tour of the Proxmox VE demo, through the calls of the page. The app's real assessment, apply and repair run on the model. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, mock, test } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import { withLink } from '../../../agent/core/conf/link-edits.ts';
import { until } from '../../../agent/os/wait.ts';
import type { AddressChangeRequest, ApplyConfRequest, ClusterView } from '../../../electron/host/api.ts';
import { HostApp } from '../../../electron/host/app.ts';

const home = mkdtempSync(join(tmpdir(), 'ringmaster-proxmox-demo-'));
const paths = { settingsDirectory: home, knownHostsFile: join(home, 'known_hosts'), bundleDirectory: home };
const app = new HostApp({ ...paths, demoDirectory: home, lab: null, shell: 'browser' });
const { api } = app;

const realNow = Date.now.bind(Date);
let skippedMs = 0;

before(async () => {
  mock.method(Date, 'now', () => realNow() + skippedMs);
  await api.startDemo('proxmox');
});
after(() => {
  app.close();
  mock.restoreAll();
  rmSync(home, { recursive: true, force: true });
});

const cluster = (): ClusterView => app.snapshot().clusters[0] ?? assert.fail('there is no cluster');
const listFindings = (): string[] =>
  cluster().findings.flatMap(({ id, message }) => (id === 'node-fenced' ? [] : message));
const listOnline = (): string[] => cluster().members.flatMap(({ name, state }) => (state === 'member' ? name : []));
const waitFor = async (what: string, look: () => boolean | Promise<boolean>): Promise<void> =>
  assert.ok(await until(look, 60_000, 100), `${what}: ${listFindings().join(' ')}`);

/** Lets the time pass in steps, because the nodes would otherwise seem to have stopped responding. */
async function skip(seconds: number): Promise<void> {
  for (let left = seconds; left > 0; left -= 10) {
    skippedMs += 10_000;
    await api.labHeal();
  }
}

async function finish(started: Promise<{ operation: string }>): Promise<string | null> {
  const { operation } = await started;
  const find = () => app.snapshot().operations.find(({ id }) => id === operation);
  await waitFor('the operation ends', () => find()?.state !== 'running');
  return find()?.error ?? null;
}

async function plan(edit: (text: string) => string): Promise<ApplyConfRequest> {
  const { id } = cluster();
  const { file } = await api.openConf(id);
  const { baseDigest, ha, method, text } = await api.planConf(id, edit(file.text), file.digest);
  return { text, baseDigest, method, confirmWithinMs: 60_000, disarmHa: ha?.needsDisarm ?? false };
}

const withToken = (ms: number) => (text: string) => setValue(text, 'totem', 'token', String(ms));
const readConf = async (): Promise<string> => (await api.openConf(cluster().id)).file.text;
const listGuests = async (): Promise<string[]> =>
  (await api.guests(cluster().id)).guests.map(({ name, node, state }) => `${name} ${node} ${state}`);

test('it begins healthy, with HA, named guests, a bond and two switches', async () => {
  const { adopted, health, id, simulated } = cluster();
  assert.deepEqual([adopted?.manager, simulated, listFindings(), health.isSound], ['proxmox', true, [], true]);
  assert.equal(app.snapshot().lab?.starting, false);
  assert.ok((await listGuests()).includes('database pve2 running'));
  assert.equal((await api.haState(id))?.resources.length, 4);
  assert.match(JSON.stringify(app.observations()[0]?.observation.cabling), /bond0.*switch-a.*switch-b/);
  const { findings } = await api.checkUp(id);
  assert.deepEqual(
    findings.flatMap(({ message, severity }) => (severity === 'error' ? message : [])),
    [],
  );
});

test('its logs can be read, and have no incident at first', async () => {
  const { incidents, notes } = await api.incidents(cluster().id, 0);
  assert.deepEqual(incidents, []);
  assert.doesNotMatch(notes.join(), /not responding/);
});

test('the review refuses a token timeout that HA cannot tolerate', async () => {
  await assert.rejects(plan(withToken(40_000)), /HA fences healthy nodes/);
});

test('a change is applied with the commands that it has shown, and kept', async () => {
  const { id } = cluster();
  const request = await plan(withToken(5000));
  const { commands } = await api.planApplyCommands(id, request);
  assert.equal(await finish(api.applyConf(id, request)), null);
  await api.confirmConf(id);
  assert.match(await readConf(), /token: 5000/);
  const logged = (await api.commandLog({ changesOnly: true }, 100)).commands.toReversed();
  assert.deepEqual(
    [...new Set(logged.map(({ change, command }) => change?.purpose ?? command))].slice(0, -1),
    commands.map(({ purpose }) => purpose),
  );
});

test('a change that nobody keeps is rolled back', async () => {
  assert.equal(await finish(api.applyConf(cluster().id, await plan(withToken(6000)))), null);
  await skip(90);
  assert.match(await readConf(), /token: 5000/);
  assert.equal((await api.confHistory(cluster().id))[0]?.outcome, 'reverted');
  await waitFor('the rollback is ticked off', () => app.snapshot().lab?.demo?.tried.includes('rollback') === true);
});

test('a port that the switches block is rolled back, with HA disarmed meanwhile', async () => {
  const blockLink = (link: number): string =>
    `  interface {\n    linknumber: ${link}\n    mcastport: ${6000 + link}\n  }\n`;
  const request = await plan((text) =>
    text.replace(/ *interface \{[^}]*\}\n/g, '').replace('totem {\n', `$&${blockLink(0)}${blockLink(1)}`),
  );
  assert.match((await finish(api.applyConf(cluster().id, request))) ?? '', /would lose quorum.*6000.*6001/);
  const ended = finish(api.applyConf(cluster().id, { ...request, allowQuorumLoss: true }));
  await waitFor('quorum is lost', () => listOnline().length === 1);
  await skip(30);
  assert.match((await ended) ?? '', /rolled back/);
  await skip(30);
  assert.deepEqual([listOnline().length, (await api.haState(cluster().id))?.isPaused], [3, false]);
});

test('a host joins', async () => {
  const spare = app.snapshot().hosts.find(({ clusterId }) => clusterId === null)?.id ?? '';
  assert.equal(await finish(api.join(cluster().id, [spare])), null);
  assert.deepEqual(listOnline(), ['pve1', 'pve2', 'pve3', 'pve4']);
});

test('a node that is only cut off does not count as lost in the tour', async () => {
  await api.labCut(['pve4']);
  await waitFor('the cut', () => listOnline().length === 3);
  await api.labHeal();
  await waitFor('the return', () => listOnline().length === 4 && cluster().health.isSound);
  assert.deepEqual(app.snapshot().lab?.demo?.tried.toSorted(), ['change', 'grow', 'rollback']);
});

test('HA recovers the guest of a node that has lost its power', async () => {
  await api.labKill('pve2');
  assert.deepEqual(listOnline(), ['pve1', 'pve3', 'pve4']);
  await skip(130);
  assert.ok((await listGuests()).includes('database pve4 running'));
  await api.labStart('pve2');
  await skip(60);
  assert.deepEqual([listOnline().length, listFindings()], [4, []]);
});

test('Repair names the cause of an isolated node and of pulled cables', async () => {
  const listCauses = async (): Promise<string> =>
    (await api.planRepair(cluster().id, {})).causes.map(({ title }) => title).join('\n');
  await api.labCut(['pve3']);
  const ofIsolation = await listCauses();
  assert.match(ofIsolation, /No ARP or neighbor reply comes from eno3 on pve3/);
  assert.doesNotMatch(ofIsolation, /No known cause/);
  await api.labHeal();
  for (const link of [0, 1]) await api.labCutLink('pve3', link);
  assert.match(await listCauses(), /no carrier on eno3 on pve3[^]*no carrier on eno1 and eno2 on pve3/);
  await skip(60);
  assert.deepEqual([listOnline().length, listFindings()], [4, []]);
});

test('Repair finds and replaces a wrong authkey', async () => {
  const { id } = cluster();
  await api.labReplaceKey('pve4');
  await skip(30);
  const { blockers, causes, confirmations, id: planId } = await api.planRepair(id, {});
  assert.deepEqual(blockers, []);
  assert.match(JSON.stringify(causes), /authkey/);
  const confirmed = confirmations.map((confirmation) => confirmation.id);
  assert.equal(await finish(api.repair(id, {}, { planId, confirmed })), null);
  assert.equal(listOnline().length, 4);
});

test('Repair holds a node with a forced quorum, and lets it rejoin when the network works', async () => {
  const { id, members } = cluster();
  const repair = async (): Promise<string | null> => {
    const { confirmations, id: planId } = await api.planRepair(id, {});
    return finish(api.repair(id, {}, { planId, confirmed: confirmations.map((confirmation) => confirmation.id) }));
  };
  await api.labCut(['pve3']);
  await api.expectVotes(members[2]?.hostId ?? '', 1);
  await waitFor('the split brain', () => cluster().health.level === 'split-brain');
  assert.equal(await repair(), null);
  await api.labHeal();
  await waitFor('the hold', () => cluster().findings.some((found) => found.id === 'node-held'));
  assert.equal(listOnline().length, 3);
  assert.equal(await repair(), null);
  assert.deepEqual([listOnline().length, listFindings()], [4, []]);
});

test('the tour is complete, and nothing is left on the disk', () => {
  assert.deepEqual(app.snapshot().lab?.demo?.tried.toSorted(), [
    'break',
    'change',
    'grow',
    'heal',
    'repair',
    'rollback',
  ]);
  assert.deepEqual(readdirSync(home), []);
});

test('a guest is shut down and started', async () => {
  assert.equal(await finish(api.changeGuests(cluster().id, { kind: 'shut-down', vmids: [100] })), null);
  await skip(10);
  assert.deepEqual([(await listGuests())[0]?.split(' ')[2], listFindings()], ['off', []]);
  assert.equal(await finish(api.changeGuests(cluster().id, { kind: 'start', vmids: [100] })), null);
  assert.match((await listGuests())[0] ?? '', /running/);
});

test('a node is renamed with its guests, and the Lab menu still reaches it', async () => {
  assert.equal(await finish(api.renameNode(cluster().id, 1, 'first')), null);
  assert.deepEqual([listOnline(), listFindings()], [['first', 'pve2', 'pve3', 'pve4'], []]);
  assert.ok((await listGuests()).includes('build first running'));
  await api.labKill('pve1');
  assert.deepEqual(listOnline(), ['pve2', 'pve3', 'pve4']);
  await api.labStart('pve1');
});

test('a node is removed only when it is off', async () => {
  const { id } = cluster();
  await assert.rejects(api.planRemoval(id, [4]), /pve4 is running.*Lab menu/);
  await api.labKill('pve4');
  await skip(130);
  assert.equal(await finish(api.removeNodes(id, [4], true)), null);
  await skip(60);
  assert.deepEqual([cluster().members.length, listFindings()], [3, []]);
});

test('after a new demo has changed an address and a subnet, and has two more links, the spare host still joins', async () => {
  await api.startDemo('proxmox');
  const { id } = cluster();
  const change = async (request: AddressChangeRequest): Promise<void> => {
    assert.equal(await finish(api.changeAddresses(id, request)), null);
    await waitFor('a sound cluster', () => listOnline().length === 3 && listFindings().length === 0);
  };
  const ids = [1, 2, 3];
  await change({ kind: 'change', gateway: null, nodes: [{ nodeId: 2, from: '198.51.100.12', to: '198.51.100.22' }] });
  const moves = ids.map((nodeId) => ({ nodeId, from: `192.0.2.1${nodeId}`, to: `10.1.0.${nodeId}/16` }));
  await change({ kind: 'change', gateway: null, nodes: moves });
  const third = withLink(await readConf(), 2, new Map(ids.map((nodeId) => [nodeId, `203.0.113.1${nodeId}`])));
  assert.equal(await finish(api.applyConf(id, await plan(() => (third.ok ? third.value : '')))), null);
  await api.confirmConf(id);
  assert.deepEqual((await api.nodeInterfaces(id))[0]?.freeNics, ['eno5']);
  await change({
    kind: 'add-link',
    nodes: ids.map((nodeId) => ({ nodeId, device: 'eno5', to: `10.2.0.${nodeId}/24` })),
  });
  const spare = app.snapshot().hosts.find(({ clusterId }) => clusterId === null)?.id ?? '';
  assert.equal(await finish(api.join(id, [spare])), null);
  assert.match(await readConf(), /198\.51\.100\.22[^]*10\.1\.0\.4\s.*100\.14\s.*113\.14\s.*10\.2\.0\.4/);
  assert.deepEqual([listOnline().length, listFindings()], [4, []]);
});
