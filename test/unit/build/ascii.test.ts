import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { transform } from 'esbuild';
import { asAscii, WITHOUT_TEMPLATES } from '../../../build/ascii.ts';

test('a program gives the same results when its text is ASCII', async () => {
  for (const source of [
    '/^[月월]µ$/.test("월µ")',
    '/^[😀]$/u.test("😀")',
    '/^\\…$/.test("…")',
    '/^\\\\…$/.test("\\\\…")',
    'String.raw`…\\n${1}`',
    '/*! © */ `${1}…`',
  ]) {
    const code = asAscii((await transform(source, WITHOUT_TEMPLATES)).code);
    assert.equal(Buffer.byteLength(code), code.length, code);
    assert.equal(runInNewContext(code), runInNewContext(source), code);
  }
});
