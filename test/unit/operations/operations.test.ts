/** The store, the lock and the loop of the operations. The nodes are folders, on which the real script of the mark runs. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { MARK_DIRECTORY } from '../../../agent/core/read-host/observation/read-operation-mark.ts';
import { until } from '../../../agent/os/wait.ts';
import type { OperationKind } from '../../../electron/host/api.ts';
import { listSavedNotices } from '../../../electron/host/damage-notices.ts';
import { Operations, type Running } from '../../../electron/host/operations.ts';
import { NodeMarks } from '../../../electron/host/operations/node-marks.ts';
import { OperationStore } from '../../../electron/host/operations/store.ts';

const run = promisify(execFile);
const forever = (): Promise<void> => new Promise(() => undefined);
const planOf = (kind: OperationKind, title: string = kind) =>
  ({ kind, title, result: 'It is done.', cancellable: true, locks: ['prod'], clusterId: 'prod' }) as const;

const localize = (root: string, node: string, script: string): string =>
  script.replaceAll(MARK_DIRECTORY, join(root, node)).replaceAll('/proc/uptime', join(root, 'uptime'));

function openScene(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-operations-'));
  const opened: Operations[] = [];
  const running = new Set<Promise<unknown>>();
  const names = ['a', 'b', 'c'];
  const setUptime = (seconds: number): void => writeFileSync(join(root, 'uptime'), `${seconds}.50 0\n`);
  setUptime(100);
  const connect = (name: string) => ({
    async exec(script: string) {
      const ran = run('sh', ['-c', localize(root, name, script)]);
      running.add(ran);
      return { ...(await ran), code: 0 };
    },
  });
  t.after(async () => {
    for (const operations of opened) operations.close();
    await Promise.allSettled(running);
    rmSync(root, { recursive: true });
  });
  /** `down`: the nodes that this computer cannot reach. */
  const open = (settings: string, down: readonly string[] = [], warn: (message: string) => void = assert.fail) => {
    const hosts = names.map((name) => ({ ssh: down.includes(name) ? null : connect(name) }));
    const store = new OperationStore(join(root, settings));
    const marks = new NodeMarks(() => hosts);
    const operations = new Operations({ changed: () => undefined, resumes: true, store, marks, warn });
    opened.push(operations);
    return operations;
  };
  const listMarked = (): string[] => names.filter((name) => existsSync(join(root, name, 'mark')));
  return { connect, listMarked, open, root, setUptime };
}

/** Resolves to the refusal, or to null when the steps have begun. They never end. */
async function findRefusal(operations: Operations, plan: ReturnType<typeof planOf>): Promise<string | null> {
  const begun = Promise.withResolvers<null>();
  const id = operations.start(plan, () => (begun.resolve(null), forever()));
  return Promise.race([begun.promise, operations.wait(id).then((record) => record?.error ?? null)]);
}

test('of four computers that start at once, exactly one runs, and the others name it', async (t) => {
  const { listMarked, open } = openScene(t);
  const names = ['ann', 'bob', 'cyd', 'dan'];
  const refusals = await Promise.all(
    names.map((name) => findRefusal(open(name), planOf('join', String.raw`It's "${name}" \c $x`))),
  );
  const winners = names.filter((_, index) => refusals[index] === null);
  assert.equal(winners.length, 1);
  for (const refusal of refusals.filter((text) => text !== null))
    assert.ok(refusal.startsWith(String.raw`"It's "${winners.join()}" \c $x" is in progress, started by `), refusal);
  assert.deepEqual(listMarked(), ['a', 'b', 'c']);
});

test('computers that reach different nodes exclude each other, and the loser leaves no mark', async (t) => {
  const { listMarked, open } = openScene(t);
  assert.equal(await findRefusal(open('ann', ['a']), planOf('join')), null);
  assert.match((await findRefusal(open('bob', ['b']), planOf('apply-conf'))) ?? '', /"join" is in progress/);
  assert.deepEqual(listMarked(), ['b', 'c']);
});

test('the mark is gone when the operation has ended, and so is its file', async (t) => {
  const { listMarked, open, root } = openScene(t);
  const operations = open('ann');
  for (const steps of [async () => undefined, () => Promise.reject(new Error('It broke.'))]) {
    await operations.wait(operations.start(planOf('join'), steps));
    assert.deepEqual([listMarked(), globSync('ann/operations/*.json', { cwd: root })], [[], []]);
  }
  assert.deepEqual(
    operations.views().map(({ outcome }) => outcome),
    ['done', 'failed'],
  );
});

test('the mark is removed from a node that the app reaches at a new address', async (t) => {
  const { connect, listMarked } = openScene(t);
  const old: { ssh: ReturnType<typeof connect> | null } = { ssh: connect('b') };
  const hosts = [{ ssh: connect('a') }, old];
  const marks = new NodeMarks(() => hosts);
  await marks.take(
    'prod',
    { id: 'op1', kind: 'join', title: 'Join', author: 'ann', effects: [], nodes: [] },
    () => false,
  );
  assert.deepEqual(listMarked(), ['a', 'b']);
  old.ssh = null;
  hosts[1] = { ssh: connect('b') };
  await marks.release('op1');
  assert.deepEqual(listMarked(), []);
});

