#!/bin/sh
# The rollback of corosync.conf: restores the file, puts it into effect by the method of the apply, and starts the services
# that ran before. The nodes cannot talk to each other here, so they coordinate by what Corosync reports of them.
# Part of rollback-timer.sh.

# The timers of two nodes decide at most this many seconds apart.
skew=3

roll_back() {
  result='The old file is back'
  note_joins # only: rolling-restart
  if ! can_restore; then leave_incomplete 'The new file was kept, because Corosync would not work with the old one.'
  elif restore_file; then
    put_back_key # only: authkey
    # After a reboot Corosync starts with the old file.
    if [ -e "$dir/restarted" ] && ! runs_new_file; then :
    elif [ "$method" = reload ]; then reload_old_file; restart_qdevice
    elif [ "$method" = rolling-restart ]; then reload_old_file; restart_in_turn # only: rolling-restart
    elif [ -e "$dir/loaded" ]; then restart_together # only: whole-restart
    else reload_old_file; fi
  fi
  restore_timers # only: timers
  restore_stack
}

# Without a config_version, Corosync does not tell which file it runs. It has read the one that was installed at the boot.
runs_new_file() { runs_version "$version" && { [ "$version" != 0 ] || [ ! -e "$dir/booted-old" ]; }; }

leave_incomplete() { result=${1%.}; echo "$1" > "$dir/incomplete"; }

put_back_key() { restore_key "$dir" || leave_incomplete "The old file is back, but the previous $authkey could not be restored."; }

can_restore() {
  # If only some nodes returned to the lower config_version, their Corosync would exit at its next start. So where one node
  # cannot return, all keep the new file for as long as it works.
  if [ "$safe_rollback" = no ]; then # only: unsafe-rollback
    [ ! -e "$dir/restarted" ] || return 1
    case $(ring) in yes*) [ "$(wait_for_token "$grace" rotation)" = 'token no' ] || return 1 ;; esac
  fi
  # Where neither file passes, as before DNS is up at a boot, the old one is the better choice.
  check_file "$dir/back.conf" >/dev/null || ! check_file "$dir/after.conf" >/dev/null
}

install_local_file() {
  cmp -s "$1" "$local" && return
  cp -p "$local" "$local.back" 2>/dev/null || (umask 022; : > "$local.back")
  cat "$1" > "$local.back" && durable "$local.back" && mv -f "$local.back" "$local" && durable "${local%/*}"
}

# A starting Corosync exits when it meets a higher config_version, and may leave a ghost CPG member on the other nodes. On
# Proxmox VE the old file has the highest version. Elsewhere it keeps its own, so that a node that was off can still join, and
# Corosync starts without one, which skips the check (cmap_sync_activate in exec/cmap.c). reload_version gives it back.
hide_version() {
  needs_hidden_version || return 0
  sed '/^[[:space:]]*config_version[[:space:]]*:/d' "$dir/back.conf" > "$dir/start.conf" && durable "$dir/start.conf" "$dir" &&
    install_local_file "$dir/start.conf"
}
needs_hidden_version() { [ "$manager" != proxmox ] && [ "$back_version" != 0 ] && cmp -s "$dir/back.conf" "$local"; }
is_version_hidden() { cmp -s "$dir/start.conf" "$local"; }

# Runs before Corosync starts. The power may have failed before pmxcfs installed the file that the other nodes run.
restore_at_boot() {
  case $(digest "$local") in
    "$after") can_restore && install_local_file "$dir/back.conf" ;;
    "$original") [ -e "$dir/installed" ] && can_restore && install_local_file "$dir/back.conf" ;;
  esac
  [ "$(digest "$local")" = "$after" ] || touch "$dir/booted-old" # only: local-file
  hide_version # only: local-file
}

