/** The agent on a real host: the app installs it over SSH and removes it again. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { buildAgentBundle } from '../../../build/agent-bundle.ts';
import { buildAgentPackage } from '../../../build/agent-package.ts';
import { bootstrapAgent, removeAgent } from '../../../electron/host/agent/bootstrap.ts';
import { otherAgent } from '../../node/installation/broken-agent.ts';
import { appOn, connect, installAgent, installAgentOn, presentAgent } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

/** The first account, as the installers of Debian and Ubuntu make it. */
const ADMIN = { user: 'admin', password: 'correct horse' };
const MAKE_ADMIN = `useradd --create-home --groups sudo --shell /bin/bash ${ADMIN.user} && echo '${ADMIN.user}:${ADMIN.password}' | chpasswd`;

/**
 * Lists what a program can leave on a host: files with their owner, mode and checksum, mounts, processes and units. Leaves
 * out the logs, which are to stay, and files that systemd, sudo and apt change by themselves.
 */
const INVENTORY = `
logs='-path /var/log -o -path /var/tmp -o -path /tmp -o -path /var/lib/systemd -o -path /var/lib/sudo'
apt='-path /var/lib/apt -o -path /var/cache/apt'
find / -xdev \\( $logs -o $apt \\) -prune -o -printf '%p %y %m %u:%g %l\\n'
find / -xdev \\( $logs -o $apt \\) -prune -o -type f -exec md5sum {} +
find /run /dev/shm \\( -path /run/user -o -path /run/systemd -o -path /run/sudo -o -path /run/log \\) -prune -o -print
cut -d' ' -f2,3 /proc/mounts | grep -v /run/user
ps -eo comm | grep -vE '^(ps|sh|bash|sort|sshd|sshd-session|systemd|\\(sd-pam\\)|systemd-.*|cut|grep)$'
systemctl list-unit-files --no-legend | grep -v transient`;