test('the mark of a dead owner expires for others, and does not delay its own computer', async (t) => {
  const { open, setUptime } = openScene(t);
  const first = open('ann');
  await findRefusal(first, planOf('join'));
  assert.throws(() => open('ann').start(planOf('drill'), forever), /"join" is in progress/);
  first.close();
  const second = open('ann');
  assert.equal(await findRefusal(second, planOf('remove-node')), null);
  second.close();
  setUptime(129);
  assert.match((await findRefusal(open('bob'), planOf('drill'))) ?? '', /"remove-node" is in progress/);
  setUptime(130);
  assert.equal(await findRefusal(open('bob'), planOf('drill')), null);
});

test('a mark ends at once with the SSH connection of its owner', async (t) => {
  const { open, root } = openScene(t);
  // The kernel names a process after the file by which it was started.
  symlinkSync('/bin/sh', join(root, 'sshd-session'));
  const server = spawn(join(root, 'sshd-session'), ['-c', 'while read -r file; do sh "$file"; echo; done']);
  t.after(() => server.kill());
  async function exec(script: string) {
    writeFileSync(join(root, 'script'), localize(root, 'a', script));
    server.stdin.write(`${join(root, 'script')}\n`);
    await once(server.stdout, 'data');
    return { code: 0, stdout: '', stderr: '' };
  }
  const mark = { id: 'op1', kind: 'join', title: 'Join', author: 'ann@laptop', effects: [], nodes: [] };
  await new NodeMarks(() => [{ ssh: { exec } }]).take('prod', mark, () => false);
  assert.match((await open('bob').lock.findRefusal('prod')) ?? '', /"Join" is in progress, started by ann@laptop/);
  server.stdin.end();
  await once(server, 'exit');
  assert.equal(await open('bob').lock.findRefusal('prod'), null);
});

test('a repair waits for an operation that hangs, but only for ten minutes', async (t) => {
  const { open } = openScene(t);
  const ann = open('ann');
  const bob = open('bob');
  await findRefusal(ann, planOf('join'));
  assert.match((await findRefusal(bob, planOf('repair'))) ?? '', /or 10 minutes after it began/);
  const laterMs = Date.now() + 11 * 60_000;
  t.mock.method(Date, 'now', () => laterMs);
  await ann.lock.take(ann.records()[0]?.id ?? '');
  assert.match((await findRefusal(bob, planOf('drill'))) ?? '', /"join" is in progress/);
  assert.equal(await findRefusal(bob, planOf('repair')), null);
  assert.match((await open('cyd').lock.findRefusal('prod')) ?? '', /"repair" is in progress/);
});

test('the next start shows interrupted steps as failed, and follows a trial to its end', async (t) => {
  const { open } = openScene(t);
  const first = open('ann');
  first.setFollower('trial', { advance: async () => null });
  const onTrial = await first.begin(planOf('apply-firewall'), async ({ id }) =>
    first.amend(id, { trial: { kind: 'agent-firewall' } }),
  );
  const showStep = async ({ step }: Running): Promise<void> => {
    step({ id: 'add', title: 'Add the node', where: 'a', state: 'running', command: 'secret', output: ['secret'] });
    return forever();
  };
  const interrupted = first.start(planOf('join'), showStep);
  assert.ok(await until(() => first.record(interrupted)?.steps.length === 1, 5000, 10));
  first.close();
  const second = open('ann');
  second.setFollower('trial', { advance: async () => ({ outcome: 'kept' }) });
  await second.advanceAll();
  assert.deepEqual(
    second.views().map(({ error, id, outcome, steps }) => [id, outcome, error, steps.map(({ state }) => state)]),
    [
      [onTrial, 'kept', null, []],
      [interrupted, 'failed', 'The app exited before the operation finished.', ['failed']],
    ],
  );
  assert.doesNotMatch(JSON.stringify(second.records()), /secret/);
});

test('a damaged or newer record gets a notice, stays as it is, and blocks nothing', async (t) => {
  const { open, root } = openScene(t);
  const texts = { cut: '{"format":1,"id":"cu', newer: '{"format":2,"id":"newer"}' };
  mkdirSync(join(root, 'ann/operations'), { recursive: true });
  for (const [id, text] of Object.entries(texts)) writeFileSync(join(root, `ann/operations/${id}.json`), text);
  assert.equal(await findRefusal(open('ann'), planOf('join')), null);
  assert.equal(listSavedNotices(join(root, 'ann')).length, 2);
  for (const [id, text] of Object.entries(texts))
    assert.equal(readFileSync(join(root, `ann/operations/${id}.json`), 'utf8'), text);
});

test('settings that cannot be written do not stop an operation', async (t) => {
  const { open, root } = openScene(t);
  writeFileSync(join(root, 'ann'), '');
  const warnings: string[] = [];
  const operations = open('ann', [], (message) => warnings.push(message));
  const ended = await operations.wait(operations.start(planOf('repair'), async () => undefined));
  assert.equal(ended?.outcome, 'done');
  assert.match(warnings.join(), /could not be saved/);
});
