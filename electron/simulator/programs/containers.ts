/**
 * lxc without namespaces, and the tools for a container's files. No container executes anything, but its few files are real: the agent
 * unpacks them from a template, writes its network into them, and packs them for a backup.
 */
import { posix } from 'node:path';
import { gzipSync } from 'node:zlib';
import { packTar, unpackTar, type TarEntry } from 'modern-tar';
import type { Computer } from '../machine/place.ts';
import { loadOf, type SimulatedProcess } from '../machine/process.ts';
import { absolute, namesIn, optionsOf, readFile, readImage, writeFile } from './call.ts';
import type { Call, Program } from './call.ts';
import { changeImage } from './images.ts';
import { printLines } from './text-tools.ts';

const SHUTDOWN_MS = 500;

const fileEntry = (name: string, body: Buffer, mode = 0o644): TarEntry => ({
  header: { name, mode, type: 'file', size: body.length },
  body,
});

/** A template with the files by which the agent knows a Debian with ifupdown. */
export async function containerTemplate(): Promise<Buffer> {
  const files = {
    './etc/os-release': 'PRETTY_NAME="Simulated container"\nID=debian\nVERSION_ID=13\n',
    './etc/passwd': 'root:x:0:0:root:/root:/bin/sh\n',
    './etc/shadow': 'root:*:20000:0:99999:7:::\n',
    './sbin/ifup': '',
  };
  return gzipSync(await packTar(Object.entries(files).map(([name, text]) => fileEntry(name, Buffer.from(text)))));
}

/** Packs a folder of the machine's own disk. A pattern that begins with "./" begins at that folder. */
async function packed(call: Call, folder: string, excluded: readonly string[] = []): Promise<Buffer> {
  const { files } = call.computer.disk;
  const patterns = excluded.map(
    (glob) => new RegExp(`(^|/)${RegExp.escape(glob).replaceAll('\\*', '.*').replaceAll('\\?', '.')}$`),
  );
  const below = (parent: string): TarEntry[] =>
    namesIn(call, posix.join(folder, parent)).flatMap((own) => {
      const name = `${parent}/${own}`;
      const path = posix.join(folder, parent, own);
      const stats = files.lstatSync(path);
      const mode = stats.mode & 0o777;
      if (patterns.some((pattern) => pattern.test(name))) return [];
      if (stats.isFile()) return fileEntry(name, readFile(call, path), mode);
      if (stats.isDirectory())
        return [{ header: { name: `${name}/`, mode, type: 'directory', size: 0 } }, ...below(name)];
      return { header: { name, type: 'symlink', size: 0, linkname: files.readlinkSync(path).toString() } };
    });
  return Buffer.from(await packTar(below('.')));
}

async function unpack(call: Call, archive: Buffer, folder: string, excluded: readonly string[] = []): Promise<void> {
  const { files } = call.computer.disk;
  for (const { data = [], header } of await unpackTar(archive)) {
    if (excluded.some((glob) => header.name.startsWith(glob.replace('*', '')))) continue;
    const path = posix.join(folder, header.name);
    files.mkdirSync(header.type === 'directory' ? path : posix.dirname(path), { recursive: true });
    if (header.type === 'symlink') files.symlinkSync(header.linkname ?? '', path);
    else if (header.type === 'file') files.writeFileSync(path, Buffer.from(data), { mode: header.mode ?? 0o644 });
  }
}

function fileSystemIn(call: Call, path: string): Buffer {
  const { archive } = readImage(call, path);
  if (archive === undefined) throw new Error(`${path} has no file system`);
  return Buffer.from(archive, 'base64');
}

/** The agent's node:fs sees no mounts, so the files of the image are copied to the machine's own disk until it is unmounted. */
export async function mountImage(call: Call, path: string, folder: string): Promise<void> {
  const { disk } = call.computer;
  await unpack(call, fileSystemIn(call, path), folder);
  disk.loops.set(folder, path);
  disk.listMounts();
}

export async function unmountImage(call: Call, folder: string): Promise<void> {
  const { disk } = call.computer;
  const bytes = await packed(call, folder);
  changeImage(call, disk.loops.get(folder) ?? '', () => ({
    archive: bytes.toString('base64'),
    allocated: bytes.length,
  }));
  disk.files.rmSync(folder, { recursive: true });
  disk.files.mkdirSync(folder);
  disk.loops.delete(folder);
  disk.listMounts();
}

/** A migration copies one image to another simulated machine. The archive is its name and its contents. */
const copyImage: Program = async (call) => {
  const attributes = 'numeric-owner xattrs xattrs-include: acls';
  const { has, value, words } = optionsOf(
    call,
    `C: create extract sparse format: preserve-permissions same-owner ${attributes}`,
  );
  const here = { ...call, cwd: absolute(call, value('C') ?? '.') };
  if (has('extract')) return writeFile(here, (await call.stdin.line()) ?? '', await call.stdin.all());
  printLines(call, words.slice(0, 1));
  call.stdout(readFile(here, words[0] ?? ''));
};

