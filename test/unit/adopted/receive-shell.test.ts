/** A node installs no file of which only a part has arrived. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { NODE_SHELL } from '../../../electron/host/node-scripts/scripts.ts';

const skip = process.platform !== 'linux' && 'needs a POSIX shell';

function receive(sent: string, arrived: string): [number | null, string] {
  const script = `${NODE_SHELL}\nreceive ${Buffer.byteLength(sent)}`;
  const { status, stdout } = spawnSync('sh', ['-c', script], { input: arrived, encoding: 'utf8' });
  return [status, stdout];
}

test('a whole file passes unchanged', { skip }, () => {
  for (const text of ['totem {\n}\n', 'no end', '# Größe \\n %s $HOME.\n\n\n'])
    assert.deepEqual(receive(text, text), [0, text]);
});

test('a file that a lost connection has cut off prints nothing, and fails', { skip }, () => {
  const text = 'totem {\n}\nquorum {\n}\n';
  for (const length of [0, 10, text.length - 1]) assert.deepEqual(receive(text, text.slice(0, length)), [1, '']);
});
