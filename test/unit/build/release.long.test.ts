/** Tests the tools of a release: the workflows, the settings of electron-builder, the check of Node, and a checkout with CRLF. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  appendFileSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type * as BuilderConfig from 'app-builder-lib/out/util/config/config.js';
import { DebugLogger } from 'builder-util';
import { buildProgram } from '../../../build/agent-program.ts';
import { ARCHES, readLock } from '../../../build/agent-runtime.ts';
import { fetchPackage } from '../../../build/fetch-package.ts';
import { ensurePackages } from '../../../build/fresh-machine.ts';
import { builderRun, INSTALLERS } from '../../../build/installers.ts';
import { project } from '../../../build/project.ts';

const home = mkdtempSync(join(tmpdir(), 'ringmaster-release-'));
after(() => rmSync(home, { recursive: true, force: true }));

const noMicromamba =
  spawnSync('micromamba', ['--version']).status !== 0 && 'micromamba, which installs actionlint, is missing';
const missing = await ensurePackages('the check of signatures', [
  { command: 'gpg', debianPackage: 'gpg' },
  { command: 'gpg-agent', debianPackage: 'gpg-agent' },
  { command: 'gpgv', debianPackage: 'gpgv' },
]);

test('actionlint accepts the workflows, and shellcheck their scripts', { skip: noMicromamba }, () => {
  const tools = join(project, 'dist', 'cache', 'actionlint');
  if (!existsSync(join(tools, 'bin', 'actionlint')))
    execFileSync('micromamba', ['create', '-q', '-y', '-p', tools, '-c', 'conda-forge', 'actionlint', 'shellcheck']);
  const shellcheck = join(tools, 'bin', 'shellcheck');
  const workflows = globSync('.github/workflows/*.yml', { cwd: project });
  assert.equal(workflows.length, 3);
  for (const [program, args] of [
    [join(tools, 'bin', 'actionlint'), ['-shellcheck', shellcheck, ...workflows]],
    [shellcheck, ['.github/self-test.sh']],
  ] as const) {
    const { status, stdout, stderr } = spawnSync(program, args, { cwd: project, encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
  }
});

test('the release runs matrices that exist, with variables that the tests describe', () => {
  const read = (path: string): string => readFileSync(join(project, path), 'utf8');
  const rows = [...read('.github/workflows/test.yml').matchAll(/\{ file: (\S+), cases: (\w+)=/g)];
  assert.ok(rows.length > 0);
  const readmes = globSync('test/**/README.md', { cwd: project }).map(read).join('\n');
  for (const [, file, variable = ''] of rows) {
    assert.ok(existsSync(join(project, `test/${file}.long.test.ts`)), file);
    assert.ok(readmes.includes(variable), variable);
  }
});

test('electron-builder reads and accepts the settings of every package', async () => {
  const { getConfig, validateConfiguration } = createRequire(import.meta.url)(
    'app-builder-lib/out/util/config/config.js',
  ) as typeof BuilderConfig;
  for (const installer of INSTALLERS) {
    for (const env of [{}, { CSC_LINK: 'key' }]) {
      const machine = { platform: installer.system, arch: 'x64', electron: '/e/a/b/c/electron', env };
      const file = join(home, 'config.json');
      writeFileSync(file, JSON.stringify(builderRun(installer, machine, home).config));
      const config = await getConfig(project, file, null);
      await validateConfiguration(config, new DebugLogger(false));
      assert.equal(config.electronFuses?.runAsNode, false);
      assert.equal(config.mac?.hardenedRuntime, true);
    }
  }
});

