/** Holds what the consequences say of a file's quorum against Corosync 3.1.7, whose processes are killed. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { consequencesOf, model, parse, quorumWithout } from '../../../agent/core/conf/index.ts';
import { afterFailures } from '../../../agent/core/quorum/failures.ts';
import { twoQuorumsOf } from '../../../agent/core/conf/two-quorums.ts';
import { CorosyncLab, missing, type Shown } from './quorum-corosync-lab.ts';

const skip =
  missing() || (!existsSync('/usr/bin/corosync-qnetd') && "Debian's package corosync-qnetd is not installed");
const READER = { running: null, dialect: 'corosync3', hasTree: false } as const;

/** qnetd has its own address in the network namespace of node 1, which stays when that node's Corosync is killed. */
const QNETD = '10.99.0.100';
const qdevice = (algorithm: string, ...more: string[]): string[] => [
  'device {',
  'model: net',
  'timeout: 3000',
  'sync_timeout: 6000',
  ...more,
  'net {',
  `host: ${QNETD}`,
  'tls: off',
  `algorithm: ${algorithm}`,
  '}',
  '}',
];
const TIE = 'auto_tie_breaker: 1';

/** The votes of the nodes, the section quorum, the claim, and the sets of nodes that are killed to test it: `12` is nodes 1 and 2. */
const FILES: readonly (readonly [readonly number[], readonly string[], string, string])[] = [
  [[1, 1, 1], [], '1', '1 23'],
  [[5, 1, 1], [], '0. Quorum depends on n1.', '1 23'],
  [[2, 1, 1, 1], [], '1', '1 12 23'],
  [[1, 1, 0], [], '0. Quorum depends on n1 and n2.', '1 3'],
  [[1, 1], ['two_node: 1'], '1', '1 2'],
  [[1, 1, 1], ['two_node: 1'], '2', '12'],
  [[1, 1], [TIE], '0. Quorum depends on n1.', '1 2'],
  [[1, 1, 1, 1], [TIE, 'auto_tie_breaker_node: highest'], '1', '12 34'],
  [[1, 1, 1, 1], [TIE, 'auto_tie_breaker_node: 3 1'], '1', '12 23'],
  [[1, 1, 3], [TIE, 'wait_for_all: 1'], '1', '3 13'],
  [[1, 1, 1], ['expected_votes: 5'], '0', '3'],
  [[1, 1, 1, 1], ['expected_votes: 3'], '1', '4 34'],
  [[1, 1], qdevice('ffsplit', 'votes: 1'), '1', '1 2'],
  [[1, 1, 1], qdevice('lms'), '2', '23'],
];

class Ring {
  readonly lab: CorosyncLab;
  readonly text: string;
  readonly all: readonly number[];
  /** The process ids of corosync-qdevice by node, and of corosync-qnetd under 0. */
  readonly #daemons = new Map<number, number>();

  constructor(votes: readonly number[], quorum: readonly string[]) {
    this.lab = new CorosyncLab(votes, quorum);
    this.text = readFileSync(join(this.lab.directory, '1/etc/corosync.conf'), 'utf8');
    this.all = votes.map((_, index) => index + 1);
  }

  /** Starts the nodes that are off, and waits until they count as the file says. */
  async whole(): Promise<void> {
    for (const node of this.all) this.lab.start(node);
    if (model(parse(this.text)).quorum.device !== null) {
      for (const node of this.all) await this.shows(node, { members: this.all });
      await this.lab.on(1, 'ip', 'address', 'replace', `${QNETD}/24`, 'dev', 'eth0');
      await this.#daemon(0, 'corosync-qnetd -f -s off');
      for (const node of this.all) await this.#daemon(node, 'corosync-qdevice -f');
    }
    await this.countsAsClaimed([]);
  }

  async kill(nodes: readonly number[]): Promise<void> {
    for (const node of nodes) this.killDaemon(node);
    await Promise.all(nodes.map((node) => this.lab.end(node, 'SIGKILL')));
  }

  killDaemon(node: number): void {
    const pid = this.#daemons.get(node);
    this.#daemons.delete(node);
    if (pid !== undefined) process.kill(-pid, 'SIGKILL');
  }

  async countsAsClaimed(failed: readonly number[]): Promise<void> {
    const members = this.all.filter((node) => !failed.includes(node));
    const { votes, expected, quorate } = quorumWithout(this.text, failed, READER);
    for (const node of members) await this.shows(node, { members, total: votes, expected, quorate });
  }

  /** Corosync changes the members and the quorum one after the other, so the state must be seen twice. */
  async shows(node: number, wanted: Partial<Shown>): Promise<void> {
    const end = Date.now() + 60_000;
    for (let times = 0; times < 2; await sleep(200)) {
      const shown = await this.lab.show(node);
      times = isDeepStrictEqual(shown, { ...shown, ...wanted }) ? times + 1 : 0;
      if (times === 0 && Date.now() > end) assert.deepEqual(shown, { ...shown, ...wanted }, `node ${node}`);
    }
  }

