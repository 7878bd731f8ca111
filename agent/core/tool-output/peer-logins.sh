# shellcheck shell=sh
# Logs in to the next two online nodes as a migration does, and prints the results.

[ -z "$RINGMASTER_ROOT" ] && [ "$(id -u)" = 0 ] && command -v ssh >/dev/null || exit "$no_file"
# A reader of a hung /etc/pve may ignore all signals, and a command substitution would wait for it.
timeout -k 1 2 cat /etc/pve/.members >/dev/null 2>&1 || exit "$no_file"
members=$(timeout -k 1 2 cat /etc/pve/.members 2>/dev/null) || exit "$no_file"
self=$(echo "$members" | awk -F '"' '$2 == "nodename" { print $4 }')
log_in() {
  timeout -k 1 5 ssh -n -e none "$@" -o BatchMode=yes -o "HostKeyAlias=$node" -o StrictHostKeyChecking=yes -o UpdateHostKeys=no \
    -o CheckHostIP=no -o ControlPath=none -o IdentityAgent=none -o ConnectTimeout=3 -o LogLevel=ERROR "root@$address" true 2>&1
}
test_node() {
  set --
  if [ ! -e /usr/bin/pmxcfs ]; then
    links=$(awk -v node="$node" '$1 == "name:" { name = $2 } $1 ~ /^ring[0-7]_addr:$/ { all = all $2 "\n" }
      /}/ { if (name == node) printf "%s", all; name = all = "" }' /etc/corosync/corosync.conf | head -n 3)
  elif timeout -k 1 2 test -f "/etc/pve/nodes/$node/ssh_known_hosts"; then
    set -- -o "UserKnownHostsFile=/etc/pve/nodes/$node/ssh_known_hosts" -o GlobalKnownHostsFile=none
  fi
  for address in ${links:-$address}; do
    said=$(log_in "$@")
    code=$?
    if [ "$code" = 255 ] && ssh -G "root@$address" 2>/dev/null | grep -qx 'stricthostkeychecking false'; then
      said=$(log_in -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null)
      code=$?
    fi
    [ "$code" = 255 ] || break
  done
  echo "$node $address $code $(echo "$said" | tail -n 1 | cut -c 1-200)"
}
echo "$members" | awk -F '"' '$4 == "id" && $7 ~ /1/ && $2 $10 ~ /^[A-Za-z0-9][A-Za-z0-9.:_-]*$/ && $10 != "" { print $2, $10 }' | sort |
  awk -v self="$self" '{ line[NR] = $0 } $1 == self { at = NR } END { for (i = 0; at && i < 2 && i < NR - 1; i++) print line[(at + i) % NR + 1] }' |
  while read -r node address; do test_node & done | sort
