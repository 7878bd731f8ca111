/** How `npm start` judges the end of Electron, which a script plays here. e2e/electron/window runs the real one. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { runElectron } from '../../../build/electron-run.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringmaster-electron-'));
after(() => rmSync(folder, { recursive: true, force: true }));

async function endOf(script: string, opensWithinMs?: number): Promise<string> {
  const program = join(mkdtempSync(join(folder, 'dist-')), 'electron');
  const preamble = '#!/bin/sh\nulimit -c 0\nfile="${1#--report=}"\nreport() { printf %s "$1" > "$file"; }\n';
  writeFileSync(program, `${preamble}${script}\n`, { mode: 0o755 });
  const end = await runElectron(program, [], opensWithinMs).ended;
  return end.kind === 'failed' ? `${end.reason}. ${end.remedy}` : end.kind;
}

test('a sandbox that cannot start is named with its remedy', async () => {
  // From electron/electron#42510.
  const said =
    "[132603:0822/194610.010414:FATAL:setuid_sandbox_host.cc(158)] The SUID sandbox helper binary was found, but is not configured correctly. Rather than run without sandboxing I'm aborting now.";
  assert.match(
    await endOf(`echo "${said}" >&2; kill -TRAP $$`),
    /Ubuntu.*sudo chmod 4755 \S+dist-\w+\/chrome-sandbox$/,
  );
});

test('a missing library is named', async () => {
  // The words of glibc's loader.
  const said = 'electron: error while loading shared libraries: libnss3.so: cannot open shared object file';
  assert.match(await endOf(`echo "${said}" >&2; exit 127`), /needs the library libnss3\.so.*ldd /);
});

test('every other end without a window is a failure, also with exit code 0, and so is a hang', async () => {
  const fatal = 'echo "[1:2:FATAL:a.cc(3)] Goodbye." >&2; echo "[1:2:ERROR:b.cc(4)] Harmless." >&2; kill -SEGV $$';
  assert.equal(await endOf(fatal), 'Electron ended at its start with SIGSEGV. Its last message was: Goodbye.');
  assert.match(await endOf('exit 0'), /ended at its start with exit code 0/);
  assert.match(await endOf('exec sleep 30', 200), /has opened no window within 0\.2 s/);
  const absent = await runElectron(join(folder, 'absent'), []).ended;
  assert.match(absent.kind === 'failed' ? absent.reason : '', /cannot run.*ENOENT/);
});

test('a window that has opened has failed only when it crashes', async () => {
  assert.equal(await endOf('report opened'), 'closed');
  assert.equal(await endOf('report opened; kill -KILL $$'), 'closed');
  assert.equal(await endOf('report open-already'), 'open-already');
  assert.match(await endOf('report opened; kill -TRAP $$'), /^The window crashed with SIGTRAP/);
});
