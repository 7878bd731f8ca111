#!/bin/sh
# The job that shuts a cluster down, and restores it after the next boot or a cancellation. Every node runs it.
# Needs job.sh and the other files shutdown-*.sh. drivers/shutdown/job-files.ts writes the file "settings".
#
# The app reads "state", and answers with files: answer.cancel, answer.force.VMID, answer.skip-nodes, answer.force-quorum and
# answer.skip-storage. A line of the log that begins with "Note: " is for the administrator, and is no failure.
# A node powers off only when all have posted "stopped". A node that has posted it never posts "abort", so the two exclude each other.

. "$dir/settings"
boot=$(cat /proc/sys/kernel/random/boot_id)
phase=preparing
quorate_at=$(now)
is_alone=''

has_rebooted() { [ "$(cat "$dir/boot")" != "$boot" ]; }
is_canceled() { [ -e "$dir/answer.cancel" ] || { read_keys && has_word "$keys" abort; }; }

abort() {
  echo "$1"
  is_marked voted || post abort
  restore
}

must() { run "$@" || abort 'The shutdown cannot continue.'; }

# Reads the members and the keys. Fails once this node has been without quorum for a minute: it then finishes alone.
poll_shutdown() {
  if read_members; then quorate_at=$(now) is_alone=''; fi
  if read_keys && has_word "$keys" abort; then abort 'Another node has canceled the shutdown.'; fi
  if [ -e "$dir/answer.cancel" ] && ! is_marked voted && post abort; then abort 'The shutdown was canceled.'; fi
  [ -n "$is_alone" ] || [ $(( $(now) - quorate_at )) -ge 60 ] || return 0
  is_alone=yes
  is_marked recorded || abort "$(printf 'This node has lost quorum.\nFailed: Prepare the shutdown')"
  return 1
}

# meet KEY: waits until all nodes have come this far. Members that have left count only while the others have quorum.
meet() {
  quorate_at=$(now)
  while poll_shutdown; do
    if ! has_word "$keys" "$1.$self"; then
      ! post "$1.$self" || continue
    else
      read_members || online=$nodes
      [ -n "$(list_lacking "$1")" ] || return 0
    fi
    sleep 1
  done
}

# once KEY TITLE COMMAND...: one node runs the command, and the others wait for it.
once() {
  key=$1
  shift
  quorate_at=$(now)
  while poll_shutdown; do
    ! has_word "$keys" "$key" || return 0
    if read_members && is_leader; then
      must "$@"
      post "$key"
    else sleep 1; fi
  done
  run "$@"
}

# The app may have ended before it started every job.
wait_for_jobs() {
  end=$(( $(now) + 120 ))
  while poll_shutdown; do
    has_word "$keys" "ready.$self" || { create_keys && post "ready.$self" && continue; }
    lacking=$(for node in $nodes; do has_word "$keys" "ready.$node" || name_of "$node"; done | xargs)
    [ -n "$lacking" ] || return 0
    [ "$(now)" -lt "$end" ] || abort "$(printf 'The job has not started on %s.\nFailed: Prepare the shutdown' "$lacking")"
    sleep 1
  done
}

# wait_while SECONDS COMMAND...
wait_while() {
  end=$(( $(now) + $1 ))
  shift
  while "$@" && [ "$(now)" -lt "$end" ]; do sleep 1; done
}
runs_pacemaker_anywhere() { limited 5 corosync-cpgtool 2>/dev/null | grep -aq '^crmd'; }
has_earlier_nodes() {
  read_members
  for node in $nodes; do has_word "$monitors" "$node" || ! has_word "$online" "$node" || return 0; done
  return 1
}

# pcsd and pcsd-ruby sometimes hang when they are stopped (ClusterLabs/pcs, issue 780). During the power-off, systemd would wait
# 90 s for each.
stop_pcsd() {
  for unit in pcsd pcsd-ruby; do
    ! systemctl is-active --quiet "$unit" || limited 5 systemctl stop "$unit" || systemctl kill --signal=KILL "$unit"
  done
}

# Corosync keeps its quorum until Pacemaker has ended everywhere, so that sbd resets no node.
power_off() {
  tell powering-off
  mark powering-off
  # The app asks every two seconds. Without this state it could not tell the power-off from a lost connection.
  sleep 3
  if [ "$has_pacemaker" = yes ]; then
    # systemctl would warn about the drop-in for the next boot.
    limited 30 systemctl daemon-reload
    run 'Stop Pacemaker' limited 300 systemctl stop pacemaker
    wait_while 300 runs_pacemaker_anywhere
  fi
  ! has_word "$monitors" "$self" || wait_while 300 has_earlier_nodes
  [ "$has_pacemaker" != yes ] || stop_pcsd
  end_old_lrm
  logger -t ringmaster "cluster: notice: $(name_of "$self") powers off for the cluster shutdown started by $author"
  # systemd starts a failed job again.
  run 'Power off' systemctl --no-block poweroff || exit 1
  exit 0
}