test('a checkout with CRLF gives the same agent, byte for byte', async () => {
  const checkout = join(home, 'checkout');
  for (const part of ['agent', 'build', 'package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.base.json'])
    cpSync(join(project, part), join(checkout, part), { recursive: true });
  for (const file of globSync(`${checkout}/**/*`))
    if (statSync(file).isFile()) writeFileSync(file, readFileSync(file, 'latin1').replaceAll('\n', '\r\n'), 'latin1');
  // The agent's code names the paths of its libraries, so those are copied. The others only build.
  const ids = { x64: 'a', arm64: 'b' };
  const expected = await buildProgram(home, ids, '1.0.0');
  const notices = execFileSync('tar', ['-xzOf', join(home, expected.program.file), 'THIRD-PARTY-NOTICES.txt'], {
    encoding: 'utf8',
  });
  for (const [, name = ''] of notices.matchAll(/^=+\n(?!Node\.js)(\S+) \d\S* \(/gm))
    cpSync(join(project, 'node_modules', name), join(checkout, 'node_modules', name), { recursive: true });
  symlinkSync(join(project, 'node_modules'), join(home, 'node_modules'));
  const script = `const { buildProgram } = await import('./build/agent-program.ts');
console.log(JSON.stringify(await buildProgram('.', ${JSON.stringify(ids)}, '1.0.0')));`;
  const printed = execFileSync(process.execPath, ['--input-type=module', '-e', script], {
    cwd: checkout,
    encoding: 'utf8',
  });
  assert.deepEqual(JSON.parse(printed), expected);
});

test('a fetched package with another checksum than the locked one is not used', async () => {
  const name = '@koromix/koffi-linux-arm64';
  const { version = '', integrity = '' } = (await readLock()).packages[`node_modules/${name}`] ?? {};
  const cache = join(home, 'cache');
  await assert.rejects(
    fetchPackage(cache, { name, version, integrity: 'sha512-other' }),
    /has the checksum .* and is not used/,
  );
  assert.deepEqual(globSync(`${cache}/*`), []);
  assert.ok(existsSync(join(await fetchPackage(cache, { name, version, integrity }), 'linux_arm64', 'koffi.node')));
});

describe(
  'the comparison with the signed archives of Node',
  { skip: missing.length > 0 && `not installed: ${missing.join(', ')}` },
  () => {
    const keys = join(home, 'keys');
    const gpg = (args: readonly string[], input = ''): Buffer =>
      execFileSync('gpg', ['--homedir', keys, '--batch', '--quiet', '--passphrase', '', ...args], { input });
    function archiveOf(name: string, text: string): Buffer {
      writeFileSync(join(home, 'packed'), text);
      return execFileSync('tar', ['-cz', '-C', home, '--transform', `s|packed|${name}|`, 'packed']);
    }

    before(() => {
      mkdirSync(keys, { mode: 0o700 });
      for (const name of ['releaser', 'stranger']) gpg(['--quick-generate-key', name, 'ed25519', 'sign', 'never']);
      writeFileSync(join(home, 'keyring.gpg'), gpg(['--export', 'releaser']));
    });
    after(() => execFileSync('gpgconf', ['--homedir', keys, '--kill', 'gpg-agent']));

    /** Writes a release and a bundle that agree, lets `change` alter them, and runs the script. */
    function verify(change: (folder: string) => void, signer = 'releaser'): { status: number | null; said: string } {
      const folder = mkdtempSync(join(home, 'node-'));
      let checksums = '';
      for (const arch of ARCHES) {
        const release = `node-v24.1.0-linux-${arch}`;
        const archive = archiveOf(`${release}/bin/node`, arch);
        writeFileSync(join(folder, `${release}.tar.gz`), archive);
        writeFileSync(join(folder, `${arch}.tar.gz`), archiveOf('node', arch));
        checksums += `${createHash('sha256').update(archive).digest('hex')}  ${release}.tar.gz\n`;
      }
      const runtimes = ARCHES.map((arch) => [
        arch,
        { id: `node-24.1.0-koffi-3.0.0-linux-${arch}`, file: `${arch}.tar.gz` },
      ]);
      writeFileSync(join(folder, 'manifest.json'), JSON.stringify({ runtimes: Object.fromEntries(runtimes) }));
      writeFileSync(join(folder, 'SHASUMS256.txt.asc'), gpg(['--local-user', signer, '--clearsign'], checksums));
      change(folder);
      const args = [join(project, 'build', 'verify-node.ts'), folder, folder, 'keyring.gpg'];
      const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: home, encoding: 'utf8' });
      return { status, said: stdout + stderr };
    }

    function refuses(reason: RegExp, ...how: Parameters<typeof verify>): void {
      const { status, said } = verify(...how);
      assert.match(said, reason);
      assert.equal(status, 1);
    }

    test('accepts the same Node for both processors', () => {
      const { status, said } = verify(() => undefined);
      assert.equal(status, 0, said);
      assert.equal(said.match(/is that of/g)?.length, 2);
    });

    test('refuses another Node in the runtime', () =>
      refuses(/the Node in arm64\.tar\.gz is not that of/, (folder) =>
        writeFileSync(join(folder, 'arm64.tar.gz'), archiveOf('node', 'other')),
      ));

    test('refuses an archive whose checksum stands outside the signature', () =>
      refuses(/signed checksums do not list|no good signature/, (folder) => {
        const name = 'node-v24.1.0-linux-x64';
        const archive = archiveOf(`${name}/bin/node`, 'other');
        writeFileSync(join(folder, `${name}.tar.gz`), archive);
        writeFileSync(join(folder, 'x64.tar.gz'), archiveOf('node', 'other'));
        appendFileSync(
          join(folder, 'SHASUMS256.txt.asc'),
          `${createHash('sha256').update(archive).digest('hex')}  ${name}.tar.gz\n`,
        );
      }));

    test('refuses the signature of another key', () => refuses(/no good signature/, () => undefined, 'stranger'));
  },
);
