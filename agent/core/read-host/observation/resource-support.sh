# shellcheck shell=sh
# Prints whether this node has the $agents of the CIB in $file, and what their resources need.

script() {
  state=missing
  [ ! -f "$1" ] || [ ! -x "$1" ] || state=installed
  echo "script $agent $1 $state $2"
}
needs_network=
for agent in $agents; do
  type=${agent##*:}
  case $agent in
    *:IPaddr | *:IPaddr2 | *:VirtualDomain) needs_network=yes ;;
  esac
  case $agent in
    stonith:*) ! grep -qs -e fabric_fencing -e 'automatic=.1' "/usr/sbin/$type" || echo "fabric $type"; continue ;;
    ocf:*) provider=${agent#ocf:}; script "/usr/lib/ocf/resource.d/${provider%%:*}/$type" ''; continue ;;
    lsb:/*) script "$type" ''; continue ;;
    lsb:* | service:*)
      boot=
      for link in /etc/rc[235].d/S??"$type"; do [ ! -L "$link" ] || boot=enabled; done
      script "/etc/init.d/$type" "$boot" ;;
  esac
  case $agent in systemd:* | service:*) ;; *) continue ;; esac
  case $type in *@ | *@.service) continue ;; *.service | *.socket | *.mount | *.timer | *.path) ;; *) type=$type.service ;; esac
  link=
  [ ! -L "/etc/systemd/system/$type" ] || link=$(readlink -f "/etc/systemd/system/$type")
  printf '%s\n' "unit $agent $type $link"
  set -- "$@" "$type"
done
if [ -n "$needs_network" ] && links=$(ip -o link) && routes=$(ip -o -4 route list scope link); then
  printf '%s\n' "$links" | sed -n 's/^[0-9]*: \([^:@]*\).*/interface \1/p' | grep -vE '^interface (veth|tap|vnet)[0-9]'
  { printf '%s\n' "$routes"; ip -o -6 route list proto kernel 2>/dev/null; } | sed 's/^/route /'
fi
case $agents in *:Filesystem* | *:VirtualDomain* | *:docker* | *:podman*)
  awk "$list_named" "$file" | timeout -k 1 4 sh -c "$test_named" ;;
esac
echo units
[ $# = 0 ] || timeout -k 1 8 sh -c "$test_units" sh "$@"
exit 0
