/** Runs the last step of an address change in a real shell, on folders that stand for two nodes. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { removeKey } from '../../../agent/core/conf/edits.ts';
import { listVersionSteps } from '../../../electron/host/drivers/addresses/drop-version.ts';
import type { SshConnection } from '../../../electron/host/ssh/connection.ts';
import { conf as FINAL } from '../adopted/recorded-cluster.ts';

const BARE = removeKey(FINAL, 'totem', 'config_version');

/** Resolves to the sentence for the result, and the files afterwards. */
async function runStep(context: TestContext, texts: readonly string[]) {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-version-'));
  context.after(() => rmSync(root, { recursive: true }));
  const tools = {
    'corosync-cfgtool': `touch '${root}/reloaded'`,
    'corosync-cmapctl': `[ -e '${root}/reloaded' ] || echo 'totem.config_version (u64) = 1'`,
  };
  for (const [name, body] of Object.entries(tools))
    writeFileSync(join(root, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  const members = texts.map((text, index) => {
    const folder = join(root, `n${index}`);
    mkdirSync(folder);
    writeFileSync(join(folder, 'corosync.conf'), text);
    const exec = async (script: string, input?: Buffer) => {
      const env = { PATH: `${root}:${process.env['PATH']}` };
      const ran = spawnSync('sh', ['-c', script.replaceAll('/etc/corosync', folder)], { input, env, encoding: 'utf8' });
      return { code: ran.status ?? 1, stdout: ran.stdout, stderr: ran.stderr };
    };
    return { name: `n${index}`, nodeId: index + 1, hostId: '', folder, ssh: { exec } as SshConnection };
  });
  const [step = assert.fail()] = listVersionSteps({ manager: 'plain', conf: BARE, members }, FINAL, () => members);
  await step.run({ log: () => undefined, passwords: {} });
  const files = members.flatMap(({ folder }) =>
    readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8')),
  );
  return { outcome: step.outcome?.(), files };
}

test('a cluster without a config_version loses the temporary one, and any other keeps it', async (context) => {
  assert.deepEqual(await runStep(context, [FINAL, FINAL]), { outcome: null, files: [BARE, BARE] });
  assert.deepEqual(
    listVersionSteps({ manager: 'plain', conf: FINAL, members: [] }, FINAL, () => []),
    [],
  );
});

test('no file is replaced if somebody has edited one, and the result says what is left to do', async (context) => {
  const texts = [FINAL, `# edited\n${FINAL}`];
  const { files, outcome } = await runStep(context, texts);
  assert.deepEqual(files, texts);
  assert.match(outcome ?? '', /not removed.*n1: corosync\.conf has changed in the meantime\. Delete that line/);
});
