/** Installs pmxcfs on a test host without systemd: the real one, or the stand-in. */
import { copyFileSync, cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const PYTHON = '/usr/bin/python3';
const STAND_INS = join(import.meta.dirname, '../../../hosts/proxmox');
/** On the host. */
const FOLDER = '/usr/local/share/pve';

export const whyNoStandIn = existsSync(PYTHON) ? false : `there is no ${PYTHON}`;

const PVE_CLUSTER_INIT = `#!/bin/sh
PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
case $1 in
  start) pidof pmxcfs >/dev/null || pmxcfs ;;
  stop) start-stop-daemon --stop --quiet --oknodo --retry TERM/10/KILL/5 --pidfile /run/pve-cluster.pid --remove-pidfile ;;
  restart) "$0" stop && "$0" start ;;
  status) pidof pmxcfs >/dev/null || exit 3 ;;
  *) exit 2 ;;
esac
`;

/** `home` holds the host's own directories. `path` is the path on the host. */
function installScript(home: string, path: string, text: string): void {
  mkdirSync(dirname(join(home, path)), { recursive: true });
  writeFileSync(join(home, path), text, { mode: 0o755 });
}

/** Afterwards `service pve-cluster start` mounts /etc/pve. A null `program` installs the stand-in. */
export function installPmxcfs(home: string, program: string | null): void {
  installScript(home, '/etc/init.d/pve-cluster', PVE_CLUSTER_INIT);
  if (program !== null) return copyFileSync(program, join(home, 'usr/local/bin/pmxcfs'));
  cpSync(join(STAND_INS, 'pmxcfs-stand-in'), join(home, FOLDER, 'stand-in'), { recursive: true });
  // The app and the agent recognize the process by its name.
  copyFileSync(PYTHON, join(home, FOLDER, 'pmxcfs'));
  installScript(
    home,
    '/usr/local/bin/pmxcfs',
    `#!/bin/sh\nPYTHONHOME=/usr exec ${FOLDER}/pmxcfs -B ${FOLDER}/stand-in "$@"\n`,
  );
}
