#!/bin/sh
# Records, stops and starts the guests of one node for a cluster shutdown. Needs shutdown-peers.sh and shutdown-tasks.sh.
#
# The file "order" has a line "VMID STEP UP DOWN" for each guest with startup settings. The others are in the last step.

conf_of() { ls "/etc/pve/local/qemu-server/$1.conf" "/etc/pve/local/lxc/$1.conf" 2>/dev/null; }
tool_of() { if [ -e "/etc/pve/local/lxc/$1.conf" ]; then echo pct; else echo qm; fi; }
guest_name() { if [ "$(tool_of "$1")" = pct ]; then echo "CT $1"; else echo "VM $1"; fi; }
# setting_of VMID COLUMN DEFAULT
setting_of() { awk -v id="$1" -v column="$2" -v value="$3" '$1 == id { value = $column } END { print value }' "$dir/order"; }
guests_of_step() { while read -r id; do [ "$(setting_of "$id" 2 "$steps")" != "$1" ] || echo "$id"; done < "$dir/guests"; }

status_of() { limited 60 "$(tool_of "$1")" status "$1" 2>/dev/null | sed -n 's/^status: //p'; }

# A guest whose state is unknown counts as running.
is_running() {
  if [ "$kind" = proxmox ]; then list_proxmox_guests | grep -qx "$1"
  else [ "$(status_of "$1")" != stopped ]; fi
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

# Proxmox VE backs a stopped VM up in a QEMU that it never starts. The other nodes get the list, because HA may move a guest after the start.
record_guests() {
  running=$(list_running) || return 1
  for id in $running; do ! is_backed_up "$id" || [ "$(status_of "$id")" != prelaunch ] || running=$(echo "$running" | grep -vx "$id"); done
  echo "$running" | sort -un - "$dir/backed-up" | sed '/^$/d' > "$dir/guests"
  if [ -s "$dir/guests" ]; then list_storages; fi > "$dir/storages"
  [ ! -s "$dir/guests" ] || limited 20 sh -c 'cat > "$1"' sh "/etc/pve/$prefix/guests.$self" < "$dir/guests"
}

# shut_down_guest VMID SECONDS. Any lock is less of a risk than a power-off. "pct shutdown" of Proxmox VE cannot skip one.
shut_down_guest() {
  if [ -z "$(lock_of "$1")" ]; then limited $(( $2 + 60 )) "$(tool_of "$1")" shutdown "$1" --timeout "$2"
  elif [ "$kind $(tool_of "$1")" = 'proxmox pct' ]; then limited 30 lxc-stop -n "$1" --nokill --nowait
  else limited $(( $2 + 60 )) "$(tool_of "$1")" shutdown "$1" --timeout "$2" --skiplock 1; fi
}

# ask_to_stop VMID SECONDS. qm and pct of our agent would hand an HA guest to Pacemaker, which kills it at the end of its time.
# A paused guest cannot shut down. Its lock may forbid the resumption: the target of a migration may have taken over.
ask_to_stop() {
  end_backup_of "$1"
  case $(status_of "$1") in
    stopped) return 0 ;;
    paused | suspended) limited 60 "$(tool_of "$1")" resume "$1" ;;
  esac
  end=$(( $(now) + $2 ))
  if ! is_pacemaker_guest "$1"; then shut_down_guest "$1" "$2"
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
  echo "Shut down $(guest_name "$1")"
  allowed=${kill_after:-$(setting_of "$1" 4 "$down_s")}
  until ask_to_stop "$1" "$allowed" || is_canceled; do
    if [ -n "$kill_after" ] || [ -e "$dir/answer.force.$1" ]; then
      power_off_guest "$1"
      if ! is_running "$1"; then echo "Note: $(guest_name "$1") did not shut down, and was powered off."
      elif [ -n "$kill_after" ]; then echo "Note: $(guest_name "$1") could not be stopped, and ended with its node."
      else continue; fi
      break
    fi
    true > "$dir/overdue.$1"
    allowed=10
  done
  rm -f "$dir/overdue.$1"
}

stop_guests() {
  rm -f "$dir"/stopping.*
  for id; do
    true > "$dir/stopping.$id"
    { stop_guest "$id"; rm -f "$dir/stopping.$id"; } &
    sleep 0.5
  done
  while ls "$dir"/stopping.* > /dev/null 2>&1; do
    overdue=$(cd "$dir" && find . -name 'overdue.*' | sed 's/.*\.//' | sort -n | xargs)
    tell "$phase${overdue:+ guests $overdue}"
    sleep 1
  done
  wait
  tell "$phase"
}

list_storages() { limited 60 pvesm status 2>/dev/null | awk '$3 == "active" { print $1 }'; }

# Prints the storages of this guest that were active before the shutdown, and are not now.
list_missing_storages() {
  while read -r storage; do
    ! grep -qs -e ": $storage:" -e "=$storage:" "$(conf_of "$1")" || grep -qxF "$storage" "$dir/active" || echo "$storage"
  done < "$dir/storages" | xargs
}

# Each guest waits for its own storages, because an earlier guest may serve one of them.
wait_for_storages() {
  storage_end=${storage_end:-$(( $(now) + wait_s ))}
  [ -e "$dir/active" ] || list_storages > "$dir/active"
  while lacking=$(list_missing_storages "$1"); [ -n "$lacking" ] && [ "$(now)" -lt "$storage_end" ] && [ ! -e "$dir/answer.skip-storage" ]; do
    tell "$phase storage $lacking"
    sleep 3
    list_storages > "$dir/active"
  done
  tell "$phase"
}

start_guest() {
  [ -n "$(conf_of "$1")" ] && ! is_pacemaker_guest "$1" || return 0
  is_running "$1" || wait_for_storages "$1"
  unlock_guest "$1"
  ! is_running "$1" || return 0
  run "Start $(guest_name "$1")" limited 1800 "$(tool_of "$1")" start "$1" && sleep "$(setting_of "$1" 3 0)"
}

list_former_guests() { limited 10 sh -c 'cat "$1" "$2"/guests.*' sh "$dir/guests" "/etc/pve/$prefix" 2>/dev/null | sort -un; }

# Prints the guests that ran anywhere in the cluster, and should now run here.
list_expected_guests() { for id in $(list_former_guests); do [ -z "$(conf_of "$id")" ] || is_pacemaker_guest "$id" || echo "$id"; done; }
list_stopped_guests() { for id in $(list_expected_guests); do is_running "$id" || echo "$id"; done; }

# A guest may have failed since its start, or HA may have started it since its failure. The last result of a title counts.
check_guests() {
  for id in $(list_expected_guests); do
    title="Start $(guest_name "$id")" state=$(status_of "$id")
    if grep -qxF "Failed: $title" "$dir/log"; then [ "$state" != running ] || echo "$title"
    elif [ "$state" != running ]; then printf 'Its state is now "%s".\nFailed: %s\n' "${state:-unknown}" "$title"; fi
  done
}
