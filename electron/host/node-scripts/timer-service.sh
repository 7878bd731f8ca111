#!/bin/sh
# The life cycle of the rollback timer: its start as a systemd unit or an init script, its decision, and its removal.
# Needs node.sh.
timer_dir=/var/lib/ringmaster-trial
timer_pid=/run/ringmaster-trial.pid
timer_unit=/etc/systemd/system/ringmaster-trial.service
timer_init=/etc/init.d/ringmaster-trial

# The trial's directory has the files "unit" and "init". systemd loads a new unit when it is started, and a reload takes seconds.
start_rollback_timer() {
  if [ -d /run/systemd/system ]; then
    cp "$timer_dir/unit" "$timer_unit" && chmod 644 "$timer_unit" &&
      systemctl --quiet --no-reload enable ringmaster-trial.service || return 1
    # While the timer of the previous trial is still exiting, systemd loads the new unit only with a reload.
    systemctl restart --no-block ringmaster-trial.service ||
      { systemctl daemon-reload && systemctl restart --no-block ringmaster-trial.service; }
  else # only: sysvinit
    cp "$timer_dir/init" "$timer_init" && chmod 755 "$timer_init" || return 1
    for level in 2 3 4 5; do
      [ ! -d "/etc/rc$level.d" ] || ln -sf ../init.d/ringmaster-trial "/etc/rc$level.d/S01ringmaster-trial"
    done
    "$timer_init" start
  fi
}

# When /bin/sh is bash 5.3, kill succeeds for an argument that is no number.
rollback_timer_runs() { { recorded_pid=$(cat "$timer_pid") && [ "$recorded_pid" -gt 0 ] && kill -0 "$recorded_pid"; } 2>/dev/null; }

rollback_timer_is_down() {
  ! rollback_timer_runs || grep -qs '^State:[[:space:]]*[TtZ]' "/proc/$(cat "$timer_pid")/status"
}

# Replaces a timer that has ended or hangs. The new one continues from the files of the trial.
restart_rollback_timer() {
  old=$(cat "$timer_pid" 2>/dev/null)
  # With this file the new timer does not take its start for a boot.
  echo starting > "$timer_pid"
  ! grep -qsa rollback-timer.sh "/proc/$old/cmdline" || kill -KILL "$old"
  if [ -d /run/systemd/system ]; then
    # The unit may be masked, or have reached its start limit.
    rm -f "$timer_unit" "/run/systemd/system/${timer_unit##*/}"
    cp "$timer_dir/unit" "$timer_unit" && systemctl daemon-reload
    systemctl reset-failed ringmaster-trial.service 2>/dev/null
  fi
  start_rollback_timer >/dev/null 2>&1 && return
  echo none > "$timer_pid"
  echo 'its rollback timer cannot be started'
  return 1
}

# decide DIRECTORY confirmed|reverted: link(2) succeeds only once, so a late confirmation and the countdown cannot both win.
decide() {
  echo "$2" > "$1/decision.$$" && durable "$1/decision.$$" && ln "$1/decision.$$" "$1/decided" 2>/dev/null && durable "$1"
}

# verdict NOW DEADLINE LACKS SINCE GRACE: prints why the node rolls back now, or nothing. LACKS has been missing from its
# membership SINCE then, which is tolerated while a new one may still form. Times are seconds of uptime.
verdict() {
  if [ -n "$3" ] && [ $(( $1 - $4 )) -ge "$5" ]; then echo "$3"
  elif [ "$1" -ge "$2" ]; then echo 'Nobody confirmed it in time.'; fi
}

# traces_may_go NOW REPORTED READ KEEP: READ is when an app read the report, or empty. Other apps poll every 3 s.
traces_may_go() {
  if [ -n "$3" ]; then [ $(( $1 - $3 )) -ge 8 ]; else [ $(( $1 - $2 )) -ge "$4" ]; fi
}

# The timer calls this last. systemd does not stop it for that.
leave_no_trace() {
  if [ -e "$timer_unit" ]; then
    systemctl --quiet --no-reload disable ringmaster-trial.service 2>/dev/null
    rm -f "$timer_unit"
    systemctl daemon-reload 2>/dev/null
  fi
  rm -f "$timer_init" /etc/rc[2-5].d/S01ringmaster-trial
  rm -rf "$timer_dir" "$timer_pid"
}
