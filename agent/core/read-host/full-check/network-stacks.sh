# shellcheck shell=sh
# Prints "FILE DEVICE PORT..." for ifupdown, and then "- DEVICE" for each bridge and bond that exists.

for file in /etc/network/interfaces /etc/network/interfaces.d/*; do
  [ ! -f "$file" ] || awk -v file="$file" '{ sub(/#.*/, "") } $1 == "iface" { nic = $2 }
    $1 ~ /^(bridge[-_]ports|(bond[-_])?slaves|vlan[-_]raw[-_]device)$/ { $1 = ""; print file, nic $0 }' "$file"
done
for kind in /sys/class/net/*/bridge /sys/class/net/*/bonding; do
  [ ! -d "$kind" ] || echo "$kind" | cut -d / -f 5 | sed '/^fwbr/d; s/^/- /'
done
