/** Tests that the supervisor and pmxcfs of a node without root live without their logs. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { greet } from '../../../agent/cli/installation/supervise.ts';
import { supervisorLog } from '../../../agent/os/daemon-output.ts';
import { eventFile } from '../../../agent/os/event-log.ts';
import { nodeLayout, type NodeLayout } from '../../../agent/os/layout.ts';
import { project } from '../../../build/project.ts';

const FAULTS: Readonly<Record<string, (layout: NodeLayout) => void>> = {
  'are on a full disk': (layout) => {
    mkdirSync(layout.log, { recursive: true });
    for (const file of [supervisorLog(layout), eventFile(layout)]) symlinkSync('/dev/full', file);
  },
  'cannot be opened': ({ log }) => {
    mkdirSync(dirname(log), { recursive: true });
    writeFileSync(log, '');
  },
};

async function until(what: string, holds: () => boolean): Promise<void> {
  for (const end = performance.now() + 30_000; !holds(); await sleep(50)) assert.ok(performance.now() < end, what);
}

for (const [fault, cause] of Object.entries(FAULTS)) {
  test(`a node starts although its logs ${fault}`, async () => {
    const root = mkdtempSync(join(tmpdir(), 'ringmaster-log-'));
    const env = { ...process.env, RINGMASTER_ROOT: root, RINGMASTER_HOSTNAME: 'pve1' };
    const layout = nodeLayout(env);
    cause(layout);
    try {
      await promisify(execFile)(process.execPath, [join(project, 'agent/cli/main.ts'), 'supervise', '--detach'], {
        env,
      });
      await until('pmxcfs does not serve', () => existsSync(layout.fileSystemSocket));
      assert.notEqual(await greet(layout), null);
    } finally {
      const running = await greet(layout);
      if (running !== null) {
        process.kill(running.pid, 'SIGTERM');
        await until('the supervisor does not end', () => !existsSync(layout.supervisorSocket));
      }
      rmSync(root, { recursive: true });
    }
  });
}
