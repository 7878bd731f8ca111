import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { openInBrowser, writeRedirect } from '../../../build/open-browser.ts';

test(
  'the token of the address is in no argument, which every user can read, but in a file for this user alone',
  { skip: process.platform !== 'linux' && 'xdg-open is of Linux' },
  async () => {
    const home = mkdtempSync(join(tmpdir(), 'ringmaster-open-'));
    const before = { ...process.env };
    const seen = join(home, 'arguments');
    mkdirSync(join(home, 'bin'));
    writeFileSync(
      join(home, 'bin', 'xdg-open'),
      `#!/bin/sh\nprintf '%s\\n' "$@" > ${seen}.new; mv ${seen}.new ${seen}\n`,
    );
    chmodSync(join(home, 'bin', 'xdg-open'), 0o755);
    Object.assign(process.env, { DISPLAY: ':9', XDG_RUNTIME_DIR: home, PATH: `${home}/bin:${before['PATH']}` });
    try {
      assert.ok(await openInBrowser('http://127.0.0.1:1/?token=secret'));
      for (let tries = 0; !existsSync(seen) && tries < 200; tries += 1) await sleep(20);
      const [file = '', ...more] = readFileSync(seen, 'utf8').trim().split('\n');
      assert.deepEqual(more, []);
      assert.ok(file.startsWith(home) && !file.includes('secret'), file);
      assert.match(readFileSync(file, 'utf8'), /url=http:\/\/127\.0\.0\.1:1\/\?token=secret"/);
      assert.equal(statSync(file).mode & 0o777, 0o600);
      assert.equal(statSync(dirname(file)).mode & 0o777, 0o700);
    } finally {
      process.env = before;
      rmSync(home, { recursive: true, force: true });
    }
  },
);

test('the file that leads to the address goes with its folder', () => {
  const { file, remove } = writeRedirect('http://127.0.0.1:1/', tmpdir());
  remove();
  assert.ok(!existsSync(dirname(file)));
});
