#!/bin/sh
# The rollback timer of a change of addresses, and the steps that the app calls. Part of rollback-timer.sh, whose files and functions
# it uses. The app's address-settings.ts describes the settings.
#
# Further files in the directory:
#   added, linked, ready   this node may have the new address; the links may have changed; some node may have voted
#   position, conf.*       see address-links.sh
#   obstacle, commands     why the change does not end, and the commands that save the address; the app's findings show both
#   lost-nodes             the ids of the nodes that the administrator has given up
#   NAME.new, NAME.old     a file that the change replaces, and what it was
# shellcheck disable=SC2034 # The included scripts read the variables of this one.
for part in address-facts.sh address-network.sh address-links.sh address-agent.sh; do . "$dir/$part"; done

# The app's steps and the timer's rounds exclude each other, so no step runs into a rollback.
lock() { exec 9>> "$dir/lock" && flock 9; }
unlock() { flock -u 9; }

# run_step COMMAND...: exits with 78 after a rollback, as the steps of every trial do.
run_step() {
  lock
  [ "$(decided)" != reverted ] || { echo "it has rolled back: $(cat "$dir/why" 2>/dev/null)"; exit 78; }
  "$@" 2>&1
}

mark() { touch "$dir/$1" && durable "$dir/$1" "$dir"; }

# Prints how far the change is on this node.
print_state() {
  if is_over; then echo "over $(decided) $(cat "$dir/outcome" "$dir/incomplete" 2>/dev/null | tr '\n' ' ')"
  elif [ -e "$dir/settled" ]; then echo "settled confirmed $(cat "$dir/incomplete" 2>/dev/null)"
  elif grep -qs ^nodes "$dir/obstacle"; then echo stuck
  elif [ -e "$dir/decided" ]; then decided
  elif [ "$(position)" = vote ]; then echo voted
  else echo open; fi
}

record_state() {
  check_interfaces && query_new_interfaces || return 1
  note_primary
  [ "$manager" != agent ] || return 0
  cmp -s "$dir/conf.0" "$local" || { echo "$local has changed since the plan was made"; return 1; }
  running_stack > "$dir/stack"
  ring > "$dir/ring"
  # shellcheck disable=SC2086 # A list of ids.
  [ -z "$link" ] || ! link_reaches "$link" $peers || touch "$dir/link-worked"
}

is_node() { [ "$1" = "$node_id" ] || { echo 'another node answers at its new address'; return 1; }; }

# From here on a node that is away may have voted.
prepare_vote() {
  check_interfaces || return 1
  [ "$manager" = agent ] || reload_position || return 1
  [ "$manager" != proxmox ] || is_unchanged "$conf" "$original" || return 1
  mark ready
}

vote() {
  if [ "$manager" != agent ]; then move_to vote
  else [ "$(settle_ballot confirmed)" = confirmed ] || { echo 'the nodes did not accept the change'; return 1; }; fi
}

# Prints why this node wants to roll back, or nothing.
find_reason() {
  cat "$dir/revert" 2>/dev/null && return
  if [ -e "$dir/restarted" ]; then echo 'This node restarted during the change.'; return; fi
  verdict "$(now)" "$(cat "$dir/deadline" 2>/dev/null || echo 0)" "$lacks" "${since:-0}" "$grace"
}

decide_addresses() {
  [ "$manager" = agent ] || lacks=$(ring_lacks "$(cat "$dir/ring")" "$(ring)")
  if [ -z "$lacks" ]; then since=''; else since=${since:-$(now)}; fi
  why=$(find_reason)
  if [ "$manager" = agent ] && [ -e "$dir/linked" ]; then outcome=$(settle_ballot "${why:+reverted}")
  elif [ "$(position)" = vote ]; then outcome=$(read_votes)
  else outcome=${why:+reverted}; fi
  # While the outcome is open, the node must be reachable at both addresses.
  [ -n "$outcome" ] || [ -z "$why" ] || [ -z "$new" ] || add_address "$old"
  [ -n "$outcome" ] || return 0
  [ "$outcome" = confirmed ] || echo "${why:-Another node has rolled back.}" > "$dir/why"
  decide "$dir" "$outcome"
}

# Services that are not enabled at boot ran before, and the other nodes may wait for this one. Succeeds when all of them run.
start_former_services() {
  [ "$manager" != agent ] && [ "$(systemctl is-system-running)" != stopping ] || return 0
  if is_missing corosync; then prepare_corosync_start; start_service corosync || sleep 5; fi
  [ -e "$dir/restarted" ] || return 0
  ! is_missing corosync-qdevice || start_service corosync-qdevice
  is_missing pacemaker || return 0
  case $(ring) in yes*) start_service pacemaker ;; *) return 1 ;; esac
}

