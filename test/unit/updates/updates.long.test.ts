/**
 * Runs the scripts of agent/core/updates with this machine's apt, on a root and repositories of the test's own. test/hosts/updates/updates.long.test.ts
 * runs the update itself.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, describe, test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';
import { askCorosyncUpdate } from '../../../agent/core/may-stop/gates/corosync.ts';
import { askWork, gateFindings } from '../../../agent/core/may-stop/gates/list.ts';
import { questionsFor } from '../../../agent/core/read-host/full-check/questions.ts';
import type { Result } from '../../../agent/core/result.ts';
import { actByShell } from '../../../agent/core/rolling/scripts.ts';
import { askScript, readSections, textOf } from '../../../agent/core/tool-output/sections.ts';
import { readPending } from '../../../agent/core/updates/corosync-builds.ts';
import { APT_SHELL, MANAGER_SHELL, readRefusal } from '../../../agent/core/updates/node-shell.ts';
import { readRefresh, REFRESH_SCRIPT } from '../../../agent/core/updates/refresh.ts';
import { LOOK_SCRIPT, readSoftware } from '../../../agent/core/updates/software.ts';
import { lastLinesScript, readUpgrade, startScript, stateScript } from '../../../agent/core/updates/upgrade.ts';
import { KERNELS_SCRIPT, readKernels } from '../../../agent/core/updates/versions.ts';
import { sanitized } from '../../../electron/host/agent/received.ts';
import { must } from '../../../electron/lab/run.ts';
import { publishScript, type OwnPackage } from './own-repository.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringmaster-updates-'));
after(() => rmSync(folder, { recursive: true, force: true }));

function valueOf<T>(result: Result<T, string>): T {
  if (!result.ok) assert.fail(result.error);
  return result.value;
}

const errorOf = <T>(result: Result<T, string>): string => (result.ok ? assert.fail('it succeeded') : result.error);

type Installed = readonly [name: string, version: string, status?: string];

/** A lab node without root. With `installed` it has an apt root of its own. */
function labNode(installed?: readonly Installed[]) {
  const root = mkdtempSync(join(folder, 'node-'));
  const put = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  const sh = (script: string): Promise<string> => must('sh', ['-c', script], { env: { RINGMASTER_ROOT: root } });
  if (installed !== undefined) {
    const settings = [`Dir "${root}/"`, `Dir::State::status "${root}/var/lib/dpkg/status"`];
    const more = ['Acquire::http::Proxy "DIRECT"', 'Acquire::Retries "0"', 'APT::Sandbox::User "root"'];
    put('etc/apt/root.conf', [...settings, ...more, ''].join(';\n'));
    put('etc/apt/sources.list', `deb [trusted=yes] copy:${root}/repository ./\n`);
    for (const path of ['var/lib/apt/lists/partial', 'var/cache/apt/archives/partial', 'var/log/apt'])
      mkdirSync(join(root, path), { recursive: true });
    for (const path of ['apt.conf.d', 'preferences.d', 'sources.list.d']) mkdirSync(join(root, 'etc/apt', path));
    const entries = installed.map(
      ([name, version, status = 'install ok installed']) =>
        `Package: ${name}\nStatus: ${status}\nVersion: ${version}\nArchitecture: all\nMaintainer: Test\nDescription: test\n\n`,
    );
    put('var/lib/dpkg/status', entries.join(''));
  }
  const look = async () => valueOf(readSoftware(await sh(LOOK_SCRIPT)));
  const publish = (packages: readonly OwnPackage[]) => sh(publishScript(join(root, 'repository'), packages));
  const offered = async (packages: readonly OwnPackage[]) => {
    await publish(packages);
    assert.deepEqual(valueOf(readRefresh(await sh(REFRESH_SCRIPT))), { problems: [] });
    return look();
  };
  const gates = async (before: 'stop' | 'update') => {
    const work = await askWork([{ name: 'pve1', isInRing: true, shell: sh }], 'pve1', { isProxmox: false, before });
    return gateFindings(work, { name: 'pve1', guestOf: String }).map(({ key, message }) => `${key}: ${message}`);
  };
  return { root, put, sh, look, publish, offered, gates };
}

