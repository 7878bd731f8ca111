# shellcheck shell=sh
# Checks this node a last time, and reboots it. Does nothing after the boot $expected_boot. Needs node.sh.

[ "$(print_boot_id)" = "$expected_boot" ] && [ ! -e "$run_folder/reboot-ordered" ] || exit 0
[ -z "$(list_guests)" ] || { echo 'A guest is running on the node.'; exit 1; }
[ -z "$(list_installers)" ] || { echo 'A package manager has just started.'; exit 1; }
lacks=$(ring_lacks "yes $node_ids" "$(ring)")
[ -z "$lacks" ] || { echo "$lacks"; exit 1; }
logger -t ringmaster "$log_line"
: > "$run_folder/reboot-ordered"
if [ -d /run/systemd/system ]; then systemctl --no-block reboot; else "$reboot_program"; fi
code=$?
# The shutdown may end the program with a signal before it has answered.
[ "$code" = 0 ] || [ "$code" -gt 128 ] || { rm "$run_folder/reboot-ordered"; exit 1; }
