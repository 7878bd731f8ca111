/** The agent on a bare node, over SSH: uploaded once, verified, upgraded in place, removed without a trace. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { project, versionOf } from '../../../build/project.ts';
import { buildAgentBundle } from '../../../build/agent-bundle.ts';
import { bootstrapAgent, removeAgent } from '../../../electron/host/agent/bootstrap.ts';
import type { SshConnection } from '../../../electron/host/ssh/connection.ts';
import { bareNode, differences, execOn, NO_DIFFERENCES } from '../bare-node.ts';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';

interface Manifest {
  version: string;
  program: { file: string; sha256: string; bytes: number };
}

describe('the agent on a bare node', { skip: whyNoLab }, () => {
  const lab = new LabNodes();
  const work = mkdtempSync(join(tmpdir(), 'ringmaster-bundle-'));
  let bundle = '';
  let connection: SshConnection;
  let filesBefore: string[] = [];

  const on = (script: string): Promise<string> => execOn(connection, script);
  /** Every file that an agent could leave behind, without those that SSH itself writes. */
  const files = async (): Promise<string[]> => {
    const ofSsh = '! -path "/var/log/sshd.log" ! -path "/run/sshd*" ! -path "*/.cache*"';
    return (await on(`find /etc /var /usr/local /root /run -xdev ${ofSsh}`)).split('\n');
  };
  const isMounted = async (): Promise<boolean> => (await connection.exec('mountpoint -q /etc/pve')).code === 0;
  const processes = (): Promise<string> => on('ps -eo args | grep -E "lib/ringmaster|agent.mjs" | grep -v grep; true');
  const pidOfPmxcfs = async (): Promise<string> => (await on('pgrep -f "agent.mjs pmxcfs" | head -1')).trim();
  const bootstrap = async (
    directory: string,
  ): Promise<{ outcome: Awaited<ReturnType<typeof bootstrapAgent>>; did: Set<string> }> => {
    const did = new Set<string>();
    const outcome = await bootstrapAgent(connection, directory, (doing) => did.add(doing));
    return { outcome, did };
  };

  before(async () => {
    bundle = await buildAgentBundle([process.arch === 'arm64' ? 'arm64' : 'x64']);
    ({ connection } = await bareNode(lab));
    filesBefore = await files();
  });
  after(() => {
    connection?.close();
    lab.remove();
    rmSync(work, { recursive: true, force: true });
  });

  test('is uploaded, verified and started, and mounts its tree', async () => {
    const { outcome, did } = await bootstrap(bundle);
    assert.ok(outcome.ok && outcome.value.fresh, JSON.stringify(outcome));
    assert.ok(did.has('Uploading the runtime') && did.has('Uploading the agent'));
    await until('a mount at /etc/pve', 20_000, isMounted);
    await on('echo kept > /etc/pve/kept');
    assert.match(await on('pvecm status 2>&1; true'), /no cluster|not.*cluster/i);
    await on('test -s /usr/local/share/man/man1/pvecm.1 && test -s /usr/local/share/bash-completion/completions/pvecm');
  });

  test('is not uploaded a second time', async () => {
    const { outcome, did } = await bootstrap(bundle);
    assert.ok(outcome.ok && !outcome.value.fresh);
    assert.ok(![...did].some((doing) => doing.startsWith('Uploading')), [...did].join());
  });

  test('is refused when one bit of the upload is wrong, and the installed version keeps running', async () => {
    const damaged = join(work, 'damaged');
    cpSync(bundle, damaged, { recursive: true });
    const manifest = JSON.parse(readFileSync(join(damaged, 'manifest.json'), 'utf8')) as Manifest;
    const file = join(damaged, manifest.program.file);
    const bytes = readFileSync(file);
    bytes[1000] = (bytes[1000] ?? 0) ^ 1;
    writeFileSync(file, bytes);
    writeFileSync(
      join(damaged, 'manifest.json'),
      JSON.stringify({ ...manifest, version: `${versionOf(project)}-damaged0` }),
    );
    const before = await pidOfPmxcfs();
    const { outcome } = await bootstrap(damaged);
    assert.ok(!outcome.ok && /damaged|hash|checksum|sha256/i.test(outcome.error), JSON.stringify(outcome));
    assert.equal(await pidOfPmxcfs(), before);
    assert.doesNotMatch(
      await on('ls /var/lib/ringmaster/agents; ls -A /var/lib/ringmaster/incoming'),
      /damaged0|\w{16}/,
    );
  });

  test('is replaced by a new version, which keeps the tree', async () => {
    const newer = join(work, 'newer');
    cpSync(bundle, newer, { recursive: true });
    const manifest = JSON.parse(readFileSync(join(newer, 'manifest.json'), 'utf8')) as Manifest;
    const file = join(newer, manifest.program.file);
    const unpacked = mkdtempSync(join(work, 'program-'));
    execFileSync('tar', ['-xzf', file, '-C', unpacked]);
    appendFileSync(join(unpacked, 'agent.mjs'), '// one line more\n');
    const inner = join(unpacked, 'manifest.json');
    const version = `${versionOf(project)}-0123abcd`;
    writeFileSync(inner, JSON.stringify({ ...(JSON.parse(readFileSync(inner, 'utf8')) as object), version }));
    execFileSync('tar', ['-czf', file, '-C', unpacked, '.']);
    const bytes = readFileSync(file);
    const program = {
      ...manifest.program,
      bytes: bytes.length,
      sha256: createHash('sha256').update(bytes).digest('hex'),
    };
    writeFileSync(join(newer, 'manifest.json'), JSON.stringify({ ...manifest, version, program }));
    const before = await pidOfPmxcfs();
    const { outcome, did } = await bootstrap(newer);
    assert.ok(outcome.ok && outcome.value.version === version && !outcome.value.fresh, JSON.stringify(outcome));
    assert.ok(!did.has('Uploading the runtime'), 'the runtime is there already');
    assert.match(await on('readlink /var/lib/ringmaster/current'), /0123abcd/);
    await until('the tree at /etc/pve', 20_000, async () => (await connection.exec('cat /etc/pve/kept')).code === 0);
    assert.equal(await on('cat /etc/pve/kept'), 'kept\n');
    assert.notEqual(await pidOfPmxcfs(), before);
  });

  test('leaves no file, no process and no mount when it is removed', async () => {
    await removeAgent(connection, false);
    assert.equal(await processes(), '');
    assert.equal(await isMounted(), false);
    const { added, gone } = differences(filesBefore, await files());
    // The lab made the empty mount point: a host that never had an agent has none.
    assert.deepEqual({ added, gone: gone.filter((file) => file !== '/etc/pve') }, NO_DIFFERENCES);
  });
});
