# shellcheck shell=sh
# Prints the files among the arguments, those of the local guests and the pools, without passwords.

cd "$RINGMASTER_ROOT/etc/pve" 2>/dev/null && stat -f . >/dev/null 2>&1 || exit 0
set -- "$@" local/host.fw
for guest in local/qemu-server/*.conf local/lxc/*.conf; do
  name=${guest##*/}
  set -- "$@" "$guest" "firewall/${name%.conf}.fw"
done
grep -asH '' "$@" | sed -E 's/^([^:]*:[[:space:]]*(cipassword|password|http_proxy)[[:space:]]*:?).*/\1 hidden/'
grep -asH '^[[:space:]]*pool:' user.cfg
exit 0
