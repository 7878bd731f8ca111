/** Tests the Debian package of the agent on a real host, with Debian's own dpkg and systemd. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { buildAgentBundle } from '../../../build/agent-bundle.ts';
import { buildAgentPackage } from '../../../build/agent-package.ts';
import { must } from '../../../electron/lab/run.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

/** These scripts do the same as those of the first packages (commit 464fa0a). */
const FIRST_SCRIPTS = (agent: string): Readonly<Record<string, string>> => ({
  preinst: '#!/bin/sh\n',
  postinst: `#!/bin/sh\nset -e\n[ "$1" = configure ] || exit 0\n${agent} install > /dev/null\n`,
  prerm: `#!/bin/sh\nset -e\n[ "$1" = remove ] || exit 0\n${agent} uninstall --keep-data\n`,
  postrm: '#!/bin/sh\n',
});
const FIRST = '0.0.1-00000000';

/** Makes a package with the same program as a first release, with its scripts. */
async function asFirstRelease(file: string, folder: string): Promise<string> {
  const root = join(folder, 'first');
  await must('dpkg-deb', ['--raw-extract', file, root]);
  const agents = join(root, 'usr/lib/ringmaster/agents');
  const [version = ''] = (await must('ls', [agents])).trim().split('\n');
  renameSync(join(agents, version), join(agents, FIRST));
  for (const path of [join(agents, FIRST, 'manifest.json'), join(root, 'DEBIAN/control')]) {
    const text = readFileSync(path, 'utf8').replaceAll(version, FIRST);
    writeFileSync(path, text.replace(/^Version: .*/m, `Version: ${FIRST.replace('-', '+')}`));
  }
  for (const [name, text] of Object.entries(FIRST_SCRIPTS(`/usr/lib/ringmaster/agents/${FIRST}/ringmaster-agent`)))
    writeFileSync(join(root, 'DEBIAN', name), text);
  const made = join(folder, 'first.deb');
  await must('dpkg-deb', ['--root-owner-group', '-Znone', '--build', root, made]);
  return made;
}

/** Lists all paths, except logs and the files in which systemd, dpkg and apt record their own work. */
const PATHS = `find / -xdev \\( -path /var/log -o -path /tmp -o -path /var/tmp -o -path /var/lib/systemd -o -path /var/lib/apt \\
  -o -path /var/cache -o -path /var/lib/dpkg \\) -prune -o -print`;

const PMXCFS = 'ringmaster-pmxcfs.service';
const QDEVICE = 'ringmaster-witness.service';
const MOUNT_POINT = 'ringmaster-mountpoint.service';
const INSTALL = 'dpkg -i /tmp/agent.deb 2>&1';
const REFUSE_ALL = `printf '#!/bin/sh\\nexit 101\\n' > /usr/sbin/policy-rc.d && chmod 755 /usr/sbin/policy-rc.d`;