record_workloads() {
  [ "$has_pacemaker" != yes ] || record_resources || return 1
  if [ "$kind" = pacemaker ]; then true > "$dir/guests"; else record_guests; fi
}

shut_down() {
  tell "$phase"
  if [ "$has_pacemaker" = yes ] && ! is_marked properties; then
    record_property maintenance-mode && record_property stop-all-resources || exit 1
    mark properties
  fi
  wait_for_jobs
  if [ "$kind" != pacemaker ]; then
    end_tasks
    meet tasks
  fi
  once suspended 'Suspend HA' suspend_ha
  if [ "$ha" = proxmox-services ]; then
    must 'Stop pve-ha-lrm' stop_ha_service pve-ha-lrm 300
    meet lrm
    must 'Stop pve-ha-crm' stop_ha_service pve-ha-crm 120
  fi
  [ "$ha" = none ] || must 'Check that the watchdog is closed' wait_until_disarmed 60
  if ! is_marked recorded; then
    must 'Record what is running' record_workloads
    must 'Hold the starts at the next boot' hold_next_boot
    mark recorded
  fi
  meet recorded
  phase=stopping
  tell "$phase"
  for step in $(seq "$steps" -1 1); do
    # shellcheck disable=SC2046 # Each ID is a word.
    stop_guests $(guests_of_step "$step")
    meet "down$step"
  done
  [ "$kind" = pacemaker ] || stop_backups
  # shellcheck disable=SC2046 # Somebody may have started a guest since.
  stop_guests $(list_running)
  if [ "$has_pacemaker" = yes ]; then
    meet guests
    once resources 'Stop all resources' stop_resources
    wait_for_resources
  fi
  # A failure stops nothing: no OSD stays up to which Ceph could copy.
  [ "$sets_noout" != yes ] || { mark noout; run 'Set noout in Ceph' limited 60 ceph osd set noout; }
  poll_shutdown
  mark voted
  meet stopped
  power_off
}

list_offline() { for node; do has_word "$online" "$node" || name_of "$node"; done | xargs; }

# The administrator has confirmed that the missing nodes are off. The file has the command, which depends on the quorum rules.
force_quorum() {
  [ -s "$dir/answer.force-quorum" ] && mv "$dir/answer.force-quorum" "$dir/force-quorum.sh" || return 0
  echo 'Start without the missing nodes'
  limited 60 sh "$dir/force-quorum.sh"
}

tell_no_quorum() {
  # shellcheck disable=SC2086 # Each ID is a word.
  missing=$(list_offline $nodes $absent)
  if has_word "$online" "$self"; then tell "$phase quorum${missing:+ $missing}"; else tell "$phase engine"; fi
}

# Waits without a limit for quorum, and then for a while for the nodes that are missing.
wait_for_nodes() {
  end=''
  while :; do
    if read_members; then end=${end:-$(( $(now) + wait_s ))}; else end=''; fi
    # shellcheck disable=SC2086 # Each ID is a word.
    lacking=$(list_offline $nodes)
    if [ -n "$end" ]; then
      [ -n "$lacking" ] && has_rebooted && ! have_others_begun || return 0
      if [ "$(now)" -ge "$end" ] || [ -e "$dir/answer.skip-nodes" ]; then echo "The cluster has started without $lacking."; return 0; fi
      tell "$phase nodes $lacking"
    else tell_no_quorum; force_quorum; fi
    sleep 1
  done
}

have_others_begun() {
  if [ "$kind" = pacemaker ]; then runs_pacemaker_anywhere
  else read_keys && { ! has_word "$keys" open || has_word "$keys" begun; }; fi
}

has_dc() { limited 10 crmadmin --dc_lookup --quiet > /dev/null 2>&1; }
start_pacemaker() { systemctl start pacemaker && until has_dc; do sleep 1; done; }

# A write succeeds only when this node has the current /etc/pve, which says where each guest is now.
is_writable() { limited 20 sh -c 'true > "$1" && rm "$1"' sh "/etc/pve/$prefix.$self" 2>/dev/null; }

# Fails when the others have finished without this node.
poll_start() {
  until read_members && read_keys; do tell_no_quorum; sleep 1; done
  has_word "$keys" open
}

# gather KEY: like meet, for the start. The limit is for a node whose job was stopped.
gather() {
  end=$(( $(now) + 2 * wait_s ))
  while poll_start && [ "$(now)" -lt "$end" ]; do
    tell "$phase"
    has_word "$keys" "$1.$self" || ! post "$1.$self" || continue
    [ -n "$(list_lacking "$1")" ] || return 0
    sleep 1
  done
}

