import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { buildAgentBundle } from '../../../build/agent-bundle.ts';
import type { AgentManifest } from '../../../build/agent-bundle.ts';
import { tarOf } from '../../../build/archive.ts';

const arch = process.arch === 'arm64' ? 'arm64' : 'x64';

describe('archives of the agent bundle', () => {
  test('tar unpacks what was packed, with modes and long paths', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-tar-'));
    try {
      const deep = `${'folder/'.repeat(20)}file.txt`;
      const entries = [
        { name: 'run', mode: 0o755, data: Buffer.from('#!/bin/sh\n') },
        { name: deep, mode: 0o644, data: Buffer.alloc(513, 'x') },
        { name: 'x'.repeat(101), mode: 0o644, data: Buffer.from('too long for ustar') },
        { name: 'empty', mode: 0o600, data: Buffer.alloc(0) },
      ];
      writeFileSync(join(folder, 'a.tar'), await tarOf(entries));
      const words = execFileSync('tar', ['-xf', 'a.tar'], { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
      assert.equal(words, '');
      for (const { name, mode, data } of entries) {
        assert.deepEqual(readFileSync(join(folder, name)), data);
        assert.equal(statSync(join(folder, name)).mode & 0o777, mode);
      }
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  test('the same entries give the same bytes at another time', async ({ mock }) => {
    const entries = [{ name: 'x'.repeat(101), mode: 0o644, data: Buffer.from('text') }];
    const first = await tarOf(entries);
    mock.timers.enable({ apis: ['Date'], now: Date.now() + 86_400_000 });
    assert.deepEqual(await tarOf(entries), first);
  });
});

describe('the agent bundle', () => {
  test('runs from where it is unpacked, and is not built twice', async () => {
    const output = await buildAgentBundle([arch]);
    const builtMs = (): number => statSync(join(output, 'program.tar.gz')).mtimeMs;
    const first = builtMs();
    await buildAgentBundle([arch]);
    assert.equal(builtMs(), first);

    const manifest = JSON.parse(readFileSync(join(output, 'manifest.json'), 'utf8')) as AgentManifest;
    const runtime = manifest.runtimes[arch];
    assert.ok(runtime !== undefined);
    const home = mkdtempSync(join(tmpdir(), 'ringmaster-bundle-'));
    try {
      const at = { agent: join(home, 'agents', manifest.version), runtime: join(home, 'runtimes', runtime.id) };
      execFileSync('mkdir', ['-p', at.agent, at.runtime]);
      execFileSync('tar', ['-xzf', join(output, manifest.program.file), '-C', at.agent]);
      execFileSync('tar', ['-xzf', join(output, runtime.file), '-C', at.runtime]);
      const version = execFileSync(join(at.agent, 'ringmaster-agent'), ['version'], { encoding: 'utf8' });
      assert.equal(version, `${manifest.version}\n`);
      const load = `import('koffi').then((koffi) => console.log(koffi.default.version))`;
      const koffi = execFileSync(join(at.runtime, 'node'), ['-e', load], { cwd: at.runtime, encoding: 'utf8' });
      assert.match(koffi, /^\d+\.\d+\.\d+\n$/);
    } finally {
      rmSync(home, { recursive: true });
    }
  });
});
