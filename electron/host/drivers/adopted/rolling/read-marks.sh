# shellcheck shell=sh
# Prints whether this node is acting or rebooting.

[ ! -e "$run_folder/lock" ] || flock -n -s "$run_folder/lock" true || echo "acting $(stat -c %s "$run_folder/output" 2>/dev/null)"
[ ! -e "$run_folder/reboot-ordered" ] || echo rebooting
if [ -d /run/systemd/system ]; then [ "$(systemctl is-system-running)" != stopping ] || echo rebooting
elif [ ! -x "$reboot_program" ]; then echo by-hand; fi
exit 0