# insist KEY TITLE COMMAND...: like once, but it repeats a command that fails.
insist() {
  key=$1
  shift
  while poll_start && ! has_word "$keys" "$key"; do
    tell "$phase $key"
    if ! is_leader; then sleep 1
    elif run "$@"; then post "$key"
    else sleep 10; fi
  done
  tell "$phase"
}

is_ceph_inactive() { ! health=$(limited 30 ceph health detail 2>/dev/null) || echo "$health" | grep -qE 'PG_AVAILABILITY|OSD_DOWN'; }
wait_for_ceph() {
  end=$(( $(now) + wait_s ))
  while is_ceph_inactive && [ "$(now)" -lt "$end" ] && [ ! -e "$dir/answer.skip-storage" ]; do tell "$phase storage Ceph"; sleep 3; done
}

# Returns once everything has run for 20 s, in which HA takes over and monitors it. Something that is missing gets a minute.
wait_until_steady() {
  end=$(( $(now) + 60 )) steady_at=$(( $(now) + 20 ))
  while :; do
    if [ -z "$(list_stopped_guests; list_missing_resources)" ]; then [ "$(now)" -lt "$steady_at" ] || return 0
    elif [ "$(now)" -ge "$end" ]; then return 0
    else steady_at=$(( $(now) + 20 )); fi
    sleep 4
  done
}

check_workloads() {
  [ -s "$dir/resources" ] || [ -n "$(list_former_guests)" ] || return 0
  tell "$phase check"
  echo 'Check that everything keeps running'
  wait_until_steady
  check_guests
  [ "$has_pacemaker" != yes ] || run 'Check the resources' check_resources
}

restore() {
  ! has_rebooted || is_marked booted || { echo Booted; mark booted; }
  mark restoring
  if has_rebooted; then phase=starting; else phase=undoing; fi
  tell "$phase"
  rm -f "$dir/active" "$dir/answer.force-quorum" "$dir"/overdue.*
  rm -rf "$dir"/interrupted.*
  touch "$dir/guests" "$dir/resources" "$dir/storages" "$dir/on-fail"
  # shellcheck disable=SC2086 # The list has one word for each unit.
  [ -z "$boot_units" ] || until run 'Start the cluster services' systemctl start $boot_units; do tell "$phase engine"; sleep 10; done
  run 'Wait for all nodes' wait_for_nodes
  tell "$phase"
  release_boot
  [ "$kind" = pacemaker ] || until is_writable; do sleep 1; done
  [ "$ha" != proxmox-services ] || until run 'Start the HA services' start_ha_services; do tell "$phase ha"; sleep 10; done
  [ "$has_pacemaker" != yes ] || until run 'Start Pacemaker' start_pacemaker; do tell "$phase ha"; sleep 10; done
  # The others may still be shutting down, and wait for this node.
  is_marked voted || post abort
  post "ready.$self"
  post begun
  gather up
  [ "$has_ceph" != yes ] || ! has_rebooted || wait_for_ceph
  ! is_marked noout || ! poll_start || run 'Unset noout in Ceph' limited 60 ceph osd unset noout
  while read -r id <&3; do ! is_pacemaker_guest "$id" || unlock_guest "$id"; done 3< "$dir/guests"
  [ "$kind" != proxmox ] || ! has_rebooted || remove_backup_locks
  if [ "$has_pacemaker" = yes ]; then
    while read -r id <&3; do ! is_pacemaker_guest "$id" || wait_for_storages "$id"; done 3< "$dir/guests"
    gather storages
    insist ha 'Start all resources' start_resources
  fi
  for step in $(seq "$steps"); do
    for id in $(guests_of_step "$step"); do start_guest "$id"; done
    gather "up$step"
  done
  [ "$ha" != proxmox ] || insist ha 'Arm HA' arm_proxmox_ha
  [ "$ha" != proxmox-services ] || insist ha 'Restore the states of the HA resources' restore_ha_states
  ! is_marked scheduler || systemctl --no-block start pvescheduler
  check_workloads
  if poll_start && is_leader; then gather finished; remove_keys
  else until ! poll_start || post "finished.$self"; do sleep 1; done; fi
  if is_marked powering-off; then finish 'done'; else finish undone; fi
}

run_shutdown_job() {
  begin_job
  [ -s "$dir/boot" ] || echo "$boot" > "$dir/boot"
  mark begun
  if has_rebooted && ! is_marked voted && ! is_marked restoring; then
    printf 'This node restarted during the shutdown.\nFailed: Shut down the cluster\n'
  fi
  if has_rebooted || is_marked restoring; then restore
  elif is_marked powering-off; then power_off
  else shut_down; fi
}
