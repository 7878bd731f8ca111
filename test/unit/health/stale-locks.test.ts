/** A guest's lock that no task holds is a finding. The shell runs against files and processes of this test. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { GUEST_LOCKS_SHELL } from '../../../agent/core/tool-output/guest-locks.ts';
import { processMark } from '../../../agent/os/process-state.ts';
import { on, see } from './proxmox-scenes.ts';

const [PID = 0, START = 0] = (processMark(process.pid) ?? '').split(' ').map(Number);
const toHex = (value: number): string => value.toString(16).toUpperCase().padStart(8, '0');
const taskOf = (type: string, id: string, start = START, end = ''): string =>
  `UPID:pve1:${toHex(PID)}:${toHex(start)}:6B000000:${type}:${id}:root@pam: 0${end}\n`;

function listLocks(files: Readonly<Record<string, string>>): string {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-locks-'));
  try {
    for (const [path, text] of Object.entries(files)) {
      const file = join(root, path.replace(/^(qemu-server|lxc)/, 'nodes/pve1/$1'));
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, text);
      utimesSync(file, 0, 0);
    }
    symlinkSync('nodes/pve1', join(root, 'local'));
    const script = GUEST_LOCKS_SHELL.replaceAll(/\/etc\/pve|\/var\/log\/pve\/tasks|\/var\/lib\/ringmaster/g, root);
    return execFileSync('sh', ['-c', `${script}list_locks`], { encoding: 'utf8' }).trim();
  } finally {
    rmSync(root, { recursive: true });
  }
}

test(
  'a lock is held only by a task that is still running',
  { skip: process.platform !== 'linux' && 'needs /proc' },
  () => {
    const published = JSON.stringify({ locks: [{ vmid: 100, word: 'backup', process: `${PID} ${START}` }] });
    for (const [lock, files, holder] of [
      ['backup', {}, 'stale'],
      ['backup', { active: taskOf('vzdump', '100') }, 'held'],
      ['backup', { active: taskOf('vzdump', '') }, 'held'],
      ['backup', { active: taskOf('vzdump', '1100') + taskOf('vncproxy', '100') }, 'stale'],
      ['backup', { active: taskOf('vzdump', '100', START + 1) }, 'stale'],
      ['backup', { active: taskOf('vzdump', '100', START, ' 6B000001 OK') }, 'stale'],
      ['backup', { 'ringmaster/guests/pve1.json': published }, 'held'],
      ['clone', { active: taskOf('qmclone', '900') }, 'held'],
      ['migrate', { active: taskOf('qmigrate', '100') }, 'held'],
      ['migrate', { 'moves/100.json': '{}' }, 'held'],
      ['migrate', { active: taskOf('vzdump', '') }, 'stale'],
    ] as const)
      assert.equal(
        listLocks({ 'qemu-server/100.conf': `lock: ${lock}\n`, ...files }),
        `vm:100 ${lock} ${holder}`,
        JSON.stringify(files),
      );
    const confs = { 'lxc/101.conf': 'lock: disk\n[old]\nlock: backup\n', 'lxc/102.conf': '[old]\nlock: backup\n' };
    assert.equal(listLocks(confs), 'ct:101 disk stale');
  },
);

test('a stale lock impairs the Workloads check, and one that is held or meant is no finding', () => {
  const find = (text: string) =>
    see(on('db2', { 'tree-guest-locks': text })).findings.filter(({ fault }) => fault === 'stale-lock');
  const [found] = find('ct:101 backup stale');
  assert.deepEqual(
    [found?.check, found?.impact, found?.remedy?.steps],
    ['workloads', 'redundancy', [{ node: 'db2', title: 'Unlock ct:101', command: 'pct unlock 101' }]],
  );
  assert.match(find('vm:100 rollback stale')[0]?.remedy?.text ?? '', /Check them before/);
  assert.deepEqual(find('vm:100 backup held\nvm:101 suspended stale\nct:102 mounted stale'), []);
});

test('the lock on the target of a migration is held while its task runs on the source', () => {
  const count = (onSource: string): number =>
    see((name) =>
      name === 'db2' ? { 'tree-guest-locks': 'vm:105 migrate stale' } : { guests: onSource },
    ).findings.filter(({ fault }) => fault === 'stale-lock').length;
  assert.deepEqual([count('leaving vm:105'), count('leaving vm:106')], [0, 1]);
});
