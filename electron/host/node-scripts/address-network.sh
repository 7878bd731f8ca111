#!/bin/sh
# A node's own part in a change of addresses: its interface, its default route, and the files that name an address.
# The network configuration on disk stays untouched until the change is kept, so a reboot always brings the old address back.
# Part of address-change.sh. Every function may run twice.

known_hosts=/var/lib/pcsd/known-hosts

has_address() { ip -o -4 address show dev "$device" | grep -qF " inet ${1%/*}/"; }
add_address() { [ -z "$1" ] || has_address "$1" || ip address add "$1" broadcast + dev "$device"; }

# Without promote_secondaries the kernel deletes all addresses of a subnet with its first one. The setting stays on, because the
# address that it promotes may be a floating one.
enable_promotion() {
  promote=/proc/sys/net/ipv4/conf/$device/promote_secondaries
  grep -qx 1 "$promote" || echo 1 > "$promote"
}

remove_address() {
  [ -n "$1" ] && has_address "$1" || return 0
  enable_promotion && ip address delete "$1" dev "$device" || return 1
  # An SMB, NFS, iSCSI or NVMe/TCP client would wait for minutes before it connects again from the remaining address.
  ss -K -t "src ${1%/*} and ( dport = :445 or dport = :2049 or dport = :3260 or dport = :4420 )" >/dev/null 2>&1 || :
}

# Prints the interface's addresses in the subnet of this one, in the kernel's order, as arguments for "ip address add".
list_subnet() {
  ip -o -4 address show dev "$device" to "$1" | grep -E " inet [0-9.]+/${1#*/} " |
    sed -E 's/.* inet //; s/ (secondary|dynamic|deprecated)//g; s/ ([^ ]+)\\ +/ label \1 /; s/([0-9])sec/\1/g'
}

# The first address of a subnet is the source of the node's outgoing connections.
note_primary() { [ -z "$old" ] || ! list_subnet "$old" | head -n 1 | grep -q "^$old " || touch "$dir/was-primary"; }

# line_up HEIR LEAVING: makes HEIR the address that the kernel promotes, and not an alias or a floating address. The kernel cannot
# reorder addresses, so one process deletes and adds each of the others. Their connections survive that, but their routes do not.
line_up() {
  [ -e "$dir/was-primary" ] && has_address "$1" && enable_promotion || return 0
  list_subnet "$1" | sed "\\|^$1 |,\$d" | while read -r other options; do
    [ "$other" != "$2" ] || continue
    routes=$(ip -o -4 route show table all | grep -F " src ${other%/*} " | sed '/ proto kernel /d; s/ linkdown//; s/^/route replace /')
    printf '%s\n' "address delete $other dev $device" "address add $other $options dev $device" "$routes" | ip -batch - ||
      echo "Check the address $other and its routes on $device." >> "$dir/incomplete"
  done
}

# shellcheck disable=SC2086 # A route is a list of words.
set_route() { [ -z "$1" ] || ip route replace $1; }

