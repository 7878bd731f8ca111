/** Makes the kernel and the disk image of the servers, and keeps them for the next run. */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { GUEST_PACKAGES } from '../../agent/guests/needs/programs.ts';
import { buildAgentBundle, type AgentManifest } from '../../build/agent-bundle.ts';
import { buildAgentPackage } from '../../build/agent-package.ts';
import { ensurePackages, type Need } from '../../build/fresh-machine.ts';
import { must } from '../../electron/lab/run.ts';
import { ownRepository } from '../hosts/lab/debian-mirror.ts';
import { HOME, servers } from './servers.ts';

const RELEASE = process.env['RELEASE'] ?? 'trixie';
const IMAGE = join(HOME, RELEASE);

const commands = (packages: Readonly<Record<string, string>>): Need[] =>
  Object.entries(packages).map(([command, debianPackage]) => ({ command, debianPackage }));
const NEEDS = commands({
  mmdebstrap: 'mmdebstrap',
  'apt-ftparchive': 'apt-utils',
  'mkfs.ext4': 'e2fsprogs',
  dnsmasq: 'dnsmasq-base',
  ip: 'iproute2',
  ssh: 'openssh-client',
  depmod: 'kmod',
  xz: 'xz-utils',
  zstd: 'zstd',
});
const NEEDS_OF_KERNEL = commands({ gcc: 'gcc', make: 'make', flex: 'flex', bison: 'bison', bc: 'bc' });

/** apt takes minutes inside a server. test/hosts shows that Ringmaster installs what it needs. */
const PACKAGES = [
  'corosync',
  'corosync-qdevice',
  'corosync-qnetd',
  'pacemaker',
  'pacemaker-cli-utils',
  'sbd',
  ...GUEST_PACKAGES.vm,
  ...GUEST_PACKAGES.container,
  'nfs-common',
  'nfs-kernel-server',
  'bridge-utils',
  'ifenslave',
];
/** Their packages enable these services. Ringmaster and the stories start those that they use. */
const DISABLED = ['corosync', 'corosync-qdevice', 'corosync-qnetd', 'pacemaker', 'sbd', 'nfs-server'];

/** All servers get the key that logs in to them, so that they reach each other. */
const FINISH = `mount -o loop "$0/disk.raw" "$0/root"
install -m 600 "$0/../key" "$0/root/root/.ssh/id_ed25519"
install -D -m 644 "$0/template.tar.zst" "$0/root/var/lib/vz/template/cache/debian.tar.zst"
chroot "$0/root" systemctl -q disable ${DISABLED.join(' ')}
# libvirtd examines QEMU when it starts, which takes a server 30 s. Its socket still starts it for the first machine.
rm -f "$0/root/etc/systemd/system/multi-user.target.wants/libvirtd.service"`;

async function install(needs: readonly Need[]): Promise<void> {
  const missing = await ensurePackages('the servers', needs);
  if (missing.length > 0) throw new Error(`The servers need these packages: ${missing.join(', ')}.`);
}

async function step(title: string, work: () => Promise<unknown>): Promise<void> {
  console.log(title);
  const begun = Date.now();
  await work();
  console.log(`${String(Math.round((Date.now() - begun) / 1000)).padStart(6)} s`);
}

async function makeKernel(): Promise<void> {
  const kernel = join(HOME, 'kernel');
  const packed = process.env['RINGMASTER_TEST_KERNEL'];
  if (existsSync(kernel)) return;
  if (packed === undefined) {
    await install(NEEDS_OF_KERNEL);
    return step('Compiling the kernel, once; RINGMASTER_TEST_KERNEL may name a packed one', () =>
      servers('build-kernel'),
    );
  }
  rmSync(`${kernel}.new`, { recursive: true, force: true });
  mkdirSync(`${kernel}.new`);
  await must('tar', ['-xf', packed, '-C', `${kernel}.new`]);
  if (!existsSync(`${kernel}.new/linux`))
    throw new Error(`${packed} has no file "linux". Pack the folder ${kernel} of another machine.`);
  renameSync(`${kernel}.new`, kernel);
}

async function makeTemplate(): Promise<void> {
  const made = join(IMAGE, 'new.tar.zst');
  const template = join(IMAGE, 'template.tar.zst');
  if (existsSync(template)) return;
  await must('mmdebstrap', [
    '--quiet',
    '--mode=root',
    '--variant=minbase',
    '--keyring=/usr/share/keyrings',
    '--include=systemd,systemd-sysv,dbus,ifupdown,iproute2',
    ...['doc', 'locale', 'man'].map((folder) => `--dpkgopt=path-exclude=/usr/share/${folder}/*`),
    RELEASE,
    made,
    await ownRepository(),
  ]);
  renameSync(made, template);
}

/** Does the work unless the file of this name beside the image says that it is done for this value. */
async function once(name: string, value: string, title: string, work: () => Promise<unknown>): Promise<void> {
  const mark = join(IMAGE, name);
  if (existsSync(mark) && readFileSync(mark, 'utf8') === value) return;
  rmSync(mark, { force: true });
  await step(title, work);
  writeFileSync(mark, value);
}

/** Afterwards the image has the agent of this checkout. No server may run meanwhile. */
export async function prepareImage(): Promise<void> {
  await install(NEEDS);
  mkdirSync(HOME, { recursive: true });
  await makeKernel();
  if (!existsSync(IMAGE)) await step(`Installing Debian ${RELEASE} into ${IMAGE}, once`, () => servers('build'));
  await once(
    'packages',
    PACKAGES.join(' ') + FINISH,
    'Adding packages and a template of a container, once',
    async () => {
      await Promise.all([servers('add', ...PACKAGES), makeTemplate()]);
      await must('unshare', ['--mount', 'sh', '-ec', FINISH, IMAGE]);
    },
  );
  const bundle = await buildAgentBundle(['x64']);
  const { version } = JSON.parse(readFileSync(join(bundle, 'manifest.json'), 'utf8')) as AgentManifest;
  await once('agent', version, `Installing the agent ${version}`, async () => {
    const file = await buildAgentPackage(bundle, 'x64', IMAGE);
    // The version ends with a hash, so a newer agent may have a lower one.
    await servers('add', '--allow-downgrades', file).finally(() => rmSync(file));
  });
}
