#!/bin/sh
# Records, stops and starts the guests and resources of one node for a cluster shutdown. Needs ha.sh and shutdown-peers.sh.
#
# The file "order" has a line "VMID STEP UP DOWN" for each guest with startup settings. The others are in the last step.

units=/etc/systemd/system
drop_in=ringmaster-shutdown.conf

conf_of() { ls "/etc/pve/local/qemu-server/$1.conf" "/etc/pve/local/lxc/$1.conf" 2>/dev/null; }
tool_of() { if [ -e "/etc/pve/local/lxc/$1.conf" ]; then echo pct; else echo qm; fi; }
guest_name() { if [ "$(tool_of "$1")" = pct ]; then echo "CT $1"; else echo "VM $1"; fi; }
# setting_of VMID COLUMN DEFAULT
setting_of() { awk -v id="$1" -v column="$2" -v value="$3" '$1 == id { value = $column } END { print value }' "$dir/order"; }
guests_of_step() { while read -r id; do [ "$(setting_of "$id" 2 "$steps")" != "$1" ] || echo "$id"; done < "$dir/guests"; }

# A guest whose state is unknown counts as running.
is_running() {
  if [ "$kind" = proxmox ]; then list_proxmox_guests | grep -qx "$1"
  else [ "$(limited 60 "$(tool_of "$1")" status "$1" 2>/dev/null)" != 'status: stopped' ]; fi
}

list_running() {
  case $kind in
    proxmox) list_proxmox_guests ;;
    agent) for file in /etc/pve/local/qemu-server/*.conf /etc/pve/local/lxc/*.conf; do
      [ ! -e "$file" ] || ! is_running "$(basename "$file" .conf)" || basename "$file" .conf
    done ;;
  esac
}

is_pacemaker_guest() { [ "$has_pacemaker" = yes ] && grep -qE "name=\"guest\" value=\"(vm|ct):$1\"" /var/lib/pacemaker/cib/cib.xml; }

# ask_to_stop VMID SECONDS. qm and pct of our agent would hand an HA guest to Pacemaker, which kills it at the end of its time.
ask_to_stop() {
  end=$(( $(now) + $2 ))
  if ! is_pacemaker_guest "$1"; then limited $(( $2 + 60 )) "$(tool_of "$1")" shutdown "$1" --timeout "$2"
  elif [ "$(tool_of "$1")" = qm ]; then limited 30 virsh --quiet --connect qemu:///system shutdown "vm-$1"
  else limited 30 lxc-stop -P /run/ringmaster/containers -n "$1" --nokill --nowait; fi
  while is_running "$1"; do
    [ "$(now)" -lt "$end" ] && [ ! -e "$dir/answer.cancel" ] || return 1
    sleep 2
  done
}

power_off_guest() {
  if ! is_pacemaker_guest "$1"; then limited 120 "$(tool_of "$1")" stop "$1" --skiplock 1
  elif [ "$(tool_of "$1")" = qm ]; then limited 120 virsh --quiet --connect qemu:///system destroy "vm-$1"
  else limited 120 lxc-stop -P /run/ringmaster/containers -n "$1" --kill; fi
}

# Returns when the guest is off, or the shutdown is canceled. The file overdue.VMID makes the app ask.
stop_guest() {
  is_running "$1" || return 0
  title="Shut down $(guest_name "$1")"
  echo "$title"
  allowed=${kill_after:-$(setting_of "$1" 4 "$down_s")}
  until ask_to_stop "$1" "$allowed" || is_canceled; do
    if [ -n "$kill_after" ] || [ -e "$dir/answer.force.$1" ]; then
      power_off_guest "$1"
      if ! is_running "$1"; then printf 'It did not shut down, and was powered off.\nFailed: %s\n' "$title"
      elif [ -n "$kill_after" ]; then printf 'It could not be stopped, and ended with its node.\nFailed: %s\n' "$title"
      else continue; fi
      break
    fi
    true > "$dir/overdue.$1"
    allowed=10
  done
  rm -f "$dir/overdue.$1"
}

list_storages() { limited 60 pvesm status 2>/dev/null | awk '$3 == "active" { print $1 }'; }

# Prints the storages of this guest that were active before the shutdown, and are not now.
list_missing_storages() {
  while read -r storage; do
    ! grep -qs -e ": $storage:" -e "=$storage:" "$(conf_of "$1")" || grep -qxF "$storage" "$dir/active" || echo "$storage"
  done < "$dir/storages" | xargs
}

read_resources() {
  limited 30 crm_mon --one-shot --inactive --output-as=xml 2>/dev/null |
    awk '/<summary>/ { known = 1 } /<resources>/, /<\/resources>/ { print } END { exit !known }'
}

# Prints "ID NODE single|cloned" for each instance that is active.
list_active() {
  awk 'function value(name, text) { text = $0; sub(".* " name "=\"", "", text); sub(/".*/, "", text); return text }
    /<(clone|bundle) .*[^\/]>$/ { depth++ }
    /<\/(clone|bundle)>/ { depth-- }
    /<resource / { id = value("id"); sub(/:[0-9]+$/, "", id) }
    /<node / { print id, value("name"), depth ? "cloned" : "single" }'
}
list_blocked() { sed -n '/ blocked="true"/s/.*<resource id="\([^":]*\).*/\1/p' | sort -u; }

