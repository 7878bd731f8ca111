#!/bin/sh
# Raises the timers of sbd and Pacemaker that depend on the token timeout, and restores them in a rollback. Needs node.sh, stack.sh
# and ha.sh, and the dir and settings of a trial: new_start_timeout, new_start_delay, timeout_name, old_timeout and new_timeout. Each
# is empty where nothing changes. A value that somebody else has changed meanwhile is left alone.

# crmsh keeps the start timeout in the same file.
sbd_drop_in=/etc/systemd/system/sbd.service.d/sbd_delay_start.conf
sbd_file() { if [ -f /etc/sysconfig/sbd ]; then echo /etc/sysconfig/sbd; else echo /etc/default/sbd; fi; }

# write_like SOURCE FILE: keeps the mode and the time of FILE. A newer file would suggest that sbd runs with outdated settings, but
# sbd uses these only at its start.
write_like() {
  if [ -e "$2" ]; then cp -p "$2" "$2.ringmaster" && cat "$1" > "$2.ringmaster" && touch -r "$2" "$2.ringmaster"
  else (umask 022; mkdir -p "${2%/*}" && cat "$1" > "$2.ringmaster"); fi &&
    durable "$2.ringmaster" && mv -f "$2.ringmaster" "$2" && durable "${2%/*}"
}

# swap_in NAME FILE: installs $dir/NAME.new, and keeps what it replaces.
swap_in() {
  { [ ! -e "$2" ] || cat "$2" > "$dir/$1.old"; } && durable "$dir/$1".* "$dir" && write_like "$dir/$1.new" "$2"
}

swap_out() {
  cmp -s "$dir/$1.new" "$2" || return 1
  if [ -e "$dir/$1.old" ]; then write_like "$dir/$1.old" "$2"; else rm -f "$2"; rmdir "${2%/*}" 2>/dev/null; fi
  return 0
}

raise_start_timeout() {
  [ -n "$new_start_timeout" ] || return 0
  { grep -sv '^[[:space:]]*TimeoutStartSec[[:space:]]*=' "$sbd_drop_in" | sed '${/^\[Service\]$/d;}'
    printf '[Service]\nTimeoutStartSec=%s\n' "$new_start_timeout"; } > "$dir/drop-in.new"
  { swap_in drop-in "$sbd_drop_in" && limited 60 systemctl daemon-reload; } || { echo "$sbd_drop_in could not be installed"; return 1; }
  [ "$(to_seconds "$(systemctl show -p TimeoutStartUSec sbd)")" = "$new_start_timeout" ] ||
    { echo 'another drop-in of sbd.service overrides the new start timeout: see "systemctl cat sbd"'; return 1; }
}

raise_start_delay() {
  [ -n "$new_start_delay" ] || return 0
  { sed "s/^[[:space:]]*SBD_DELAY_START[[:space:]]*=.*/SBD_DELAY_START=$new_start_delay/" "$(sbd_file)" > "$dir/sbd.new" &&
    swap_in sbd "$(sbd_file)" && [ "$(sbd_sleep)" = "$new_start_delay" ]; } ||
    { echo "SBD_DELAY_START could not be set in $(sbd_file)"; return 1; }
}

# From here on every node may restore the property, because the node that sets it may fail.
raise_node_timers() {
  [ -z "$new_timeout" ] || { touch "$dir/timeout-raised" && durable "$dir"; } || return 1
  raise_start_timeout && raise_start_delay
}

fencing_timeout() { ask_pacemaker crm_attribute --type crm_config --name "$timeout_name" --query --quiet; }
set_fencing_timeout() { limited 20 crm_attribute --type crm_config --name "$timeout_name" "$@" 2>&1; }

raise_fencing_timeout() {
  present=$(fencing_timeout) || { echo 'Pacemaker is not responding'; return 1; }
  [ "$present" = "$old_timeout" ] || { echo "$timeout_name has changed since the plan was made"; return 1; }
  set_fencing_timeout --update "$new_timeout"
}

# Fails while it has to be tried again. A partition without quorum must not write, because its CIB could replace the cluster's.
restore_fencing_timeout() {
  [ -e "$dir/timeout-raised" ] || return 0
  case $(ring) in yes*) ;; *) return 1 ;; esac
  present=$(fencing_timeout) || return 1
  if [ "$present" != "$new_timeout" ]; then :
  elif [ -n "$old_timeout" ]; then set_fencing_timeout --update "$old_timeout" >/dev/null || return 1
  else set_fencing_timeout --delete >/dev/null || return 1; fi
  rm -f "$dir/timeout-raised"
}

# A node that keeps the new file keeps its timers. The start timeout stays while the delay that needs it does.
restore_timers() {
  if [ -e "$dir/incomplete" ]; then rm -f "$dir/timeout-raised"; return 0; fi
  [ ! -e "$dir/sbd.new" ] || swap_out sbd "$(sbd_file)"
  if [ -e "$dir/drop-in.new" ] && [ "$(sbd_sleep)" != "$new_start_delay" ] && swap_out drop-in "$sbd_drop_in"
  then limited 60 systemctl daemon-reload; fi
  restore_fencing_timeout
}
