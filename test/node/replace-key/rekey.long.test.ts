/**
 * "pvecm rekey" gives a running cluster a new key. Three nodes run their engine and pmxcfs on loopback addresses, without
 * root.
 */
import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { KEY_FOLDER } from '../../../agent/core/rollout/kinds/key-change.ts';
import { lastRollout } from '../../../agent/rollout/store.ts';
import { TreeClient } from '../../../agent/node/tree/tree-client.ts';
import { newConf, setValue } from '../../../agent/core/conf/index.ts';
import type { Engine } from '../../../agent/core/engine/engine.ts';
import { openEngine } from '../../../agent/engine/open-engine.ts';
import { readEvents } from '../../../agent/os/event-log.ts';
import { acceptedKeyFile, nodeLayout, type NodeLayout } from '../../../agent/os/layout.ts';
import { processState } from '../../../agent/os/process-state.ts';
import { until } from '../lab-nodes.ts';

const main = join(import.meta.dirname, '../../../agent/cli/main.ts');
const base = mkdtempSync(join(tmpdir(), 'ringmaster-rekey-'));
/** Another process' test may use 127.88 too: its own third part keeps them apart. */
const network = `127.88.${1 + (process.pid % 250)}`;
const FIRST_KEY = randomBytes(256);

const usualConf = newConf({
  clusterName: 'rekey',
  transport: 'udpu',
  secauth: 'on',
  nodes: [1, 2, 3].map((id) => ({
    nodeId: id,
    name: `n${id}`,
    votes: 1,
    addresses: [{ link: 0, address: `${network}.${id}` }],
  })),
});
/**
 * `pvecm rekey` refuses once the ring has dropped the frozen node. With the usual token timeout that takes about a second, and on a
 * busy machine the command may need longer to begin.
 */
const conf = setValue(usualConf, 'totem', 'token', '5000');

class Node {
  readonly name: string;
  readonly env: NodeJS.ProcessEnv;
  readonly layout: NodeLayout;
  readonly tree: TreeClient;
  readonly engine: Engine;
  #process: ChildProcess | null = null;

  constructor(id: number) {
    this.name = `n${id}`;
    this.env = { ...process.env, RINGMASTER_ROOT: join(base, this.name), RINGMASTER_HOSTNAME: this.name };
    this.layout = nodeLayout(this.env);
    mkdirSync(dirname(this.layout.corosyncConf), { recursive: true });
    writeFileSync(this.layout.corosyncConf, conf);
    this.putKey(FIRST_KEY);
    this.tree = new TreeClient(this.layout);
    this.engine = openEngine('totem', this.layout);
  }
  get key(): Buffer {
    return readFileSync(this.layout.authkey);
  }
  putKey(key: Uint8Array): void {
    rmSync(this.layout.authkey, { force: true });
    writeFileSync(this.layout.authkey, key, { mode: 0o400 });
  }
  start(): void {
    this.#process = spawn(process.execPath, [main, 'pmxcfs', '-f'], { env: this.env, stdio: 'ignore' });
  }
  signal(signal: NodeJS.Signals): void {
    this.#process?.kill(signal);
  }
  async kill(): Promise<void> {
    const child = this.#process;
    this.#process = null;
    if (child === null || child.exitCode !== null || child.signalCode !== null) return;
    const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()));
    child.kill('SIGKILL');
    await exited;
  }
  /** Files beside corosync.conf whose names begin as the key's does. */
  keyFiles(): string[] {
    return readdirSync(dirname(this.layout.authkey))
      .filter((name) => name.startsWith('authkey'))
      .sort();
  }
  async writable(): Promise<boolean> {
    const status = await this.tree.status();
    return status?.mode === 'cluster' && status.synced && status.writability.kind === 'writable';
  }
  members(): number {
    return this.engine.status().members.filter(({ state }) => state === 'member').length;
  }
}

