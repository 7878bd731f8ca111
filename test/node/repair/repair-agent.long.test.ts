/** Breaks a cluster of our agent on the bundled engine, repairs it through the app, and reboots every node. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setValue } from '../../../agent/conf/index.ts';
import { AGENT_PROGRAM } from '../../../agent/os/engine-preference.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { must } from '../../../electron/lab/run.ts';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';
import { RepairThroughApp } from './repair-through-app.ts';

const NODES = ['pve1', 'pve2', 'pve3'];

describe('the repair of a cluster with our agent', { skip: whyNoLab }, () => {
  const lab = new LabNodes();
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-repair-'));
  let backend: HostApp;
  let app: RepairThroughApp;
  let ssh: string;

  async function checkAfterReboot(names: readonly string[]): Promise<void> {
    await lab.together(...names.map((name) => ['kill', name]));
    await lab.together(...names.map((name) => ['start', name]));
    for (const name of names) {
      await until(`quorum on ${name}`, 60_000, () => lab.quorate(name, names.length));
      await lab.shows(
        name,
        'cmp /etc/pve/corosync.conf /etc/corosync/corosync.conf && touch /etc/pve/probe && echo yes',
        'yes\n',
        30_000,
      );
    }
  }

  before(async () => {
    const { identityFile, knownHostsFile, nodes, user } = await lab.formed();
    ssh = `ssh -F none -o BatchMode=yes -o IdentitiesOnly=yes -o UserKnownHostsFile=${knownHostsFile}`;
    backend = new HostApp({
      settingsDirectory: settings,
      knownHostsFile,
      lab: null,
      bundleDirectory: join(settings, 'no-bundle'),
      shell: 'browser',
    });
    for (const { address, name, port } of nodes) await backend.api.addHost({ name, address, port, user, identityFile });
    app = new RepairThroughApp(backend, lab.status('pve1')?.clusterName ?? '');
  });
  after(() => {
    backend?.close();
    lab.remove();
    rmSync(settings, { recursive: true, force: true });
  });

  test('another authkey on one node, and a stopped engine with a damaged file on another', async () => {
    assert.deepEqual((await app.plan([])).steps, []);
    lab.run('pve3', `head -c 256 /dev/urandom > /etc/corosync/authkey && ${AGENT_PROGRAM} service restart engine`);
    lab.run('pve2', `${AGENT_PROGRAM} service stop engine && echo '}' >> /etc/corosync/corosync.conf`);
    const { backupDirectory } = await app.repair(['authkey', 'invalid-file']);
    assert.match(lab.run('pve2', `ls ${backupDirectory}`), /^config\.db$/m);
    await checkAfterReboot(NODES);
  });

  test('the copied script installs an edit without quorum, on all nodes and in /etc/pve', async () => {
    for (const name of ['pve2', 'pve3']) lab.run(name, `${AGENT_PROGRAM} service stop engine`);
    const { conf } = await app.plan(['service-stopped']);
    const plan = await app.plan(['service-stopped'], { text: setValue(conf.text, 'totem', 'token', '3500') });
    assert.ok(plan.steps.some(({ action }) => action.kind === 'publish-file'));
    await must('env', [`SSH=${ssh}`, 'sh', '-c', plan.script]);
    assert.equal(lab.run('pve1', 'cat /etc/pve/corosync.conf'), plan.conf.text);
    await checkAfterReboot(NODES);
    assert.equal(lab.run('pve3', 'cat /etc/pve/corosync.conf'), plan.conf.text);
  });

  test('two lost nodes of three are removed for good', async () => {
    // The network namespace of a node outlives it, and would still respond.
    for (const name of ['pve2', 'pve3'])
      lab.run(name, 'for nic in $(ls /sys/class/net); do ip link set "$nic" down; done');
    await lab.together(['kill', 'pve2'], ['kill', 'pve3']);
    await app.repair(['no-majority'], { missingNodes: 'permanent' });
    await checkAfterReboot(['pve1']);
  });
});
