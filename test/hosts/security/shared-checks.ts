/** The checks of read-only use and of an apply, which are the same on every type of cluster. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import type { ApplyConfRequest } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import type { HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { checkFootprint } from './footprint.ts';

export interface Setting {
  readonly app: HostApp;
  readonly lab: HostLab;
  readonly nodes: readonly Host[];
  readonly clusterId: string;
  finish(started: Promise<{ operation: string }>): Promise<unknown>;
}

async function planEdit({ app: { api }, clusterId }: Setting, line: string): Promise<ApplyConfRequest> {
  const { file } = await api.openConf(clusterId);
  const edited = file.text.replace(/^totem \{$/m, `$&\n  ${line}`);
  const { baseDigest, ha, method, text, version } = await api.planConf(clusterId, edited, file.digest);
  return { text, baseDigest, method, version, confirmWithinMs: 300_000, disarmHa: ha?.canDisarm ?? false };
}

export async function checkReading(setting: Setting): Promise<void> {
  const { app, clusterId, nodes } = setting;
  const { api } = app;
  await api.markCluster(clusterId, { colour: null, readOnly: true });
  await checkFootprint(nodes, null, async () => {
    await api.checkUp(clusterId);
    await api.planRepair(clusterId, {});
    await api.planApplyCommands(clusterId, await planEdit(setting, 'max_messages: 15'));
    await api.haState(clusterId);
    await api.askBeforeStop(clusterId, 2);
    await api.supportReport(clusterId, Date.now() - 600_000);
  });
  assert.deepEqual((await api.commandLog({}, 100)).commands, []);
  await api.markCluster(clusterId, { colour: null, readOnly: false });
}

const withoutIds = (command: string): string => command.replace(/[0-9a-f]{8}-[0-9a-f-]{27}/g, 'ID');

/** The renewals of the countdown depend on time. HA is armed by the timers, and by the app only to save a wait. */
const isTimed = (command: string): boolean =>
  /echo effect > \S+phase$|^least=|\narm_ha$/m.test(command) && !command.includes('give_up');

/** Adds a line to the totem section, and keeps the change. Resolves to the message of Keep. */
export async function checkApply(setting: Setting, line = 'max_messages: 15'): Promise<string> {
  const { app, clusterId, nodes } = setting;
  const request = await planEdit(setting, line);
  let message = '';
  const planned = await app.api.planApplyCommands(clusterId, request);
  const changed = await checkFootprint(nodes, 'Apply', async () => {
    await setting.finish(app.api.applyConf(clusterId, request));
    message = await app.api.confirmConf(clusterId);
  });
  assert.ok(
    nodes.every(({ name }) => changed.includes(`${name}:/etc/corosync/corosync.conf`)),
    changed.join(),
  );

  const logged = (await app.api.commandLog({ clusterId }, 1000)).commands;
  assert.deepEqual(
    logged.filter(({ command, exitCode }) => exitCode !== 0 && !isTimed(command)),
    [],
  );
  // The full script has every command that was sent, apart from the libraries.
  for (const { command } of logged.filter((entry) => !isTimed(entry.command)))
    for (const part of withoutIds(command).split(/^\. [\w-]+\.sh$/m))
      assert.ok(withoutIds(planned.script).includes(part.trim()), part);

  const changes = (await app.api.commandLog({ clusterId, changesOnly: true }, 1000)).commands.toReversed();
  const shown = planned.commands.filter(({ purpose }) => !purpose.startsWith('After Keep'));
  const sent = changes.flatMap(({ change, command, host }) => {
    assert.ok(change !== undefined, `neither a change nor a check: ${command}`);
    return change.commands.map((native) => `${host}: ${native}`);
  });
  const listHosts = (where: string): string[] =>
    /^(all nodes|each node in turn)$/.test(where) ? nodes.map(({ name }) => name) : where.split(/, (?:then )?/);
  assert.deepEqual(
    sent.sort(),
    shown
      .flatMap(({ commands, where }) =>
        listHosts(where).flatMap((host) => commands.map((native) => `${host}: ${native}`)),
      )
      .sort(),
  );
  return message;
}

