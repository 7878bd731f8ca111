/** Runs the unit of agent/core/updates on a real host, with Debian's apt, dpkg and systemd, and a repository of the test's own. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import type { Result } from '../../../agent/core/result.ts';
import { readRefresh, REFRESH_SCRIPT } from '../../../agent/core/updates/refresh.ts';
import { LOOK_SCRIPT, readSoftware } from '../../../agent/core/updates/software.ts';
import { readUpgrade, startScript, stateScript, type Upgrade } from '../../../agent/core/updates/upgrade.ts';
import { publishScript, type OwnPackage } from '../../unit/updates/own-repository.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

const REPOSITORY = '/srv/repository';
const CONFIGURATION = '/etc/tool.conf';
const COROSYNC: OwnPackage = { name: 'corosync', version: '3.1.7-1' };

/** Its configuration goes on when /run/go-on exists. */
const tool = (version: string, ...fields: string[]): OwnPackage => ({
  name: 'tool',
  version,
  fields,
  files: { [CONFIGURATION]: `shipped with ${version}\n` },
  postinst: `echo ${version} >> /root/configured\necho waits for the test\nuntil [ -e /run/go-on ]; do sleep 0.1; done`,
});

function valueOf<T>(result: Result<T, string>): T {
  if (!result.ok) assert.fail(result.error);
  return result.value;
}