describe('the Debian package of the agent', { skip: whyNoHosts() }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-package-'));
  let lab: HostLab;
  let host: Host;
  let had: ReadonlySet<string>;

  before(async () => {
    const arch = process.arch === 'arm64' ? 'arm64' : 'x64';
    const file = await buildAgentPackage(await buildAgentBundle([arch]), arch, folder);
    const first = await asFirstRelease(file, folder);
    lab = await HostLab.up(1);
    const [only] = lab.hosts;
    assert.ok(only);
    host = only;
    had = new Set((await host.run(PATHS)).split('\n'));
    for (const [from, to] of [
      [file, '/tmp/agent.deb'],
      [first, '/tmp/first.deb'],
    ] as const) {
      const [program, ...args] = host.command(`cat > ${to}`);
      await must('sh', ['-c', 'file=$1; shift; exec "$@" < "$file"', 'sh', from, program, ...args]);
    }
  });
  after(async () => {
    await lab?.down();
    rmSync(folder, { recursive: true, force: true });
  });

  const states = async (verb: string): Promise<string[]> => {
    const { stdout } = await host.attempt(`systemctl ${verb} ${PMXCFS} ${QDEVICE} ${MOUNT_POINT}`);
    // systemd reports "indirect" for a disabled unit that has a second name (build/units/generator.sh).
    return stdout.trim().replaceAll('indirect', 'disabled').split('\n');
  };
  const reads = (): Promise<boolean> => host.attempt('grep -qx precious /etc/pve/proof').then(({ code }) => code === 0);

  test('an upgrade from the first packages runs the new version, and keeps services disabled and masked', async () => {
    await host.run('dpkg -i /tmp/first.deb');
    await host.run('pvecm create packaged && echo precious > /etc/pve/proof');
    await host.run(`systemctl disable ${PMXCFS} ${QDEVICE} ${MOUNT_POINT}; systemctl mask ${MOUNT_POINT}`);
    await host.run(INSTALL);
    assert.deepEqual(await states('is-enabled'), ['disabled', 'disabled', 'masked']);
    assert.ok(await until(reads, 20_000, 200), 'the tree is not back');
    const running = `readlink /proc/$(systemctl show --value -p MainPID ${PMXCFS})/exe /var/lib/ringmaster/current`;
    assert.doesNotMatch(await host.run(running), new RegExp(`deleted|${FIRST}`));
  });

  test('a service that is disabled and off stays so at the next upgrade', async () => {
    await host.run(`systemctl stop ${PMXCFS}`);
    await host.run(INSTALL);
    assert.deepEqual(await states('is-enabled'), ['disabled', 'disabled', 'masked']);
    assert.equal((await states('is-active'))[0], 'inactive');
    await host.run(`systemctl enable --now ${PMXCFS}`);
  });

  test('removed and installed again, it continues in its cluster', async () => {
    await host.run('dpkg -r ringmaster-agent');
    assert.equal((await host.attempt('findmnt /etc/pve; ls /usr/lib/ringmaster /usr/bin/pvecm')).stdout, '');
    assert.equal((await states('is-active'))[0], 'inactive');
    assert.equal((await host.attempt('ls /etc/systemd/system/*.wants/ringmaster-*')).stdout, '');
    await host.run(INSTALL);
    assert.deepEqual(await states('is-enabled'), ['enabled', 'disabled', 'masked']);
    assert.ok(await until(reads, 20_000, 200), 'the tree is not back');
  });

  test('it starts nothing where policy-rc.d forbids it, and restarts nothing', async () => {
    const pid = `systemctl show --value -p MainPID ${PMXCFS}`;
    await host.run(REFUSE_ALL);
    const running = await host.run(pid);
    await host.run(INSTALL);
    assert.equal(await host.run(pid), running);
    await host.run(`systemctl stop ${PMXCFS}`);
    await host.run(`dpkg -r ringmaster-agent && ${INSTALL}`);
    assert.deepEqual([(await states('is-enabled'))[0], (await states('is-active'))[0]], ['enabled', 'inactive']);
    await host.run(`rm /usr/sbin/policy-rc.d && systemctl start ${PMXCFS}`);
    assert.ok(await until(reads, 20_000, 200), 'the tree is not back');
  });

  test('purged, it names all that it leaves', async () => {
    await host.run(`systemctl unmask ${MOUNT_POINT}`);
    // An agent that the app has installed meanwhile must stay.
    await host.run('dpkg -r ringmaster-agent && mkdir /var/lib/ringmaster/current');
    assert.doesNotMatch(await host.run('dpkg -P ringmaster-agent'), /rm -r/);
    await host.run(`rmdir /var/lib/ringmaster/current && ${INSTALL}`);
    const said = await host.run('dpkg -P ringmaster-agent');
    const command = /^ {2}(rm -r .*)$/m.exec(said)?.[1];
    assert.ok(command, said);
    assert.match(command, / \/var\/lib\/ringmaster .*\/etc\/corosync\/authkey/);
    await host.run(command);
    const left = (await host.run(PATHS)).split('\n').filter((path) => !had.has(path));
    assert.deepEqual(left, []);
  });

  test('in a root without a running systemd it enables its services for the first boot', async () => {
    await host.run(
      `mkdir /tmp/root && mount --rbind --make-rslave / /tmp/root && mount -t tmpfs none /tmp/root/run &&
       chroot /tmp/root ${INSTALL}; code=$?; umount -R /tmp/root; exit $code`,
    );
    assert.deepEqual(await states('is-enabled'), ['enabled', 'enabled', 'enabled']);
    assert.equal((await states('is-active'))[0], 'inactive');
    await host.run(
      `test ! -e /etc/pve && systemctl daemon-reload && systemctl start ${MOUNT_POINT} && findmnt /etc/pve`,
    );
    assert.doesNotMatch(
      await host.run('systemd-analyze verify --generators multi-user.target 2>&1 || true'),
      /dropped/,
    );
  });

  test("beside Debian's example of corosync.conf the host is in no cluster, and can create one", async () => {
    const example =
      'totem {\n version: 2\n cluster_name: debian\n}\nnodelist {\n node {\n name: node1\n nodeid: 1\n ring0_addr: 127.0.0.1\n }\n}';
    await host.run(`mkdir -p /etc/corosync && echo '${example}' > /etc/corosync/corosync.conf`);
    await host.run(`systemctl start ${PMXCFS} && echo own > /etc/pve/own`);
    const { code, stderr } = await host.attempt('pvecm status');
    assert.equal(code, 2);
    assert.match(stderr, /this node is not in a cluster: its corosync\.conf is the example/);
    await host.run('pvecm create packaged && grep -qx own /etc/pve/own');
  });

  test('on another distribution its installation says what works there', async () => {
    assert.doesNotMatch(await host.run(INSTALL), /note:/);
    await host.run(
      `printf 'ID=ubuntu\\nID_LIKE=debian\\nPRETTY_NAME="Ubuntu 24.04 LTS"\\n' > /tmp/os && mv /tmp/os /etc/os-release`,
    );
    assert.match(await host.run(INSTALL), /note: Ringmaster is untested on Ubuntu 24\.04 LTS/);
  });
});
