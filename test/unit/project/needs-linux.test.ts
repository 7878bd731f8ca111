import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { test } from 'node:test';
import { whyNeedsLinux } from '../../../build/test-run/needs-linux.ts';

test('a run on macOS or Windows skips every file of nodes, hosts and the app', () => {
  const files = globSync('test/{node,hosts,e2e}/**/*.test.ts').map((file) => file.replaceAll('\\', '/'));
  assert.ok(files.length > 100);
  assert.deepEqual(
    files.filter((file) => whyNeedsLinux(file) === null),
    [],
  );
});

test('it names the import that needs Linux, and runs a file that has none', () => {
  assert.equal(
    whyNeedsLinux('test/unit/os/run-program.test.ts'),
    'needs Linux: agent/os/run-program.ts starts programs',
  );
  assert.equal(whyNeedsLinux('test/unit/configuration/conf-edits.test.ts'), null);
});
