# shellcheck shell=sh
# The steps of trial.sh for ifupdown. Each `with_…` function runs a command with an interface and its aliases.

# bridge-utils sets it to "none" on a port. After a rollback the NIC would then have no link-local address.
address_mode() { echo "/proc/sys/net/ipv6/conf/$card/addr_gen_mode"; }

switch() {
  cat "$(address_mode)" > addr_gen_mode 2>/dev/null || :
  with_old_reversed ifdown --force || :
  ip address flush dev "$card"
  # The leases have the DUID. With another one the DHCP server would give another address.
  for client in dhclient dhclient6; do
    leases=/var/lib/dhcp/$client
    [ ! -f "$leases.$card.leases" ] || sed "s/^  interface .*/  interface \"$bridge\";/" "$leases.$card.leases" > "$leases.$bridge.leases"
  done
  install_files
  with_new ifup
}

switch_back() {
  with_new_reversed timeout 30 ifdown --force
  ip link delete "$bridge" 2>/dev/null
  restore_files
  [ ! -s addr_gen_mode ] || cat addr_gen_mode > "$(address_mode)"
  ip address flush dev "$card" scope global
  with_old timeout 120 ifup --force --ignore-errors
}
