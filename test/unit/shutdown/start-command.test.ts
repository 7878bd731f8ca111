/** `ringmaster start` on two nodes with wait_for_all. pve2 was offline at the shutdown, and the job of pve1 is imitated. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { createProgram } from '../../../electron/command/program.ts';
import { startCluster } from '../../../electron/command/shutdown.ts';
import type { BackendApi, Snapshot } from '../../../electron/host/api.ts';
import { Shutdowns } from '../../../electron/host/drivers/shutdown/shutdowns.ts';
import type { Fleet } from '../../../electron/host/fleet/fleet.ts';
import { Operations } from '../../../electron/host/operations.ts';
import { recordOf, rulesOf } from './facts.ts';

const RULES = rulesOf(2, { flags: ['2Node', 'WaitForAll'] });
const RECORD = recordOf(1, { seen: 'off', needs: { kind: 'pacemaker', rules: RULES, offline: [{ name: 'pve2' }] } });

/** Without a forced quorum, pve2 joins once the command has printed the way on. */
async function start(t: TestContext, args: readonly string[]) {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-start-'));
  t.after(() => rmSync(settings, { recursive: true }));
  const write = t.mock.method(process.stderr, 'write', () => true);
  const readPrinted = (): string => write.mock.calls.map(({ arguments: [text] }) => String(text)).join('');
  const forced: string[] = [];
  const links: object[] = [];
  async function exec(script: string) {
    forced.push(...(/echo '(.*)' > answer\.force-quorum$/.exec(script)?.slice(1) ?? []));
    const isOver = forced.length > 0 || (!args.includes('pve2') && readPrinted().includes('If you are sure'));
    return { code: 0, stdout: isOver ? 'done\nBooted' : 'starting quorum pve2\nWait for all nodes', stderr: '' };
  }
  const fleet = { links: () => links, clusters: () => [], refusal: () => null } as unknown as Fleet;
  const operations = new Operations({ changed: () => undefined });
  const shutdowns = new Shutdowns(operations, fleet, { changed: () => undefined, warn: assert.fail }, false);
  operations.setFollower('shutdown', shutdowns);
  const plan = {
    id: RECORD.id,
    kind: 'shut-down-cluster',
    title: '',
    result: '',
    cancellable: false,
    locks: [],
  } as const;
  await operations.begin(plan, async () => operations.amend(RECORD.id, { shutdown: RECORD }));
  const polling = setInterval(() => void shutdowns.read(), 50);
  t.after(() => {
    clearInterval(polling);
    operations.close();
  });
  const api = {
    addHost: async (entry: object) =>
      links.push({ id: 'host1', entry, ssh: { exec }, connection: { kind: 'connected' } }),
    shutdowns: () => shutdowns.read(),
    startCluster: shutdowns.start.bind(shutdowns),
    answerShutdown: shutdowns.answer.bind(shutdowns),
  } as unknown as BackendApi;
  const hosts = [{ host: { name: 'pve2' }, connection: { kind: 'connecting' } }];
  const session = {
    api,
    files: { settings, clusterKeys: join(settings, 'known_hosts') },
    connect: async () => undefined,
    snapshot: () => ({ hosts, shutdowns: shutdowns.views() }) as unknown as Snapshot,
  };
  const command = createProgram().commands.find((own) => own.name() === 'start') ?? assert.fail();
  command.parseOptions([...args]);
  const { outcome } = await startCluster(session, 'prod', command.opts()).finally(() => write.mock.restore());
  return { outcome, forced, printed: readPrinted() };
}

test('--confirm-off ends wait_for_all once, also when it is given twice', async (t) => {
  const { forced, outcome } = await start(t, ['--confirm-off', 'pve2', '--confirm-off', 'pve3']);
  assert.deepEqual([outcome, forced], ['started', ['corosync-cmapctl -s quorum.cancel_wait_for_all u8 1']]);
});

test('without a confirmation for the missing node, the command forces nothing, and prints the way on', async (t) => {
  for (const args of [['--skip-missing'], ['--confirm-off', 'pve1']]) {
    const { forced, printed } = await start(t, args);
    assert.deepEqual(forced, []);
    assert.match(printed, /sure that pve2 is powered off.*, run:\n +ringmaster start prod --confirm-off pve2\n/);
    assert.doesNotMatch(printed, /has not answered/);
  }
});
