/** The move to encrypted knet on a real Corosync without our agent. The tests build on each other. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, test } from 'node:test';
import { removeKey, setValue } from '../../../agent/core/conf/index.ts';
import { runCopied } from '../../hosts/security/shared-checks.ts';
import { AppOnCluster } from '../app-on-cluster.ts';
import { CorosyncHosts } from '../corosync-hosts.ts';
import { DESCRIBE_KEY, ENCRYPTS, KEY, move } from '../knet-move.ts';
import { until, whyNoCorosyncLab } from '../lab-nodes.ts';

const NODES = ['db1', 'db2', 'db3'];

describe('the move to encrypted knet on plain Corosync', { skip: whyNoCorosyncLab, timeout: 900_000 }, () => {
  let hosts: CorosyncHosts;
  let on: AppOnCluster;
  let oldKeys: string[];

  const onAll = async (script: string): Promise<string[]> =>
    (await Promise.all(NODES.map((name) => hosts.run(name, script)))).map((output) => output.trim());
  const readRing = (): Promise<string[]> => onAll("pidof corosync; corosync-quorumtool -s | grep '^Ring ID'");
  const rollBack = (): Promise<string> => on.app.api.revertConf(on.cluster.id);

  async function tryMove(method: string, keySentence: RegExp | null): Promise<void> {
    const plan = await on.plan(move);
    assert.equal(plan.method, method);
    const sentence = plan.changes.find((change) => change.sentence.includes(KEY))?.sentence;
    assert.match(sentence ?? '', keySentence ?? /^$/);
    await on.succeeded(await on.apply(plan, 300_000));
    await assertEncrypted();
  }

  async function assertEncrypted(): Promise<void> {
    assert.deepEqual(await onAll(ENCRYPTS), ['yes', 'yes', 'yes']);
    const keys = await onAll(DESCRIBE_KEY);
    assert.equal(new Set(keys).size, 1);
    assert.match(keys[0] ?? '', /^'\/etc\/corosync\/authkey' 400 256\n\w+ +-$/);
  }

  async function assertAsBefore(): Promise<void> {
    assert.deepEqual(await onAll(DESCRIBE_KEY), oldKeys);
    assert.deepEqual(await onAll(ENCRYPTS), ['no', 'no', 'no']);
  }

  async function restartWith(edit: (text: string) => string): Promise<void> {
    await onAll('service corosync stop');
    await hosts.startCorosync(NODES, edit(removeKey(hosts.conf('ledger', NODES, 3000), 'totem', 'secauth')));
    await hosts.run('db1', `rm ${KEY}`);
    await hosts.run('db2', `echo short > ${KEY}; chmod 640 ${KEY}`);
    await hosts.run('db3', `mv ${KEY} /root/linked-key; ln -s /root/linked-key ${KEY}`);
    oldKeys = await onAll(DESCRIBE_KEY);
  }

  before(async () => {
    hosts = await CorosyncHosts.make(NODES);
    await restartWith((text) => text);
    on = new AppOnCluster(hosts, 'ledger');
    for (const name of NODES) await on.app.api.addHost(hosts.host(name));
  });
  const waitForRest = (): Promise<boolean> =>
    until('three nodes without a trial', 90_000, () => on.ringOf(3) && on.knowsAllFiles() && on.cluster.apply === null);
  beforeEach(waitForRest);
  after(() => on.remove());

  test('knet is encrypted and rolled back without a new membership, and each node gets its own key back', async () => {
    const ring = await readRing();
    await tryMove('reload', /because it is missing on db1\.$/);
    const [key = ''] = await onAll(`base64 -w 0 ${KEY}`);
    await rollBack();
    await assertAsBefore();
    assert.deepEqual(await readRing(), ring);
    const recorded = (await on.app.api.exportCommandLog({})) + JSON.stringify(on.app.snapshot());
    assert.match(recorded, /install_key/);
    assert.ok(key.length > 300 && !recorded.includes(key.slice(0, 24)));
  });

  test('the nodes restore the keys without the app, also after a power cut', async () => {
    await tryMove('reload', /missing on db1/);
    on.app.close();
    await hosts.cutPower(['db2']);
    await hosts.boot(['db2']);
    const areBack = async (): Promise<boolean> => (await onAll(DESCRIBE_KEY)).join() === oldKeys.join();
    await until('the old keys', 90_000, areBack).finally(() => on.reopen());
    await waitForRest();
    await assertAsBefore();
  });

  test('it is refused while a node is offline, and with a key that cannot be read', async () => {
    await hosts.run('db1', `mkdir ${KEY}`);
    await assert.rejects(on.plan(move), /authkey could not be checked on db1/);
    await hosts.run('db1', `rmdir ${KEY}; service corosync stop`);
    await until('two nodes', 30_000, () => on.ringOf(2));
    await assert
      .rejects(on.plan(move), /db1 is offline and could not rejoin/)
      .finally(() => hosts.run('db1', 'service corosync start'));
    assert.deepEqual(await onAll(DESCRIBE_KEY), oldKeys);
  });

  test('the copied script creates a key of its own', async () => {
    const { baseDigest, method, text } = await on.plan(move);
    const request = { text, baseDigest, method, confirmWithinMs: 300_000, disarmHa: false };
    const { script } = await on.app.api.planApplyCommands(on.cluster.id, request);
    assert.doesNotMatch(script, /text_authkey\(\)/);
    const { code, output } = await runCopied(hosts.paths.knownHosts, script, 'yes');
    assert.equal(code, 0, output);
    await assertEncrypted();
  });

  for (const transport of ['udpu', 'udp'])
    test(`${transport} moves with one restart, and a key that all nodes share is kept`, async () => {
      await restartWith((text) => `# Our ledger.\n${setValue(text, 'totem', 'transport', transport)}`);
      await until(transport, 60_000, () => on.ringOf(3) && on.cluster.transport === transport);
      await tryMove('whole-restart', /missing on db1/);
      const [key = ''] = await onAll(`base64 -w 0 ${KEY}`);
      await rollBack();
      await assertAsBefore();
      await waitForRest();
      await onAll(`rm -f ${KEY}; echo ${key} | base64 -d > ${KEY}; chmod 400 ${KEY}`);
      await tryMove('whole-restart', null);
      await on.app.api.confirmConf(on.cluster.id);
      assert.deepEqual(await onAll(`base64 -w 0 ${KEY}`), [key, key, key]);
      assert.match(on.onDisk('db2'), /^# Our ledger\.\n[^]*transport: knet/);
    });
});
