/** Two nodes with our agent get a QDevice from a server without sshd, on either engine. The tests build on each other. */
import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { HostApp } from '../../../electron/host/app.ts';
import { until } from '../../node/lab-nodes.ts';
import { COROSYNC_PACKAGES } from '../agent-target.ts';
import { appOn, installAgentOn, presentAgent } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { waitForOutput } from '../pcs-membership.ts';
import { moveQnetd, ServerWithoutSsh } from './server-without-ssh.ts';

describe('a QDevice without SSH with our agent', { skip: whyNoHosts() }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'qdevice-app-'));
  let lab: HostLab;
  let app: HostApp;
  let hp1: Host, hp2: Host, nas: Host;

  const waitForVotes = (count: number) =>
    waitForOutput(hp2, 'pvecm status', new RegExp(`^Total votes: +${count}$`, 'm'));
  const findCluster = (engine: string): Promise<string> =>
    until('the cluster', 120_000, () => {
      const [found] = app.snapshot().clusters;
      const isReady = found?.engine === engine && found.quorum.totalVotes === 2 && found.apply === null;
      return isReady && app.snapshot().hosts.every(({ clusterId }) => clusterId !== null) && found.id;
    });

  before(async () => {
    lab = await HostLab.up(3, COROSYNC_PACKAGES);
    const [first, second, third] = lab.hosts;
    assert.ok(first && second && third);
    [hp1, hp2, nas] = [first, second, third];
    const stop =
      'SYSTEMCTL_SKIP_SYSV=1 systemctl disable --now corosync corosync-qdevice; rm /etc/corosync/corosync.conf';
    await Promise.all(lab.hosts.map((host) => host.run(stop)));
    await installAgentOn(lab, [hp1, hp2]);
    await lab.allowLogin(hp2, hp1);
    await hp1.run('pvecm create two --engine totem');
    await hp2.run(`pvecm add ${hp1.address}`);
    await moveQnetd(nas);
    app = await appOn(lab, settings, await presentAgent());
    await app.api.removeHost(app.snapshot().hosts.find(({ host }) => host.name === nas.name)?.id ?? '');
  });
  after(async () => {
    app?.close();
    await lab?.down();
    rmSync(settings, { recursive: true, force: true });
  });

  test('the bundled engine gets its key encrypted, and a new one when the server has lost it', async () => {
    // The commands of the guide.
    await hp1.run('cd /var/lib/ringmaster && tar -czf /root/agent.tgz agents runtimes');
    await nas.runOnConsole('mkdir -p /var/lib/ringmaster');
    copyFileSync(hp1.path('/root/agent.tgz'), nas.path('/root/agent.tgz'));
    await nas.runOnConsole(
      'cd /var/lib/ringmaster && tar -xzf /root/agent.tgz && agents/*/ringmaster-agent install --witness',
    );
    const server = new ServerWithoutSsh(app, await findCluster('totem'), nas, 5403);
    assert.match((await server.add(await server.exchange((command) => command.slice(0, -9)))) ?? '', /contains no key/);
    assert.equal(await server.add(await server.exchange()), null);
    await waitForVotes(3);
    await nas.runOnConsole('rm /var/lib/ringmaster/witness/* && systemctl restart ringmaster-witness');
    assert.match(await server.waitForFinding(), /does not accept connections/);
    assert.equal(await server.add(await server.exchange()), null);
    await waitForVotes(3);
    await hp1.run('pvecm qdevice remove');
  });

  test('Corosync refuses bad certificates, gets the vote, and gets it again from a new CA', async () => {
    await hp1.run('pvecm move-engine corosync');
    const server = new ServerWithoutSsh(app, await findCluster('corosync'), nas);
    await server.assertBadAnswersRefused([hp1, hp2]);
    assert.equal(await server.add(await server.exchange()), null);
    await server.assertVotes([hp1, hp2]);
    await server.loseCertificates();
    assert.match(await server.waitForFinding(), /accepts connections, but does not vote|certificates are missing/);
    assert.equal(await server.add(await server.exchange()), null);
    await server.assertVotes([hp1, hp2]);
  });
});
