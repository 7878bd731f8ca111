# shellcheck shell=sh
# Prints the leaders of other runs, and whether this node is acting or rebooting. $own_note is the file name of the asking run, if any.

[ ! -d "$run_folder" ] || find "$run_folder" -name 'led-*' ! -name "$own_note" -mmin -"$led_minutes" -exec cat {} +
[ ! -e "$run_folder/lock" ] || flock -n -s "$run_folder/lock" true || echo "acting $(stat -c %s "$run_folder/output" 2>/dev/null)"
[ ! -e "$run_folder/reboot-ordered" ] || echo rebooting
if [ -d /run/systemd/system ]; then [ "$(systemctl is-system-running)" != stopping ] || echo rebooting
elif [ ! -x "$reboot_program" ]; then echo by-hand; fi
exit 0
