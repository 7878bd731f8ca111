# shellcheck shell=sh
# Prints the settings of sbd from the files among the arguments, its watchdog, and the headers of its disks.

settings=$(grep -hs '^[[:space:]]*SBD_' "$@")
[ -n "$settings" ] || exit "$no_file"
setting() { printf '%s\n' "$settings" | sed -n "s/^[[:space:]]*$1[[:space:]]*=//p" | tail -n 1 | tr -d "\"'\r"; }
printf '%s\n' "$settings"
grep -ls '^[[:space:]]*SBD_' "$@" | sed 's/^/file /'
[ ! -d /run/systemd/system ] || echo "start-timeout $(systemctl show --value -p TimeoutStartUSec sbd)"
watchdog=$(setting SBD_WATCHDOG_DEV)
[ -c "${watchdog:-/dev/watchdog}" ] || echo "watchdog missing"
if [ -e /sys/module/softdog/initstate ] && [ ! -e /sys/class/watchdog/watchdog1 ]; then
  if loads_softdog; then echo 'watchdog softdog'; else echo 'watchdog softdog-until-reboot'; fi
fi
for device in $(setting SBD_DEVICE | tr ';' ' '); do
  echo "disk $device"
  timeout -k 1 3 sbd -d "$device" dump 2>/dev/null || continue
  [ "$(setting SBD_STARTMODE)" != clean ] || timeout -k 1 3 sbd -d "$device" list 2>/dev/null
done
exit 0
