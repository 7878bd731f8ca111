/** Runs the commands that install a file and take it back, in a temporary directory. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setConfigVersion } from '../../../agent/core/conf/index.ts';
import { FAULTS, SimulatedCluster } from './simulated-cluster.ts';

/** n3 has another address. Runs the steps of n1 up to the first reload, and then their undo while Corosync runs this version. */
function failRepair(t: TestContext, former: (conf: string) => string, running: number) {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-undo-'));
  t.after(() => rmSync(root, { recursive: true }));
  const cluster = new SimulatedCluster('pacemaker', 3);
  const conf = setConfigVersion(cluster.conf, 5);
  for (const node of cluster.nodes) Object.assign(node, { disk: conf, loaded: { ...node.loaded, text: conf } });
  FAULTS['one address'](cluster, cluster.node(2));
  cluster.node(0).disk = former(conf);
  const file = join(root, 'etc/corosync/corosync.conf');
  mkdirSync(join(root, 'etc/corosync'), { recursive: true });
  writeFileSync(file, former(conf));
  writeFileSync(join(root, 'corosync'), '#!/bin/sh\n', { mode: 0o755 });
  writeFileSync(join(root, 'corosync-cmapctl'), `#!/bin/sh\necho 'totem.config_version (u64) = ${running}'\n`, {
    mode: 0o755,
  });
  const run = (command: string): void =>
    void execFileSync('sh', ['-c', command], { env: { PATH: `${root}:/usr/bin:/bin` } });
  const { steps } = cluster.plan(
    {},
    cluster.evidence(() => ({ root })),
  );
  const done = steps
    .slice(
      0,
      steps.findIndex(({ action }) => action.kind === 'reload'),
    )
    .filter(({ where }) => where === 'n1');
  for (const { command } of done) run(command);
  const installed = readFileSync(file, 'utf8');
  assert.match(installed, /config_version: 6$/m);
  run(done.at(-1)?.undo ?? assert.fail());
  return { conf, installed, left: readFileSync(file, 'utf8') };
}

test('a node gets its former file back', (t) => {
  const { conf, left } = failRepair(t, (text) => text, 5);
  assert.equal(left, conf);
});

test('a node whose former file was empty keeps the new one, under the running version', (t) => {
  const { installed, left } = failRepair(t, () => '', 5);
  assert.equal(left, setConfigVersion(installed, 5));
});

test('a file that Corosync has loaded stays', (t) => {
  const { installed, left } = failRepair(t, (text) => text, 6);
  assert.equal(left, installed);
});
