/** Tests on an ordinary directory how the clients of the fault runs share one descriptor of the mount. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { open, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { NotBegun } from '../../jepsen/client/errors.ts';
import { HeldMount, type MountedFolder } from '../../jepsen/client/held-mount.ts';

class Unmounted extends Error {
  readonly code = 'ENOTCONN';
}

describe('a mount that goes away under the clients', { skip: process.platform !== 'linux' }, () => {
  let directory = '';
  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'ringmaster-held-'));
    writeFileSync(join(directory, 'r0'), 'there');
  });
  after(() => rmSync(directory, { recursive: true }));

  const findsItGone = (mount: HeldMount): Promise<void> =>
    assert.rejects(
      mount.use(() => Promise.reject(new Unmounted())),
      Unmounted,
    );

  test('stays the same one for an action that has begun, and is another one for the next', async () => {
    const mount = new HeldMount(() => open(directory));
    let old: MountedFolder | undefined;
    await mount.use(async (folder) => {
      old = folder;
      await findsItGone(mount);
      assert.equal(await readFile(folder.at('r0'), 'utf8'), 'there');
      const next = await mount.use((other) => Promise.resolve({ number: other.number, path: other.at('r0') }));
      assert.equal(next.number, folder.number + 1);
      assert.notEqual(next.path, folder.at('r0'));
      assert.equal(await readFile(folder.at('r0'), 'utf8'), 'there');
    });
    // The old descriptor is closed, because no action uses it any more.
    await assert.rejects(readFile(old?.at('r0') ?? ''));
    await findsItGone(mount);
  });

  test('lets no action begin while there is no other one', async () => {
    const mount = new HeldMount(() => Promise.reject(new Unmounted()));
    const begun: number[] = [];
    await assert.rejects(
      mount.use(({ number }) => Promise.resolve(begun.push(number))),
      (error) => error instanceof NotBegun && error.code === 'ENOTCONN',
    );
    assert.deepEqual(begun, []);
  });
});
