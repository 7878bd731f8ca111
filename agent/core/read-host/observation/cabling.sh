# shellcheck shell=sh
# Prints the interfaces, their speeds and LLDP neighbors, and the route to the QDevice.

ip -d -j address show || exit
echo '#speed'
grep -sH . /sys/class/net/*/speed 2>/dev/null
! grep -qsxE "$cloud_signs" /sys/class/dmi/id/sys_vendor /sys/class/dmi/id/chassis_asset_tag || echo 'in a cloud'
echo '#lldp'
! command -v lldpcli >/dev/null || timeout 2 lldpcli -f json0 show neighbors 2>/dev/null
echo '#route'
host=$(sed -n 's/^[[:space:]]*host[[:space:]]*:[[:space:]]*//p' "$RINGMASTER_ROOT/etc/corosync/corosync.conf" 2>/dev/null)
[ -z "$host" ] || timeout 2 getent ahosts "$host" | { read -r address _ && ip -j route get "$address"; } 2>/dev/null
exit 0