/** Simulated files have no owners and no attributes, so only the options that choose files count. */
const tar: Program = async (call) => {
  const [verb, ...args] = call.args;
  const excluded = args.flatMap((word) => /^--exclude=(.*)$/.exec(word)?.[1] ?? []);
  if (verb === 'cpf') return call.stdout(await packed(call, call.cwd, excluded));
  if (verb === 'xpf') return unpack(call, await call.stdin.all(), call.cwd, excluded);
  if (verb !== 'xOf') return copyImage(call);
  const found = (await unpackTar(await call.stdin.all())).find(({ header }) => header.name === args.at(-1));
  return found !== undefined && call.stdout(Buffer.from(found.data ?? []));
};

interface Container {
  isFrozen: boolean;
  readonly process: SimulatedProcess;
}

const containers = new WeakMap<SimulatedProcess, Container>();
const groupOf = (name: string): string => `/lxc.payload.${name}`;

const containerOf = ({ processes }: Computer, name: string): Container | undefined =>
  [...processes.keys()].flatMap((process) => (process.argv[1] === name ? (containers.get(process) ?? []) : []))[0];

/** Reads the keys of lxc.container.conf(5) that decide about the container's files and its load. */
const start: Program = (call) => {
  const { computer } = call;
  const { value } = optionsOf(call, 'P: n: f: d o: l:');
  const name = value('n') ?? '';
  const conf = readFile(call, value('f') ?? '').toString();
  const valuesOf = (key: string): string[] =>
    conf.split('\n').flatMap((line) => (line.startsWith(`lxc.${key} = `) ? line.replace(/^\S+ = /, '') : []));
  const root = valuesOf('rootfs.path').join().replace('dir:', '');
  for (const entry of valuesOf('mount.entry'))
    computer.disk.files.mkdirSync(posix.join(root, entry.split(' ')[1] ?? ''), { recursive: true });
  const [quota = 1, period = 1] = valuesOf('cgroup2.cpu.max')[0]?.split(' ').map(Number) ?? [];
  const process = computer.fork(['init', name]);
  process.load = loadOf(name, Number.parseInt(valuesOf('cgroup2.memory.max')[0] ?? '0', 10), quota / period);
  containers.set(process, { process, isFrozen: false });
  computer.disk.put({ [`/proc/${process.pid}/cgroup`]: `0::${groupOf(name)}\n` });
  computer.disk.files.symlinkSync(root, `/proc/${process.pid}/root`);
};

/** The agent asks for the state before it reads the cgroup, so this also brings the cgroup's files up to date. */
const info: Program = (call) => {
  const { computer } = call;
  const name = optionsOf(call, 'P: n: s p').value('n') ?? '';
  const container = containerOf(computer, name);
  if (container === undefined) return printLines(call, ['State: STOPPED']);
  const { isFrozen, process } = container;
  const busyS = (computer.uptime() - (computer.processes.get(process) ?? 0)) * process.load.cores;
  computer.disk.put({
    [`/sys/fs/cgroup${groupOf(name)}/memory.current`]: `${process.load.memory}\n`,
    [`/sys/fs/cgroup${groupOf(name)}/cpu.stat`]: `usage_usec ${Math.round(busyS * 1e6)}\n`,
  });
  printLines(call, [`State: ${isFrozen ? 'FROZEN' : 'RUNNING'}`, `PID: ${process.pid}`]);
};

const ofRunning =
  (work: (container: Container, options: ReturnType<typeof optionsOf>) => unknown): Program =>
  (call) => {
    const options = optionsOf(call, 'P: n: k nokill nowait');
    const container = containerOf(call.computer, options.value('n') ?? '');
    if (container === undefined) throw new Error(`${options.value('n')} is not running`);
    work(container, options);
  };

/** The file system of an image always has the size of the image, and is never damaged. */
const needsFileSystem: Program = (call) => void fileSystemIn(call, call.args.at(-1) ?? '');

export const CONTAINER_TOOLS: Readonly<Record<string, Program>> = {
  tar,
  'lxc-start': start,
  'lxc-info': info,
  'lxc-stop': ofRunning(({ process }, { has }) =>
    process.timers.setTimeout(() => process.exit(), has('k') ? 0 : SHUTDOWN_MS),
  ),
  'lxc-freeze': ofRunning((container) => (container.isFrozen = true)),
  'lxc-unfreeze': ofRunning((container) => (container.isFrozen = false)),
  'lxc-usernsexec': (call) => call.run({ ...call, args: call.args.slice(call.args.indexOf('--') + 1) }),
  'mkfs.ext4': async (call) => {
    const archive = Buffer.from(await packTar([])).toString('base64');
    changeImage(call, call.args.at(-1) ?? '', () => ({ archive }));
  },
  e2fsck: needsFileSystem,
  resize2fs: needsFileSystem,
  tune2fs: needsFileSystem,
};
