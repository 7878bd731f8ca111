# shellcheck shell=sh
# Prints the running, installed and pinned kernels, and the requests for a reboot. Needs manager.sh.

exec 2>/dev/null
running=$(uname -r)
echo running "$running"
[ -n "$manager" ] || exit 0
for image in "$RINGMASTER_ROOT"/boot/vmlinu[xz]-[0-9]* "$RINGMASTER_ROOT"/boot/Image-[0-9]*; do
  name=${image##*/}
  [ ! -f "$image" ] || echo installed "${name#*-}"
done
for image in "$RINGMASTER_ROOT"/lib/modules/*/vmlinuz; do
  name=${image%/*}
  [ ! -f "$image" ] || echo installed "${name##*/}"
done
for pin in next-boot-pin proxmox-boot-pin; do echo pinned "$(head -n 1 "$RINGMASTER_ROOT/etc/kernel/$pin")"; done
if [ "$manager" = apt ]; then
  uname -v | sed -n 's/.* Debian \([0-9][^ ]*\) .*/built \1/p'
  echo packaged "$(dpkg-query --admindir="${status%/*}" -W -f='${Version}' "linux-image-$running")"
fi
for flag in reboot-required reboot-needed; do [ ! -e "$RINGMASTER_ROOT/run/$flag" ] || echo flag "$flag"; done
sed 's/^/asks /' "$RINGMASTER_ROOT/run/reboot-required.pkgs"
exit 0