describe('with apt', { skip: !existsSync('/usr/bin/apt-get') && 'needs apt' }, () => {
  test('a look lists what waits, is held, is removed and is unfinished, and changes no file', async () => {
    const node = labNode([
      ['corosync', '3.1.7-1'],
      ['base-files', '12.4+deb12u5'],
      ['held', '1', 'hold ok installed'],
      ['obsolete', '1'],
      ['cut', '1', 'install ok half-configured'],
    ]);
    assert.match(errorOf((await node.look()).waiting), /has no package lists/);
    const { listsAgeS, manager, waiting } = await node.offered([
      { name: 'corosync', version: '3.1.7-2', fields: ['Depends: libknet'] },
      { name: 'libknet', version: '1:1.28-1', fields: ['Conflicts: obsolete', 'Replaces: obsolete'] },
      { name: 'base-files', version: '12.4+deb12u6' },
      { name: 'held', version: '2' },
    ]);
    assert.equal(manager, 'apt');
    assert.ok(listsAgeS !== null && listsAgeS < 60, `${listsAgeS}`);
    assert.deepEqual(valueOf(waiting), {
      updates: [
        { name: 'base-files', from: '12.4+deb12u5', to: '12.4+deb12u6' },
        { name: 'corosync', from: '3.1.7-1', to: '3.1.7-2' },
        { name: 'libknet', from: null, to: '1:1.28-1' },
      ],
      removals: ['obsolete'],
      keptBack: ['held'],
      unfinished: ['cut'],
      restarts: ['corosync'],
      refusal: null,
    });
    const files = `rm -f ${node.root}/var/cache/apt/*.bin ${node.root}/var/lib/apt/lists/lock; `;
    const list = `find ${node.root} -printf '%p %s %C@\\n'`;
    const before = await node.sh(files + list);
    await node.look();
    assert.equal(await node.sh(list), before);
  });

  test('a Corosync with which the node would not rejoin stops the update, unless its package has the old features', async () => {
    const node = labNode([['corosync', '3.1.9-2']]);
    node.put('bin/pidof', '#!/bin/sh\necho $$');
    node.put('bin/corosync', `#!/bin/sh\necho "Corosync Cluster Engine, version '3.1.9'"`);
    await node.sh('chmod +x "$RINGMASTER_ROOT"/bin/*');
    const shell = (script: string) => node.sh(`PATH=$RINGMASTER_ROOT/bin:$PATH\n${script}`);
    const obstacleWith = async (transport: string, features: string) => {
      const nodes = [{ nodeId: 1, name: 'pve1', votes: 1, addresses: [{ link: 0, address: '10.0.0.1' }] }];
      const secauth = transport === 'knet' ? 'on' : 'off';
      node.put('etc/corosync/corosync.conf', newConf({ clusterName: 'c', nodes, transport, secauth }));
      // apt would keep a list that is less than a second older.
      await node.sh('rm -f "$RINGMASTER_ROOT"/var/lib/apt/lists/*_*');
      const files = { '/usr/sbin/corosync': `Built-in features: ${features}\n` };
      await node.offered([{ name: 'corosync', version: '3.2.0-1', files }]);
      const update = await askCorosyncUpdate({ name: 'pve1', isInRing: true, shell });
      assert.equal(update?.version, '3.2.0-1');
      return update.obstacle;
    };
    assert.match((await obstacleWith('udpu', 'enforce_encryption without_udpu')) ?? '', /^Corosync 3\.2\.0-1 rejects/);
    assert.equal(await obstacleWith('udpu', 'unencrypted udpu'), null);
    const self = { nodeId: 1, name: 'pve1', addresses: [] };
    const conf = readFileSync(join(node.root, 'etc/corosync/corosync.conf'), 'utf8');
    const ofHealthCheck = questionsFor({ node: self, members: [self], hasAgent: false, usesCorosync: true, conf });
    const asked = ofHealthCheck.filter(({ name }) => name === 'pending-corosync');
    const answer = textOf(readSections(await shell(askScript(asked, '=m=', 6)), '=m='), 'pending-corosync');
    assert.deepEqual(readPending(answer ?? ''), { version: '3.2.0-1', hasUdpu: true, allowsUnencrypted: true });
    assert.equal(await obstacleWith('knet', 'enforce_encryption without_udpu'), null);
    const refusalOf = async (agreed: string) =>
      readRefusal(await node.sh(`${MANAGER_SHELL}\n${APT_SHELL}\nsimulate | judge '${agreed}'`));
    assert.match((await refusalOf('- corosync=3.1.9-3')) ?? '', /Corosync 3\.2\.0-1 was not checked/);
    assert.deepEqual([await refusalOf('- corosync=3.2.0-1'), await refusalOf('-')], [null, null]);
  });

  test('an update is refused when it removes a vital package', async () => {
    const vital = ['corosync', 'pacemaker', 'proxmox-ve', 'ringmaster-agent'];
    const node = labNode([['libc6', '2.36-9'], ...vital.map((name) => [name, '1'] as const)]);
    const fields = ['Essential: yes', `Conflicts: ${vital.join(', ')}`];
    const { waiting } = await node.offered([{ name: 'libc6', version: '2.36-10', fields }]);
    assert.match(valueOf(waiting).refusal ?? '', new RegExp(`^The update would remove ${vital.join(', ')}\\.`));
  });

  test('an update is refused when it changes the release', async () => {
    const changes = [
      ['base-files', '12ubuntu4.7', '12.3ubuntu2'],
      ['libc6', '2.36-9+deb12u9', '2.41-12'],
      ['proxmox-ve', '8.4.0', '9.0.0'],
    ] as const;
    const all = [...changes, ['pve-manager', '8.2.4', '8.4.1'] as const];
    const node = labNode(all.map(([name, from]) => [name, from]));
    const { waiting } = await node.offered(all.map(([name, , version]) => ({ name, version })));
    const told = /release \((.*)\)/.exec(valueOf(waiting).refusal ?? '')?.[1]?.split(', ');
    assert.deepEqual(
      told?.sort(),
      changes.map(([name, from, to]) => `${name} from ${from} to ${to}`),
    );
  });

  test('a repository that answers 401 is named, and the others are refreshed', async (t) => {
    const server = createServer((_request, response) => response.writeHead(401).end()).listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/debian/pve`;
    const denied = `${address} returned 401 Unauthorized, so updates from this repository are not listed. The repository needs a valid login.`;
    const node = labNode([['tool', '1']]);
    node.put('etc/apt/sources.list.d/enterprise.list', `deb ${address} bookworm pve-enterprise\n`);
    await node.publish([{ name: 'tool', version: '2' }]);
    assert.deepEqual(
      valueOf(readRefresh(await node.sh(REFRESH_SCRIPT))).problems.map(({ sentence }) => sentence),
      [denied],
    );
    assert.deepEqual(valueOf((await node.look()).waiting).updates, [{ name: 'tool', from: '1', to: '2' }]);
    node.put('etc/apt/sources.list', '');
    assert.equal(
      errorOf(readRefresh(await node.sh(REFRESH_SCRIPT))),
      `None of the package lists could be refreshed. ${denied}`,
    );
    server.close().closeAllConnections();
    assert.match(
      errorOf(readRefresh(await node.sh(REFRESH_SCRIPT))),
      /^None of the package lists .* failed: Could not connect/,
    );
    assert.ok(!existsSync(join(node.root, 'var/lib/apt/periodic/update-success-stamp')));
  });

  test('a repository that apt rejects is named beside one that is dead', async () => {
    const node = labNode([['tool', '1']]);
    const label = (name: string): Promise<string> =>
      node.sh(`cd ${node.root}/repository && printf 'Label: ${name}\\nDate: %s\\nSHA256:\\n %s %s Packages\\n' "$(date -Ru)" \\
        "$(sha256sum < Packages | cut -c -64)" "$(wc -c < Packages)" > Release`);
    await node.publish([{ name: 'tool', version: '2' }]);
    await label('Old');
    assert.deepEqual(valueOf(readRefresh(await node.sh(REFRESH_SCRIPT))), { problems: [] });
    await label('Newer');
    node.put('etc/apt/sources.list.d/vendor.list', `deb [trusted=yes] copy:${node.root}/gone ./\n`);
    const shells = { nodes: ['pve1'], isProxmox: false, run: (_name: string, script: string) => node.sh(script) };
    await actByShell(shells, { kind: 'refresh', node: 'pve1' }, { id: 'run', known: [] });
    const asked = [{ name: 'pve1', isInRing: true, shell: (script: string) => node.sh(script) }];
    const { repositories: problems = [] } = await askWork(asked, 'pve1', { isProxmox: false, before: 'update' });
    assert.match(
      problems.map(({ sentence }) => sentence).join('\n'),
      /^apt rejects copy:\S+repository, which changed its 'Label' value from 'Old' to 'Newer'\. If you.*\ncopy:\S+gone failed/,
    );
  });

  test('each removal is an objection of its own', async () => {
    const node = labNode([
      ['librados2', '18.2.1'],
      ['ceph-mon', '18.2.1'],
      ['ceph-osd', '18.2.1'],
    ]);
    assert.deepEqual(await node.gates('update'), []);
    await node.offered([
      {
        name: 'librados2',
        version: '18.2.4',
        fields: ['Essential: yes', 'Breaks: ceph-mon (<< 18.2.4), ceph-osd (<< 18.2.4)'],
      },
    ]);
    assert.deepEqual(
      (await node.gates('update')).sort(),
      ['ceph-mon', 'ceph-osd'].map((name) => `remove:${name}: The update would remove ${name} from pve1.`),
    );
  });

  test('a stop waits for a program that holds the lock of dpkg, and then for what dpkg has left', async () => {
    const node = labNode([['tool', '1']]);
    assert.deepEqual(await node.gates('stop'), []);
    // apt-get holds the lock while it waits for the answer to its question.
    const apt = spawn('apt-get', ['remove', 'tool'], {
      env: { APT_CONFIG: `${node.root}/etc/apt/root.conf`, PATH: '/usr/bin:/bin' },
    });
    await once(apt.stdout, 'data');
    const whileLocked = await node.gates('stop');
    apt.stdin.end('n\n');
    await once(apt, 'close');
    assert.deepEqual(whileLocked, ['undefined: A package manager is running on pve1: apt-get.']);
    assert.deepEqual(await labNode([['kernel', '1', 'install ok half-configured']]).gates('stop'), [
      'dpkg:pve1: dpkg has not finished installing kernel on pve1, so the node may not boot.',
    ]);
  });

  test('a broken list of sources makes the updates unknown, and the rest is told', async () => {
    const node = labNode([['tool', '1']]);
    node.put('etc/apt/sources.list', 'nonsense\n');
    const { kernel, waiting } = await node.look();
    assert.match(errorOf(waiting), /^The pending updates are unknown, because apt failed: E: .*Malformed line 1/);
    assert.notEqual(kernel.running, '');
  });

  test('kernels are found in /boot, with the pin of Proxmox VE', async () => {
    const node = labNode([['tool', '1']]);
    const next = async () => readKernels(await node.sh(KERNELS_SCRIPT))?.kernel.next;
    assert.equal(await next(), null);
    for (const version of ['6.8.12-9-pve', '6.8.12-10-pve', '6.5.13-6-pve']) node.put(`boot/vmlinuz-${version}`, '');
    assert.equal(await next(), '6.8.12-10-pve');
    node.put('etc/kernel/proxmox-boot-pin', '6.5.13-6-pve\n');
    assert.equal(await next(), '6.5.13-6-pve');
    node.put('etc/kernel/next-boot-pin', '6.8.12-9-pve');
    assert.equal(await next(), '6.8.12-9-pve');
  });
});

test('a lab node never touches the packages of its machine', async () => {
  const node = labNode();
  const { byHand, manager, waiting } = await node.look();
  assert.deepEqual([manager, waiting.ok], [null, false]);
  assert.match(errorOf(readRefresh(await node.sh(REFRESH_SCRIPT))), /does not use apt/);
  const started = valueOf(readUpgrade(await node.sh(startScript('run-1'))));
  assert.deepEqual([started.state, started.reason], ['refused', byHand]);
  assert.equal(valueOf(readUpgrade(await node.sh(stateScript('run-1')))).state, 'not-begun');
});

test('a long output comes in parts that the app takes, and its last lines are the last', async () => {
  const node = labNode();
  const lines = Array.from({ length: 12_000 }, (_, index) => `${index} ${'x'.repeat(index % 2 === 0 ? 210 : 900)}`);
  const files = { begun: 'a-boot 7', ended: '100', output: [...lines, '10%\r20%\r', 'E: dpkg has failed'].join('\n') };
  for (const [name, text] of Object.entries(files)) node.put(`var/lib/ringmaster-updates/long/${name}`, `${text}\n`);
  const read = async (script: string) => valueOf(sanitized(readUpgrade(await node.sh(script))));
  assert.deepEqual((await read(lastLinesScript('long', 2))).lines, ['20%', 'E: dpkg has failed']);
  assert.equal(sanitized(await node.look()).lastUpdate?.lines.at(-1), 'E: dpkg has failed');
  const numbers: string[] = [];
  for (
    let part = await read(stateScript('long'));
    part.lines.length > 0;
    part = await read(stateScript('long', part.nextLine))
  )
    numbers.push(...part.lines.map((line) => line.split(' ')[0] ?? ''));
  assert.deepEqual(numbers, [...lines.map((_, index) => `${index}`), '20%', 'E:']);
});

test('an id that is no plain word is refused, and an answer that broke off is no state', () => {
  for (const id of ['', '..', 'a b', 'a/b', '$(id)']) assert.throws(() => startScript(id), /is not a valid update ID/);
  assert.match(errorOf(readUpgrade('')), /is unknown/);
  assert.ok(!readSoftware('').ok && !readRefresh('').ok);
});

test('a reboot is needed when another kernel would start, or an update has asked for one', () => {
  const reason = (running: string, installed: readonly string[], ...more: string[]) =>
    readKernels([`running ${running}`, ...installed.map((one) => `installed ${one}`), ...more].join('\n'))
      ?.rebootReason;
  for (const [old, newer] of [
    ['6.1.0-9-amd64', '6.1.0-28-amd64'],
    ['6.12.38+deb13-cloud-amd64', '6.12.43+deb13-cloud-amd64'],
    ['6.8.12-9-pve', '6.14.8-2-pve'],
    ['5.14.0-427.el9.x86_64', '5.14.0-427.13.1.el9_4.x86_64'],
    ['6.4.0-150600.23.7-default', '6.4.0-150600.23.25-default'],
  ] as const) {
    assert.equal(reason(old, [newer, old]), `Kernel ${newer} is installed, but ${old} is running.`);
    assert.equal(reason(newer, [newer, old]), null);
    assert.equal(reason(old, [newer, old], `pinned ${old}`), null);
    assert.equal(reason(newer, [newer, old], `pinned ${old}`), `Kernel ${old} is pinned, but ${newer} is running.`);
  }
  const debian = '6.1.0-28-amd64';
  assert.equal(reason(debian, [debian, '6.1.0-28-rt-amd64', '7-rescue-4f2a']), null);
  assert.equal(reason('6.8.12-9-pve', ['6.8.12-9-pve', '6.12.43+deb13-amd64']), null);
  assert.match(reason(debian, [debian], 'built 6.1.119-1', 'packaged 6.1.119-2') ?? '', /Version 6\.1\.119-2/);
  assert.equal(reason(debian, [], 'flag reboot-required', 'asks dbus'), 'The update of dbus requires a reboot.');
  assert.equal(reason(debian, [debian], `pinned ${debian}`, 'flag reboot-required', 'asks linux-image-7'), null);
});

/**
 * The fixtures are the output of LOOK_SCRIPT with Debian 12's dnf 4.14.0 and zypper 1.14.42, on a repository made with rpmbuild. The boot
 * id and the name of the kernel are replaced.
 */
for (const manager of ['dnf', 'zypper'])
  test(`the updates of ${manager} are listed, and are left to a person`, () => {
    const printed = readFileSync(new URL(`../../fixtures/updates-${manager}.txt`, import.meta.url), 'utf8');
    const software = valueOf(readSoftware(printed));
    assert.equal(software.byHand, `This node uses ${manager}, so it must be updated manually.`);
    assert.notEqual(software.listsAgeS, null);
    assert.deepEqual(valueOf(software.waiting).updates, [
      { name: 'corosync', from: '3.1.8-1.el9', to: '3.1.8-2.el9' },
      { name: 'python3.11-tool', from: '2:1.0-1.el9', to: '2:1.10-1.el9' },
    ]);
  });