roll_back_addresses() {
  restore_old_address || return 1
  if [ "$manager" = agent ]; then roll_back_agent_links; else roll_back_links; fi || return 1
  # A file that somebody else has written may still need the new address.
  if [ -n "$new" ] && [ -e "$dir/added" ] && names_address "$new" "$local"; then
    echo "corosync.conf still has ${new%/*}, which this node loses at its next boot." >> "$dir/incomplete"
  else withdraw_new_address; fi
}

# Where the administrator changes the network configuration, the timer holds the new address until that is done, also after a reboot.
keep_addresses() {
  store_new_address
  raise_new_address && drop_old_address || return 1
  if [ ! -e "$dir/links-kept" ]; then
    if [ "$manager" = agent ]; then [ ! -e "$dir/linked" ] || close_ballot; else keep_links; fi && mark links-kept || return 1
  fi
  renew_certificate
  mark settled
  is_stored
}

# Runs before the cluster starts. The node has its old address from its own configuration, and needs the new one for the links.
boot_addresses() {
  [ ! -e "$timer_pid" ] && ! is_over || return 0
  touch "$dir/restarted"
  rm -f "$dir/pmxcfs-switched"
  [ ! -e "$dir/added" ] || raise_new_address
  if [ "$manager" = agent ]; then return 0; fi
  if [ ! -e "$dir/decided" ] && [ "$(position)" != vote ]; then find_reason > "$dir/why"; decide "$dir" reverted; fi
  if [ "$(decided)" = reverted ]; then restore_files
  elif [ "$renews_certificate" = yes ]; then touch "$dir/pmxcfs-switched"; fi
  prepare_corosync_start
}

# Prints what keeps this node from ending the change, or nothing while the app is still in charge.
find_obstacle() {
  ! is_over && [ -n "$(decided)$(find_reason)" ] || return 0
  if [ -e "$dir/settled" ] && ! is_stored; then echo commands; return; fi
  awaited=''
  if [ "$(decided)" = confirmed ]; then :
  elif [ "$manager" = agent ]; then awaited=$(list_offline_nodes)
  else awaited=$(list_awaited_nodes); fi
  if [ -n "$awaited" ]; then echo "nodes$awaited"; else echo other; fi
}

# A rollback takes some time, so an obstacle counts only when it has lasted.
note_obstacle() {
  found=$(find_obstacle)
  [ "$found" = "$obstacle" ] || obstacle=$found obstacle_since=$(now)
  # Keep the file if it already names this obstacle. Otherwise a restart of the timer would hide the fault until the delay has passed again.
  [ -z "$obstacle" ] || ! grep -qsx "$obstacle" "$dir/obstacle" || return 0
  case $obstacle in other) delay=300 ;; commands) delay=0 ;; *) delay=20 ;; esac
  if [ -z "$obstacle" ] || [ $(( $(now) - obstacle_since )) -lt "$delay" ]; then rm -f "$dir/obstacle"
  else echo "$obstacle" > "$dir/obstacle"; fi
}

run_round() {
  [ -e "$dir/decided" ] || decide_addresses
  is_started=yes
  if [ -e "$dir/decided" ] || [ -e "$dir/restarted" ]; then
    start_former_services || [ $(( $(now) - begun )) -ge 300 ] || is_started=no
  fi
  why=$(cat "$dir/why" 2>/dev/null)
  case $(decided) in
    reverted) roll_back_addresses && [ "$is_started" = yes ] && report 'The old addresses are back.' ;;
    confirmed) keep_addresses && [ "$is_started" = yes ] && report 'The new addresses were kept.' ;;
  esac
  note_obstacle
}

run_address_timer() {
  echo $$ > "$timer_pid.new" && mv "$timer_pid.new" "$timer_pid"
  # The incident rules read this line and the two reports (agent/core/incidents/signs/ringmaster.ts).
  [ -e "$dir/decided" ] || [ -e "$dir/restarted" ] || log "An address change has begun (links: ${used_links:-none})."
  since='' lacks='' calm='' obstacle='' begun=$(now)
  while is_current && ! is_over; do
    lock
    run_round
    unlock
    is_over || sleep 1
  done
  [ ! -e "$dir/incomplete" ] || keep=$linger
  linger_for_app
}
