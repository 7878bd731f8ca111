/** Turns a test host into a Proxmox VE host as its installer leaves it: with keys of its own, and trusting no other host. */
import { chmodSync, copyFileSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { CorosyncHosts } from '../../corosync-hosts.ts';
import { installPmxcfs, installPvecm, installScript, type PvePrograms } from './pve-programs.ts';

const SCRIPTS = {
  '/usr/local/bin/pveversion': '#!/bin/sh\necho pve-manager/9.1.6/stand-in\n',
  '/usr/local/bin/pvesh': `#!/bin/sh
pidof pmxcfs >/dev/null || { echo 'ipcc_send_rec[1] failed: Connection refused' >&2; exit 111; }
echo '[]'
`,
  // Corosync, pmxcfs and the rollback timer log only to syslog.
  '/etc/init.d/syslog': `#!/bin/sh
setsid perl -MIO::Socket::UNIX -e '$| = 1; $log = IO::Socket::UNIX->new(Type => SOCK_DGRAM, Local => "/dev/log") or die;
  print s/^<\\d+>|\\s+$//gr, "\\n" while defined $log->recv($_, 4096)' </dev/null >>/var/log/syslog 2>&1 &
`,
  // The systemd unit does not start while it is masked, and is skipped without corosync.conf.
  // It counts as started when Corosync answers. The init script alone returns earlier, and the QDevice client then fails.
  '/etc/default/corosync': `[ "$1" != start ] || [ ! -L /etc/systemd/system/corosync.service ] || exit 1
[ "$1" != start ] || [ -e /etc/corosync/corosync.conf ] || exit 0
wait_for_corosync() {
  for _ in $(seq 100); do pidof corosync >/dev/null && ! corosync-cmapctl -g totem.version >/dev/null 2>&1 || break; sleep 0.1; done
}
case $1 in start | restart) trap wait_for_corosync EXIT ;; esac
`,
  // systemd creates this directory for the unit.
  '/etc/default/corosync-qdevice': 'mkdir -p /run/corosync-qdevice\n',
  '/usr/local/bin/systemctl': readFileSync(join(import.meta.dirname, 'systemctl-stand-in.sh'), 'utf8'),
  // The real pvecm calls systemctl with a fixed PATH. The mount exists only in the host's own namespace.
  '/etc/rc.local':
    '#!/bin/sh\n[ ! -e /usr/bin/systemctl ] || mount --bind /usr/local/bin/systemctl /usr/bin/systemctl\n',
};

/** The host of a test has the app's key as its own, and knows all other hosts. The sshd of process 1 is the listener. */
const CREATE_KEYS = `set -e
mkdir -p /var/log/pve/tasks /etc/cron.d
rm -f /root/.ssh/id_* /root/.ssh/known_hosts /etc/ssh/ssh_host_rsa_key*
ssh-keygen -q -t rsa -b 2048 -N '' -f /etc/ssh/ssh_host_rsa_key
ssh-keygen -q -t rsa -b 2048 -N '' -f /root/.ssh/id_rsa
grep -q ssh_host_rsa_key /etc/ssh/sshd_config || echo 'HostKey /etc/ssh/ssh_host_rsa_key' >> /etc/ssh/sshd_config
for pid in $(pidof sshd); do ! grep -q '^PPid:.1$' "/proc/$pid/status" || kill -HUP "$pid"; done`;

/** pve-cluster does not run yet afterwards. */
export async function installProxmox(hosts: CorosyncHosts, name: string, programs: PvePrograms): Promise<void> {
  const home = hosts.path(name, '');
  installPmxcfs(home, programs.pmxcfs);
  installPvecm(home, programs.pvecm);
  for (const [path, text] of Object.entries(SCRIPTS)) installScript(home, path, text);
  copyFileSync('/etc/init.d/corosync-qdevice', join(home, 'etc/init.d/corosync-qdevice'));
  chmodSync(join(home, 'etc/init.d/corosync-qdevice'), 0o755);
  symlinkSync('../init.d/syslog', join(home, 'etc/rc2.d/S00syslog'));
  // S01 is left to the rollback timer, whose systemd unit also comes before pve-cluster.
  symlinkSync('../init.d/pve-cluster', join(home, 'etc/rc2.d/S02pve-cluster'));
  await hosts.run(name, `mv /etc/rc2.d/S02corosync /etc/rc2.d/S03corosync; /etc/rc.local; /etc/init.d/syslog start`);
  await hosts.run(name, CREATE_KEYS);
}
