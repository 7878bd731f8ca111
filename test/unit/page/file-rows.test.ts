/** Tests the lines of the file tree when only some of its entries were read. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { TreeEntry } from '../../../electron/host/api.ts';
import { PAGE, Rows, type PagedFolder } from '../../../renderer/features/files/rows.ts';

const entry = (name: string, kind: TreeEntry['kind'] = 'file'): TreeEntry => ({
  name,
  kind,
  size: 0,
  mtimeMs: 0,
  mode: 0o640,
});
const folder = (total: number, ...pages: [number, TreeEntry[]][]): PagedFolder => ({ total, pages: new Map(pages) });

describe('the lines of the file tree', () => {
  const folders = new Map([
    ['', folder(3, [0, [entry('a', 'directory'), entry('b', 'directory'), entry('c')]])],
    ['a', folder(100_000, [0, [entry('x', 'directory')]], [2, [entry('far')]])],
    ['a/x', folder(1, [0, [entry('deep')]])],
    ['b', folder(1, [0, [entry('last')]])],
  ]);
  const shown = (rows: Rows, ...lines: number[]): (string | null | undefined)[] =>
    lines.map((line) => rows.at(line)?.path);

  test('are those of the opened folders', () => {
    const rows = new Rows(folders, ['a', 'a/x', 'b', 'gone', 'b/gone']);
    assert.equal(rows.length, 3 + 100_000 + 1 + 1);
    assert.deepEqual(shown(rows, 0, 1, 2, 3), ['a', 'a/x', 'a/x/deep', null]);
    assert.deepEqual(shown(rows, 100_002, 100_003, 100_004, 100_005), ['b', 'b/last', 'c', undefined]);
    assert.deepEqual(shown(rows, -1), [undefined]);
    assert.deepEqual(rows.at(2), {
      folder: 'a/x',
      position: 0,
      total: 1,
      level: 3,
      entry: entry('deep'),
      path: 'a/x/deep',
    });
  });

  test('are found by path, where their page was read', () => {
    const rows = new Rows(folders, ['a', 'a/x']);
    assert.equal(rows.lineOf('a/far'), 2 + 2 * PAGE);
    assert.equal(rows.lineOf('c'), 100_003);
    for (const path of ['a/other', 'b/last', 'absent/x']) assert.equal(rows.lineOf(path), -1, path);
  });

  test('know the line of their folder', () => {
    const rows = new Rows(folders, ['a', 'a/x', 'b']);
    assert.deepEqual(
      [0, 1, 2, 50, 100_003].map((line) => rows.parentOf(line)),
      [-1, 0, 1, 0, 100_002],
    );
  });
});
