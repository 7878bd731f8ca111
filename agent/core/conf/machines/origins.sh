# shellcheck shell=sh
# The files of ifupdown, systemd-networkd, netplan, NetworkManager and others. Proxmox VE boots with interfaces.new when there is one.

main=/etc/network/interfaces; [ ! -e "$main".new ] || main=$main.new
filed=$(grep -Rhsv '^[[:space:]]*#' "$main" /etc/network/interfaces.d /etc/network/if-up.d /etc/systemd/network /run/systemd/network \
  /etc/netplan /etc/NetworkManager/system-connections /etc/sysconfig/network-scripts /etc/sysconfig/network /etc/dhcpcd.conf \
  /etc/wireguard /etc/frr/frr.conf /etc/rc.local </dev/null)
ip -o -4 address show scope global 2>/dev/null | while read -r _ _ _ cidr rest; do
  case $rest in
    *' dynamic '*) origin=lease ;;
    *) printf '%s\n' "$filed" | grep -qwF "${cidr%/*}" && origin='file' || origin=none ;;
  esac
  echo "origin ${cidr%/*} $origin"
done