describe('an update of a host', { skip: whyNoHosts() }, () => {
  let lab: HostLab;
  let host: Host;

  const look = async () => valueOf(readSoftware(await host.run(LOOK_SCRIPT)));
  const start = async (id: string) => valueOf(readUpgrade(await host.run(startScript(id))));
  const stateOf = async (id: string, from = 0) => valueOf(readUpgrade(await host.run(stateScript(id, from))));
  const installed = (): Promise<string> => host.run("dpkg-query -W -f='${db:Status-Abbrev}${Version} ' corosync tool");

  async function offer(...packages: OwnPackage[]): Promise<void> {
    await host.run(publishScript(REPOSITORY, packages));
    assert.deepEqual(valueOf(readRefresh(await host.run(REFRESH_SCRIPT))), { problems: [] });
  }

  async function seen(id: string, holds: (upgrade: Upgrade) => boolean): Promise<Upgrade> {
    let upgrade = await stateOf(id);
    await until(async () => holds((upgrade = await stateOf(id))), 60_000, 300);
    assert.ok(holds(upgrade), JSON.stringify(upgrade));
    return upgrade;
  }
  const ended = (id: string) => seen(id, ({ state }) => state !== 'running');
  const printed = (id: string, text: string) => seen(id, ({ lines }) => lines.some((line) => line.includes(text)));

  before(async () => {
    lab = await HostLab.up(1);
    const [only] = lab.hosts;
    assert.ok(only);
    host = only;
    await host.run(`${publishScript(REPOSITORY, [COROSYNC, tool('1')])}
      rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] copy:${REPOSITORY} ./' > /etc/apt/sources.list
      touch /run/go-on && dpkg -i ${REPOSITORY}/*.deb && rm /run/go-on && echo changed > ${CONFIGURATION}`);
  });
  after(() => lab?.down());

  test('it outlives its connection, keeps a changed configuration file, and runs once', async () => {
    await offer(COROSYNC, tool('2'));
    const { byHand, waiting } = await look();
    assert.deepEqual([byHand, valueOf(waiting).updates], [null, [{ name: 'tool', from: '1', to: '2' }]]);
    assert.equal((await stateOf('first')).state, 'not-begun');
    // Kills sshd's process and all others of this login, as systemd-logind does with KillUserProcesses.
    const cut = await host.attempt(`(${startScript('first')}); trap '' HUP; kill -KILL $PPID 0`);
    assert.equal(cut.code, 255);
    const { nextLine } = await printed('first', 'waits for the test');
    assert.equal((await start('first')).state, 'running');
    await host.run('systemctl daemon-reexec; touch /run/go-on');
    const { lines, state } = await ended('first');
    assert.equal(state, 'done', lines.join('\n'));
    assert.deepEqual((await stateOf('first', nextLine)).lines, lines.slice(nextLine));
    assert.equal(await installed(), 'ii 3.1.7-1 ii 2 ');
    assert.equal(await host.run(`cat ${CONFIGURATION} ${CONFIGURATION}.dpkg-dist`), 'changed\nshipped with 2\n');
    await offer(COROSYNC, tool('3'));
    assert.equal((await start('first')).state, 'done');
    assert.equal(await host.run('cat /root/configured'), '1\n2\n');
  });

  const HARMFUL = tool('4', 'Essential: yes', 'Conflicts: corosync');

  test('it is refused when it would remove Corosync', async () => {
    await offer(COROSYNC, HARMFUL);
    await start('harmful');
    const { reason, state } = await ended('harmful');
    assert.deepEqual([state, reason], ['refused', valueOf((await look()).waiting).refusal]);
    assert.match(reason ?? '', /would remove corosync/);
    assert.equal(await installed(), 'ii 3.1.7-1 ii 2 ');
  });

  test('it removes another package only when that was agreed to', async () => {
    const obsolete = { name: 'obsolete', version: '1' };
    await host.run(`${publishScript('/srv/old', [obsolete])}\ndpkg -i /srv/old/*.deb`);
    await offer(COROSYNC, tool('2'), { ...obsolete, name: 'heir', fields: ['Essential: yes', 'Conflicts: obsolete'] });
    await start('unasked');
    assert.match((await ended('unasked')).reason ?? '', /would remove obsolete/);
    await host.run(startScript('agreed', ['obsolete']));
    assert.equal((await ended('agreed')).state, 'done');
    assert.notEqual((await host.attempt('dpkg -s obsolete')).code, 0);
  });

  test('it waits for the lock, and is refused when it has become harmful meanwhile', async () => {
    await offer(COROSYNC, tool('3'));
    // dpkg holds the lock while it configures this package.
    await host.run(`${publishScript('/srv/other', [{ ...tool('1'), name: 'other', files: {} }])}
      rm /run/go-on; systemd-run --quiet dpkg -i /srv/other/other_1_all.deb
      until [ "$(wc -l < /root/configured)" = 3 ]; do sleep 0.1; done`);
    await start('late');
    await printed('late', 'lock');
    await offer(COROSYNC, HARMFUL);
    await host.run('touch /run/go-on');
    const { lines, reason, state } = await ended('late');
    assert.equal(state, 'refused', lines.join('\n'));
    assert.match(reason ?? '', /would remove corosync/);
    assert.equal(await installed(), 'ii 3.1.7-1 ii 2 ');
  });

  test('the hook refuses what changes after the first check', async () => {
    await offer(COROSYNC, tool('3'));
    // apt-get holds the lock while it waits for the answer to its question.
    await host.run(`mkfifo /run/input; systemd-run --quiet sh -c 'apt-get remove tool <> /run/input > /run/asked'
      until grep -qsi continue /run/asked; do sleep 0.1; done`);
    await start('hook');
    await printed('hook', 'Could not get lock');
    await offer(COROSYNC, HARMFUL);
    await host.run('echo n > /run/input');
    const { lines, state } = await ended('hook');
    assert.equal(state, 'refused', lines.join('\n'));
    assert.match(lines.join('\n'), /check returned an error/);
    assert.equal(await installed(), 'ii 3.1.7-1 ii 2 ');
  });

  test('a download that fails is named', async () => {
    await offer(COROSYNC, tool('5'));
    await host.run(`rm ${REPOSITORY}/tool_5_all.deb`);
    await start('stale');
    const { reason, state } = await ended('stale');
    assert.equal(state, 'failed');
    assert.match(reason ?? '', /tool_5_all\.deb could not be fetched/);
  });

  test('after a power cut it is interrupted, and the next one finishes it', async () => {
    await offer(COROSYNC, tool('6'));
    const { bootId } = await look();
    await host.run('rm /run/go-on');
    await start('cut');
    await printed('cut', 'waits for the test');
    await host.cutPower();
    await host.start();
    const software = await look();
    assert.notEqual(software.bootId, bootId);
    assert.deepEqual(valueOf(software.waiting).unfinished, ['tool']);
    assert.equal(software.lastUpdate?.state, 'interrupted');
    assert.ok(software.lastUpdate.lines.includes('waits for the test'));
    assert.equal((await start('cut')).state, 'interrupted');
    assert.equal((await stateOf('first')).state, 'done');
    await host.run('touch /run/go-on');
    await start('cut-2');
    assert.equal((await ended('cut-2')).state, 'done');
    assert.equal(await installed(), 'ii 3.1.7-1 ii 6 ');
    assert.equal(await host.run(`cat ${CONFIGURATION}`), 'changed\n');
  });
});
