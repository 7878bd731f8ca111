/**
 * A standalone host of Proxmox VE. The stand-in for pmxcfs mounts /etc/pve, and holds its database open as the real one
 * does. Nothing that the app or a console tries may change a byte of it.
 */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { buildAgentBundle } from '../../../../build/agent-bundle.ts';
import { bootstrapAgent, readManifest } from '../../../../electron/host/agent/bootstrap.ts';
import type { SshConnection } from '../../../../electron/host/ssh/connection.ts';
import { must } from '../../../../electron/lab/run.ts';
import { bareNode, differences, execOn, NO_DIFFERENCES } from '../../bare-node.ts';
import { LabNodes, whyNoLab } from '../../lab-nodes.ts';
import { installPmxcfs, whyNoStandIn } from './pve-programs.ts';

const skip = whyNoLab || whyNoStandIn;
const arch = process.arch === 'arm64' ? 'arm64' : 'x64';

describe('a host of Proxmox VE', { skip }, () => {
  const lab = new LabNodes();
  let connection: SshConnection;
  let bundle = '';
  let agent = '';

  const on = (script: string): Promise<string> => execOn(connection, script);
  /** One line for every file and mount, and the checksums of the database and its log, which count every change. */
  const state = async (): Promise<string[]> => {
    const own = "-path '/etc/alternatives*' -o -path /var/log/sshd.log -o -path '/run/sshd*' -o -path '*/.cache*'";
    const said = await on(`find /etc /var /usr/local /run -xdev ! '(' ${own} ')' | sort
sha256sum /var/lib/pve-cluster/config.db /var/lib/pve-cluster/config.db-wal
grep /etc/pve /proc/self/mounts; ls -l /etc/pve; cat /etc/pve/storage.cfg
pidof pmxcfs`);
    return said.split('\n');
  };
  const untouched = async (before: readonly string[]): Promise<void> => {
    assert.deepEqual(differences(before, await state()), NO_DIFFERENCES);
  };

  before(async () => {
    bundle = await buildAgentBundle([arch]);
    const manifest = await readManifest(bundle);
    const runtime = manifest.runtimes[arch];
    assert.ok(runtime);
    const node = await bareNode(lab);
    ({ connection } = node);
    const { home } = node;
    // For the commands of a console: an agent that somebody has unpacked by hand.
    for (const [part, folder] of [
      [runtime.file, `agent/runtimes/${runtime.id}`],
      [manifest.program.file, `agent/agents/${manifest.version}`],
    ] as const) {
      mkdirSync(join(home, folder), { recursive: true });
      await must('tar', ['-xzf', join(bundle, part), '-C', join(home, folder)]);
    }
    agent = `/root/agent/agents/${manifest.version}/ringmaster-agent`;
    // `home` is /root of the node.
    installPmxcfs(join(home, '..'), null);
    await on("echo 'dir: local' > /etc/pve/storage.cfg && service pve-cluster start");
  });
  after(() => {
    connection?.close();
    lab.remove();
  });

  test('the app uploads nothing, and says whose host it is and what the app can do there', async () => {
    const before = await state();
    const outcome = await bootstrapAgent(connection, bundle, () => undefined);
    assert.ok(!outcome.ok);
    assert.match(
      outcome.error,
      /is managed by Proxmox VE: .*pmxcfs is running.*shows the cluster, edits corosync\.conf/,
    );
    await untouched(before);
  });

  for (const command of ['install', 'pvecm create mine', 'pvecm add 10.0.0.1', 'pmxcfs', 'pmxcfs --local --foreground'])
    test(`"${command}" on its console is refused before anything is written`, async () => {
      const before = await state();
      const { code, stderr } = await connection.exec(`${agent} ${command}`);
      assert.notEqual(code, 0);
      assert.match(stderr, /is managed by Proxmox VE/);
      await untouched(before);
    });

  test('"uninstall" removes the files of Ringmaster and nothing else', async () => {
    const before = await state();
    await on(`mkdir -p /var/lib/ringmaster/tree /var/log/ringmaster && echo totem > /var/lib/ringmaster/engine
cp -r /root/agent/agents /root/agent/runtimes /var/lib/ringmaster
touch /var/lib/corosync/ringmaster-ring-1 /var/lib/ringmaster/tree/config.db`);
    await on(agent.replace('/root/agent', '/var/lib/ringmaster') + ' uninstall');
    await untouched(before);
  });

  test('the database is intact after all of this', async () => {
    await on('service pve-cluster stop');
    // Version 1 is only in the write-ahead log.
    const read = `import sqlite3; d = sqlite3.connect("/var/lib/pve-cluster/config.db")
print(d.execute("PRAGMA integrity_check").fetchall(), d.execute("SELECT version FROM tree WHERE inode = 0").fetchall())`;
    assert.equal(await on(`python3 -c '${read}'`), "[('ok',)] [(1,)]\n");
  });
});