# Fails with 2 for a file that somebody else has written meanwhile, and with 1 while /etc/pve cannot be written.
write_shared_file() {
  # Empty when /etc/pve does not answer.
  seen=$(limited 5 sha256sum "$conf" 2>/dev/null | cut -c 1-64)
  case $seen in
    "$(digest "$dir/back.conf")") return 0 ;;
    "$after" | "$original" | "$(digest /dev/null)") ;;
    '') return 1 ;;
    *) return 2 ;;
  esac
  # All nodes do this at once. With a shared temporary name, one would rename the file that another has just truncated.
  limited 10 sh -c 'cat "$1" > "$3" && cmp -s "$1" "$3" && [ "$(sha256sum < "$2" | cut -c 1-64)" = "$4" ] && mv -f "$3" "$2"' \
    sh "$dir/back.conf" "$conf" "$temporary" "$seen" >/dev/null 2>&1 && return 0
  # Another node was faster, or quorum is lost.
  remove_temporary
  return 1
}
remove_temporary() { [ -z "$temporary" ] || limited 5 rm -f "$temporary" 2>/dev/null; }

# Without quorum /etc/pve takes no write. The node then runs the old settings from its local file, which pmxcfs leaves alone
# because of its higher config_version, and restore_stack writes /etc/pve later.
restore_file() {
  state=0
  # An administrator has copied the cluster's later file to this node, which was off. Corosync must not start with an older one.
  if [ "$manager" = proxmox ] && [ "$(file_version "$local")" -gt "$back_version" ]; then state=2 # only: proxmox
  elif [ "$manager" = proxmox ]; then # only: proxmox
    temporary="$conf.rollback.$(uname -n)"
    write_shared_file
    state=$?
    [ "$state" != 1 ] || shared_pending=yes
  elif is_version_hidden; then return 0 # only: local-file
  else # only: local-file
    case $(digest "$conf") in "$after" | "$original" | "$(digest "$dir/back.conf")") ;; *) state=2 ;; esac
  fi
  if [ "$state" = 2 ]; then
    leave_incomplete 'corosync.conf was edited during the trial, so it was not restored and may still have the new settings.'
    return 1
  fi
  install_local_file "$dir/back.conf" || { leave_incomplete 'The old file could not be written.'; return 1; }
}

# A reload reaches all members, so it waits until they have restored their files: new and old crypto settings cannot talk to
# each other. After a lost token it is carried out only when a new membership has formed.
reload_old_file() {
  sleep "$skew"
  end=$(( $(now) + membership ))
  while :; do
    has_process corosync || return 0
    # Without a config_version, only the exit status shows that the reload has happened.
    if limited 10 corosync-cfgtool -R >/dev/null 2>&1 || [ "$version" != 0 ]; then ! runs_version "$back_version" || return 0; fi
    [ "$(now)" -lt "$end" ] || break
    sleep 1
  done
  # A node without quorum has no service to lose.
  case $(ring) in
    yes*) leave_incomplete 'The old file is back, but Corosync did not reload it. Restart Corosync on this node.' ;;
    no*) stop_for_restart ;;
  esac
}

# qnetd refuses a client whose settings differ from those of the others, so all stop before restore_stack starts one.
# While quorum depends on the vote, as after a node failure, a stop would take all services down. restore_stack then tries again.
restart_qdevice() {
  [ "$qdevice_changed" = yes ] && [ -e "$dir/loaded" ] || return 0
  qdevice_pending=yes
  can_stop_qdevice || return 0
  qdevice_pending=''
  stop_service corosync-qdevice
  sleep "$skew"
}

can_start_again() {
  ! has_process corosync || fault=$(check_file "$local") ||
    { leave_incomplete "The old file is back, but Corosync was not restarted. $fault"; return 1; }
}
stop_for_restart() {
  can_start_again || return 1
  fault=$(stop_stack) || leave_incomplete "The old file is back, but $fault."
}

# Pacemaker stops on all nodes before Corosync stops on any, as in "pcs cluster stop --all". Otherwise the first nodes would
# return while the DC is still stopping. The DC stops last, because an election among stopping nodes can stall for two minutes.
restart_together() {
  can_start_again || return
  if ran_before pacemaker; then
    wait_for_idle_dc
    stop_by=$(( $(now) + 300 ))
    ! is_dc || wait_for_pacemaker_stops 1
    ! stop_service pacemaker || wait_for_pacemaker_stops 0
  fi
  stop_for_restart
  sleep "$skew"
}

# wait_for_pacemaker_stops COUNT: until Pacemaker runs on at most so many nodes.
wait_for_pacemaker_stops() {
  log 'Waiting for Pacemaker to stop on the other nodes.'
  while [ "$(pacemaker_nodes | wc -l)" -gt "$1" ] && [ "$(now)" -lt "$stop_by" ]; do sleep 1; done
}

