#!/bin/sh
# Ends the tasks that lock guests before a cluster shutdown, and removes the locks that would keep a guest from starting.
# Needs list_tasks and list_locks of agent/core/tool-output/guest-locks.ts, and shutdown-guests.sh.

# lock_of VMID: prints "LOCK held", "LOCK stale" or nothing.
lock_of() { list_locks | sed -n "s/^..:$1 //p"; }

# interrupt_tasks TYPES: a second signal would interrupt the cleanup of a task. "vzdump -stop" would miss the backups that are queued.
interrupt_tasks() {
  list_tasks | grep -E "^[0-9]+ ($1)( |$)" | while read -r pid task; do
    ! mkdir "$dir/interrupted.$pid" 2>/dev/null || { echo "Stop the task $task" && kill "$pid"; }
  done
}
stop_backups() { interrupt_tasks 'vzdump|backup'; }

# Prints "TYPE:VMID" for each task that may start, stop or move a guest. The creation of a guest ends with its node.
list_awaited_tasks() {
  { list_tasks | grep -E '^[0-9]+ [a-z_]*(dump|backup|migrate|clone|snapshot|rollback|suspend|move)' | awk '{ print $2 ($3 ? ":" $3 : "") }'
    list_locks | sed -n 's/^..:\([0-9]*\) migrate held$/migrate:\1/p'
  } | sort -u -t : -k 2 | xargs
}

# A backup in the mode "stop" that is interrupted while its guest shuts down leaves that guest off.
record_backed_up() {
  for id in $(list_locks | sed -n 's/^..:\([0-9]*\) backup held$/\1/p'); do
    case $(status_of "$id") in running | paused) echo "$id" ;; esac
  done >> "$dir/backed-up"
}

# Backups stop at once. With a time limit, the other tasks get 20 s. Migrations, clones and disk moves are then interrupted, because
# they undo themselves, and the shutdown goes on after a minute at the latest.
end_tasks() {
  if systemctl --quiet is-active pvescheduler; then
    mark scheduler
    systemctl --no-block stop pvescheduler
  fi
  record_backed_up
  began=$(now)
  while stop_backups; awaited=$(list_awaited_tasks); [ -n "$awaited" ]; do
    poll_shutdown
    if [ -n "$kill_after" ]; then
      [ $(( $(now) - began )) -lt 20 ] || interrupt_tasks '[a-z]*(migrate|clone)|qmmove|move_volume'
      [ $(( $(now) - began )) -lt 60 ] || break
    fi
    tell "$phase tasks $awaited"
    sleep 1
  done
  tell "$phase"
}

is_backed_up() { [ "$(lock_of "$1")" = 'backup held' ]; }

end_backup_of() {
  is_backed_up "$1" || return 0
  stop_backups
  wait_while 30 is_backed_up "$1"
}

# A lock that is not harmless stays, so that the start fails with its name. A backup may have been due at the boot.
unlock_guest() {
  [ -n "$(lock_of "$1")" ] && [ "$(status_of "$1")" != running ] || return 0
  end_backup_of "$1"
  found=$(lock_of "$1")
  ! has_word "$harmless_locks" "${found% stale}" || [ "${found#* }" != stale ] ||
    run "Remove the stale lock \"${found% stale}\" of $(guest_name "$1")" limited 60 "$(tool_of "$1")" unlock "$1"
}

# pve-guests does this at any other boot (remove_locks_on_startup in PVE/API2/Nodes.pm).
remove_backup_locks() { for id in $(list_locks | sed -n 's/^..:\([0-9]*\) backup stale$/\1/p'); do unlock_guest "$id"; done; }