names_address() { address=${1%/*}; shift; grep -rqsE "^([^#]*[^#0-9.])?$(echo "$address" | sed 's/\./\\./g')([^0-9]|\$)" "$@"; }

raise_new_address() { [ -z "$new" ] || { ip link set dev "$device" up && add_address "$new"; }; }

# ARP answers where a firewall drops the ping.
gateway_responds() {
  for _ in 1 2 3 4 5; do
    ping -n -q -c 1 -W 1 -I "${new%/*}" "$1" >/dev/null 2>&1 && return
    ip neighbour show to "$1" dev "$device" | grep -q lladdr && return
  done
  return 1
}

add_new_address() {
  [ -n "$new" ] || return 0
  touch "$dir/added" && durable "$dir" && ip link set dev "$device" up || return 1
  ! is_taken "$device" "${new%/*}" || { echo "another host responds at ${new%/*}"; return 1; }
  add_address "$new" || return 1
  [ -z "$new_gateway" ] || gateway_responds "$new_gateway" || { echo "the gateway $new_gateway does not respond on $device"; return 1; }
}

is_unchanged() { [ "$(digest "$1")" = "$2" ] || { echo "$1 has changed since the plan was made"; return 1; }; }

check_interfaces() {
  [ -n "$interfaces" ] || return 0
  [ ! -e /etc/network/interfaces.new ] || { echo 'it has pending network changes in /etc/network/interfaces.new'; return 1; }
  is_unchanged "$interfaces" "$interfaces_digest"
}

query_new_interfaces() {
  [ -z "$interfaces" ] || limited 30 ifquery -i "$dir/interfaces.new" "$stanza" 2>&1 | grep -qwF "${new%/*}" ||
    { echo "ifquery does not find ${new%/*} in the new $interfaces"; return 1; }
}

# pmxcfs resolves the node's name only when it starts, and pve-firewall derives its local network from that name. If the name also
# has an IPv6 address, pmxcfs may take that one (lookup_node_ip in pmxcfs.c).
restart_pmxcfs() {
  systemctl reset-failed pve-cluster 2>/dev/null
  limited 40 systemctl restart pve-cluster || return 1
  systemctl --no-block try-reload-or-restart pve-firewall 2>/dev/null
  for _ in $(seq 60); do
    limited 5 cat /etc/pve/.members 2>/dev/null | tr -d '\n' |
      grep -qE "\"quorate\": 1.*\"id\": $node_id, \"online\": 1, \"ip\": \"(${1%/*}|[0-9a-f]*:[0-9a-f:]*)\"" && return
    sleep 0.5
  done
  return 1
}

switch_files() {
  if [ -e "$dir/hosts.new" ] && ! cmp -s "$dir/hosts.new" /etc/hosts; then
    is_unchanged /etc/hosts "$hosts_digest" && swap_in hosts /etc/hosts || return 1
  fi
  if [ -n "$known_hosts_edit" ] && [ -e "$known_hosts" ] && [ ! -e "$dir/known-hosts.old" ]; then
    (umask 077; sed "$known_hosts_edit" "$known_hosts" > "$dir/known-hosts.new" && swap_in known-hosts "$known_hosts") || return 1
  fi
  set_route "$new_route"
}

switch_pmxcfs() {
  resolved=$(print_resolved "$(uname -n)" | awk '{ for (at = 3; at <= NF; at++) if ($at !~ /:|^127\./) { print $at; exit } }')
  [ "$resolved" = "${new%/*}" ] || { echo "its name resolves to ${resolved:-no IPv4 address}, although /etc/hosts has ${new%/*}"; return 1; }
  touch "$dir/pmxcfs-switched"
  restart_pmxcfs "$new" && return
  # HA resets a node that stays without /etc/pve, so this node does not wait for the app.
  echo 'pmxcfs did not start with the new address.' | tee "$dir/revert"
  return 1
}

drop_old_address() {
  [ -z "$old" ] || ! list_subnet "$new" | grep -q "^$old " || line_up "$new" "$old"
  remove_address "$old" && set_route "$new_route"
}

restore_files() {
  [ ! -e "$dir/hosts.old" ] || swap_out hosts /etc/hosts
  [ ! -e "$dir/known-hosts.old" ] || swap_out known-hosts "$known_hosts"
  :
}

restore_old_address() {
  add_address "$old" && set_route "$old_route"
  restore_files
  [ -e "$dir/pmxcfs-switched" ] || return 0
  # The nodes restart pmxcfs in turn.
  ! has_process pve-cluster || sleep $(( turn * 3 ))
  restart_pmxcfs "$old" || has_process pve-cluster || return 1
  rm -f "$dir/pmxcfs-switched"
}

withdraw_new_address() {
  [ -e "$dir/added" ] || return 0
  line_up "$old" "$new"
  remove_address "$new" && set_route "$old_route" || return 1
  [ "$was_down" != yes ] || ip link set dev "$device" down
}

# The configuration that the next boot reads has the new address, and no longer the old one.
is_stored() {
  [ -n "$new" ] || return 0
  # shellcheck disable=SC2086 # A list of paths.
  names_address "$new" $stored_in || return 1
  [ -z "$old" ] || echo "$old_stored_in" | while read -r file; do ! names_address "$old" "$file" || exit 1; done
}

store_new_address() {
  [ -z "$interfaces" ] || [ "$(digest "$interfaces")" != "$interfaces_digest" ] ||
    { swap_in interfaces "$interfaces" && touch "$interfaces"; }
}

# The certificate names the node's address. A certificate of the administrator is another file, which this leaves alone.
renew_certificate() {
  [ "$renews_certificate" = yes ] && [ ! -e "$dir/certificate-renewed" ] || return 0
  # pvecm waits for quorum, and takes a cluster-wide lock that another node may hold.
  for _ in 1 2 3; do limited 90 pvecm updatecerts --force >/dev/null 2>&1 && touch "$dir/certificate-renewed" && break; done
  [ -e "$dir/certificate-renewed" ] ||
    echo 'The certificate still has the old address. Run: pvecm updatecerts --force && systemctl restart pveproxy' > "$dir/incomplete"
  systemctl --no-block try-reload-or-restart pvedaemon pveproxy 2>/dev/null
}