interface Ran {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A pvecm command on a node; `child` can be signalled. */
function pvecm(
  node: Pick<Node, 'env'>,
  ...args: string[]
): { readonly child: ChildProcess; readonly ran: Promise<Ran> } {
  const { promise, resolve } = Promise.withResolvers<Ran>();
  const child = execFile(process.execPath, [main, 'pvecm', ...args], { env: node.env }, (error, stdout, stderr) => {
    resolve({ code: error === null ? 0 : typeof error.code === 'number' ? error.code : 1, stdout, stderr });
  });
  return { child, ran: promise };
}

/** Freezes a node, and begins `pvecm rekey` on another one before the ring misses it. Resolves when `accepting` have the new key. */
async function rekeyWhileFrozen(
  node: Pick<Node, 'env'>,
  frozen: Node,
  accepting: readonly Node[],
): Promise<{ readonly child: ChildProcess; readonly ran: Promise<Ran> }> {
  const preload = ['--import', new URL('suspended-command.ts', import.meta.url).href];
  const child = spawn(process.execPath, [...preload, main, 'pvecm', 'rekey'], { env: node.env });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    child[name]?.setEncoding('utf8').on('data', (text: string) => (output[name] += text));
  const ran = new Promise<Ran>((resolve) => child.once('close', (code) => resolve({ code: code ?? 1, ...output })));
  await until('the first step', 60_000, () => processState(child.pid ?? 0) === 'paused');
  frozen.signal('SIGSTOP');
  child.kill('SIGCONT');
  await until(
    'the new key to be accepted',
    60_000,
    () => accepting.every(({ layout }) => existsSync(acceptedKeyFile(layout))),
    () => output.stdout + output.stderr,
  );
  return { child, ran };
}

describe('a new key on a running cluster', () => {
  const nodes = [1, 2, 3].map((id) => new Node(id));
  const [one, two, three] = nodes as [Node, Node, Node];
  const whole = (): Promise<true> =>
    until('three writable members', 60_000, async () => {
      for (const node of nodes) if (node.members() !== 3 || !(await node.writable())) return false;
      return true;
    });
  const oneKeyEach = (): void => {
    for (const node of nodes) {
      assert.deepEqual(node.keyFiles(), ['authkey'], node.name);
      assert.ok(node.key.equals(one.key), `${node.name} has the key of n1`);
      assert.equal(statSync(node.layout.authkey).mode & 0o777, 0o400);
    }
  };

  before(async () => {
    for (const node of nodes) node.start();
    await whole();
    await one.tree.write('corosync.conf', Buffer.from(conf).toString('base64'));
  });
  after(async () => {
    for (const node of nodes) {
      node.tree.close();
      await node.engine.close();
      await node.kill();
    }
    rmSync(base, { recursive: true, force: true });
  });

  test('replaces the old key without a failed write, a new ring or a loss of quorum', async (context) => {
    const rings = new Set([JSON.stringify(one.engine.status().ringId)]);
    let lostQuorum = 0;
    const watch = nodes.map((node) =>
      node.engine.onStatus((status) => {
        if (status.ringId !== null) rings.add(JSON.stringify(status.ringId));
        if (!status.quorum.quorate) lostQuorum += 1;
      }),
    );
    let writing = true;
    let writes = 0;
    let slowest = 0;
    const stream = (async () => {
      await one.tree.makeDirectory('stream');
      while (writing) {
        const start = performance.now();
        await one.tree.write(`stream/${writes % 20}`, Buffer.from(String(writes)).toString('base64'));
        slowest = Math.max(slowest, performance.now() - start);
        writes += 1;
      }
    })();
    const ran = await pvecm(two, 'rekey', '--json').ran;
    writing = false;
    await stream;
    for (const off of watch) off();
    assert.equal(ran.code, 0, ran.stderr);
    const told = JSON.parse(ran.stdout) as { outcome: string; fingerprint: string };
    assert.equal(told.outcome, 'replaced');
    context.diagnostic(`${writes} writes meanwhile, the slowest ${slowest.toFixed(0)} ms`);
    assert.equal(rings.size, 1, [...rings].join(' '));
    assert.equal(lostQuorum, 0);
    assert.ok(writes > 10);
    assert.equal(one.key.equals(FIRST_KEY), false);
    oneKeyEach();
  });

  test('is neither in the tree nor in the events afterwards', async () => {
    assert.deepEqual(await one.tree.list(KEY_FOLDER), []);
    const text = one.key.toString('base64');
    const hex = one.key.toString('hex');
    for (const node of nodes) {
      const events = readEvents(node.layout, 1000).map(({ message }) => message);
      assert.ok(events.some((message) => message.includes('encrypts traffic with the new cluster key')));
      for (const message of events)
        assert.ok(!message.includes(text.slice(0, 24)) && !message.includes(hex.slice(0, 24)));
    }
  });

  test('keeps a node with the old key out of the ring, and the events of the others say why', async () => {
    const present = three.key;
    await three.kill();
    three.putKey(FIRST_KEY);
    await until('two members', 60_000, () => one.members() === 2);
    three.start();
    const words = /node n3 uses a different key or crypto_cipher than this node/;
    await until('the reason in the events', 60_000, () =>
      readEvents(one.layout, 200).some(({ message }) => words.test(message)),
    );
    assert.equal(one.members(), 2);
    await three.kill();
    three.putKey(present);
    three.start();
    await whole();
  });

  test('is refused while a node is not in the ring, with advice', async () => {
    await three.kill();
    await until('two members', 60_000, () => one.members() === 2);
    const ran = await pvecm(one, 'rekey').ran;
    assert.equal(ran.code, 1);
    assert.match(
      ran.stderr,
      /n3 is offline and cannot receive a new key\. Wait until it is online, or use --without n3/,
    );
    three.start();
    await whole();
    oneKeyEach();
  });

  test('is given up when the command is cancelled before a node uses it', async () => {
    const present = one.key;
    const command = await rekeyWhileFrozen(one, three, [one]);
    command.child.kill('SIGINT');
    three.signal('SIGCONT');
    const ran = await command.ran;
    assert.equal(ran.code, 1);
    assert.match(ran.stderr, /It was canceled. Nothing was changed/);
    await until('one key file each', 60_000, () => nodes.every((node) => node.keyFiles().length === 1));
    assert.ok(one.key.equals(present));
    oneKeyEach();
  });

  test('replaces the old key even if a node and the command are killed before the end', async () => {
    const present = one.key;
    await whole();
    const command = await rekeyWhileFrozen(two, three, [one, two]);
    command.child.kill('SIGKILL');
    await three.kill();
    await until('two members', 60_000, () => one.members() === 2);
    assert.ok(one.key.equals(present), 'nobody seals with a key that n3 does not have');
    three.start();
    await until('the end', 60_000, async () => (await lastRollout(one.tree))?.outcome !== null);
    await until('one key file each', 60_000, () => nodes.every((node) => node.keyFiles().length === 1));
    assert.equal((await lastRollout(one.tree))?.outcome?.kind, 'confirmed');
    assert.equal(one.key.equals(present), false);
    oneKeyEach();
    await whole();
  });
});

describe('pvecm keygen', () => {
  test('writes a key of 2048 bits that only root can read, and overwrites no file', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-keygen-'));
    const env = { ...process.env, RINGMASTER_ROOT: folder };
    const node = { env };
    try {
      const file = join(folder, 'etc/corosync/authkey');
      assert.equal((await pvecm(node, 'keygen').ran).code, 0);
      assert.equal(readFileSync(file).length, 256);
      assert.equal(statSync(file).mode & 0o777, 0o400);
      const again = await pvecm(node, 'keygen', file).ran;
      assert.equal(again.code, 1);
      assert.match(again.stderr, /already exists and was not overwritten/);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
});
