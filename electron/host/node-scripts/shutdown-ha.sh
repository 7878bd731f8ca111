#!/bin/sh
# Keeps HA and the starts at boot away during a cluster shutdown, and resumes them. Needs ha.sh and shutdown-resources.sh.

units=/etc/systemd/system
drop_in=ringmaster-shutdown.conf

# write_drop_in UNIT LINE...
write_drop_in() {
  folder=$units/$1.d
  shift
  mkdir -p "$folder" && printf '%s\n' "$@" > "$folder/$drop_in" && chmod 755 "$folder" && chmod 644 "$folder/$drop_in" &&
    durable "$folder/$drop_in" "$folder" "$units"
}

# At the next boot, onboot would start guests that were off, and would not wait for storage. Pacemaker would fence a slow node.
# The units of the guests must still become active, because their stop shuts the guests down.
hold_next_boot() {
  case $kind in
    proxmox) write_drop_in pve-guests.service '[Service]' 'ExecStartPre=' 'ExecStart=' 'ExecStart=/bin/true' ;;
    # This is the empty list of agent/guests/power/boot-starts.ts.
    agent) echo '{"format":1,"sinceMs":0,"isSettled":true,"pending":[]}' > "$dir/guests-to-start.json" &&
      write_drop_in ringmaster-guests.service '[Service]' "ExecStartPre=-install -D -t /run/ringmaster $dir/guests-to-start.json" ;;
  esac || return 1
  [ "$has_pacemaker" != yes ] || write_drop_in pacemaker.service '[Unit]' "ConditionPathExists=!$units/$job_unit"
}

release_boot() {
  for unit in pve-guests ringmaster-guests pacemaker; do
    rm -f "$units/$unit.service.d/$drop_in"
    rmdir "$units/$unit.service.d" 2>/dev/null
  done
  systemctl daemon-reload
}

# Prints "SID STATE" for each HA resource of Proxmox VE.
list_ha_states() {
  text=$(limited 10 sh -c 'cd /etc/pve/ha && { [ ! -e resources.cfg ] || cat resources.cfg; }') || return 1
  echo "$text" | awk '/^[a-z]+:/ { if (sid) print sid, state; sid = $1 $2; state = "started" } $1 == "state" { state = $2 }
    END { if (sid) print sid, state }'
}

# Before pve-ha-manager 5.1.3, only the state "ignored" keeps HA away across a reboot. The former states are among the keys, because
# another node may have to restore them. A resource in the state "error" does not run, and ha-manager refuses to change it.
ignore_ha_resources() {
  saved=/etc/pve/$prefix/ha-states
  states=$(list_ha_states) && status=$(limited 60 ha-manager status) || return 1
  limited 5 test -e "$saved" || echo "$states" | limited 20 sh -c 'cat > "$1.new" && mv "$1.new" "$1"' sh "$saved" || return 1
  echo "$states" | while read -r sid state; do
    case $state in '' | ignored | disabled) continue ;; esac
    echo "$status" | grep -q "^service $sid (.*, error)" || limited 60 ha-manager set "$sid" --state ignored || exit 1
  done
}

# A resource that somebody has changed or removed meanwhile is left alone.
restore_ha_states() {
  read_keys || return 1
  has_word "$keys" ha-states || return 0
  saved=$(limited 10 cat "/etc/pve/$prefix/ha-states") && states=$(list_ha_states) || return 1
  echo "$saved" | while read -r sid state; do
    case $state in ignored | disabled) continue ;; esac
    ! echo "$states" | grep -qx "$sid ignored" || limited 60 ha-manager set "$sid" --state "$state" || exit 1
  done
}

# With "freeze" nothing would shut the HA guests down. With "ignore", qm and pct treat them as ordinary guests.
suspend_ha() {
  if [ "$ha" = proxmox ]; then crm_command disarm-ha ignore && wait_until_disarmed 180
  elif [ "$ha" = proxmox-services ]; then ignore_ha_resources
  elif [ "$kind $has_pacemaker" = 'agent yes' ]; then set_property maintenance-mode true && { limited 60 crm_resource --wait || :; }; fi
}

# When it is asked to stop while HA is disarmed, pve-ha-lrm before 5.2.3 takes its lock and opens the watchdog again, and may wait for
# the manager for ever (shutdown_request in HA/LRM.pm). It holds neither now, so SIGKILL is safe.
end_old_lrm() {
  [ "$ha" = proxmox ] && [ ! -d /run/watchdog-mux.active ] &&
    dpkg --compare-versions "$(dpkg-query -W -f '${Version}' pve-ha-manager)" lt 5.2.3 || return 0
  run 'End pve-ha-lrm' systemctl kill --signal=KILL pve-ha-lrm
}

is_armed() { limited 5 test -e /etc/pve/ha/manager_status && ! ha_file_has crm_commands arm-ha && ! ha_file_has manager_status '"disarm" *: *{'; }

# A new manager waits two minutes for the lock of the old one.
arm_proxmox_ha() {
  crm_command arm-ha || return 1
  end=$(( $(now) + 200 ))
  until is_armed && sleep 1 && is_armed; do
    [ "$(now)" -lt "$end" ] || { echo 'The HA manager has not taken up the request: see "ha-manager status".'; return 1; }
    sleep 1
  done
}
