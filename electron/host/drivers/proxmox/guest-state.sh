# shellcheck shell=sh
# Prints the time, the guests, and the state of HA. Needs node.sh.

date +%s
printf '\f'
list_guests || exit 1
command -v ha-manager >/dev/null || exit 0
printf '\f'
limited 20 pvesh get /cluster/ha/status/current --output-format json || exit 1
ha_file() { printf '\f'; [ ! -f "/etc/pve/ha/$1" ] || limited 5 dd if="/etc/pve/ha/$1" bs=1M count=1 status=none || exit 1; }
ha_file manager_status
