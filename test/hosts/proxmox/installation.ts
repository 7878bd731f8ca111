/** Installs Proxmox VE on a host, as its installer would: with keys of its own, and trusting no other host. */
import { appendFile, copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { must } from '../../../electron/lab/run.ts';
import type { Host } from '../lab/host.ts';
import type { Programs } from './programs.ts';

export const ROOT_PASSWORD = 'only-for-tests';

export const RSA_KEYS = ['/etc/ssh/ssh_host_rsa_key', '/root/.ssh/id_rsa'];

const STAND_INS = '/usr/local/share/pve';
const WANTS = '/etc/systemd/system/multi-user.target.wants';
const UNITS = 'pvedaemon pveproxy pvestatd pve-ha-crm pve-ha-lrm pve-guests';

/** pveproxy links root's keys into /etc/pve. */
export const START_SERVICES = `set -e
systemctl --quiet enable ${UNITS}
[ ! -e /usr/sbin/qmeventd ] || systemctl --quiet enable qmeventd pve-firewall pvescheduler
systemctl start multi-user.target
test -L /root/.ssh/authorized_keys`;

/**
 * Debian's package has an example cluster of one node. The kernel is this machine's, so a host loads no modules. A real node has only
 * itself in /etc/hosts; without a name server the lookup of another fails at once.
 */
const configure = (name: string): string => `
rm -f /etc/corosync/corosync.conf ${WANTS}/corosync-q*
ln -s /usr/lib/systemd/system/pve-cluster.service ${WANTS}/
ln -s /dev/null /etc/systemd/system/systemd-modules-load.service
mkdir -p /etc/pve /var/lib/pve-cluster /var/log/pve/tasks /etc/cron.d
sed -i '/example.com/{/ ${name}$/!d}' /etc/hosts
sed -i 's/^#PermitRootLogin.*/PermitRootLogin yes/' /etc/ssh/sshd_config
sed -i "s|^root:[^:]*|root:$(openssl passwd -6 ${ROOT_PASSWORD})|" /etc/shadow`;

/** A new installation has the storages local and local-lvm, and the user root@pam. */
const FIRST_BOOT = String.raw`${START_SERVICES}
printf 'dir: local\n\tpath /var/lib/vz\n\tcontent iso,vztmpl,backup\n\nlvmthin: local-lvm\n\tthinpool data\n\tvgname pve\n\tcontent rootdir,images\n' > /etc/pve/storage.cfg
echo 'user:root@pam:1:0:::root@example.com::' > /etc/pve/user.cfg`;

/** Resolves when the host, which must be off and have a fresh disk, runs as a standalone node. */
export async function installProxmox(host: Host, programs: Programs): Promise<void> {
  await installPrograms(host, programs);
  // pvecm knows only RSA keys. The 4096 bits of its own would take seconds.
  for (const key of RSA_KEYS)
    await must('ssh-keygen', ['-qt', 'rsa', '-b', '2048', '-N', '', '-C', `root@${host.name}`, '-f', host.path(key)]);
  await host.start();
  await host.runOnConsole(FIRST_BOOT);
}

/** Only pve-cluster and Corosync start at boot until `START_SERVICES` has run. */
export async function installPrograms(host: Host, programs: Programs): Promise<void> {
  const trees = programs.hasRealManager
    ? ['always', 'qemu']
    : ['always', 'manager-stand-ins', programs.isReal ? 'real' : 'stand-ins'];
  const sources = trees.map((tree) => `${import.meta.dirname}/node-files/${tree}/.`);
  // Debian's /usr/bin/kvm is a link to QEMU.
  await must('cp', ['-R', '--remove-destination', ...sources, host.path('/')]);
  if (!programs.isReal) await installStandIns(host, programs);
  await recordVersions(host, programs.versions);
  await must('chroot', [host.path('/'), 'sh', '-ec', configure(host.name)]);
}

async function installScript(host: Host, path: string, command: string): Promise<void> {
  await mkdir(dirname(host.path(path)), { recursive: true });
  await writeFile(host.path(path), `#!/bin/sh\n${command}\n`, { mode: 0o755 });
}

async function installStandIns(host: Host, { haRoundSeconds, release }: Programs): Promise<void> {
  await mkdir(host.path(STAND_INS), { recursive: true });
  const folders = ['pmxcfs', 'pvecm', 'ha'].map((name) => join(import.meta.dirname, `${name}-stand-in`));
  await must('cp', ['-R', ...folders, host.path(STAND_INS)]);
  await writeFile(host.path('/etc/pve-release'), `${release}\n`);
  // The app and the agent recognize pmxcfs by the name of its process.
  await copyFile(host.path('/usr/bin/python3'), host.path(`${STAND_INS}/pmxcfs`));
  const commands = {
    '/usr/bin/pmxcfs': `PYTHONHOME=/usr exec ${STAND_INS}/pmxcfs -B ${STAND_INS}/pmxcfs-stand-in`,
    '/usr/bin/pvecm': `exec python3 -B ${STAND_INS}/pvecm-stand-in`,
    '/usr/libexec/pvesh-ha': `exec python3 -B ${STAND_INS}/ha-stand-in pvesh`,
  };
  for (const [path, command] of Object.entries(commands)) await installScript(host, path, `${command} "$@"`);
  const ha = `HA_ROUND_S=${haRoundSeconds} exec python3 -B ${STAND_INS}/ha-stand-in`;
  for (const name of ['ha-manager', 'pve-ha-crm', 'pve-ha-lrm', 'watchdog-mux'])
    await installScript(host, `/usr/sbin/${name}`, `${ha} ${name} "$@"`);
}

/** Makes `dpkg-query` and `pveversion` answer as on a real node. */
async function recordVersions(host: Host, versions: Programs['versions']): Promise<void> {
  const path = host.path('/var/lib/dpkg/status');
  let status = await readFile(path, 'utf8');
  for (const [name, version] of Object.entries(versions)) {
    const installed = new RegExp(`^(Package: ${name}\\n(?:.+\\n)*?Version: ).*`, 'm');
    status = installed.test(status)
      ? status.replace(installed, (_, head: string) => `${head}${version}`)
      : `${status}Package: ${name}\nStatus: install ok installed\nMaintainer: none\nArchitecture: all\nVersion: ${version}\nDescription: for tests\n\n`;
    await appendFile(host.path(`/var/lib/dpkg/info/${name}.list`), '');
  }
  await writeFile(path, status);
  const line = `pve-manager/${versions['pve-manager']}/0000000000000000 (running kernel: $(uname -r))`;
  await installScript(host, '/usr/bin/pveversion', `echo "${line}"`);
}