# Prints how often each node before this one has joined. Corosync counts that from its own start.
count_joins() {
  for node in $earlier; do echo "$node $(cmap_value -g "runtime.members.$node.join_count")"; done
}
note_joins() { [ "$method" != rolling-restart ] || joins=${joins:-$(count_joins)}; }
have_earlier_rejoined() { [ -z "$earlier" ] || ! count_joins | grep -qxF -e "$joins"; }

# Waits until all nodes before this one have restarted and the cluster is complete again.
restart_in_turn() {
  [ -e "$dir/loaded" ] && has_process corosync || return 0
  turn=$(( membership + 90 + $(sbd_start_delay) ))
  end=$(( $(now) + turn )) last_complete=$(now)
  for node in $earlier; do end=$(( end + turn )); done
  while [ "$(now)" -lt "$end" ]; do
    members=$(ring)
    [ "${members%% *}" = yes ] || break
    ! have_earlier_rejoined || [ -n "$(find_missing)" ] || break
    [ -n "$(ring_lacks "$before" "$members")" ] || last_complete=$(now)
    [ $(( $(now) - last_complete )) -lt $(( grace * 3 )) ] || allow_failover
    sleep 1
  done
  if can_leave "$votes"; then stop_for_restart
  else leave_incomplete 'The old file is back, but a restart would cause a loss of quorum. Restart Corosync on this node when all nodes are online.'; fi
}

# HA must be able to recover the services of a node that stays away. Only the quorate partition may change its settings.
allow_failover() { case $(ring) in yes*) arm_ha ;; esac; }

ran_before() { grep -qx "$1" "$dir/stack"; }
is_missing() { ran_before "$1" && ! is_running "$1"; }

# Prints the first thing that worked before the change and does not now.
find_missing() {
  ring_lacks "$before" "$(ring)" "$quorum_later" | grep . && return
  for unit in corosync-qdevice pacemaker; do ! is_missing "$unit" || { echo "$unit is not running."; return; }; done
  if [ -e "$dir/start.conf" ]; then echo 'Corosync has not reloaded its config_version.'; return; fi # only: local-file
  if [ -e "$dir/qdevice-vote" ] && ! has_qdevice_vote; then echo 'The QDevice is not voting.'; return; fi # only: qdevice
  [ ! -s "$dir/pacemaker-nodes" ] || # only: pacemaker
    grep -vxF -e "$(pacemaker_nodes)" "$dir/pacemaker-nodes" | sed -n '1s/.*/Pacemaker is not running on node &./p'
}

# The cluster has a later version than the trial's, because it was changed again while this node was off.
is_outdated() {
  if has_process corosync; then
    [ -e "$dir/start.conf" ] && member_versions | awk -v version="$version" '$2 > version { found = 1 } END { exit !found }'
  else ! needs_hidden_version && has_exited_for_version "$local"; fi
}

# Corosync checks the version when it first meets another node, so the reload waits for that.
reload_version() {
  [ -e "$dir/start.conf" ] || return 0
  members=$(ring)
  case $members in *' '*' '*) ;; *) [ "$members" = "$before" ] || return 0 ;; esac
  ! is_outdated || return 1
  runs_version 0 && limited 10 corosync-cfgtool -R >/dev/null 2>&1
  runs_version 0 || rm -f "$dir/start.conf"
}

# Starts what is missing, in the order of "pcs cluster start". Corosync may need several starts, as before DNS is up at a boot.
# Pacemaker waits for the other nodes, because it would fence those that it does not see.
start_missing() {
  # At a boot, systemd may be starting Corosync already. start_service then waits until it has read the file.
  if is_missing corosync || is_version_hidden; then
    [ "$(now)" -ge "$next_start" ] || return
    hide_version # only: local-file
    start_service corosync
    ! is_version_hidden || install_local_file "$dir/back.conf" # only: local-file
    started=$(now) next_start=$(( $(now) + skew + 2 ))
  fi
  has_process corosync && reload_version || return
  ! is_missing corosync-qdevice || start_service corosync-qdevice # only: qdevice
  is_missing pacemaker || return # only: pacemaker
  if [ $(( $(now) - started )) -lt $(( grace * 2 )) ]; then # only: pacemaker
    [ -z "$(ring_lacks "$before" "$(ring)" "$quorum_later")" ] || return
    # Without a config_version every member may still run the new file, which matters only if it has yet to restart.
    [ -e "$dir/incomplete" ] || [ "$version:$method" = 0:reload ] || ! member_versions | grep -q " $version\$" || return
  fi
  start_service pacemaker # only: pacemaker
  pacemaker_starts=$(( pacemaker_starts + 1 )) # only: pacemaker
}

