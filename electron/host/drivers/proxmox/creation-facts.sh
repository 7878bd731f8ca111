# shellcheck shell=sh
# Prints what decides whether this host can create a cluster, and resolves the names among the arguments. Needs node.sh.

limited 3 test -e /etc/pve/.members && echo mounted
limited 3 test -e /etc/pve/corosync.conf && echo in-cluster
[ "$(readlink /etc/systemd/system/corosync.service)" != /dev/null ] || echo masked
for file in /etc/corosync/authkey /etc/corosync/corosync.conf; do [ ! -e "$file" ] || echo "$file"; done
grep -Eq '^PermitRootLogin[[:space:]]+yes[[:space:]]*$' /etc/ssh/sshd_config || echo restricts-root
ip -o address show scope global | awk '{ sub("/.*", "", $4); print "address", $4 }'
for name; do
  limited 2 getent ahosts -- "${name:-$(uname -n)}" | while read -r address _; do echo "resolved $address $name"; done
done
exit 0