# The constraints bring each resource back to its node. The resource agent decides again which instance it promotes.
record_resources() {
  status=$(read_resources) && own=$(limited 20 crm_node --name) || return 1
  echo "$status" | list_active | awk -v own="$own" '$2 == own' > "$dir/resources"
  xml=$(awk -v prefix="$prefix" '$3 == "single" {
    printf "<rsc_location id=\"%s-place-%s\" rsc=\"%s\" node=\"%s\" score=\"INFINITY\"/>", prefix, $1, $1, $2 }' "$dir/resources")
  [ -z "$xml" ] || echo "<constraints>$xml</constraints>" | limited 30 cibadmin --modify --allow-create --scope constraints --xml-pipe
}

record_workloads() {
  [ "$has_pacemaker" != yes ] || record_resources || return 1
  list_running > "$dir/guests" || return 1
  if [ -s "$dir/guests" ]; then list_storages; fi > "$dir/storages"
}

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

set_property() { limited 30 crm_attribute --type crm_config --name "$1" --update "$2"; }
record_property() { ask_pacemaker crm_attribute --type crm_config --name "$1" --query --quiet > "$dir/before.$1"; }
restore_property() {
  if [ -s "$dir/before.$1" ]; then set_property "$1" "$(cat "$dir/before.$1")"
  else limited 30 crm_attribute --type crm_config --name "$1" --delete > /dev/null; fi
}

# remove_from_cib ELEMENT KIND
remove_from_cib() {
  limited 60 cibadmin --delete-all --force --xpath "//$1[starts-with(@id,'$prefix-$2')]" > /dev/null 2>&1
  cib=$(limited 30 cibadmin --query) && ! echo "$cib" | grep -q "id=\"$prefix-$2"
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

# By default Pacemaker fences a node on which a stop fails.
stop_resources() {
  xml="<meta_attributes id=\"$prefix-defaults\"><nvpair id=\"$prefix-defaults-on-fail\" name=\"on-fail\" value=\"block\"/></meta_attributes>"
  limited 30 cibadmin --modify --scope configuration --xml-text "<configuration><op_defaults>$xml</op_defaults></configuration>" &&
    set_property stop-all-resources true && restore_property maintenance-mode
}

start_resources() {
  status=$(read_resources) || return 1
  blocked=$(echo "$status" | list_blocked)
  if [ -n "$blocked" ]; then
    restore_property stop-all-resources || return 1
    for resource in $blocked; do limited 120 crm_resource --cleanup --resource "$resource" || return 1; done
  fi
  # After a cancellation, Pacemaker would take the guests that were shut down for failed ones.
  [ "$(maintenance)" != true ] || limited 120 crm_resource --refresh
  remove_from_cib meta_attributes defaults && restore_property maintenance-mode && restore_property stop-all-resources || return 1
  limited 900 crm_resource --wait
  remove_from_cib rsc_location place
}

list_missing_resources() {
  active=$(read_resources | list_active)
  while read -r id node how; do
    [ "$how" = cloned ] || node='[^ ]*'
    echo "$active" | grep -q "^$id $node " || echo "$id"
  done < "$dir/resources" | xargs
}

# A node that joins after the others have started the resources gets its instances of the clones a moment later.
check_resources() {
  end=$(( $(now) + 60 ))
  while missing=$(list_missing_resources); [ -n "$missing" ]; do
    [ "$(now)" -lt "$end" ] || { echo "Pacemaker has not started $missing."; return 1; }
    sleep 2
  done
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
