# shellcheck shell=sh
# Prints the time of the boot, whether pve-guests.service is still starting guests, the tasks that have started or stopped a guest,
# and each guest's file with its `onboot` and `template`. The first bracket of a file begins its snapshots.

grep '^btime ' /proc/stat
[ ! -d /run/systemd/system ] || systemctl list-jobs --no-legend pve-guests.service | sed 's/^/job /'
grep -shE '^UPID:([^:]*:){4}(qm|vz)(start|stop|shutdown|suspend):' /var/log/pve/tasks/index.1 /var/log/pve/tasks/index
cd /etc/pve/nodes || exit 1
set --
for file in */qemu-server/[0-9]*.conf */lxc/[0-9]*.conf; do [ ! -e "$file" ] || set -- "$@" "$file"; done
limited 10 awk 'FNR == 1 { printf "\nguest %s", FILENAME; own = 1 } /^\[/ { own = 0 }
  own && /^(onboot|template): *(1|on|yes|true) *$/ { printf " %s", $1 }' /dev/null "$@"
