/** The move to encrypted knet on two nodes that the real crmsh has set up, with fencing and a resource. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { removeLink } from '../../../agent/core/conf/index.ts';
import { until } from '../../../agent/os/wait.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { buildMoveStart } from '../../apply-matrix/knet-moves.ts';
import { waitFor, writeFile } from '../../broken-states/fault.ts';
import { DESCRIBE_KEY, KEY } from '../../node/knet-move.ts';
import { appOn } from '../app-on-host.ts';
import { CrmCluster } from '../crm-cluster.ts';
import { assertEncrypted, listRunsSince, startMove } from '../knet-move.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { findsPacemaker, PACEMAKER_AT_REST } from '../pacemaker-hosts.ts';
import { LOG_RESOURCES } from '../resource-log.ts';

const CONF = '/etc/corosync/corosync.conf';
const READ_LOGS = 'journalctl --since=-7min -u pacemaker -u corosync -u ringmaster-trial; journalctl -t ringmaster';
const WAIT_UNTIL_MANAGED = `${waitFor(`crm_mon -1 --output-as=xml | grep -q 'id="app".* role="Started".* managed="true"'`, 120)} &&
${PACEMAKER_AT_REST}`;

describe('the move to encrypted knet on a cluster that crmsh manages', { skip: whyNoHosts() }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  let cluster: CrmCluster;
  let app: HostApp | undefined;
  let hp1: Host, hp2: Host;
  let crmConf = '';

  const onBoth = (script: string): Promise<string[]> => Promise.all([hp1, hp2].map((host) => host.run(script)));

  /** Restarts the cluster with this file, and with a key on hp2 only. */
  async function startFrom(conf: string): Promise<{ session: HostApp; id: string; fromMs: number }> {
    app?.close();
    await onBoth('systemctl stop pacemaker');
    await onBoth(`systemctl stop corosync && ${writeFile(CONF, conf)}`);
    await hp1.run(`rm -f ${KEY}`);
    await onBoth('systemctl start corosync pacemaker');
    await hp1.run(WAIT_UNTIL_MANAGED);
    app = await appOn(cluster.lab, mkdtempSync(join(settings, 'run-')));
    return { session: app, id: await findsPacemaker(app), fromMs: Date.now() };
  }

  async function assertUndisturbed(fromMs: number): Promise<void> {
    await hp1.run(WAIT_UNTIL_MANAGED);
    assert.deepEqual(await listRunsSince(cluster.lab, fromMs), ['app unchanged']);
    assert.deepEqual(cluster.power.fenced, []);
  }

  before(async () => {
    cluster = await CrmCluster.up();
    [hp1, hp2] = cluster.lab.hosts as [Host, Host];
    crmConf = await hp1.run(`cat ${CONF}`);
    await onBoth(LOG_RESOURCES);
  });
  after(async () => {
    app?.close();
    await cluster?.down();
    rmSync(settings, { recursive: true });
  });

  test('two links are encrypted by a reload', async () => {
    const { fromMs, id, session } = await startFrom(buildMoveStart('encrypt', crmConf));
    const processes = await onBoth('pidof corosync');
    assert.equal((await startMove(session, id)).method, 'reload');
    await session.api.confirmConf(id);
    await assertEncrypted([hp1, hp2]);
    await assertUndisturbed(fromMs);
    assert.deepEqual(await onBoth('pidof corosync'), processes);
    for (const links of await onBoth('corosync-cfgtool -s'))
      assert.equal(links.match(/:\s+connected/g)?.length, 2, links);
  });

  test('udpu is rolled back and then moved, and maintenance mode cannot be ended during the trial', async () => {
    const oneLink = removeLink(crmConf, 1);
    assert.ok(oneLink.ok);
    const { fromMs, id, session } = await startFrom(buildMoveStart('from-udpu', oneLink.value));
    const readFiles = (): Promise<string[]> => onBoth(`cat ${CONF}; ${DESCRIBE_KEY}`);
    const files = await readFiles();
    const hasNoTrial = (): boolean => session.snapshot().clusters.every(({ trial }) => trial === undefined);

    assert.equal((await startMove(session, id)).method, 'whole-restart');
    await assert.rejects(session.api.pauseHa(id, false), /restarts? Corosync\. With HA active/);
    // With the default dc-deadtime, Pacemaker has no DC yet.
    await session.api.revertConf(id).catch(async (error: unknown) => {
      console.log((await onBoth(READ_LOGS)).join('\n'));
      throw error;
    });
    await assertUndisturbed(fromMs);
    assert.deepEqual(await readFiles(), files);
    assert.ok(await until(hasNoTrial, 90_000, 250));

    await startMove(session, id);
    await session.api.confirmConf(id);
    await assertEncrypted([hp1, hp2]);
    await assertUndisturbed(fromMs);
    assert.equal((await hp1.run('crm corosync get totem.transport')).trim(), 'knet');
    assert.match(await hp2.run('corosync-quorumtool -s'), /Flags: +2Node Quorate/);
  });
});
