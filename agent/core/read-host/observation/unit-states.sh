# shellcheck shell=sh
# Prints the state of each service among the arguments. Without systemd it reads the init scripts.

if [ -d /run/systemd/system ]; then
  for unit; do shift; set -- "$@" "$unit.service"; done
  systemctl show -p Id,LoadState,ActiveState,UnitFileState "$@"
  exit
fi
for unit; do
  [ -e "/etc/init.d/$unit" ] || continue
  boot=disabled
  for link in /etc/rc2.d/S??"$unit"; do [ ! -e "$link" ] || boot=enabled; done
  printf 'Id=%s.service\nLoadState=loaded\nUnitFileState=%s\n\n' "$unit" "$boot"
done