/** A line is a purpose with its nodes, or a command. */
export async function checkTokenCommands(context: TestContext, setting: Setting, foreign: RegExp): Promise<void> {
  const { app, clusterId } = setting;
  const { file } = await app.api.openConf(clusterId);
  const edited = setValue(file.text, 'totem', 'token', '4321');
  const { baseDigest, ha, method, text, version } = await app.api.planConf(clusterId, edited, file.digest);
  const request = { text, baseDigest, method, version, confirmWithinMs: 60_000, disarmHa: ha?.canDisarm ?? false };
  const { commands, script } = await app.api.planApplyCommands(clusterId, request);
  const lines = commands.flatMap((change) => [`${change.purpose} (${change.where})`, ...change.commands]);
  assert.ok(lines.length <= 15, lines.join('\n'));
  assert.equal(lines.filter((line) => line === 'corosync-cfgtool -R').length, 2);
  // The recorded health is data. It has the state of every known service, also of those that are not installed.
  const scriptLines = script.split('\n');
  const code = scriptLines.filter((line) => !line.startsWith(`printf %s '{"snapshot":`));
  assert.deepEqual(
    code.filter((line) => foreign.test(line)),
    [],
  );
  context.diagnostic(`${lines.length} lines of commands, and ${scriptLines.length} lines of script`);
  assert.ok(scriptLines.length < 950);
}

/** Runs the copied text as it is. The variable SSH gives it the lab's host keys. */
export async function runCopied(
  knownHostsFile: string,
  script: string,
  answer: string,
): Promise<{ code: unknown; output: string }> {
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-copied-'));
  try {
    writeFileSync(
      join(directory, 'ssh'),
      `#!/bin/sh\nexec ssh -F none -o KexAlgorithms=curve25519-sha256 -o UserKnownHostsFile=${knownHostsFile} "$@"\n`,
      { mode: 0o755 },
    );
    writeFileSync(join(directory, 'apply.sh'), script);
    const child = spawn('sh', [join(directory, 'apply.sh')], { env: { ...process.env, SSH: join(directory, 'ssh') } });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += String(text)));
    child.stdin.end(`${answer}\n`);
    const [code] = (await once(child, 'close')) as unknown[];
    return { code, output };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** `key`: a setting of totem that the file does not have. */
export async function checkCopiedApply(
  setting: Setting,
  key: string,
  value: string,
  answer: 'yes' | 'no',
): Promise<void> {
  const { app, clusterId, nodes } = setting;
  const { script } = await app.api.planApplyCommands(clusterId, await planEdit(setting, `${key}: ${value}`));
  await checkFootprint(nodes, 'Apply', async () => {
    const { code, output } = await runCopied(setting.lab.knownHostsFile, script, answer);
    assert.match(output, /Type yes to keep it/);
    assert.equal(code, answer === 'yes' ? 0 : 1, output);
  });
  for (const node of nodes) {
    const state = await node.run(
      `corosync-cmapctl totem.${key}; grep '${key}:' /etc/corosync/corosync.conf; corosync-quorumtool -s`,
    );
    assert.equal(
      state.split('\n').filter((line) => line.includes(key) && line.endsWith(` ${value}`)).length,
      answer === 'yes' ? 2 : 0,
      state,
    );
    assert.match(state, /Nodes: +3\n[^]*Quorate: +Yes/);
  }
}

/** Keys have passed through the app in a join. None may be in its command log. */
export async function checkLogHasNoKeys({ app, nodes: [node] }: Setting, keyCommand: string): Promise<void> {
  const log = await app.api.exportCommandLog({});
  const keys = (await node?.run(keyCommand))?.split('\n').filter((line) => line.length >= 12) ?? [];
  assert.ok(keys.length > 0);
  for (const key of keys) assert.ok(!log.includes(key), `the command log has ${key}`);
}
