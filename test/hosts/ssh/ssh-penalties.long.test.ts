/** Our probes against the real sshd of Debian 13, which bans addresses by its default PerSourcePenalties. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { knock } from '../../../agent/os/knock.ts';
import { until } from '../../../agent/os/wait.ts';
import { findSshAddress, planSshTrust, tryLogin } from '../../../electron/host/drivers/adopted/membership/ssh-trust.ts';
import { probeScript } from '../../../electron/host/drivers/proxmox/flow-probe.ts';
import { TrialHost } from '../../../electron/host/drivers/adopted/trial/trial-host.ts';
import { openConnection, type SshConnection } from '../../../electron/host/ssh/connection.ts';
import { connect } from '../app-on-host.ts';
import { debianOfRun } from '../lab/base-root.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { LOG_PENALTIES, READ_PENALTIES } from '../sshd-log.ts';

const skip = whyNoHosts() || (debianOfRun() === 12 && 'the sshd of Debian 12 has no penalties');

describe("sshd's penalties", { skip, timeout: 600_000 }, () => {
  const connections: SshConnection[] = [];
  let lab: HostLab;
  let server: Host;
  let from: TrialHost, to: TrialHost;

  const readLog = (): Promise<string> => to.shell(READ_PENALTIES, 30_000);
  const target = () => ({ address: server.address, port: 22, user: 'root', identityFile: null });
  const options = () => ({ knownHostsFiles: [lab.knownHostsFile], timeoutMs: 20_000, userConfig: '', agent: null });

  async function open(host: Host): Promise<TrialHost> {
    const connection = await connect(lab, host);
    assert.ok(connection.ok, JSON.stringify(connection));
    connections.push(connection.value);
    return new TrialHost(host.name, host.number, connection.value);
  }

  before(async () => {
    lab = await HostLab.up(2);
    server = lab.hosts[0] ?? assert.fail();
    [to, from] = [await open(server), await open(lab.hosts[1] ?? assert.fail())];
    await to.shell(LOG_PENALTIES, 30_000);
  });
  after(async () => {
    for (const connection of connections) connection.close();
    await lab?.down();
  });

  test('port probes add none', async () => {
    const flow = `tcp ${lab.hosts[1]?.address} ${server.address} 22`;
    for (let round = 0; round < 5; round += 1) {
      assert.equal(await knock(server.address, 22, 10_000), 'open');
      assert.equal(await findSshAddress(from, to, ['127.0.0.1', from.name, server.address]), server.address);
      assert.equal(await from.shell(probeScript(1), 30_000, `send ${flow}\n`), `open ${flow}`);
    }
    await from.shell(
      'mkdir -p /root/.ssh && cat >> /root/.ssh/known_hosts',
      30_000,
      `${server.address} ${await server.run('cat /etc/ssh/ssh_host_ed25519_key.pub')}\n`,
    );
    assert.equal(await knock(server.address, 23, 10_000), 'refused');
    assert.equal(await readLog(), '');
  });

  test('logins that must be tried and fail are paced, so that no ban begins', async () => {
    const tryFromApp = async (): Promise<void> => {
      for (let round = 0; round < 5; round += 1) {
        const connection = await openConnection(target(), { ...options(), secrets: () => 'wrong' });
        assert.match(JSON.stringify(connection), /refused the login of root/);
      }
    };
    const tryFromNode = async (): Promise<void> => {
      for (let round = 0; round < 5; round += 1) assert.match(await tryLogin(from, server.address), /denied/);
    };
    await from.shell(`ssh-keygen -q -t rsa -N '' -f /root/.ssh/id_rsa`, 60_000);
    await Promise.all([tryFromApp(), tryFromNode()]);
    const log = await readLog();
    assert.equal(new Set(log.match(/\S+ deferred penalty of 5 seconds/g)).size, 2, log);
    assert.doesNotMatch(log, /activ|drop connection/);
  });

  test('a ban is named as such', async () => {
    const { steps } = await planSshTrust([{ from, to, address: server.address }]);
    const context = { log: () => undefined, passwords: {} };
    for (const step of steps.slice(0, -1)) await step.run(context);
    await steps.at(-1)?.run(context);
    assert.equal(await tryLogin(from, server.address), 'ok');

    await to.shell(
      `echo 'PerSourcePenalties noauth:120s' >> /etc/ssh/sshd_config.d/penalties.conf\nsystemctl restart ssh`,
      30_000,
    );
    await from.shell(`ssh-keyscan -t ed25519 ${server.address}`, 30_000);
    await openConnection(target(), { ...options(), knownHostsFiles: [] });
    assert.ok(await until(async () => (await readLog()).match(/ active penalty of 120/g)?.length === 2, 30_000, 200));
    await assert.rejects(async () => steps.at(-1)?.run(context), /^Error: sshd on hp1 has temporarily banned hp2 /);
    assert.match(JSON.stringify(await connect(lab, server)), /has temporarily banned your address/);
  });
});
