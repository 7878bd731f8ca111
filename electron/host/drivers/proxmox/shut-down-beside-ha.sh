# shellcheck shell=sh
# Runs `shut_down_vm` while HA ignores the resource $sid, and hands the resource back however it ends.

state=started
trap 'ha-manager set "$sid" --state "$state" || exit 1' EXIT
trap 'exit 1' INT TERM
ha-manager set "$sid" --state ignored || exit
tries=60
until status=$(cat /etc/pve/ha/manager_status) && case $status in *"\"$sid\""*) false ;; esac; do
  [ $((tries -= 1)) -gt 0 ] || { echo 'HA has not released the machine, so it was not shut down'; exit 1; }
  sleep 2
done
sleep 10
shut_down_vm && state=stopped
