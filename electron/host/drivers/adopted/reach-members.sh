# shellcheck shell=sh
# Prints each address among the arguments that responds, and its MAC address. Needs probe-tcp.sh.

for address; do (
  ping -c 1 -W 2 "$address" >/dev/null 2>&1 || probe_tcp "$address" 22 | grep -qxE 'open|refused' || exit
  echo "up $address"
  ip=$(limited 5 getent ahosts -- "$address" | awk '{ print $1; exit }')
  ip neighbour show to "${ip:-$address}" 2>/dev/null | awk -v address="$address" '$4 == "lladdr" { print "mac", address, $5 }'
) & done
wait
