# shellcheck shell=sh
# Prints the HA guests in the error state, and the end of the last task of each.

sids=$(timeout -k 1 2 cat /etc/pve/ha/manager_status 2>/dev/null | tr -d ' \n' |
  grep -oE '"(vm|ct):[0-9]+":[{][^{}]*"state":"error"' | cut -d '"' -f 2)
[ -n "$sids" ] || exit 0
echo "$sids"
cd /var/log/pve/tasks 2>/dev/null || exit 0
for sid in $(echo "$sids" | sort | head -n 40); do
  upid=$(grep -ashoE "^UPID:[^:/ ]+(:[0-9A-F]+){3}:(qm|vz)(start|stop|shutdown):$(echo "$sid" | cut -d : -f 2):[^:/ ]+:" index.1 index active | LC_ALL=C sort -s -t : -k 5,5 -k 4,4 | tail -n 1)
  [ -n "$upid" ] || continue
  end=$(tail -n 4 "$(echo "$upid" | cut -d : -f 5 | cut -c 8)/$upid" 2>/dev/null | grep -aE '^(TASK ERROR|kvm): ')
  printf '%s\n' "$end" | tail -n 1 | grep -aq '^TASK' || continue
  echo "$sid $upid"
  printf '%s\n' "$end" | grep -aviE "$secret_lines" | cut -c 1-300
done
exit 0
