/** Every guide in agent/manual/guides has the same parts, so that a reader under stress knows where to look. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSources } from '../../../agent/cli/manual/manual.ts';
import { plain, readPage } from '../../../agent/cli/manual/sections.ts';

const PARTS = ['Before you begin', 'Steps', 'What you should see', 'If something goes wrong'];

for (const [page, markdown] of readSources()) {
  if (!page.startsWith('guides/')) continue;
  test(`${page} says when to use it, what to check, the steps, the result, and what to do otherwise`, () => {
    const { blocks, sections } = readPage(page, markdown);
    const [scope = '', purpose = ''] = blocks.map((block) => (block.kind === 'paragraph' ? plain(block.line) : ''));
    assert.match(scope, /^Applies to: /);
    assert.match(purpose, /^Use this guide /);
    assert.deepEqual(
      sections.slice(0, PARTS.length).map(({ title }) => title),
      PARTS,
    );
    const [checks, steps, result, failures] = sections.map((section) => section.blocks);
    assert.ok(checks?.some(({ kind }) => kind === 'list'));
    assert.ok(steps?.some((block) => block.kind === 'list' && block.items[1]?.mark === '2.'));
    assert.ok(result?.some(({ kind }) => kind === 'paragraph'));
    assert.ok(failures?.some(({ kind }) => kind === 'terms'));
  });
}
