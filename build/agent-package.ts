/**
 * The agent as a Debian package, for servers that get their software from a repository: programs in /usr/lib, state in /var/lib. It
 * has the same files as the bundle that the app uploads.
 */
import { chmod, mkdir, mkdtemp, readFile, readdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { runProgram } from '../agent/os/run-program.ts';
import type { AgentManifest, Arch } from './agent-bundle.ts';
import { maintainerScripts } from './maintainer-scripts.ts';
import { NOTICES_FILE } from './notices/text.ts';

const run = (program: string, args: readonly string[]): Promise<string> =>
  runProgram(program, args, { timeoutMs: 30 * 60_000, inheritsEnv: true });

const DEBIAN_ARCH: Readonly<Record<Arch, string>> = { x64: 'amd64', arm64: 'arm64' };
const HOME = '/usr/lib/ringmaster';

/** Writes ringmaster-agent_VERSION_ARCH.deb into `output` and resolves to its path. Needs dpkg-deb. */
export async function buildAgentPackage(bundle: string, arch: Arch, output: string): Promise<string> {
  const manifest = JSON.parse(await readFile(join(bundle, 'manifest.json'), 'utf8')) as AgentManifest;
  const runtime = manifest.runtimes[arch];
  if (runtime === undefined) throw new Error(`the agent was built without the runtime for ${arch}`);
  const root = await mkdtemp(join(tmpdir(), 'ringmaster-deb-'));
  try {
    // mkdtemp gives it to its owner only, and the package's root is the system's.
    await chmod(root, 0o755);
    const program = join(root, HOME, 'agents', manifest.version);
    await unpack(join(bundle, manifest.program.file), program);
    await unpack(join(bundle, runtime.file), join(root, HOME, 'runtimes', runtime.id));
    await symlink(`../../runtimes/${runtime.id}/node_modules`, join(program, 'node_modules'));
    await placeSystemFiles(root, program);
    const version = manifest.version.replace('-', '+');
    await write(join(root, 'DEBIAN', 'control'), control(version, DEBIAN_ARCH[arch], await sizeOf(root)));
    const withoutServices = `${HOME}/without-services`;
    await mkdir(join(root, withoutServices));
    await symlink('/bin/true', join(root, withoutServices, 'systemctl'));
    const agent = { home: HOME, program: `${HOME}/agents/${manifest.version}`, version, withoutServices };
    for (const [name, text] of Object.entries(maintainerScripts(agent))) {
      await write(join(root, 'DEBIAN', name), text, 0o755);
    }
    await mkdir(output, { recursive: true });
    const file = join(output, `ringmaster-agent_${version}_${DEBIAN_ARCH[arch]}.deb`);
    await run('dpkg-deb', ['--root-owner-group', '-Zgzip', '--build', root, file]);
    return file;
  } finally {
    await rm(root, { recursive: true, force: true });
  }
}

async function unpack(archive: string, folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  await run('tar', ['-xzf', archive, '-C', folder, '--no-same-owner']);
}

async function write(file: string, data: string | Buffer, mode = 0o644): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, data);
  await chmod(file, mode);
}

/** Units, commands, manual pages and completions, where Debian's packages have them. */
async function placeSystemFiles(root: string, program: string): Promise<void> {
  const units = join(program, 'units');
  for (const name of await readdir(units)) {
    const data = await readFile(join(units, name));
    if (name.endsWith('.service')) await write(join(root, 'usr/lib/systemd/system', name), data);
    if (name === 'generator.sh') await write(join(root, 'usr/lib/systemd/system-generators/ringmaster'), data, 0o755);
  }
  // A pmxcfs in /usr/bin is the sign of Proxmox VE (agent/os/foreign-software.ts).
  for (const command of [
    'bin/pvecm',
    'sbin/pmxcfs',
    'sbin/qm',
    'sbin/pct',
    'bin/vzdump',
    'sbin/qmrestore',
    'sbin/pvesm',
    'bin/pvesh',
  ]) {
    const text = `#!/bin/sh\nexec /var/lib/ringmaster/current/ringmaster-agent ${basename(command)} "$@"\n`;
    await write(join(root, 'usr', command), text, 0o755);
  }
  const manual = join(program, 'share', 'man');
  for (const page of await readdir(manual, { recursive: true, withFileTypes: true })) {
    if (!page.isFile()) continue;
    const file = join(page.parentPath, page.name);
    await write(`${join(root, 'usr/share/man', file.slice(manual.length))}.gz`, gzipSync(await readFile(file)));
  }
  await rm(manual, { recursive: true });
  await mkdir(join(root, 'usr/share'), { recursive: true });
  for (const name of await readdir(join(program, 'share'))) {
    await rename(join(program, 'share', name), join(root, 'usr/share', name));
  }
  await rm(join(program, 'share'), { recursive: true });
  const notices = await readFile(join(program, NOTICES_FILE), 'utf8');
  const about = `Ringmaster agent, by the Ringmaster authors.\n\n${notices}`;
  await write(join(root, 'usr/share/doc/ringmaster-agent/copyright'), about);
  await mkdir(join(root, 'var/lib/ringmaster'), { recursive: true });
}

const sizeOf = async (folder: string): Promise<number> => Number.parseInt(await run('du', ['-sk', folder]), 10);

const control = (version: string, arch: string, kilobytes: number): string => `Package: ringmaster-agent
Version: ${version}
Architecture: ${arch}
Maintainer: The Ringmaster authors <maintainers@ringmaster.invalid>
Installed-Size: ${kilobytes}
Depends: libc6 (>= 2.28), libstdc++6, libgcc-s1, mount, openssh-client
Recommends: openssh-server
Suggests: corosync, libvirt-daemon-system, qemu-system-x86, lxc
Conflicts: pve-cluster
Section: admin
Priority: optional
Description: cluster membership and a replicated /etc/pve
 Forms a group of Linux servers into a cluster: a membership engine, a file
 system at /etc/pve with the same files on all servers, and the command pvecm.
 The Ringmaster app shows such a cluster and changes it.
`;
