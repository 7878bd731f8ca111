# shellcheck shell=sh
# Prints what decides whether this node can be separated from its cluster.

limited 5 test -e /etc/pve/.members || { echo '/etc/pve is not mounted. Start pve-cluster first.'; exit 1; }
echo guests
for file in /etc/pve/nodes/*/qemu-server/*.conf /etc/pve/nodes/*/lxc/*.conf; do [ ! -e "$file" ] || echo "$file"; done
for file in storage.cfg replication.cfg ha/resources.cfg; do
  printf '\f'
  [ ! -e /etc/pve/"$file" ] || limited 5 cat /etc/pve/"$file" || exit 1
done
printf '\f'
for kind in mon mgr mds osd; do
  for path in /var/lib/ceph/"$kind"/*-*; do [ ! -e "$path/keyring" ] || echo "$kind.${path#*-}"; done
done
printf '\f'
echo end
