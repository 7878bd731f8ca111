/**
 * The agent as a Debian package, for servers that get their software from a repository: programs in /usr/lib, state in /var/lib. It
 * has the same files as the bundle that the app uploads.
 */
import { mkdir, readFile, readdir, rename, rm, symlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { quote } from '../agent/core/shell-word.ts';
import type { AgentManifest, Arch } from './agent-bundle.ts';
import { packDebian, placeFile, runPacker } from './debian-package.ts';
import { maintainerScripts } from './maintainer-scripts.ts';
import { NOTICES_FILE } from './notices/text.ts';

const HOME = '/usr/lib/ringmaster';

/** Writes ringmaster-agent_VERSION_ARCH.deb into `output` and resolves to its path. Needs dpkg-deb. */
export async function buildAgentPackage(bundle: string, arch: Arch, output: string): Promise<string> {
  const manifest = JSON.parse(await readFile(join(bundle, 'manifest.json'), 'utf8')) as AgentManifest;
  const runtime = manifest.runtimes[arch];
  if (runtime === undefined) throw new Error(`the agent was built without the runtime for ${arch}`);
  const version = manifest.version.replace('-', '+');
  const about = { name: 'ringmaster-agent', version, arch, fields: FIELDS, compression: 'gzip' } as const;
  return packDebian(about, output, async (root) => {
    const program = join(root, HOME, 'agents', manifest.version);
    await unpack(join(bundle, manifest.program.file), program);
    await unpack(join(bundle, runtime.file), join(root, HOME, 'runtimes', runtime.id));
    await symlink(`../../runtimes/${runtime.id}/node_modules`, join(program, 'node_modules'));
    await placeSystemFiles(root, program);
    const withoutServices = `${HOME}/without-services`;
    await mkdir(join(root, withoutServices));
    await symlink('/bin/true', join(root, withoutServices, 'systemctl'));
    const agent = { home: HOME, program: `${HOME}/agents/${manifest.version}`, version, withoutServices };
    for (const [name, text] of Object.entries(maintainerScripts(agent))) {
      await placeFile(join(root, 'DEBIAN', name), text, 0o755);
    }
  });
}

async function unpack(archive: string, folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  await runPacker('tar', ['-xzf', archive, '-C', folder, '--no-same-owner']);
}

/** Units, commands, manual pages and completions, where Debian's packages have them. */
async function placeSystemFiles(root: string, program: string): Promise<void> {
  const units = join(program, 'units');
  for (const name of await readdir(units)) {
    const data = await readFile(join(units, name));
    if (name.endsWith('.service')) await placeFile(join(root, 'usr/lib/systemd/system', name), data);
    if (name === 'generator.sh')
      await placeFile(join(root, 'usr/lib/systemd/system-generators/ringmaster'), data, 0o755);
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
    const text = `#!/bin/sh\nexec /var/lib/ringmaster/current/ringmaster-agent ${quote(basename(command))} "$@"\n`;
    await placeFile(join(root, 'usr', command), text, 0o755);
  }
  const manual = join(program, 'share', 'man');
  for (const page of await readdir(manual, { recursive: true, withFileTypes: true })) {
    if (!page.isFile()) continue;
    const file = join(page.parentPath, page.name);
    await placeFile(`${join(root, 'usr/share/man', file.slice(manual.length))}.gz`, gzipSync(await readFile(file)));
  }
  await rm(manual, { recursive: true });
  await mkdir(join(root, 'usr/share'), { recursive: true });
  for (const name of await readdir(join(program, 'share'))) {
    await rename(join(program, 'share', name), join(root, 'usr/share', name));
  }
  await rm(join(program, 'share'), { recursive: true });
  const notices = await readFile(join(program, NOTICES_FILE), 'utf8');
  const about = `Ringmaster agent, by the Ringmaster authors.\n\n${notices}`;
  await placeFile(join(root, 'usr/share/doc/ringmaster-agent/copyright'), about);
  await mkdir(join(root, 'var/lib/ringmaster'), { recursive: true });
}

const FIELDS = `Depends: libc6 (>= 2.28), libstdc++6, libgcc-s1, libatomic1, mount, openssh-client
Recommends: openssh-server
Suggests: corosync, libvirt-daemon-system, qemu-system-x86, lxc
Conflicts: pve-cluster
Description: cluster membership and a replicated /etc/pve
 Forms a group of Linux servers into a cluster: a membership engine, a file
 system at /etc/pve with the same files on all servers, and the command pvecm.
 The Ringmaster app shows such a cluster and changes it.
`;
