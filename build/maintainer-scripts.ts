/**
 * The scripts that dpkg runs for the package ringmaster-agent (deb-maintscripts(7)). They treat services as the scripts of debhelper
 * do (dh_installsystemd(1)): deb-systemd-invoke asks policy-rc.d before it starts one, and deb-systemd-helper leaves disabled what an
 * administrator has disabled.
 */
import { quote } from '../agent/core/shell-word.ts';

/** Started and stopped by the package. */
const SERVICES =
  'ringmaster-pmxcfs.service ringmaster-witness.service ringmaster-guests.service ringmaster-metrics.service';
/**
 * Enabled by the package. systemd starts the others at boot: the mount point before anything can write below it, and the firewall
 * before there is a network.
 */
const UNITS = `${SERVICES} ringmaster-mountpoint.service ringmaster-firewall.service`;

/** Prints what the agent leaves for a return to its cluster, and `uninstall` without --keep-data removes (agent/cli/installation/uninstall.ts). */
const LEFT = `
left() {
  echo /var/lib/ringmaster
  # Without this file the agent has neither created nor joined a cluster: the configuration of Corosync belongs to others.
  [ -e /var/lib/ringmaster/engine ] || return 0
  for name in corosync.conf corosync.conf.bak authkey authkey.accepted authkey.previous witness-key; do echo /etc/corosync/$name; done
  [ ! -e /etc/corosync/qdevice/net/ringmaster.sha256 ] || echo /etc/corosync/qdevice/net
  ls -d /var/lib/corosync/ringmaster-* /var/lib/corosync/ringid_* || true
  read -r name key < /var/lib/ringmaster/root-ssh-key || return 0
  [ "$key" != "$(cat "/root/.ssh/$name.pub")" ] || echo "/root/.ssh/$name /root/.ssh/$name.pub"
}`;

export interface PackagedAgent {
  /** The folder of all versions and runtimes. */
  readonly home: string;
  /** The folder of this version's program. */
  readonly program: string;
  /** The version as dpkg knows it. */
  readonly version: string;
  /** A folder whose `systemctl` does nothing. */
  readonly withoutServices: string;
}

export const maintainerScripts = ({
  home,
  program,
  version,
  withoutServices,
}: PackagedAgent): Readonly<Record<string, string>> => ({
  preinst: `#!/bin/sh
set -e
# The Ringmaster app installs the agent into /var/lib. Its data stays when that agent is removed.
current=$(readlink -f /var/lib/ringmaster/current 2>/dev/null || true)
case "$current" in
  '' | ${home}/*) ;;
  *)
    if [ -x "$current/ringmaster-agent" ]; then
      echo "The Ringmaster app has installed the agent on this host. Remove that installation first; the cluster's data is kept:" >&2
      echo "  $current/ringmaster-agent uninstall --keep-data" >&2
      exit 1
    fi
    ;;
esac
# The first packages enabled their units without deb-systemd-helper, which would take the units for new ones and enable them all.
if [ "$1" = upgrade ] && [ -d /run/systemd/system ]; then
  for unit in ${UNITS}; do
    deb-systemd-helper debian-installed $unit || systemctl is-enabled $unit | grep -q ^enabled || deb-systemd-helper update-state $unit
  done
fi
`,
  postinst: `#!/bin/sh
set -e
case "$1" in configure | abort-upgrade | abort-deconfigure | abort-remove) ;; *) exit 0 ;; esac
# The agent's own installation enables and starts the services. Here that is left to Debian's tools.
PATH=${withoutServices}:$PATH ${quote(program)}/ringmaster-agent install > /dev/null
for unit in ${UNITS}; do
  if deb-systemd-helper --quiet was-enabled $unit; then deb-systemd-helper enable $unit > /dev/null || true
  else deb-systemd-helper update-state $unit > /dev/null || true; fi
done
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
  case "$2" in '' | ${quote(version)}) action=start ;; *) action=restart ;; esac
  deb-systemd-invoke $action ${SERVICES} > /dev/null || true
fi
`,
  prerm: `#!/bin/sh
set -e
# An upgrade changes nothing until the new version is configured.
[ "$1" = remove ] || exit 0
[ ! -d /run/systemd/system ] || deb-systemd-invoke stop ${UNITS} > /dev/null || true
PATH=${withoutServices}:$PATH ${quote(program)}/ringmaster-agent uninstall --keep-data
`,
  postrm: `#!/bin/sh
set -e
[ "$1" = remove ] || [ "$1" = purge ] || exit 0
rm -rf /var/cache/ringmaster-agent
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true
if [ "$1" = remove ]; then
  # Only what an administrator has disabled is remembered. Links to missing units would be in the way of the app, whose units have the
  # same names.
  for unit in ${UNITS}; do
    ! deb-systemd-helper --quiet was-enabled $unit || deb-systemd-helper purge $unit > /dev/null || true
  done
  exit 0
fi
# The app has installed the agent since: the units and the data are in use.
[ ! -e /var/lib/ringmaster/current ] || exit 0
deb-systemd-helper purge ${UNITS} > /dev/null || true
rmdir /etc/pve 2> /dev/null || true${LEFT}
found=$(for path in $(left 2> /dev/null); do [ ! -e "$path" ] || printf ' %s' "$path"; done)
if [ -n "$found" ]; then
  echo "The cluster's files and its key are still on this host. If they are no longer needed, delete them:"
  # The package corosync owns these folders.
  [ -e /usr/sbin/corosync ] || found="$found; rmdir --ignore-fail-on-non-empty /etc/corosync /var/lib/corosync"
  echo "  rm -r$found"
fi
`,
});
