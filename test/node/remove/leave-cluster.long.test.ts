/** The app removes the agent of a host only after its cluster has removed it from the node list, and then without a trace. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { removeNode } from '../../../agent/core/conf/index.ts';
import { HostApp } from '../../../electron/host/app.ts';
import type { HostView } from '../../../electron/host/api.ts';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';

describe('the agent of a cluster node', { skip: whyNoLab, timeout: 300_000 }, () => {
  const lab = new LabNodes();
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-leave-'));
  let app: HostApp;
  const host = (name: string): HostView => {
    const found = app.snapshot().hosts.find((one) => one.host.name === name);
    assert.ok(found);
    return found;
  };

  before(async () => {
    const { nodes, user, identityFile, knownHostsFile } = await lab.formed();
    app = new HostApp({
      settingsDirectory: settings,
      knownHostsFile,
      lab: null,
      bundleDirectory: join(settings, 'no-bundle'),
      shell: 'browser',
    });
    for (const { name, address, port } of nodes) await app.api.addHost({ name, address, port, user, identityFile });
    await until('an answer of every agent', 60_000, () =>
      nodes.every(({ name }) => host(name).agent.kind === 'running'),
    );
  });
  after(() => {
    app?.close();
    lab.remove();
    rmSync(settings, { recursive: true, force: true });
  });

  test('cannot be removed while the node is in the node list', async () => {
    await assert.rejects(app.api.uninstallAgent(host('pve3').id), /pve3 is a node of lab/);
  });

  test('is removed without a trace once the cluster has removed the node, even if the node still has the old file', async () => {
    const without = removeNode(lab.run('pve1', 'cat /etc/pve/corosync.conf'), 3);
    assert.ok(without.ok);
    const encoded = Buffer.from(without.value).toString('base64');
    // A node in the ring cannot be removed. This one is off meanwhile, and starts with its old file.
    lab.good('kill', 'pve3');
    await until('two votes', 30_000, () => lab.quorate('pve1', 2));
    lab.run('pve1', `echo ${encoded} | base64 -d > /root/new.conf && pvecm conf apply /root/new.conf --yes`);
    // The commands above have blocked this process, so that the app takes every host for silent. A last report of pve3 may still wait
    // in its socket, and would make it look connected again. The app forgets the agent only when the connection has ended.
    await until('the app to lose pve3', 30_000, () => host('pve3').agent.kind === 'unknown');
    lab.good('start', 'pve3');
    await until('the app to show pve3 outside of the cluster', 60_000, () => {
      const { agent, connection, leftCluster, clusterId } = host('pve3');
      return connection.kind === 'connected' && agent.kind === 'running' && (leftCluster || clusterId === null);
    });

    const { operation } = await app.api.uninstallAgent(host('pve3').id);
    const state = (): string | undefined => app.snapshot().operations.find(({ id }) => id === operation)?.state;
    await until('the end of the removal', 60_000, () => state() !== 'running');
    const events = (await app.api.eventLog()).filter(({ hostName }) => hostName === 'pve3');
    const told = events.slice(-12).map(({ timeMs, message }) => `${timeMs} ${message}`);
    assert.equal(state(), 'done', [JSON.stringify(app.snapshot().operations), ...told].join('\n'));
    const places = '/etc/corosync /etc/pve /var/lib/corosync /var/lib/ringmaster /var/log/ringmaster /run/ringmaster';
    assert.equal(lab.run('pve3', `find ${places} /var/lib/pve-cluster /usr/local/bin -type f 2> /dev/null; true`), '');
    assert.equal(host('pve1').leftCluster, false);
  });
});
