/** Tests what meets a person who edits /etc/pve: the lock of a guest, and the report of a file that a service cannot read. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, test } from 'node:test';
import { removeFile, renameFile, writeFile } from '../../../agent/changes/edit-files/edit-files.ts';
import { restoreVersion } from '../../../agent/changes/edit-files/file-history.ts';
import { faultsOfFile } from '../../../agent/core/guests/conf/unreadable-files.ts';
import { UnreadableFiles } from '../../../agent/guests/service/report-unreadable.ts';
import { taskLog } from '../../../agent/node/task-log/record-task.ts';
import type { Task } from '../../../agent/core/task-log/task.ts';
import { memoryNode } from '../members/memory-node.ts';

const PATH = 'nodes/pve1/qemu-server/100.conf';

function nodeWith(text: string) {
  const node = memoryNode('pve1');
  const files = new Map([[PATH, text]]);
  node.tree = files;
  return { files, ports: node.ports, seen: createHash('sha256').update(text).digest('hex') };
}

describe('the file of a locked guest', () => {
  const LOCKED = 'lock: backup\nmemory: 16\n';
  const refusal = /VM 100 is locked \(backup\), so its file was not changed/;

  test('is not written, removed or moved by the app, also not with its folder', async () => {
    const { files, ports, seen } = nodeWith(LOCKED);
    await assert.rejects(writeFile(ports, PATH, btoa('memory: 32\n'), seen), refusal);
    await assert.rejects(removeFile(ports, PATH, seen), refusal);
    for (const from of [PATH, 'nodes/pve1/qemu-server', 'nodes/pve1', 'nodes'])
      await assert.rejects(renameFile(ports, from, 'elsewhere'), refusal, from);
    assert.deepEqual([...files], [[PATH, LOCKED]]);
  });

  test('a lock in a snapshot does not count, and the app writes no lock', async () => {
    const { ports, seen } = nodeWith(`memory: 16\n\n[before]\n${LOCKED}`);
    await assert.rejects(writeFile(ports, PATH, btoa(LOCKED), seen), /would lock VM 100 permanently/);
    assert.deepEqual(await writeFile(ports, PATH, btoa('memory: 32\n'), seen), { kind: 'done' });
  });

  test('gets a former version only with --skiplock, and a restore neither takes a lock nor brings one back', async () => {
    const { files, ports } = nodeWith(LOCKED);
    await assert.rejects(restoreVersion(ports, PATH, btoa('memory: 32\n')), refusal);
    const skipped = await restoreVersion(ports, PATH, btoa('memory: 32\n'), { skipLock: true });
    assert.match(skipped.join(), /bypassed the lock on VM 100 \(backup\)/);
    assert.equal(files.get(PATH), 'memory: 32\nlock: backup\n');
    files.set(PATH, 'memory: 32\n');
    assert.match(
      (await restoreVersion(ports, PATH, btoa(LOCKED))).join(),
      /"lock: backup" was omitted from the restored version/,
    );
    assert.equal(files.get(PATH), 'memory: 16\n');
  });
});

describe('a file that a service cannot read', () => {
  const JOB = 'vzdump: nightly\n\tschedule 02:00\n\tall 1\n';

  test('each kind of file has its faults, and a correct one has none', () => {
    for (const [path, right, wrong, fault] of [
      [
        'jobs.cfg',
        JOB,
        `${JOB}storage nas\n`,
        /^line 4 \("storage nas"\) cannot be parsed, so a job may be missing, and no job prunes backups$/,
      ],
      ['jobs.cfg', JOB, JOB.replace('02:00', '25:00'), /^the job nightly creates no backups: /],
      [
        'jobs.cfg',
        JOB.replace('all 1', 'pool web'),
        JOB.replace('all 1', 'pool db'),
        /the pool db is not defined in user\.cfg$/,
      ],
      ['storage.cfg', 'lvm: big\n\tvgname big\n', 'dir: data\n', /^the storage data cannot be used: it has no path$/],
      ['storage.cfg', '', 'dir data\n\tpath /data\n', /^line 1 \("dir data"\) cannot .* cannot be deleted$/],
      ['datacenter.cfg', '# mine\nnext-id: lower=200\n', 'next-id: lower=2\n', /^no VMID can be chosen/],
      ['datacenter.cfg', 'keyboard: de\n', 'migration secure\n', /^line 1 cannot be parsed/],
      [PATH, 'cipassword: secret\n', 'cipassword secret\n', /^line 1 cannot be parsed, so this guest cannot be cloned/],
      ...['firewall/cluster.fw', 'nodes/pve1/host.fw', 'firewall/100.fw'].map(
        (one) =>
          [
            one,
            '[RULES]\nIN ACCEPT -p tcp\n',
            '[RULES]\nIN ACEPT -p tcp\n',
            /^the file cannot take effect because of line 2/,
          ] as const,
      ),
    ] as const) {
      const behind = path === 'jobs.cfg' ? 'pool:web::100::\n' : '';
      assert.deepEqual(faultsOfFile(path, right, behind), [], right);
      assert.match(faultsOfFile(path, wrong, behind).join('\n'), fault);
    }
  });

  test('is a failed task once, also over a restart, and again when the fault returns', async () => {
    const { files, ports } = nodeWith('memory 16\n');
    const lines: Task[] = [];
    const tasks = taskLog({
      node: 'pve1',
      login: ports.login,
      process: null,
      now: () => lines.length,
      append: (task) => void lines.push(task),
      read: () => lines,
      newer: () => 0,
    });
    const started = (): UnreadableFiles => new UnreadableFiles({ node: 'pve1', tasks, tree: ports.tree });
    const failed = (): string[] => lines.filter(({ outcome }) => outcome === 'failed').map(({ title }) => title);
    await started().look();
    const service = started();
    for (const text of ['wrong\n', 'wrong\n\n', JOB, 'wrong\n']) {
      files.set('jobs.cfg', text);
      service.noteChange('jobs.cfg');
      await service.look();
    }
    assert.deepEqual(failed(), [`Read /etc/pve/${PATH}`, 'Read /etc/pve/jobs.cfg', 'Read /etc/pve/jobs.cfg']);
  });
});
