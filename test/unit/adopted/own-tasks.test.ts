/** Tests the tasks that the app records itself, because no agent does. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import assert from 'node:assert/strict';
import { processMark } from '../../../agent/os/process-state.ts';
import { appendTo } from '../../../agent/os/task-files.ts';
import type { EndedApply, Task } from '../../../electron/host/api.ts';
import { Operations } from '../../../electron/host/operations.ts';
import { OwnTasks } from '../../../electron/host/task-log/own-tasks.ts';

const settingsDirectory = mkdtempSync(join(tmpdir(), 'ringmaster-own-tasks-'));
after(() => rmSync(settingsDirectory, { recursive: true }));

const applied: EndedApply = {
  id: 'a1',
  author: 'ann@laptop',
  leader: 'laptop',
  startedMs: 5,
  endedMs: 9,
  fromVersion: 3,
  version: 4,
  method: 'reload',
  changes: ['The token timeout changes.'],
  outcome: 'reverted',
  reason: 'no quorum',
  by: 'pve2',
  before: '',
  after: '',
};

const open = (): OwnTasks =>
  new OwnTasks({
    demoLog: () => null,
    settingsDirectory,
    keepsTaskLog: (clusterId) => clusterId !== 'proxmox',
    applies: () => [applied],
    author: () => 'ann@laptop',
    warn: (message) => assert.fail(message),
  });

it('are those on clusters without our agent, and removals of the agent', async () => {
  const tasks = open();
  const operations = new Operations({ changed: () => undefined, begun: (view) => tasks.begin(view) });
  const plan = { title: 'Join', result: 'It is a member.', cancellable: false };
  operations.start({ ...plan, kind: 'join', clusterId: 'proxmox', locks: ['a'] }, async () => undefined);
  operations.start({ ...plan, kind: 'join', clusterId: 'ours', locks: ['b'] }, async () => undefined);
  operations.start({ ...plan, kind: 'uninstall-agent', title: 'Remove', locks: ['c'] }, () =>
    Promise.reject(new Error('it is in a cluster')),
  );
  operations.start({ ...plan, kind: 'test-network', clusterId: 'proxmox', locks: ['d'] }, async () => undefined);
  await new Promise((resolve) => setImmediate(resolve));
  const titlesOf = (id: string): string[] =>
    tasks.all({ id, name: id, members: [] }).flatMap(({ kind, title }) => (kind === 'apply-conf' ? [] : title));
  assert.deepEqual([titlesOf('proxmox'), titlesOf('another')], [['Join'], []]);
  const found = tasks.all().map(({ by, detail, outcome, title }) => `${outcome}: ${title} by ${by}: ${detail}`);
  assert.deepEqual(found.toSorted(), [
    'done: Join by ann@laptop: It is a member.',
    'failed: Remove by ann@laptop: it is in a cluster',
    'undone: Apply corosync.conf version 4 by ann@laptop: no quorum (pve2)',
  ]);
});

it('are broken off when the app that did them has ended, and not while another one runs', () => {
  const write = appendTo(join(settingsDirectory, 'tasks'), (message) => assert.fail(message));
  const task: Omit<Task, 'id'> = {
    format: 1,
    kind: 'remove-node',
    title: 'Remove pve9',
    by: 'ann@laptop',
    from: null,
    node: 'pve1',
    startedMs: 1,
    endedMs: null,
    outcome: 'running',
    detail: '',
  };
  write({ ...task, id: 'dead', process: '4194304 1' });
  write({ ...task, id: 'living', process: processMark(process.pid) ?? '' });
  write({ ...task, id: 'before' });
  const found = open()
    .all()
    .filter(({ title }) => title === task.title);
  assert.deepEqual(Object.fromEntries(found.map(({ id, outcome }) => [id, outcome])), {
    dead: 'broken-off',
    living: 'running',
    before: 'broken-off',
  });
});
