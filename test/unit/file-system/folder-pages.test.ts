/**
 * Tests the pages of a folder that a desktop shows: sorted, filtered, and kept current without reading the folder again.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { TreeEntry } from '../../../agent/core/pmxcfs/control.ts';
import { FolderPages } from '../../../agent/changes/edit-files/folder-pages.ts';
import type { Page } from '../../../agent/core/tree/folder-order.ts';

/** A tree whose only folder is `large`. */
class Folder {
  readonly entries = new Map<string, TreeEntry>();
  lists = 0;
  readonly pages = new FolderPages({
    list: async (path) => {
      if (path !== 'large') throw new Error(`ENOENT: ${path}`);
      this.lists += 1;
      return [...this.entries.values()];
    },
    stat: async (path) => {
      const found = this.entries.get(path.slice('large/'.length));
      if (found === undefined) throw new Error(`ENOENT: ${path}`);
      return found;
    },
  });

  put(name: string, kind: TreeEntry['kind'] = 'file', size = 0): void {
    this.entries.set(name, { name, kind, size, mtimeMs: 0, mode: 0o640 });
    this.pages.changed(`large/${name}`);
  }
  remove(name: string): void {
    this.entries.delete(name);
    this.pages.changed(`large/${name}`);
  }
  page(from = 0, more: { filter?: string; around?: string } = {}): Promise<Page<TreeEntry>> {
    return this.pages.page('large', { from, most: 3, ...more }, true);
  }
}
const namesOf = ({ entries }: Page<TreeEntry>): string[] => entries.map(({ name }) => name);

function folder(): Folder {
  const made = new Folder();
  for (const name of ['b10', 'b9', '.hidden', 'A1']) made.put(name);
  made.put('zone', 'directory');
  return made;
}

describe('the pages of a folder', () => {
  test('have directories first, then files by name, and hidden ones last', async () => {
    const one = folder();
    assert.deepEqual(namesOf(await one.page()), ['zone', 'A1', 'b9']);
    assert.deepEqual(await one.page(3).then(({ total, from, entries }) => [total, from, entries.length]), [5, 3, 2]);
  });

  test('can be limited to the files with a text in their name', async () => {
    const found = await folder().page(0, { filter: 'B' });
    assert.deepEqual([found.total, namesOf(found)], [3, ['zone', 'b9', 'b10']]);
  });

  test('can be asked for by a name', async () => {
    const found = await folder().page(0, { around: 'b10' });
    assert.deepEqual([found.from, namesOf(found)], [3, ['b10', '.hidden']]);
  });

  test('follow changes without reading the whole folder again', async () => {
    const one = folder();
    await one.page();
    one.put('a0');
    one.put('b9', 'file', 7);
    one.remove('A1');
    const found = await one.page();
    assert.deepEqual(namesOf(found), ['zone', 'a0', 'b9']);
    assert.equal(found.entries[2]?.size, 7);
    assert.equal(one.lists, 1);
  });

  test('are read again after a change of the folder itself, and after very many changes', async () => {
    const one = folder();
    await one.page();
    for (const path of ['large', '']) one.pages.changed(path);
    await one.page();
    assert.equal(one.lists, 2);
    for (let index = 0; index < 1_001; index += 1) one.put(`more-${index}`);
    assert.equal((await one.page()).total, 1_006);
    assert.equal(one.lists, 3);
  });

  test('fail when there is no such folder', async () => {
    const one = folder();
    await assert.rejects(one.pages.page('absent', { from: 0, most: 3 }, true), /ENOENT/);
    await assert.rejects(one.pages.page('absent', { from: 0, most: 3 }, true), /ENOENT/);
  });
});
