/** Tests the note for a node with newer software than Ringmaster is tested with. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checked, type Answers } from './checked-cluster.ts';

const findNote = (answers: Answers) => {
  const { findings, verdict } = checked((id) => (id === 2 ? answers : {}));
  return { verdict, note: findings.find(({ id }) => id === 'newer-version') };
};
const corosync = (version: string): Answers => ({
  'corosync-version': `Corosync Cluster Engine, version '${version}'`,
});
const withPacemaker = (...packages: string[]): Answers => ({
  running: 'corosync\npacemakerd\n',
  packages: packages.map((line) => `${line} install ok installed\n`).join(''),
});

test('a newer minor release is a note that names both releases, and leaves the cluster healthy', () => {
  const { note, verdict } = findNote(corosync('3.10.0'));
  assert.equal(verdict, 'healthy');
  assert.equal(note?.severity, 'info');
  assert.deepEqual(note.evidence, [
    { node: 'db2', text: 'Corosync 3.10 is installed. The newest tested release is 3.2.' },
  ]);
});

test('the versions of Proxmox VE and of the packages of Debian, RHEL and SUSE are compared', () => {
  const read = (answers: Answers) => findNote(answers).note?.evidence?.[0]?.text.match(/\S+ \S+(?= is installed)/g);
  assert.deepEqual(read({ 'pve-version': 'pve-manager/10.0.3/abc' }), ['VE 10.0']);
  assert.deepEqual(read(withPacemaker('pacemaker 1:3.1.0-1', 'pcs 0.13.0-2.el11', 'crmsh 6.0.0+20280101.abc-1.1')), [
    'Pacemaker 3.1',
    'pcs 0.13',
    'crmsh 6.0',
  ]);
});

test('a patch release, an unreadable version and a package that the cluster does not use get no note', () => {
  for (const answers of [
    corosync('3.2.9'),
    corosync('git-abc'),
    { 'pve-version': 'pve-manager/9.3.14/abc' },
    withPacemaker('pacemaker 3.0.9-1', 'pcs 0.12.11-1', 'crmsh 5.0.0~rc1-1'),
    { packages: 'pcs 0.13.0-1 install ok installed\n' },
  ])
    assert.equal(findNote(answers).note, undefined, JSON.stringify(answers));
});
