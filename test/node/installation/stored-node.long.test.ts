/**
 * Tests that today's agent can use a node that an earlier release has left: its tree, its history and the answers of its
 * commands.
 */
import assert from 'node:assert/strict';
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { EndedApply } from '../../../agent/rpc/api.ts';
import { brokenPromises, listDocuments, type ListedDocument } from './json-documents.ts';
import { StoredNode } from './stored-node.ts';

const promised = JSON.parse(
  readFileSync(join(import.meta.dirname, '../../fixtures/formats/json-documents.json'), 'utf8'),
) as Record<string, ListedDocument>;

describe('a node of the first release', { skip: process.platform !== 'linux' }, () => {
  const node = new StoredNode();
  const read = (...args: string[]): string => {
    const { code, out, err } = node.run('pvecm', ...args);
    assert.equal(code, 0, err);
    return out;
  };
  const applies = (): EndedApply[] => (JSON.parse(read('conf', 'history', '--json')) as { ended: EndedApply[] }).ended;

  const second = join(node.root, 'var/lib/pve-cluster');

  before(async () => {
    cpSync(join(node.root, 'var/lib/ringmaster/tree'), second, { recursive: true });
    await node.start();
  });
  after(() => node.remove());

  test('has its files and their former versions', () => {
    assert.match(read('history', 'storage.cfg'), /^now .* storage\.cfg\n(.*\n)*12dd107c20 /);
    assert.equal(read('history', '--show', 'cd93fc7cff'), 'name: first\nmemory: 512\n');
  });

  test('names a second database of an earlier agent, and keeps it', () => {
    const words = `${second}/config.db is a second /etc/pve database`;
    assert.ok(read('status').includes(words));
    assert.ok(readFileSync(join(node.root, 'var/log/ringmaster/events.jsonl'), 'utf8').includes(words));
    assert.ok(existsSync(join(second, 'config.db')));
  });

  test('has every version of corosync.conf, and goes back to one', () => {
    assert.deepEqual(
      applies().map(({ fromVersion, version, outcome, by }) => [fromVersion, version, outcome, by]),
      [
        [5, 6, 'reverted', 'root@desk'],
        [4, 5, 'confirmed', 'root@desk'],
        [3, 4, 'confirmed', 'root@desk'],
      ],
    );
    assert.match(read('conf', 'revert', '3', '--yes'), /Version 7 is confirmed/);
    const [newest, ...others] = applies();
    assert.match(newest?.after ?? '', /token: 2000/);
    assert.equal(others.length, 3);
  });
});

test('a node of release ca6ff8d6 has its applies, its file history and its tasks', async () => {
  const node = new StoredNode(undefined, 'ca6ff8d6/node');
  try {
    await node.start();
    const { ended } = JSON.parse(node.run('pvecm', 'conf', 'history', '--json').out) as { ended: EndedApply[] };
    assert.deepEqual(
      ended.map(({ outcome, version }) => `${version} ${outcome}`),
      ['8 confirmed', '7 confirmed', '6 reverted', '5 confirmed', '4 confirmed'],
    );
    // That release stored the version that its restore has replaced.
    assert.match(
      node.run('pvecm', 'history', 'nodes/pve1/qemu-server/100.conf').out,
      /^626185dec7 .*\n +- memory: 1024$/m,
    );
    assert.match(node.run('pvecm', 'log').out, /Restore version cd93fc7cff of a file/);
    assert.match(node.run('pvecm', 'conf', 'revert', '7', '--yes').out, /Version 9 is confirmed/);
  } finally {
    await node.remove();
  }
});

test('every command still prints the fields that 0.5.0 printed with --json', async () => {
  const node = new StoredNode();
  try {
    await node.start();
    // The file's only note, transport-not-knet, is now a warning. The release notes have the upgrade step.
    const noteFields = Object.keys(promised['conf check FILE']?.fields ?? {}).filter((path) =>
      path.startsWith('notes[]'),
    );
    assert.deepEqual(
      brokenPromises(promised, listDocuments(node)),
      noteFields.map((path) => `"pvecm conf check FILE --json" no longer prints ${path}.`),
    );
  } finally {
    await node.remove();
  }
});
