/** Tests a node's part in the firewall, with a kernel, a disk and a clock in memory. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { compileHere } from '../../../agent/changes/firewall/compile.ts';
import { FirewallPart } from '../../../agent/changes/firewall/firewall-part.ts';
import { NO_FIREWALL, type StoredFirewall } from '../../../agent/changes/firewall/stored-rules.ts';
import { loginsIn } from '../../../agent/changes/firewall/kernel.ts';
import { startTimeIn, whyNoNewWayIn } from '../../../agent/changes/firewall/new-way-in.ts';
import { NodeRules } from '../../../agent/changes/firewall/node-rules.ts';
import { sshSessions } from '../../../agent/changes/firewall/ssh-sessions.ts';
import type { Outcome, Rollout } from '../../../agent/core/rollout/record.ts';
import { err, ok } from '../../../agent/core/result.ts';
import { toBase64 } from '../../../agent/node/tree/tree-files.ts';

const FILE = 'firewall/cluster.fw';
const rules = (port: number): string => `[OPTIONS]\nenable: 1\n[RULES]\nIN ACCEPT -p tcp -dport ${port}\n`;

class TestNode {
  nowMs = 1_000_000;
  /** How far somebody has set the wall clock. */
  jumpMs = 0;
  ring = [1, 2, 3];
  readonly tree = new Map<string, string>();
  kernel = '';
  boot = 'first';
  atBoot: string | null = null;
  stored: StoredFirewall = NO_FIREWALL;
  isInstalled = true;
  nodes = ['10.0.0.1'];
  localNetwork = ['10.0.0.0/24'];
  readonly undone: string[] = [];
  readonly logged: string[] = [];
  #rollout: Rollout | null = null;
  part = this.startProcess();

  /** Restarts pmxcfs: only the disk and the kernel keep their state. */
  startProcess(): FirewallPart {
    const log = (_: string, message: string): void => void this.logged.push(message);
    const monotonic = (): number => this.nowMs;
    const nodeRules = new NodeRules(
      {
        log,
        monotonic,
        now: () => this.nowMs + this.jumpMs,
        boot: this.boot,
        compile: (texts, around) => Promise.resolve(compileHere(texts, around)),
        kernel: {
          check: (text) => Promise.resolve(text.includes('6666') ? 'nft: no' : null),
          load: async (text) => void (this.kernel = text.includes('table inet ringmaster {') ? text : ''),
          isLoaded: () => Promise.resolve(this.kernel !== ''),
          loggedIn: async () =>
            [...this.kernel.matchAll(/^add element .* \{ (\S+) expires/gm)].map(([, from = '']) => ({
              from,
              leftS: 60,
            })),
        },
        disk: {
          read: () => this.stored,
          write: (stored) => void (this.stored = stored),
          readAtBoot: () => this.atBoot,
          writeAtBoot: (text) => void (this.atBoot = text),
        },
        surroundings: async () =>
          ok({
            nodes: this.nodes,
            qdevices: [],
            isWitness: false,
            clusterPorts: [],
            sshPorts: [22],
            localNetwork: this.localNetwork,
          }),
        loggedInNow: async () => ['192.168.7.7'],
        startTime: async () => 500,
      },
      'pve1',
    );
    this.part = new FirewallPart({
      log,
      monotonic,
      rules: nodeRules,
      self: { nodeId: 1, name: 'pve1' },
      addresses: () => [],
      tree: {
        read: async (path) => toBase64(this.tree.get(path) ?? assert.fail(new Error('ENOENT: no such file'))),
      },
      ring: () => this.ring,
      nameOf: (node) => `pve${node}`,
      hasProgram: async () => this.isInstalled,
      judge: async ({ cluster }) => ({
        refusal: cluster.includes('2049') ? 'these files block the storage nas' : null,
        warnings: [],
        flows: [],
        names: [],
      }),
      beginProof: async () => async () =>
        this.kernel.includes('7777') ? err('no new flow begins') : ok('new flows begin'),
      confsChanging: () => undefined,
      requestRollback: async (id) => void this.undone.push(id),
    });
    // The follower of a new process reports the record that it finds as a change.
    if (this.#rollout !== null) this.part.recordChanged(this.#rollout);
    return this.part;
  }

  /** Lets seconds pass, in which the follower and the clock do their work. */
  async pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second += 1) {
      this.nowMs += 1_000;
      if (this.#rollout?.outcome !== null) await this.part.rest({ rollout: this.#rollout, treeWritable: true });
      await this.part.tick();
    }
  }

  record(change: Partial<Rollout>): Rollout {
    const stages = [
      { name: 'check', withinMs: 10_000 },
      { name: 'load', withinMs: 10_000 },
      { name: 'confirm', withinMs: 30_000 },
    ] as const;
    this.#rollout = {
      id: 'a',
      author: 'root',
      from: '192.168.9.9',
      startedOn: 'pve1',
      startedMs: 0,
      nodes: [1, 2, 3],
      stages: [...stages],
      stage: 0,
      turn: null,
      undo: null,
      outcome: null,
      change: { kind: 'firewall', files: [{ path: FILE, before: rules(80), after: rules(443) }] },
      ...this.#rollout,
      ...change,
    };
    this.part.recordChanged(this.#rollout);
    return this.#rollout;
  }

  async carryOut(stage: number): Promise<void> {
    const rollout = this.record({ stage });
    for (let forMs = 0; ; forMs += 1_000) {
      const said = await this.part.carryOut(rollout, rollout.stages[stage] ?? assert.fail(), forMs);
      if (said !== null) return assert.equal(said.state, 'done', said.detail);
      assert.ok(forMs < 20_000);
    }
  }

  has(port: number): boolean {
    return this.kernel.includes(`dport { ${port} } accept`);
  }
}

