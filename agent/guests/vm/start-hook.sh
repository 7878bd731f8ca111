#!/bin/sh
# Installed by Ringmaster. Arguments: the domain, and what happens to it. Its definition is on standard input.
cat > /dev/null
id=${1#vm-}
case $1 in vm-[1-9]*) ;; *) exit 0 ;; esac
case $id in *[!0-9]*) exit 0 ;; esac
arriving=/run/ringmaster/arriving-$id
case $2 in
  # It comes from another node, which still has its file. Its start follows at once.
  migrate) mkdir -p /run/ringmaster && : > "$arriving"; exit 0 ;;
  prepare) ;;
  *) exit 0 ;;
esac
if [ -n "$(find "$arriving" -mmin -1 2> /dev/null)" ]; then
  rm -f "$arriving"
  exit 0
fi
node=$(uname -n)
refuse() {
  echo "$1 does not start: $2" >&2
  exit 1
}
members=$(timeout 5 cat /etc/pve/.members 2> /dev/null) || refuse "$1" "/etc/pve of $node does not answer"
case $members in *'"quorate": 0'* | *'"quorate":0'*) refuse "$1" "$node has no quorum" ;; esac
timeout 5 test -e "/etc/pve/nodes/$node/qemu-server/$id.conf" ||
  refuse "$1" "/etc/pve/nodes/$node/qemu-server/$id.conf does not exist"
exit 0
