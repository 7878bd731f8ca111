/** The finding for an address change that does not end, and the way out that it offers. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setConfigVersion } from '../../../agent/core/conf/index.ts';
import { ADDRESS_CHANGE_SHELL } from '../../../agent/core/health/observation/address-change.ts';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { conf, facts, NAMES, partition, reportOf, said } from '../adopted/recorded-cluster.ts';

type Answers = Record<string, Answer>;

/** Runs the app's question on a timer's directory with these files. */
function withFiles(files: Record<string, string>): Answers {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-trial-'));
  const all = { 'address-change.sh': '', linked: '', settings: "link_addresses='10.243.114.9'", ...files };
  for (const [name, text] of Object.entries(all)) writeFileSync(join(folder, name), `${text}\n`);
  const { stdout } = spawnSync('sh', ['-c', ADDRESS_CHANGE_SHELL], { cwd: folder, encoding: 'utf8' });
  rmSync(folder, { recursive: true });
  return { trial: said(stdout) };
}

/** The app is connected to as many nodes as `hosts` has entries. */
function listFindings(...hosts: readonly Answers[]) {
  const reports = NAMES.slice(0, hosts.length).map((name, index) => reportOf(name, facts(name, hosts[index])));
  return clusterView('payroll', 'payroll', reports, [], null, 0, {})?.findings ?? assert.fail();
}

const findStuck = (...hosts: readonly Answers[]) =>
  listFindings(...hosts).find(({ id }) => id === 'address-change-stuck');

const withoutThird = (id: number, files: Record<string, string>): Answers => ({
  ...withFiles(files),
  quorum: partition([1, 2], 3, id),
});
const WAITING = { obstacle: 'nodes 3' };

test('a change that makes progress is no fault, and explains the different files', () => {
  const ahead = { conf: said(setConfigVersion(conf.replace('token: 1000', 'token: 2000'), 9)) };
  const listIds = (files: Record<string, string>): string[] =>
    listFindings({ ...withFiles(files), ...ahead }, withFiles(files), withFiles(files)).map(({ id }) => id);
  assert.deepEqual(
    listIds({}),
    listFindings({}, {}, {}).map(({ id }) => id),
  );
  assert.ok(listIds({ outcome: 'The old addresses are back.' }).includes('drift'));
  assert.equal(listIds({ obstacle: 'other' })[0], 'address-change-stuck');
});

test('Repair rolls back without a lost node, after a confirmation', () => {
  const { fix, remedy } = findStuck(withoutThird(1, WAITING), withoutThird(2, WAITING)) ?? assert.fail();
  assert.equal(fix, 'steps');
  assert.match(remedy?.confirmation ?? '', /^db3 is powered off/);
  assert.deepEqual(
    remedy?.steps?.map(({ command, node }) => `${node}: ${command}`),
    ['db1', 'db2'].map((node) => `${node}: echo 3 > /var/lib/ringmaster-trial/lost-nodes`),
  );
});

test('no rollback is offered while an online node is unknown, or has kept the change', () => {
  const first = withoutThird(1, WAITING);
  const ended = { quorum: partition([1, 2], 3, 2), conf: said(conf.replace('10.243.114.1', '10.243.114.9')) };
  for (const [hosts, advice] of [
    [[first], /connect this app to db2/],
    [[first, withoutThird(2, { decided: 'confirmed' })], /db2, which may have kept/],
    [[first, ended], /db2, which may have kept/],
  ] as const) {
    const { remedy } = findStuck(...hosts) ?? assert.fail();
    assert.match(remedy?.text ?? '', advice);
    assert.equal(remedy?.steps, undefined);
  }
});

test('a node that returns after the rollback of the others is told to follow them', () => {
  const found = findStuck({}, {}, withFiles({ obstacle: 'nodes 1 2' }));
  assert.deepEqual([found?.fix, found?.nodes], ['commands', ['db3']]);
  assert.match(found?.remedy?.steps?.[0]?.command ?? '', /^echo reverted > .* reboot$/);
});

test('the finding restarts a stopped timer, and has the commands that save an address', () => {
  const listCommands = (own: Answers) => findStuck({}, own, {})?.remedy?.steps?.map(({ command }) => command);
  assert.deepEqual(listCommands({ ...withFiles({}), 'trial-timer': said('down') }), [
    'systemctl restart ringmaster-trial',
  ]);
  const commands = ["sed -i 's#a#b#' /etc/netplan/lan.yaml", 'netplan apply'];
  assert.deepEqual(
    listCommands(withFiles({ decided: 'confirmed', obstacle: 'commands', commands: commands.join('\n') })),
    commands,
  );
});
