# shellcheck shell=sh
# Prints the kind of watchdog that this node has, or can load.

if [ -e /dev/watchdog ]; then
  if [ ! -d /sys/module/softdog ] || [ "$(cat /sys/class/watchdog/watchdog0/identity 2>/dev/null || echo Software Watchdog)" != 'Software Watchdog' ]
  then echo watchdog card
  elif [ ! -e /sys/module/softdog/initstate ] || loads_softdog; then echo watchdog softdog
  else echo watchdog softdog until reboot; fi
elif [ "$(readlink /proc/self/ns/pid)" != 'pid:[4026531836]' ] || [ "$(readlink /proc/self/ns/net)" != "$(readlink /proc/1/ns/net)" ] ||
  [ "$(systemd-detect-virt --container 2>/dev/null)" != none ]
then echo watchdog container
elif modinfo softdog >/dev/null 2>&1; then echo watchdog loadable
else echo watchdog none; fi
