# shellcheck shell=sh
# Prints the storages, interfaces, memory, processors and mounts of a Proxmox VE node.

cd /etc/pve && node=$(readlink local) || exit 1
node=${node##*/}
echo "node $node"
date '+now %s'
stat -c 'changed %Y %n' .rrd storage.cfg /run/systemd/units/invocation:pve-cluster.service /run/systemd/units/invocation:pvestatd.service 2>/dev/null
grep -asE "^pve[^/]*(node|storage)[^/]*/$node(:|/)" .rrd
grep -sHE '^$|^[a-z]+:|^[[:space:]]+(shared|nodes|disable|path|content|vgname)([[:space:]]|$)' storage.cfg
grep -sH '^vg:' /run/lvm/pvs_online/*
for path in /sys/class/net/*; do
  case ${path##*/} in tap[0-9]*i* | veth[0-9]*i* | fwbr[0-9]* | fwpr[0-9]* | fwln[0-9]*) ;; *) echo "interface ${path##*/}" ;; esac
done
[ ! -c /dev/kvm ] || echo kvm
set -- /proc/meminfo /proc/cpuinfo /proc/mounts
for file in /etc/fstab /proc/spl/kstat/zfs/arcstats; do [ ! -e "$file" ] || set -- "$@" "$file"; done
awk 'FILENAME ~ /mounts/ { mounted[$2] = $4 ~ /^ro(,|$)/ ? "ro" : "rw"; next }
FILENAME ~ /fstab/ { sub("/+$", "", $2); if ($1 !~ /^#/ && $2 ~ "^/." && $4 !~ /noauto/ && !($2 in mounted)) print "unmounted", $2; next }
/^(MemTotal|MemAvailable|SwapTotal):/ { print $1, $2 }
/^(size|c_min) / { print "arc_" $1 ":", $3 }
/^processor/ { count++ }
/^flags/ && count == 1
END {
  print "processors:", count
  for (point in mounted) if (mounted[point] == "ro" && point !~ "^/(dev|proc|run|sys)?(/|$)")
    for (inner in mounted) if (index(inner "/", point "/") == 1) print "mount", mounted[inner], inner
}' "$@"
