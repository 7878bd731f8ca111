# shellcheck shell=sh
# Prints this node's membership, its pmxcfs group, and whether /etc/pve can be read. Needs node.sh.

members=$(ring)
echo "ring $members"
echo "cluster $(limited 5 corosync-cmapctl -g totem.cluster_name 2>/dev/null | sed 's/^[^=]*= //')"
echo "group $(limited 5 corosync-cpgtool 2>/dev/null | awk '/^[^ \t]/ { inside = /^pve_dcdb_v1/; next } inside { printf "%s ", $2 }')"
limited "$access_s" cat /etc/pve/corosync.conf >/dev/null 2>&1 </dev/null
status=$?
echo "read $status"
