/**
 * Tests a folder of 100 000 entries on real nodes: while files are written, no request for the folder may stop the ring.
 */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createBirpc } from 'birpc';
import { jsonLines } from '../../../agent/os/json-lines.ts';
import type { AgentApi, AgentEvents } from '../../../agent/rpc/api.ts';
import { AGENT_HOME } from '../../../electron/host/agent/bootstrap.ts';
import { labPaths } from '../../../electron/lab/state.ts';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';
import { GONE, PMXCFS } from '../pmxcfs-alone.ts';

const MEMBERS = ['pve1', 'pve2', 'pve3'];
const FOLDER = 'large';
const FILES = 100_000;
const ASK_S = 15;
/** A ring of three nodes gives up its token after about 800 ms. */
const LATE_MS = 800;
const RUNTIME = '$(ls -d /var/lib/ringmaster/runtimes/*/node | head -n 1)';
const untilOver = (work: string): string =>
  `end=$(($(date +%s) + ${ASK_S})); n=0; while [ $(date +%s) -lt $end ]; do ${work}; n=$((n + 1)); done; echo $n`;

describe(`a folder of ${FILES} entries`, { skip: whyNoLab }, () => {
  const lab = new LabNodes();
  const load = (...args: readonly unknown[]): string => `exec ${RUNTIME} /root/load/folder-load.ts ${args.join(' ')}`;
  const rings = (): string[] => MEMBERS.map((name) => JSON.stringify(lab.status(name)?.ringId));
  /** The new rings and pauses in the logs of the nodes. */
  const interruptions = (names: readonly string[]): string[] =>
    names.flatMap((name) =>
      lab
        .run(name, 'grep -E "ring [0-9]|did nothing" /var/log/ringmaster/events.jsonl || true')
        .split('\n')
        .filter((line) => line !== ''),
    );

  before(async () => {
    await lab.formed();
    const home = join(labPaths(lab.directory).node('pve1'), 'root/load');
    mkdirSync(home);
    cpSync(join(import.meta.dirname, 'folder-load.ts'), join(home, 'folder-load.ts'));
    const filled = await lab.begin('pve1', load('fill', FOLDER, FILES)).ended;
    assert.equal(filled.code, 0, filled.err);
  });
  after(() => lab.remove());

  /** Does what the page Files does: watches, turns pages and filters. */
  async function browse(): Promise<{ pages: number; changes: number }> {
    const { child, ended } = lab.begin('pve1', `exec ${AGENT_HOME}/current/ringmaster-agent rpc`);
    assert.ok(child.stdout !== null && child.stdin !== null);
    let pages = 0;
    let changes = 0;
    const ignore = (): void => undefined;
    const events: AgentEvents = { report: ignore, event: ignore, step: ignore, treeChanged: () => void (changes += 1) };
    const channel = jsonLines(child.stdout, child.stdin, () => undefined);
    const agent = createBirpc<AgentApi, AgentEvents>(events, { ...channel, timeout: -1 });
    await agent.watch();
    for (const end = Date.now() + ASK_S * 1000; Date.now() < end; pages += 2) {
      const page = await agent.listPage(FOLDER, { from: (pages * 1_000) % FILES, most: 200 });
      assert.ok(page.total >= FILES && page.entries.length === 200);
      const found = await agent.listPage(FOLDER, { from: 0, most: 200, filter: 'FILE-09999' });
      assert.equal(found.total, 10);
      await sleep(250);
    }
    child.stdin.end();
    await ended;
    return { pages, changes };
  }

  test('is opened, searched and watched under writes, and no token is late', async (context) => {
    const ring = rings();
    const known = interruptions(MEMBERS);
    const writers = ['pve2', 'pve3'].map((name) =>
      lab.begin(name, `cd /etc/pve/${FOLDER}; ${untilOver(`echo $n > ${name}-$n`)}`),
    );
    const onMount = `ls -f /etc/pve/${FOLDER} > /dev/null; find /etc/pve -name pve2-1; cat /etc/pve/.vmlist > /dev/null; sleep 0.5`;
    const reader = lab.begin('pve1', untilOver(onMount));
    const [listed, asked, browsed] = await Promise.all([
      lab.begin('pve1', load('list', FOLDER, ASK_S * 1000)).ended,
      lab.begin('pve1', load('ask', FOLDER, ASK_S * 1000)).ended,
      browse(),
      ...writers.map(({ ended }) => ended.then(({ code, err }) => assert.equal(code, 0, err))),
      reader.ended.then(({ code, err }) => assert.equal(code, 0, err)),
    ]);
    for (const { code, err } of [listed, asked]) assert.equal(code, 0, err);
    const longest = Number(asked.out);
    context.diagnostic(
      `a question waited ${longest} ms at most; ${listed.out.trim()} parts; ${JSON.stringify(browsed)}`,
    );
    assert.ok(longest < LATE_MS, `a short question waited ${longest} ms`);
    assert.ok(browsed.changes > 0);
    assert.deepEqual(rings(), ring);
    assert.deepEqual(interruptions(MEMBERS), known);
  });

  test('is taken over by a node that has lost it', async (context) => {
    lab.run('pve3', `rm -r /var/lib/ringmaster/tree; kill -9 $(${PMXCFS}); ${GONE}`);
    const known = interruptions(['pve1', 'pve2']).length;
    await until('the folder on pve3', 120_000, () => lab.on('pve3', `ls /etc/pve/${FOLDER}/file-099999`).code === 0);
    await until('the ring of all three', 60_000, () => MEMBERS.every((name) => lab.quorate(name, 3)));
    context.diagnostic(`${interruptions(['pve1', 'pve2']).length - known} new rings, as two nodes have noted them`);
  });
});