  async close(): Promise<void> {
    for (const node of this.#daemons.keys()) this.killDaemon(node);
    await this.lab.close();
  }

  /** timeout(1) leads a process group, and ends the daemon if this test dies. */
  async #daemon(node: number, command: string): Promise<void> {
    if (this.#daemons.has(node)) return;
    const script = `mkdir -p /run/corosync-qnetd /run/corosync-qdevice; timeout 300 ${command} >/dev/null 2>&1 & echo $!`;
    const pid = Number((await this.lab.on(node || 1, 'sh', '-c', script)).output);
    assert.ok(pid > 1, `${command} does not start`);
    this.#daemons.set(node, pid);
  }
}

function onRing(
  name: string,
  votes: readonly number[],
  quorum: readonly string[],
  work: (ring: Ring) => Promise<void>,
): void {
  test(name, async () => {
    const ring = new Ring(votes, quorum);
    try {
      await work(ring);
    } finally {
      await ring.close();
    }
  });
}

// A ring mostly waits for a lost token, so several can run at once.
describe('the quorum of a file, as Corosync counts it', { skip, concurrency: 4, timeout: 600_000 }, () => {
  for (const [votes, quorum, claim, sets] of FILES) {
    const keys = quorum.filter((line) => /^(two|auto|wait|expected|algorithm)/.test(line));
    onRing(`votes ${[votes.join(' '), ...keys].join(', ')}: tolerates ${claim}`, votes, quorum, async (ring) => {
      const { rows, criticalNodes } = consequencesOf(ring.text, READER);
      assert.equal(claim.includes('.') ? `${rows[0]?.after}. ${rows[0]?.detail}` : rows[0]?.after, claim);
      for (const failed of sets.split(' ').map((set) => Array.from(set, Number))) {
        await ring.whole();
        await ring.shows(1, { quorum: quorumWithout(ring.text, [], READER).needed });
        await ring.kill(failed);
        await ring.countsAsClaimed(failed);
        const isCritical = failed.some((node) => criticalNodes.includes(node));
        const survivor = ring.all.find((node) => !failed.includes(node)) ?? 0;
        if (failed.length === 1) await ring.shows(survivor, { quorate: !isCritical });
      }
    });
  }

  const lastMan = ['last_man_standing: 1', 'last_man_standing_window: 1000'];
  onRing(
    'last_man_standing lets two of four nodes fail in turn, and not at once',
    [1, 1, 1, 1],
    lastMan,
    async (ring) => {
      const [row] = consequencesOf(ring.text, READER).rows;
      assert.deepEqual(
        [row?.after, row?.detail],
        ['1', 'The number of tolerated failures rises to 2 if the nodes fail one at a time.'],
      );
      await ring.whole();
      await ring.kill([3, 4]);
      await ring.countsAsClaimed([3, 4]);
      await ring.whole();
      for (const left of [3, 2]) {
        await ring.kill([left + 1]);
        await ring.shows(1, { total: left, expected: left, quorate: true });
      }
      await ring.kill([2]);
      await ring.shows(1, { total: 1, quorate: false });
    },
  );

  onRing(
    'with expected_votes 3, both halves of four nodes start with quorum',
    [1, 1, 1, 1],
    ['expected_votes: 3'],
    async (ring) => {
      assert.equal(twoQuorumsOf(model(parse(ring.text)), 'corosync3')?.key, 'expected_votes');
      const halves = [ring.all.slice(0, 2), ring.all.slice(2)];
      ring.lab.cut(halves);
      for (const node of ring.all) ring.lab.start(node);
      for (const members of halves) await ring.shows(members[0] ?? 0, { members, quorate: true });
    },
  );

  onRing(
    'a survivor whose qdevice is down does not count the QDevice',
    [1, 1],
    qdevice('ffsplit', 'votes: 1'),
    async (ring) => {
      await ring.whole();
      ring.killDaemon(2);
      await ring.shows(2, { total: 2 });
      await ring.shows(1, { total: 3 });
      const voters = ring.all.map((nodeId) => ({ nodeId, votes: 1 }));
      const members = ring.all.map((nodeId) => ({ nodeId, votes: nodeId === 1 }));
      const ofFirst = {
        quorate: true,
        expectedVotes: 3,
        totalVotes: 3,
        quorum: 2,
        flags: [],
        witness: { votes: 1, members },
      };
      const { votes, quorate } = afterFailures([1], voters, ofFirst, 'corosync');
      await ring.kill([1]);
      await ring.shows(2, { members: [2], total: votes, quorate });
    },
  );
});
