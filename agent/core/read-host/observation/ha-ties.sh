# shellcheck shell=sh
# Prints the lines of the HA guests that tie them to a node, and what this node has of that.

cd /etc/pve || exit 1
ids=$(sed -nE 's/^(vm|ct):[[:space:]]*([0-9]+).*/\2/p' ha/resources.cfg 2>/dev/null | tr '\n' ' ')
[ -n "$ids" ] || exit 0
node=$(readlink local) || exit 1
node=${node##*/}
set --
for file in nodes/*/qemu-server/*.conf nodes/*/lxc/*.conf; do
  id=${file##*/}
  case " $ids" in *" ${id%.conf} "*) set -- "$@" "$file" ;; esac
done
lines=$(
  [ $# = 0 ] || printf '%s:\n' "$@"
  grep -sHE '^(\[|('"$drive_keys"'|'"$device_keys"'|'"$size_keys"'|'"$private_keys"')[:= ])' /dev/null "$@" |
    sed -E -e 's/^([^:]*:net[0-9]+:).*(bridge=[^,]*).*/\1 \2/' -e t -e 's/^([^:]*:('"$private_keys"'))[:= ].*/\1: -/'
  grep -sHE '^$|^[a-z]+:|^[[:space:]]+(shared|nodes|disable|path|content|content-dirs|pool|target|remove_job)([[:space:]]|$)' storage.cfg replication.cfg
  grep -sHE "^[^[:space:]#]|^[[:space:]]+(mdev|map[[:space:]](.*,)?node=$node(,|$))" mapping/pci.cfg mapping/usb.cfg mapping/directory.cfg |
    sed 's/description=[^,]*//'
)
printf 'node %s\n%s\n' "$node" "$lines"
case $lines in *lxc/*)
  awk -F '[/:]' -v ids=" $ids" '$1 ~ /^pve.*vm/ && index(ids, " " $2 " ") && $11 ~ /^[0-9]+$/ { print "uses", $2, int($11 / 2 ^ 26 + 1) * 64 }' .rrd 2>/dev/null ;;
esac
[ ! -s mapping/usb.cfg ] || grep -sH '^PRODUCT=' /sys/bus/usb/devices/*/uevent
if [ -s mapping/pci.cfg ]; then
  grep -sH '^PCI_ID=' /sys/bus/pci/devices/*/uevent
  printf '%s\n' /sys/kernel/iommu_groups/*/devices/*
  sed 's/^/reserved /' /run/qemu-server/pci-id-reservations 2>/dev/null
fi
{ date '+now %s'; grep -as "^pve[^/]*storage[^/]*/$node/" .rrd; printf '%s\n' "$lines"; } |
  awk -v node="$node" "$list_paths" | timeout -k 1 4 sh -c "$test_paths"
exit 0