restore_stack() {
  begun=$(now) started=$(now) next_start=0 pacemaker_starts=0 reported='' complete_since=''
  # The time that the other nodes get to return.
  rejoin=$(( grace * 3 )) # only: ha
  [ "$method" != reload ] || rejoin=$grace # only: ha
  start_delay=$(sbd_start_delay) # only: sbd
  while is_current; do
    if is_outdated; then
      stop_stack
      ! is_version_hidden || install_local_file "$dir/back.conf" # only: local-file
      rm -f "$dir/start.conf" # only: local-file
      leave_incomplete "The cluster has a newer corosync.conf. Copy it from another node to $local before you start Corosync here."
      report "$result."; break
    fi
    if [ -n "$qdevice_pending" ]; then # only: qdevice-change
      restart_qdevice
      [ -n "$qdevice_pending" ] || begun=$(now)
    fi
    start_missing
    elapsed=$(( $(now) - begun ))
    if [ -n "$shared_pending" ]; then # only: proxmox
      write_shared_file
      [ $? = 1 ] || shared_pending=''
    fi
    missing=$(find_missing)
    [ -z "$qdevice_pending" ] || missing="${missing:+$missing }The QDevice client keeps the new settings until Corosync reports quorum without its vote." # only: qdevice-change
    if [ -n "$shared_pending" ]; then # only: proxmox
      # A state, not a message: every release reads the prefix "waits " as an unfinished rollback.
      echo 'waits until /etc/pve can be written' > "$dir/outcome"
      if [ "$elapsed" -ge "$linger" ]; then
        leave_incomplete "/etc/pve could not be written. Copy $local to $conf when the cluster has quorum."
        report "$result."; break
      fi
    elif [ -z "$missing" ]; then
      complete_since=${complete_since:-$(now)}
      # HA stays disarmed while the next node may still begin its restart.
      if [ "$method" != rolling-restart ] || [ -z "$ha" ] || [ $(( $(now) - complete_since )) -ge 15 ]; then
        report "$result, and all nodes are online."; break
      fi
    elif [ "$pacemaker_starts" -ge 5 ] && is_missing pacemaker && [ -e "$dir/restarted" ] && can_leave "$votes"; then # only: pacemaker
      # A member without Pacemaker stays "pending", which blocks failover.
      stop_stack
      leave_incomplete "$result. Pacemaker did not start, so Corosync was stopped too."
      report "$result."; break
    else
      [ -z "$complete_since" ] || begun=$(now) elapsed=0
      complete_since=''
      # sbd may delay Pacemaker on the other nodes. A node that is gone gets no extra time.
      case $missing in [Pp]acemaker*) elapsed=$(( elapsed - start_delay )) ;; esac # only: sbd
      [ "$elapsed" -lt "$rejoin" ] || allow_failover # only: ha
      if [ "$elapsed" -ge $(( grace * 3 )) ]; then
        [ "$reported" = "$missing" ] || report "$result. $missing"
        reported=$missing
        if [ -z "$qdevice_pending" ]; then [ "$elapsed" -lt $(( grace * 3 + 300 )) ] || break
        elif [ "$elapsed" -ge "$linger" ]; then # only: qdevice-change
          leave_incomplete "$result, but the QDevice client still has the new settings. When all nodes are online, stop corosync-qdevice on all of them, and then start it."
          report "$result."; break
        fi
      fi
    fi
    sleep 1
  done
  # No other node has appeared.
  [ ! -e "$dir/start.conf" ] || ! is_current || limited 10 corosync-cfgtool -R >/dev/null 2>&1 # only: local-file
  # After a restart of Corosync, pmxcfs accepts writes some seconds later than the cluster has quorum.
  end=$(( $(now) + 20 )) # only: proxmox
  until remove_temporary || [ "$(now)" -ge "$end" ]; do sleep 1; done # only: proxmox
}
