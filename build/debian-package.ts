/** Packs a folder as a Debian package with dpkg-deb. The packages of the agent and of the app are both made here. */
import { chmod, mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { runProgram } from '../agent/os/run-program.ts';
import type { Arch } from './agent-runtime.ts';

export interface DebianPackage {
  readonly name: string;
  readonly version: string;
  readonly arch: Arch;
  /** The other lines of the control file, such as Depends and Description (deb-control(5)). */
  readonly fields: string;
  /** `none` is for tests, which would spend most of their time compressing. */
  readonly compression: 'gzip' | 'none';
}

const DEBIAN_ARCH: Readonly<Record<Arch, string>> = { x64: 'amd64', arm64: 'arm64' };

export const runPacker = (program: string, args: readonly string[]): Promise<string> =>
  runProgram(program, args, { timeoutMs: 30 * 60_000, inheritsEnv: true });

/** `fill` puts the files into the package's root. Writes NAME_VERSION_ARCH.deb into `output`, and resolves to its path. */
export async function packDebian(
  { name, version, arch, fields, compression }: DebianPackage,
  output: string,
  fill: (root: string) => Promise<void>,
): Promise<string> {
  await using temporary = await mkdtempDisposable(join(tmpdir(), 'ringmaster-deb-'));
  const root = temporary.path;
  await fill(root);
  // mkdtemp and the umask may keep files from other users, and the package's root is the system's.
  await runPacker('chmod', ['-R', 'go+rX,go-w', root]);
  const control = `Package: ${name}
Version: ${version}
Architecture: ${DEBIAN_ARCH[arch]}
Maintainer: The Ringmaster authors <maintainers@ringmaster.invalid>
Installed-Size: ${Number.parseInt(await runPacker('du', ['-sk', root]), 10)}
Section: admin
Priority: optional
${fields}`;
  await placeFile(join(root, 'DEBIAN', 'control'), control);
  await chmod(join(root, 'DEBIAN'), 0o755);
  await mkdir(output, { recursive: true });
  const file = join(output, `${name}_${version}_${DEBIAN_ARCH[arch]}.deb`);
  await runPacker('dpkg-deb', ['--root-owner-group', `-Z${compression}`, '--build', root, file]);
  return file;
}

export async function placeFile(file: string, data: string | Buffer, mode = 0o644): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, data);
  await chmod(file, mode);
}
