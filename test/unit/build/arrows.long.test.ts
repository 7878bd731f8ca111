/** The check that holds the arrows between folders must itself be able to fail. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, cpSync, writeFileSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'node:test';

const project = join(dirname(fileURLToPath(import.meta.url)), '../../..');

/** Runs the arrows check on a small house of the given files; returns its report. */
function arrows(files: Record<string, string>): { code: number | null; report: string } {
  const house = mkdtempSync(join(tmpdir(), 'ringmaster-arrows-'));
  try {
    for (const name of ['build/arrows.cjs', 'tsconfig.json', 'tsconfig.base.json']) {
      mkdirSync(dirname(join(house, name)), { recursive: true });
      cpSync(join(project, name), join(house, name));
    }
    symlinkSync(join(project, 'node_modules'), join(house, 'node_modules'));
    writeFileSync(join(house, 'package.json'), '{"type":"module"}');
    // TypeScript refuses a tsconfig.json that includes no file, and it does not include renderer/.
    writeFileSync(join(house, 'build/empty.ts'), '');
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(house, name)), { recursive: true });
      writeFileSync(join(house, name), text);
    }
    const depcruise = join(project, 'node_modules', '.bin', 'depcruise');
    const folders = [...new Set(Object.keys(files).map((name) => name.split('/')[0] ?? name))];
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      [depcruise, '--config', 'build/arrows.cjs', ...folders],
      { cwd: house, encoding: 'utf8' },
    );
    return { code: status, report: stdout + stderr };
  } finally {
    rmSync(house, { recursive: true, force: true });
  }
}

const fails = (name: string, rule: string, files: Record<string, string>): void => {
  test(name, () => {
    const { code, report } = arrows(files);
    assert.notEqual(code, 0, report);
    assert.match(report, new RegExp(rule));
  });
};

test('imports along the arrows pass', () => {
  const { code, report } = arrows({
    'agent/core/totem/ring.ts': 'export const ring = 1;\n',
    'agent/core/quorum/votes.ts': "import '../totem/ring.ts';\n",
    'agent/core/conf/voting.ts': "import '../quorum/votes.ts';\n",
    'agent/engine/daemon.ts':
      "import { ring } from '../core/totem/ring.ts';\nimport 'node:dgram';\nexport const daemon = ring;\n",
    'agent/changes/join/join.ts': "import { daemon } from '../../engine/daemon.ts';\nexport const join = daemon;\n",
    'agent/cli/pvecm.ts': "import { join } from '../changes/join/join.ts';\nexport const pvecm = join;\n",
  });
  assert.equal(code, 0, report);
});

fails('a pure folder may not import a node: module', 'pure-folders-have-no-edges', {
  'agent/core/totem/ring.ts': "import 'node:fs';\n",
});
fails('a pure folder may not take a type from one above it', 'pure-totem-knows-only-folders-below-it', {
  'agent/core/health/reading.ts': 'export type Reading = number;\n',
  'agent/core/totem/links.ts': "import type { Reading } from '../health/reading.ts';\nexport type Links = Reading[];\n",
});
fails('pure folders on one floor may not know each other', 'pure-ceph-intake-updates-knows-only-folders-below-it', {
  'agent/core/ceph/maps.ts': 'export const maps = 1;\n',
  'agent/core/updates/upgrade.ts': "import '../ceph/maps.ts';\n",
});
fails('os may not know the rolling update', 'os-knows-no-procedure', {
  'agent/core/rolling/scripts.ts': 'export const scripts = 1;\n',
  'agent/os/reboot.ts': "import '../core/rolling/scripts.ts';\n",
});
fails('a new folder of the agent needs a floor', 'agent-folder-has-a-floor', {
  'agent/backups/list.ts': 'export const list = 1;\n',
  'agent/cli/main.ts': "import '../backups/list.ts';\n",
});
fails('a rollout may not know the changes that it carries out', 'rollout-knows-no-folder-above-it', {
  'agent/changes/join/join.ts': 'export const join = 1;\n',
  'agent/rollout/follower.ts': "import { join } from '../changes/join/join.ts';\nexport const follower = join;\n",
});
fails('the engine may not know the changes above it', 'engine-knows-no-folder-above-it', {
  'agent/changes/join/join.ts': 'export const join = 1;\n',
  'agent/engine/daemon.ts': "import { join } from '../changes/join/join.ts';\nexport const daemon = join;\n",
});
fails('the agent may not import the desktop', 'agent-stands-alone', {
  'electron/host/app.ts': 'export const app = 1;\n',
  'agent/cli/main.ts': "import { app } from '../../electron/host/app.ts';\nexport const main = app;\n",
});
fails('the renderer may not import code of the host', 'renderer-takes-only-types-of-host', {
  'electron/host/api.ts': 'export const api = 1;\n',
  'renderer/main.ts': "import { api } from '../electron/host/api.ts';\nexport const main = api;\n",
});
fails('the host may not import an engine', 'host-speaks-to-agents-by-rpc', {
  'agent/engine/daemon.ts': 'export const daemon = 1;\n',
  'electron/host/app.ts': "import { daemon } from '../../agent/engine/daemon.ts';\nexport const app = daemon;\n",
});
fails('a package imported by a pure folder is an edge too', 'pure-folders-have-no-edges', {
  'agent/core/tree/tree.ts': "import { z } from 'zod';\nexport const tree = z;\n",
});
fails('two files may not import each other, not even types', 'no-circles', {
  'agent/os/layout.ts': "import type { Log } from './log.ts';\nexport type Layout = Log | null;\n",
  'agent/os/log.ts': "import type { Layout } from './layout.ts';\nexport type Log = Layout | null;\n",
});
fails('a driver may not import the other one', 'drivers-do-not-know-each-other', {
  'electron/host/drivers/agent/join.ts': 'export const join = 1;\n',
  'electron/host/drivers/adopted/add-node.ts': "import '../agent/join.ts';\n",
});
fails('Pacemaker may not import Proxmox VE', 'proxmox-and-pacemaker-stay-apart', {
  'electron/host/drivers/proxmox/ha.ts': 'export const ha = 1;\n',
  'electron/host/drivers/pacemaker/ha.ts': "import '../proxmox/ha.ts';\n",
});
fails('what reads a host may not know a driver', 'host-read-host-knows-no-folder-above-it', {
  'electron/host/drivers/adopted/plan.ts': 'export const plan = 1;\n',
  'electron/host/read-host/ask.ts': "import '../drivers/adopted/plan.ts';\n",
});
fails('a call may not choose a driver by itself', 'one-switch-picks-the-driver', {
  'electron/host/drivers/agent/driver.ts': 'export const driver = 1;\n',
  'electron/host/calls/conf.ts': "import '../drivers/agent/driver.ts';\n",
});
fails('a store of the page may not know a screen', 'page-shared-stores-knows-only-folders-below-it', {
  'renderer/features/guests/place.ts': 'export const place = 1;\n',
  'renderer/shared/stores/fleet.ts': "import '../../features/guests/place.ts';\n",
});
fails('features on one floor may not know each other', 'page-features-addresses-bridge-knows-only-folders-below-it', {
  'renderer/features/bridge/store.ts': 'export const store = 1;\n',
  'renderer/features/addresses/plan.ts': "import '../bridge/store.ts';\n",
});
fails('a new folder of the page needs a floor', 'page-folder-has-a-floor', {
  'renderer/features/backups/list.ts': 'export const list = 1;\n',
  'renderer/main.ts': "import './features/backups/list.ts';\n",
});
