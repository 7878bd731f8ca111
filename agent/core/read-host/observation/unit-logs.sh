# shellcheck shell=sh
# Prints the last log lines of each cluster service that is stopped or in trouble.

[ -d /run/systemd/system ] || exit "$no_file"
troubled=
timeout -k 1 2 corosync-quorumtool -s >/dev/null 2>&1
[ $? != 2 ] || troubled=corosync
if read -r pid 2>/dev/null < /run/pve-cluster.pid; then
  timeout -k 1 2 corosync-cpgtool 2>/dev/null | awk -v pid="$pid" '/^[^ \t]/ { inside = /^pve_dcdb_v1/ } inside && $1 == pid { found = 1 } END { exit !found }' &&
    timeout -k 1 1 cat /etc/pve/.members >/dev/null 2>&1 || troubled="$troubled pve-cluster"
  ! timeout -k 1 1 grep -qs '"state": *"error"' /etc/pve/ha/manager_status || troubled="$troubled pve-ha-lrm"
  [ -z "$(timeout -k 1 1 find /etc/pve/ha/manager_status -mmin +0.4 2>/dev/null)" ] || troubled="$troubled pve-ha-crm"
fi
for unit in $units; do
  [ -e "/usr/lib/systemd/system/$unit.service" ] || [ -e "/etc/systemd/system/$unit.service" ] || continue
  case " $troubled " in *" $unit "*) ;; *) [ ! -L "/run/systemd/units/invocation:$unit.service" ] || continue ;; esac
  # shellcheck disable=SC2086 # It is a list.
  if [ "$unit" = pacemaker ]; then set -- $pacemaker_programs; else set --; fi
  timeout -k 1 2 journalctl -q -b -u "$unit" "$@" -n 40 -o cat | grep -aviE "$secret_lines"'|'"$noise" | tac | awk '!seen[$0]++ && ++n <= 8' | tac | cut -c 1-240 | sed "s/^/$unit /"
done 2>/dev/null
exit 0
