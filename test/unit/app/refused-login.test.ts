/** A node of Proxmox VE refuses root's keys while /etc/pve is not mounted. The app tries again when its peers see it back. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { err } from '../../../agent/core/result.ts';
import { RemoteHost } from '../../../electron/host/fleet/remote-host.ts';

/** Resolves to a function that tells the host of its membership, and resolves to the number of logins so far. */
async function refusingHost(t: TestContext, failure: { readonly attended?: string } = {}) {
  let logins = 0;
  const ignore = (): void => undefined;
  const host = new RemoteHost({
    id: 'h1',
    entry: { name: 'pve1', address: '192.0.2.1', port: 22, user: 'root', identityFile: null },
    labKnownHosts: null,
    connectSimulated: () => {
      logins += 1;
      return Promise.resolve(err({ kind: 'login-refused', reason: 'Permission denied.', ...failure }));
    },
    appKnownHosts: '',
    bundleDirectory: '',
    isUnwatched: () => false,
    events: {
      changed: ignore,
      measured: ignore,
      event: ignore,
      logged: ignore,
      step: ignore,
      treeChanged: ignore,
      inspected: ignore,
    },
  });
  t.after(() => host.stop());
  await nextTurn();
  return async (...states: readonly boolean[]): Promise<number> => {
    for (const isWorking of states) {
      host.noteMembership(isWorking);
      await nextTurn();
    }
    return logins;
  };
}

test('a refused login is retried once each time the node returns', async (t) => {
  const note = await refusingHost(t);
  assert.equal(await note(true, true), 1);
  assert.equal(await note(false, false), 1);
  assert.equal(await note(true, true), 2);
  assert.equal(await note(false, true), 3);
});

test('a login that needs a code or a touch waits for the user', async (t) => {
  const note = await refusingHost(t, { attended: 'root@pve1' });
  assert.equal(await note(false, true), 1);
});
