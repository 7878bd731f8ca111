/** The targets of a command that keeps running, while hosts.json is damaged. The hosts are sockets on loopback that close at once. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { Session } from '../../../electron/command/session.ts';
import { listSavedNotices } from '../../../electron/host/damage-notices.ts';
import { User } from '../../run-ringmaster.ts';

async function listen(t: TestContext): Promise<number> {
  const server = createServer((socket) => socket.destroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
}

for (const isRestored of [false, true])
  test(`the doubt about a name ends when ${isRestored ? 'its host is restored' : 'the notice is dismissed'}`, async (t) => {
    const user = new User();
    const home = process.env['HOME'];
    process.env['HOME'] = user.home;
    t.after(() => {
      process.env['HOME'] = home;
      user.remove();
    });
    user.write('.ssh/config', `Host prod\n  HostName 127.0.0.1\n  Port ${await listen(t)}\n`);
    const saveHosts = (text: string): string => user.write('.config/ringmaster/hosts.json', text);
    saveHosts('{"version":2,"hos');
    const session = new Session(['prod'], { settings: user.settings, timeout: 5 }, 'watch');
    t.after(() => session.close());
    async function readGaps(): Promise<string> {
      await session.connect();
      return session.listSubjects()[0]?.gaps.join(' ') ?? assert.fail();
    }
    assert.match(await readGaps(), /prod may be the name of a saved host/);

    const host = { name: 'prod', address: '127.0.0.1', port: await listen(t), user: 'root', identityFile: null };
    saveHosts(JSON.stringify({ version: 2, hosts: isRestored ? [{ id: 'h1', host }] : [], marks: [] }));
    assert.equal((await readGaps()).includes('may be the name'), !isRestored);
    for (const { file } of listSavedNotices(user.settings)) rmSync(join(user.settings, file));
    assert.doesNotMatch(await readGaps(), /may be the name/);
    assert.equal(
      session.snapshot().hosts.some((view) => view.host.port === host.port),
      isRestored,
    );
  });