describe('the agent on a real host', { skip: whyNoHosts() }, () => {
  let lab: HostLab;
  let host: Host;
  const inventory = async (): Promise<ReadonlySet<string>> => new Set((await host.run(INVENTORY)).split('\n'));

  before(async () => {
    lab = await HostLab.up(1);
    const [first] = lab.hosts;
    assert.ok(first);
    host = first;
    await host.run(MAKE_ADMIN);
  });
  after(() => lab?.down());

  async function leavesNoTrace(use: () => Promise<void>): Promise<void> {
    const had = await inventory();
    await use();
    const connection = await connect(lab, host);
    assert.ok(connection.ok, JSON.stringify(connection));
    await removeAgent(connection.value, false);
    connection.value.close();
    const has = await inventory();
    const added = [...has].filter((one) => !had.has(one));
    const gone = [...had].filter((one) => !has.has(one));
    assert.deepEqual({ added, gone }, { added: [], gone: [] });
  }

  async function servesMetrics(): Promise<void> {
    const answers = async (): Promise<boolean> =>
      (await host.attempt('pvecm metrics status --json')).stdout.includes('"answers":true');
    assert.ok(await until(answers, 30_000, 500), 'the port for metrics does not answer');
  }

  async function replaceAgent(): Promise<void> {
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-other-'));
    const connection = await connect(lab, host);
    assert.ok(connection.ok, JSON.stringify(connection));
    try {
      await installAgent(connection.value, otherAgent(await presentAgent(), folder));
    } finally {
      connection.value.close();
      rmSync(folder, { recursive: true });
    }
  }

  test('starts at every boot, and leaves no trace when it is removed', async () => {
    await leavesNoTrace(async () => {
      await installAgentOn(lab);
      const mounted = (): Promise<boolean> =>
        host.attempt('mountpoint -q /etc/pve && touch /etc/pve/there').then(({ code }) => code === 0);
      assert.ok(await until(mounted, 20_000, 200), 'it is not mounted');
      await host.run('pvecm metrics enable');
      await host.reboot();
      assert.ok(await until(mounted, 20_000, 200), 'it is not mounted after a reboot');
      await host.run('test -e /etc/pve/there');
      await servesMetrics();
    });
  });

  test('installs libatomic where it is missing, and starts nothing without it', async (t) => {
    const connection = await connect(lab, host);
    assert.ok(connection.ok, JSON.stringify(connection));
    t.after(() => connection.value.close());
    const install = async () => bootstrapAgent(connection.value, await presentAgent(), () => undefined);
    await host.run('dpkg --purge libatomic1 && mv /etc/apt/sources.list /root');
    const refused = await install().finally(() => host.run('mv /root/sources.list /etc/apt'));
    assert.match(refused.ok ? '' : refused.error, /needs libatomic.*"apt-get install libatomic1"/);
    await host.run('test ! -e /var/lib/ringmaster/current && test ! -e /etc/systemd/system/ringmaster-pmxcfs.service');

    const installed = await install();
    assert.ok(installed.ok, JSON.stringify(installed));
    assert.deepEqual(installed.value.notes, ['The package libatomic1 was installed, because the agent needs it.']);
    await host.run('systemctl is-active ringmaster-pmxcfs && pvecm --version');
    await removeAgent(connection.value, false);
  });

  test('says in the app what does not work on another distribution', async () => {
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-settings-'));
    const app = await appOn(lab, settings, await presentAgent());
    await host.run(`printf 'ID="rocky"\\nID_LIKE="rhel centos fedora"\\nPRETTY_NAME="Rocky Linux 9.4"\\n' > /tmp/os`);
    await host.run('mount --bind /tmp/os /etc/os-release');
    try {
      await leavesNoTrace(async () => {
        assert.ok(await until(() => app.snapshot().hosts[0]?.connection.kind === 'connected', 30_000, 200));
        const { operation } = await app.api.installAgent(app.snapshot().hosts[0]?.id ?? '');
        const seen = () => app.snapshot().operations.find(({ id }) => id === operation);
        await until(() => seen()?.state !== 'running', 180_000, 200);
        const warnings = seen()?.steps.flatMap(({ checks = [] }) => checks.map(({ detail }) => detail));
        assert.match(`${warnings}`, /untested on Rocky Linux 9\.4.*Virtual machines cannot run here/);
        app.close();
      });
    } finally {
      app.close();
      await host.run('umount /etc/os-release');
      rmSync(settings, { recursive: true });
    }
  });

  for (const engine of ['totem', 'corosync'])
    test(`leaves no trace when its host was a member of a cluster on ${engine}`, async () => {
      // The package stays when the agent is removed. Its example configuration does not, so it is removed before.
      if (engine === 'corosync')
        await host.run(
          `apt-get update && apt-get install -y corosync && systemctl disable --now corosync
           rm -f /etc/corosync/corosync.conf /var/lib/corosync/*`,
        );
      await leavesNoTrace(async () => {
        await installAgentOn(lab);
        await host.run(`pvecm create lab --engine ${engine}`);
        await host.run(`sed 's/^totem {/totem {\\n  join: 60/' /etc/pve/corosync.conf > /tmp/new.conf`);
        await host.run('pvecm conf apply /tmp/new.conf --yes');
        await replaceAgent();
        await host.run('journalctl --unit ringmaster-upgrade-guard | grep Started');
      });
    });

  test('ends the separate service that the engine had in earlier agents', async () => {
    await leavesNoTrace(async () => {
      await host.run(
        `printf '[Service]\\nExecStart=/bin/sleep infinity\\n[Install]\\nWantedBy=multi-user.target\\n' \\
           > /etc/systemd/system/ringmaster-engine.service
         systemctl daemon-reload; systemctl enable --quiet --now ringmaster-engine`,
      );
      await installAgentOn(lab);
      assert.equal((await host.attempt('systemctl is-active ringmaster-engine')).stdout.trim(), 'inactive');
    });
  });

  test('can be installed from an account whose sudo asks for the password', async () => {
    const connection = await connect(lab, host, ADMIN);
    assert.ok(connection.ok, JSON.stringify(connection));
    assert.equal((await connection.value.exec('id -u')).stdout, '0\n');
    await installAgent(connection.value);
    connection.value.close();
    assert.equal((await host.run('systemctl is-active ringmaster-pmxcfs')).trim(), 'active');
  });

  test('is replaced by another version while a program writes, and no write fails', async () => {
    await host.run('pvecm metrics enable');
    const writing = host.run('while [ ! -e /tmp/stop ]; do echo x > /etc/pve/written || echo failed; done 2>&1');
    await replaceAgent();
    await host.run('touch /tmp/stop');
    assert.equal(await writing, '');
    await servesMetrics();
  });

  test('comes as a Debian package too, which refuses to replace the agent of the app, and keeps the data of the cluster', async () => {
    const arch = process.arch === 'arm64' ? 'arm64' : 'x64';
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-package-'));
    const connection = await connect(lab, host);
    assert.ok(connection.ok, JSON.stringify(connection));
    try {
      const file = await buildAgentPackage(await buildAgentBundle([arch]), arch, folder);
      assert.equal((await connection.value.exec('cat > /root/agent.deb', readFileSync(file))).code, 0);
    } finally {
      connection.value.close();
      rmSync(folder, { recursive: true });
    }
    const install = 'apt-get install -y /root/agent.deb';
    const refused = await host.attempt(install);
    assert.match(refused.stdout + refused.stderr, /The Ringmaster app has installed the agent on this host/);
    await host.run('/var/lib/ringmaster/current/ringmaster-agent uninstall --keep-data');

    await host.run(install);
    await host.run('pvecm create packaged && echo precious > /etc/pve/proof');
    await host.run('apt-get remove -y ringmaster-agent');
    const left = 'findmnt /etc/pve; ls /usr/lib/ringmaster /usr/bin/pvecm; systemctl is-active ringmaster-pmxcfs; true';
    assert.equal((await host.attempt(left)).stdout.trim(), 'inactive');
    await host.run(install);
    const read = (): Promise<boolean> =>
      host
        .attempt('cat /etc/pve/proof && pvecm status')
        .then(({ stdout }) => /^precious[^]*Quorate: +Yes/.test(stdout));
    assert.ok(await until(read, 20_000, 200), 'the cluster is not back');
  });
});
