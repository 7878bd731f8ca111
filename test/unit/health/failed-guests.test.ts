/** The cause of a failed HA guest of Proxmox VE. The task logs are written by hand after RESTEnvironment.pm and UPID.pm of pve-common. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { listDueQuestions } from '../../../agent/core/read-host/observation/signs.ts';
import { FAILED_TASKS_SHELL } from '../../../agent/core/tool-output/proxmox-tasks.ts';
import { said } from '../adopted/recorded-cluster.ts';
import { haFiles, manager, read, see } from './proxmox-scenes.ts';

type Task = readonly [type: string, vmid: number, log: string, list?: string];

const statusOf = (vmids: readonly number[]): string =>
  JSON.stringify({
    ...JSON.parse(manager({})),
    service_status: Object.fromEntries(
      vmids.map((id) => [`vm:${id}`, { failed_nodes: ['db1'], node: 'db1', state: 'error', uid: 'x' }]),
    ),
  });

/** Runs the question on a node with these tasks, the oldest first. */
function ask(vmids: readonly number[], tasks: readonly Task[]): string {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-tasks-'));
  try {
    writeFileSync(join(root, 'status'), statusOf(vmids));
    for (const [index, [type, vmid, log, list = 'index']] of tasks.entries()) {
      const time = (0x6553f100 + index).toString(16).toUpperCase();
      const upid = `UPID:db1:00000A1B:00001234:${time}:${type}:${vmid}:root@pam:`;
      mkdirSync(join(root, time.slice(-1)), { recursive: true });
      writeFileSync(join(root, time.slice(-1), upid), `task started by HA resource agent\n${log}\n`);
      appendFileSync(join(root, list), `${upid} 0\n`);
    }
    const script = FAILED_TASKS_SHELL.replace('/etc/pve/ha/manager_status', `${root}/status`).replace(
      '/var/log/pve/tasks',
      root,
    );
    return execFileSync('sh', ['-c', script], { encoding: 'utf8' });
  } finally {
    rmSync(root, { recursive: true });
  }
}

function findFailures(vmids: readonly number[], tasks: readonly Task[]) {
  const printed = ask(vmids, tasks);
  const others = vmids.slice(1).map((id) => `ha/resources.cfg:vm: ${id}\n`);
  const view = see((name) => ({
    guests: '',
    'ha-files': haFiles() + others.join(''),
    'ha-manager': statusOf(vmids),
    'failed-task-log': name === 'db1' ? printed : '',
  }));
  return view.findings.filter(({ fault }) => fault === 'guest-failed');
}

const LOCKED = 'TASK ERROR: VM is locked (backup)';

test('the finding quotes the newest start, and names the command for a lock', () => {
  const [found] = findFailures(
    [100],
    [
      ['qmstart', 100, 'TASK ERROR: an old error', 'index.1'],
      ['qmstart', 100, LOCKED, 'active'],
      ['qmstart', 1100, 'TASK ERROR: another guest'],
      ['hastart', 100, 'TASK ERROR: in error state'],
    ],
  );
  assert.deepEqual(found?.quote, { node: 'db1', tool: 'qmstart', text: LOCKED });
  assert.equal(found.cause, 'The start of vm:100 has failed on db1.');
  assert.deepEqual(found.workloads, [{ id: 'vm:100', fate: 'down' }]);
  assert.match(found.remedy?.text ?? '', /^If the task that set the lock "backup" .* run "qm unlock 100" on db1\./);
});

test('it quotes QEMU where the task has only its exit code, and tells a stop from a start', () => {
  const reason = 'kvm: cannot set up guest memory: Cannot allocate memory';
  const log = `${reason}\nkvm: warning: no such feature\nTASK ERROR: start failed: QEMU exited with code 1`;
  assert.deepEqual(findFailures([100], [['qmstart', 100, log]])[0]?.quote, { node: 'db1', tool: 'kvm', text: reason });
  assert.equal(findFailures([100], [['qmshutdown', 100, LOCKED]])[0]?.cause, 'The stop of vm:100 has failed on db1.');
});

test('an error that a later task has outdated, or that may have a secret, does not leave the node', () => {
  const secret = 'TASK ERROR: mount error: //nas/vms -o password=hunter2';
  const cases: Task[][] = [
    [],
    [
      ['qmstart', 100, LOCKED],
      ['qmstart', 100, 'TASK OK'],
    ],
    [['qmstart', 100, secret]],
  ];
  for (const tasks of cases) {
    assert.doesNotMatch(ask([100], tasks), /TASK|hunter2/);
    const [found] = findFailures([100], tasks);
    assert.deepEqual([found?.quote, found?.cause], [undefined, undefined]);
    assert.match(found?.remedy?.text ?? '', /^Find the cause in the log/);
  }
});

test('guests share a finding only if they have the same error', () => {
  const missing = (id: number): Task => [
    'qmstart',
    id,
    `TASK ERROR: volume 'nas:${id}/vm-${id}-disk-0.raw' does not exist`,
  ];
  const found = findFailures([100, 101, 102], [missing(100), ['qmstart', 101, LOCKED], missing(102)]);
  assert.deepEqual(
    found.map(({ subjects }) => subjects),
    [['vm:100', 'vm:102'], ['vm:101']],
  );
});

test('the task logs are read only when the failed guests change, and once a minute while there are some', () => {
  const isDue = (state: string, answer: string | null, ageS = 10): boolean => {
    const last = read(() => ({ 'ha-manager': manager({ state }) }))[0]?.observation ?? assert.fail();
    const answers = new Map(answer === null ? [] : [['failed-task-log', { ...said(answer), atMs: 0 }]]);
    const due = listDueQuestions({ answers, last, nowMs: ageS * 1000 }, new Set(['pmxcfs', 'services']), true);
    return due.some(({ name }) => name === 'failed-task-log');
  };
  assert.deepEqual(
    [isDue('started', null), isDue('started', '', 9999), isDue('error', 'vm:100')],
    [false, false, false],
  );
  assert.deepEqual(
    [isDue('error', null), isDue('error', ''), isDue('error', 'vm:100', 60), isDue('started', 'vm:100')],
    [true, true, true, true],
  );
});