/** Makes a node that keeps the rules for port 80, and has those for port 443 on trial. */
async function onTrial(): Promise<TestNode> {
  const node = new TestNode();
  node.tree.set(FILE, rules(80));
  await node.pass(20);
  assert.ok(node.has(80) && node.stored.trial === null);
  for (const stage of [0, 1]) await node.carryOut(stage);
  node.record({ stage: 2 });
  assert.ok(node.has(443));
  return node;
}

const ended = (kind: Outcome['kind']): Partial<Rollout> => ({ outcome: { kind, reason: '', by: 'root', atMs: 0 } });

describe('a firewall on trial', () => {
  test('fails when no new flow begins, and so does a file that somebody has written', async () => {
    const node = new TestNode();
    node.record({ change: { kind: 'firewall', files: [{ path: FILE, before: null, after: rules(7777) }] } });
    await node.carryOut(0);
    await assert.rejects(node.carryOut(1), /no new flow begins/);

    const other = new TestNode();
    other.tree.set(FILE, rules(7777));
    await other.pass(20);
    assert.deepEqual(
      [other.kernel, other.atBoot, other.stored.refused?.refusal.reason],
      ['', null, 'no new flow begins'],
    );
  });

  test('stays when it is confirmed, also for the next start', async () => {
    const node = await onTrial();
    node.tree.set(FILE, rules(443));
    node.record(ended('confirmed'));
    await node.pass(60);
    assert.ok(node.has(443) && node.atBoot?.includes('443') === true && node.stored.trial === null);
    assert.match(node.kernel, /logged-in-4 \{ 192\.168\.9\.9 /, 'whoever asked for it is let in to every node');
  });

  test('stays when the next change begins before this node has seen the end', async () => {
    const node = await onTrial();
    node.tree.set(FILE, rules(443));
    node.record(ended('confirmed'));
    const files = [{ path: FILE, before: rules(443), after: rules(8080) }];
    node.record({ id: 'b', outcome: null, change: { kind: 'firewall', files } });
    for (const stage of [0, 1]) await node.carryOut(stage);
    assert.ok(node.has(8080));
    assert.match(node.atBoot ?? '', /dport \{ 443 \}/);
    await node.part.rollBack('nobody confirmed it');
    assert.ok(node.has(443) && !node.has(8080));
  });

  test('rolls back by the clock of the node, though its tree and its network say nothing', async () => {
    const node = await onTrial();
    await node.pass(29);
    assert.ok(node.has(443));
    await node.pass(2);
    assert.ok(node.has(80) && !node.has(443));
  });

  test('rolls back after a new start of pmxcfs, and is gone after one of the machine', async () => {
    const node = await onTrial();
    node.startProcess();
    await node.part.start();
    await node.pass(10);
    assert.ok(node.has(443));
    node.startProcess();
    await node.pass(25);
    assert.ok(node.has(80));

    const other = await onTrial();
    [other.boot, other.kernel] = ['second', ''];
    other.startProcess();
    await other.part.start();
    assert.ok(other.has(80) && !other.has(443));
    assert.equal(other.stored.trial, null);
  });

  test('keeps its time through a new start of pmxcfs, wherever the clock has jumped', async () => {
    for (const jumpMs of [86_400_000, -86_400_000]) {
      const node = await onTrial();
      node.jumpMs = jumpMs;
      node.startProcess();
      await node.part.start();
      await node.pass(29);
      assert.ok(node.has(443));
      await node.pass(2);
      assert.ok(node.has(80) && !node.has(443));
    }
  });

  test('is rolled back when a node leaves the ring', async () => {
    const node = await onTrial();
    node.ring = [1, 2];
    await node.pass(1);
    assert.deepEqual(node.undone, ['a']);
    assert.match(await node.part.rollBack('pve3 is gone'), /previous rules/);
    assert.ok(node.has(80));
  });
});

describe('files that block a storage', () => {
  test('are refused before they are loaded', async () => {
    const node = new TestNode();
    node.record({ change: { kind: 'firewall', files: [{ path: FILE, before: null, after: rules(2049) }] } });
    await assert.rejects(node.carryOut(0), /block the storage nas/);
    assert.equal(node.kernel, '');
  });

  test('are not followed when somebody writes them, also after a new start of pmxcfs', async () => {
    const node = await onTrial();
    node.record(ended('reverted'));
    await node.pass(2);
    node.tree.set(FILE, rules(2049));
    await node.pass(2);
    node.startProcess();
    await node.pass(80);
    assert.deepEqual([node.has(80), node.stored.refused?.refusal.reason], [true, 'these files block the storage nas']);
  });

  test('are followed by a node that finds them when it joins', async () => {
    const node = new TestNode();
    node.tree.set(FILE, rules(2049));
    await node.pass(20);
    assert.ok(node.has(2049) && node.stored.trial === null);
  });
});

describe('files that somebody writes into /etc/pve', () => {
  test('are not followed with an error, and the old rules stay', async () => {
    const node = new TestNode();
    node.tree.set(FILE, rules(80));
    await node.pass(20);
    node.tree.set(FILE, `${rules(443)}IN SHS(ACCEPT)\n`);
    await node.pass(5);
    assert.ok(node.has(80));
    const { firewall } = node.part.facts();
    assert.deepEqual([firewall?.refusal?.path, firewall?.refusal?.line], [FILE, 5]);
    assert.equal(node.logged.filter((line) => line.includes('SHS')).length, 1);
    node.tree.set(FILE, rules(6666));
    await node.pass(5);
    assert.equal(node.part.facts().firewall?.refusal?.reason, 'nft: no');
    node.tree.set(FILE, rules(443));
    await node.pass(5);
    assert.ok(node.has(443));
    assert.equal(node.part.facts().firewall?.refusal, null);
  });

  test('are given up when the nodes lose each other, until somebody writes others', async () => {
    const node = new TestNode();
    node.tree.set(FILE, rules(80));
    await node.pass(20);
    node.tree.set(FILE, rules(443));
    await node.pass(2);
    assert.ok(node.has(443));
    node.ring = [1];
    await node.pass(1);
    assert.ok(node.has(80));
    node.ring = [1, 2, 3];
    await node.pass(300);
    assert.ok(node.has(80));
    assert.match(node.part.facts().firewall?.refusal?.reason ?? '', /pve2, pve3 went offline/);
    node.tree.set(FILE, rules(8080));
    await node.pass(2);
    assert.ok(node.has(8080));
  });

  test('wait for nftables, and leave nothing behind when they are removed', async () => {
    const node = new TestNode();
    node.isInstalled = false;
    node.tree.set(FILE, rules(80));
    await node.pass(3);
    assert.equal(node.kernel, '');
    assert.match(node.part.facts().firewall?.refusal?.reason ?? '', /being installed/);
    node.isInstalled = true;
    await node.pass(20);
    assert.ok(node.has(80));
    node.tree.clear();
    await node.pass(2);
    assert.deepEqual([node.kernel, node.atBoot], ['', null]);
  });

  test('are loaded again for a node with another address, and when somebody has flushed them', async () => {
    const node = new TestNode();
    node.tree.set(FILE, rules(80));
    await node.pass(20);
    node.nodes = ['10.0.0.1', '10.0.0.9'];
    await node.pass(1);
    assert.match(node.kernel, /10\.0\.0\.9/);
    node.kernel = '';
    await node.pass(40);
    assert.ok(node.has(80));
  });
});

describe('the way in', () => {
  const stat = (parent: number, start: number): string =>
    `7 (a b) S ${parent} ${Array.from({ length: 17 }, () => 0).join(' ')} ${start} 0`;
  const files: Readonly<Record<string, string>> = {
    '/proc/30/stat': stat(20, 900),
    '/proc/30/status': 'PPid:\t20',
    '/proc/30/environ': 'SSH_CONNECTION=192.168.7.7 50000 10.0.0.1 22\0',
    '/proc/20/stat': stat(10, 400),
    '/proc/20/comm': 'sshd\n',
    '/proc/10/stat': stat(1, 5),
    '/proc/10/comm': 'sshd\n',
    '/proc/40/stat': stat(1, 900),
    '/proc/50/stat': stat(1, 900),
    '/proc/50/environ': 'SSH_CONNECTION=192.168.7.7 50000 10.0.0.1 22\0',
  };
  const read = (path: string): string => files[path] ?? '';

  test('is new when the SSH connection is newer than the rules and comes from no node', () => {
    assert.equal(startTimeIn(stat(1, 900)), 900);
    const why = (pid: number, since: number, nodes: string[] = []): string | null =>
      whyNoNewWayIn(pid, { since, nodes }, read);
    assert.equal(why(30, 400), null);
    assert.match(why(30, 401) ?? '', /opened before the new rules/);
    assert.match(why(30, 400, ['192.168.7.7']) ?? '', /from another node/);
    assert.equal(why(40, 400), null, 'a person at the machine');
    assert.match(why(50, 400) ?? '', /tmux/);
  });

  test('stays open for those who are logged in, and not for those who try passwords', async () => {
    const line = (state: string): string => `0: 0100000A:0016 0707A8C0:C350 ${state} 0`;
    const sessions = (table: string): ReturnType<typeof sshSessions> =>
      sshSessions({
        list: async () => ['30', 'self'],
        read: async (path) => (path === '/proc/net/tcp' ? table : read(path)),
      });
    assert.deepEqual(await sessions(line('01')), [{ from: '192.168.7.7', port: 22 }]);
    assert.deepEqual(await sessions(line('06')), [], 'the connection has ended');
  });

  test('is read back from the kernel', () => {
    const set = { name: 'logged-in-4', elem: [{ elem: { val: '10.0.0.1', timeout: 604800, expires: 600 } }] };
    const printed = JSON.stringify({ nftables: [{ metainfo: {} }, { set }, { set: { name: 'logged-in-6' } }] });
    assert.deepEqual(loginsIn(printed), [{ from: '10.0.0.1', leftS: 600 }]);
  });
});

describe('an upgrade of the agent', () => {
  const OLD_RULES = 'table inet ringmaster { the rules that an earlier agent made }\n';

  /** The record is that of an earlier agent, as in the fixture firewall-1. */
  async function upgraded(lines: string): Promise<TestNode> {
    const node = new TestNode();
    const cluster = rules(80) + lines;
    node.tree.set(FILE, cluster);
    node.stored = { ...NO_FIREWALL, texts: { cluster, host: '' }, sinceMs: 1 };
    [node.kernel, node.atBoot] = [OLD_RULES, OLD_RULES];
    await node.startProcess().start();
    await node.pass(5);
    return node;
  }

  test('keeps the rules while a line has a new meaning or is now an error, and names it', async () => {
    for (const [lines, line] of [
      ['[IPSET a]\n10.0.0.1\n[IPSET a]\n10.0.0.2\n', 7],
      ['[group a]\n[group a]\n', 6],
      ['[IPSET blacklist]\n10.0.0.0/8\n!10.1.0.0/16\n10.1.1.1\n', 5],
      ['IN Trcrt(DROP)\n', 5],
      ['[IPSET management]\n10.0.0.7\n', 5],
      ['[IPSET management]\n10.0.0.0/8\n!10.0.0.0/16\n', 5],
      ['IN DROP -p 0\n', 5],
      ['GROUP a -source 10.0.0.1\n[group a]\n', 5],
    ] as const) {
      const node = await upgraded(lines);
      const { isOn, refusal } = node.part.facts().firewall ?? assert.fail();
      assert.deepEqual([isOn, refusal?.path, refusal?.line], [true, FILE, line], lines);
      assert.ok(node.kernel.startsWith(OLD_RULES), lines);
      node.kernel = '';
      await node.pass(31);
      assert.ok(node.kernel.startsWith(OLD_RULES), 'they come back after "nft flush ruleset"');
      assert.equal(node.logged.length, 1);
    }
  });

  test('lets a new node in while it keeps the old rules', async () => {
    const node = await upgraded('IN Trcrt(DROP)\n');
    node.nodes = ['10.0.0.1', '10.7.0.2'];
    await node.pass(1);
    assert.ok(node.kernel.startsWith(OLD_RULES));
    assert.match(
      node.kernel,
      /^insert rule inet ringmaster input ip saddr \{ 10\.7\.0\.2 \} tcp dport \{ 22 \} accept/m,
    );
  });

  test('takes the new meaning when somebody changes the file, and keeps it after a restart', async () => {
    const node = await upgraded('IN Trcrt(DROP)\n');
    node.tree.set(FILE, `${rules(443)}IN Trcrt(DROP)\n`);
    await node.pass(20);
    node.startProcess();
    await node.pass(2);
    assert.ok(node.has(443));
    assert.equal(node.part.facts().firewall?.refusal, null);
  });

  test("opens no SSH when somebody applies only a guest's file", async () => {
    const node = await upgraded('[IPSET management]\n10.0.0.7\n');
    node.record({ change: { kind: 'firewall', files: [{ path: 'firewall/102.fw', before: '', after: '' }] } });
    for (const stage of [0, 1]) await node.carryOut(stage);
    await node.pass(2);
    assert.ok(node.stored.trial !== null && node.kernel.startsWith(OLD_RULES));
    node.record({ stage: 2, outcome: { kind: 'confirmed', reason: '', by: 'root', atMs: 0 } });
    await node.pass(2);
    assert.equal(node.stored.trial, null);
    assert.ok(node.kernel.startsWith(OLD_RULES));
    assert.match(node.part.facts().firewall?.refusal?.reason ?? '', /SSH is allowed from that network/);
  });

  test('follows a file that means the same as before', async () => {
    const node = await upgraded('[IPSET a]\n10.0.0.0/8\n!10.1.0.0/16\n[IPSET management]\n10.0.0.0/16\n');
    assert.ok(node.has(80));
    assert.equal(node.part.facts().firewall?.refusal, null);
  });
});
