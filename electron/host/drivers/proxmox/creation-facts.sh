# shellcheck shell=sh
# Prints what decides whether this host can create a cluster. Needs node.sh.

limited 3 test -e /etc/pve/.members && echo mounted
limited 3 test -e /etc/pve/corosync.conf && echo in-cluster
[ "$(readlink /etc/systemd/system/corosync.service)" != /dev/null ] || echo masked
for file in /etc/corosync/authkey /etc/corosync/corosync.conf; do [ ! -e "$file" ] || echo "$file"; done
grep -Eq '^PermitRootLogin[[:space:]]+yes[[:space:]]*$' /etc/ssh/sshd_config || echo restricts-root
exit 0
