/** Tests the advice of the health check that no test cluster can provoke. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { CATALOGUE } from '../../../agent/core/health/faults/catalogue.ts';
import { FAULT_OF_RULE } from '../../../agent/core/health/network/rule-ids.ts';
import { LOADS_SOFTDOG } from '../../../agent/core/conf/watchdogs/softdog.ts';
import { checked, type Answers } from './checked-cluster.ts';

const remedyOf = (id: string, answers: Answers) =>
  checked(() => answers).findings.find((found) => found.id === id)?.remedy ?? assert.fail(`no remedy for ${id}`);

test('each rule of the network test has an entry in the catalogue', () => {
  assert.deepEqual(
    Object.values(FAULT_OF_RULE).filter((fault) => !CATALOGUE.some(({ id }) => id === fault)),
    [],
  );
});

test('a deny-listed softdog does not count as loaded at boot until the advised drop-in exists', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-softdog-'));
  t.after(() => rmSync(root, { recursive: true }));
  const succeeds = (script: string): boolean =>
    spawnSync('sh', ['-c', `systemctl() { :; }\n${script.replaceAll(/ \/(etc|usr|lib)\//g, ` ${root}/$1/`)}`])
      .status === 0;
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  };
  assert.ok(!succeeds(LOADS_SOFTDOG));
  write('etc/modules-load.d/watchdog.conf', 'softdog\n');
  assert.ok(succeeds(LOADS_SOFTDOG));
  write('lib/modprobe.d/blacklist_linux_6.8.0-31-generic.conf', 'blacklist smsc37b787_wdt\nblacklist softdog\n');
  assert.ok(!succeeds(LOADS_SOFTDOG));
  const { steps = [] } = remedyOf('watchdog-not-at-boot', {
    running: 'corosync\nsbd\n',
    sbd: 'sbd-runs\nsbd-enabled\nsbd-file\n',
    'sbd-details': 'SBD_WATCHDOG_TIMEOUT=5\nwatchdog softdog-until-reboot\n',
  });
  assert.ok(succeeds(steps[0]?.command ?? 'false') && succeeds(LOADS_SOFTDOG));
});

test('only Proxmox VE 9 is told to install the Corosync that fixes the ghost member', () => {
  const onRelease = (manager: string, corosync: string) =>
    remedyOf('corosync-defect', {
      os: 'Debian GNU/Linux',
      'pve-version': `pve-manager/${manager}/0123456789abcdef (running kernel: 6.8.12-1-pve)`,
      packages: `corosync ${corosync} install ok installed\n`,
    });
  assert.match(onRelease('9.1.1', '3.1.9-pve2').steps?.[0]?.command ?? '', /--only-upgrade --yes corosync$/);
  const { steps, text } = onRelease('8.4.1', '3.1.10-pve2~bpo12+1');
  assert.deepEqual([steps, text.startsWith('Proxmox VE 8 has no package')], [undefined, true]);
});

test('a fenced node that SBD_STARTMODE=clean keeps out is told to clear its slot, although Corosync has started', () => {
  const settings = 'SBD_DEVICE=/dev/sdb\nSBD_STARTMODE=clean\n';
  // The slots are as sbd 1.5.2 lists them.
  const listSteps = (message: string) =>
    checked((id) => ({
      running: id === 3 ? 'corosync\n' : 'corosync\nsbd\n',
      sbd: `${id === 3 ? '' : 'sbd-runs\n'}sbd-enabled\nsbd-file\n${settings}`,
      'sbd-details': `${settings}disk /dev/sdb\nTimeout (watchdog) : 15\nTimeout (msgwait)  : 30\n0\tdb1\tclear\t\n1\tdb3\t${message}\tdb1\n`,
    })).findings.flatMap(({ id, remedy }) => (id === 'sbd-not-cleared' ? (remedy?.steps ?? []) : []));
  assert.deepEqual(
    listSteps('reset').map(({ command, node }) => `${node}: ${command}`),
    ['db3: sbd -d /dev/sdb message db3 clear', 'db3: systemctl start corosync pacemaker'],
  );
  assert.deepEqual(listSteps('clear'), []);
});
