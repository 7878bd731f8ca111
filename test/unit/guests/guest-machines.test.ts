/** Tests what guests need of machines as they are installed: AppArmor, uidmap, and processors of either maker. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { USUAL_MAP } from '../../../agent/core/guests/conf/id-map.ts';
import { vmSettings } from '../../../agent/core/guests/conf/vm-settings.ts';
import { withRanges } from '../../../agent/guests/container/subordinate-ids.ts';
import { appArmorState } from '../../../agent/guests/needs/programs.ts';
import { allowMigrations, MIGRATION_RULE, removeMigrationRule } from '../../../agent/guests/vm/apparmor.ts';
import { processorXml } from '../../../agent/guests/vm/processor-xml.ts';

test('a kernel with AppArmor needs its tools for containers', (context) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-apparmor-'));
  context.after(() => rmSync(root, { recursive: true }));
  for (const one of ['sys/module/apparmor/parameters', 'usr/sbin']) mkdirSync(join(root, one), { recursive: true });
  const after = (file: string, text: string): string => (writeFileSync(join(root, file), text), appArmorState(root));
  assert.equal(appArmorState(root), 'off');
  assert.equal(after('sys/module/apparmor/parameters/enabled', 'N\n'), 'off');
  assert.equal(after('sys/module/apparmor/parameters/enabled', 'Y\n'), 'no tools');
  assert.equal(after('usr/sbin/apparmor_parser', ''), 'ready');
});

test("the rule for migrations is added once, and the administrator's own rules stay", (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-apparmor-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const local = join(folder, 'local/abstractions/libvirt-qemu');
  for (const one of ['abstractions', 'local/abstractions']) mkdirSync(join(folder, one), { recursive: true });
  writeFileSync(join(folder, 'abstractions/libvirt-qemu'), '#include <local/abstractions/libvirt-qemu>\n');
  writeFileSync(local, '/srv/own r,');
  for (let times = 0; times < 2; times++) allowMigrations(folder);
  assert.equal(readFileSync(local, 'utf8'), `/srv/own r,\n${MIGRATION_RULE}\n`);
  removeMigrationRule(folder);
  assert.equal(readFileSync(local, 'utf8'), '/srv/own r,\n');
});

test('root gets the ids of a container unless it has them', () => {
  const users = USUAL_MAP.filter(({ kind }) => kind === 'u');
  assert.equal(withRanges('anna:100000:65536', users), 'anna:100000:65536\nroot:100000:65536\n');
  assert.equal(withRanges('root:100000:1000000\n', users), 'root:100000:1000000\n');
});

test('a level of x86-64 asks for no model of Intel', () => {
  const settings = vmSettings(readGuest('cpu: x86-64-v3\n'));
  const xml = settings.ok ? processorXml(settings.value, true) : assert.fail(settings.error);
  assert.match(xml, />qemu64<.*require' name='avx2'/);
  assert.doesNotMatch(xml, /pcid|erms/);
});
