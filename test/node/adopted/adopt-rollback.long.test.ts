/**
 * A change that costs an adopted cluster its quorum. The nodes roll back before a fencing watchdog would reset them (60 s on
 * Proxmox VE): while the app watches, when it has ended, and after a power cut. Real Corosync, none of our agents.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import { withoutVersion } from '../../../agent/rollout/last-good/outdated-conf.ts';
import { rollbackCause } from '../../../renderer/features/apply/last-rollback.ts';
import { AppOnCluster, dropDeafPort, toDeafPort } from '../app-on-cluster.ts';
import { CorosyncHosts } from '../corosync-hosts.ts';
import { until, whyNoCorosyncLab } from '../lab-nodes.ts';
import { trialAsTold } from './trial-as-told.ts';

const MEMBERS = ['db1', 'db2', 'db3'];
const LOG = '/var/log/corosync/corosync.log';
const ROLLBACK_WITHIN_MS = 40_000;

describe('a change that costs an adopted cluster its quorum', { skip: whyNoCorosyncLab, timeout: 500_000 }, () => {
  let hosts: CorosyncHosts;
  let on: AppOnCluster;

  const hasAllVotes = async (name: string): Promise<boolean> =>
    /^Total votes: +3$/m.test((await hosts.on(name, 'corosync-quorumtool -s')).stdout);
  const apply = async (change: (text: string) => string): Promise<string> => {
    await until('the files of all three', 40_000, () => on.quorate(3) && on.knowsAllFiles());
    return (await on.apply(await on.plan(change), 300_000)).operation;
  };
  const isBack = (text: string) => async (): Promise<boolean> =>
    MEMBERS.every((name) => on.onDisk(name) === text) && (await Promise.all(MEMBERS.map(hasAllVotes))).every(Boolean);
  const lossOfQuorum = (operation: string): Promise<boolean> =>
    until('the loss of quorum', 60_000, async () => {
      assert.equal(on.endedOperation(operation)?.error ?? null, null);
      return !(await hasAllVotes('db1'));
    });

  const hasNoTrace = async (name: string): Promise<boolean> =>
    (await hosts.on(name, '! ls -d /var/lib/ringmaster* /run/ringmaster* /etc/*/*ringmaster*')).code === 0;

  before(async () => {
    hosts = await CorosyncHosts.make(MEMBERS);
    const logged = setValue(hosts.conf('ledger', MEMBERS, 2000), 'logging', 'to_logfile', 'yes');
    await hosts.startCorosync(MEMBERS, setValue(logged, 'logging', 'logfile', LOG));
    await dropDeafPort(hosts, MEMBERS);
    on = new AppOnCluster(hosts, 'ledger');
    for (const name of MEMBERS) await on.app.api.addHost(hosts.host(name));
  });
  after(() => on.remove());

  test('is rolled back within 40 s while the app watches, which then says what the nodes have', async (t) => {
    await until('the ring', 40_000, () => hasAllVotes('db1'));
    const text = on.onDisk('db1');
    const operation = await apply(toDeafPort);
    const story = trialAsTold(() => on.cluster);
    await lossOfQuorum(operation);
    const since = Date.now();
    await until('the old file, and quorum', ROLLBACK_WITHIN_MS, isBack(text));
    t.diagnostic(`back after ${Date.now() - since} ms`);
    const { state, error } = await on.ended(operation);
    assert.equal(state, 'failed');
    assert.match(error ?? '', /db1, db2 and db3 have the old file again\.$/);
    const told = await story;
    t.diagnostic(told.replaceAll('\n', ' | '));
    // The timers give a broken ring 14 s, and not the rest of the trial.
    assert.match(
      told,
      /interrupted after version \d+ was applied\. Rolling back in [1-9] s\.\n(.*\n)*.*interrupted after version \d+ was applied\. Rolling back to version 1 now/,
    );
    assert.doesNotMatch(told, /ADVICE|interrupted after version \d+ was applied\. Rolling back in ([2-9]\d|\d{3}) s/);
    assert.ok(on.ringOf(3));
    const [last] = await until('the end in the history', 20_000, async () => {
      const history = await on.app.api.confHistory(on.cluster.id);
      return history.length > 0 ? history : null;
    });
    assert.match(rollbackCause(last ? [last] : [], toDeafPort(text))?.diagnostics[0]?.why ?? '', /UDP port 5999/);
    for (const name of MEMBERS) await until(`no trace on ${name}`, 25_000, () => hasNoTrace(name));
  });

  test('is rolled back within 40 s when the app has ended, and is in its history when it starts again', async (t) => {
    const text = on.onDisk('db1');
    await lossOfQuorum(await apply(toDeafPort));
    const since = Date.now();
    // Corosync stops on all nodes before it starts on any.
    const runsAlone = async (name: string): Promise<boolean> =>
      /^Quorate: +No$/m.test((await hosts.on(name, 'corosync-quorumtool -s')).stdout);
    await until('the restart', 20_000, async () => (await Promise.all(MEMBERS.map(runsAlone))).every(Boolean));
    on.app.close();
    await until('the old file, and quorum', since + ROLLBACK_WITHIN_MS - Date.now(), isBack(text));
    t.diagnostic(`back after ${Date.now() - since} ms`);
    on.reopen();
    const last = await until('the second apply in the history', 40_000, async () => {
      const view = on.found();
      const [newest, ...older] = view === null ? [] : await on.app.api.confHistory(view.id);
      return older.length > 0 && newest !== undefined ? newest : null;
    });
    assert.equal(last.outcome, 'reverted');
    assert.match(last.reason, /^Quorum was lost\. The old file is back/);
    for (const name of MEMBERS) await until(`no trace on ${name}`, 25_000, () => hasNoTrace(name));
  });

  test('is rolled back when all nodes lose power before it is confirmed', async () => {
    const text = on.onDisk('db1');
    const operation = await apply(toDeafPort);
    await until('the new file on every disk', 40_000, () => MEMBERS.every((name) => on.onDisk(name) !== text));
    await hosts.cutPower(MEMBERS);
    assert.notEqual(on.onDisk('db1'), text);
    await hosts.boot(MEMBERS);
    assert.equal(withoutVersion(on.onDisk('db1')), withoutVersion(text));
    await until('the old file, and quorum', ROLLBACK_WITHIN_MS, isBack(text));
    assert.equal((await on.ended(operation)).state, 'failed');
  });

  test('is rolled back on all nodes when one of them is reset before it is confirmed', async () => {
    const text = on.onDisk('db1');
    await on.succeeded({ operation: await apply((file) => setValue(file, 'totem', 'token', '2500')) });
    await hosts.cutPower(['db3']);
    await hosts.boot(['db3']);
    await until('the old file, and the ring of three', 60_000, isBack(text));
    for (const name of MEMBERS) {
      await until(`the old version on ${name}`, 30_000, async () =>
        (await hosts.on(name, 'corosync-cmapctl -g totem.config_version')).stdout.endsWith('= 1\n'),
      );
      const log = await hosts.run(name, `cat ${LOG}`);
      assert.match(log, /Members\[3\]/);
      assert.doesNotMatch(log, /different than my config version/);
    }
  });
});
