#!/bin/sh
# Functions for a job: a script that a systemd unit runs on a node until it has an outcome. It does not need the app, and starts
# again after a reboot, so each of its steps must be repeatable. Needs node.sh.
#
# The job's directory is its first argument. "log" there has its output, and "outcome" is one of these:
#   done, undone   the job has ended
#   half-undone    this node is as it was before, but the job could not undo its changes on the other nodes
#   stuck          a step has failed that the job cannot do without. The file "remains" may say what is not running
dir=$1
job_unit=ringmaster-job.service

# mark NAME: records progress, and puts all earlier writes on the disk first. pmxcfs does not sync its database by itself.
mark() {
  durable /var/lib/pve-cluster/config.db* /var/lib/pve-cluster /etc/corosync/* /etc/corosync /etc
  find "$dir" -exec sync {} + 2>/dev/null
  # With ":" instead of "true", a full disk would end the shell in the middle of the job.
  true > "$dir/mark.$1"
  durable "$dir/mark.$1" "$dir"
}
is_marked() { [ -e "$dir/mark.$1" ]; }

# The unit reloads systemd after the job. A unit that is reloaded without its file gets the default start timeout of 90 s, so systemd
# would kill a longer job before it has written its outcome.
remove_unit() {
  systemctl --quiet --no-reload disable "$job_unit"
  rm -f "/etc/systemd/system/$job_unit"
}

# A job that has not ended keeps its unit, so that the next boot or "systemctl start" continues it.
finish() {
  mark "$1"
  case $1 in 'done' | undone) remove_unit ;; esac
  echo "$1" > "$dir/outcome.new" && mv "$dir/outcome.new" "$dir/outcome"
  durable "$dir/outcome" "$dir"
  exit 0
}

# finish_stuck COMMAND...: the command prints sentences on what is not running.
finish_stuck() {
  "$@" | tee "$dir/remains"
  finish stuck
}

begin_job() {
  cd / || exit 1
  exec </dev/null >>"$dir/log" 2>&1
  for outcome in 'done' undone; do ! is_marked "$outcome" || finish "$outcome"; done
  rm -f "$dir/outcome" "$dir/remains"
  ! is_marked begun || echo 'Continuing after an interruption'
}

# run TITLE COMMAND...
run() {
  echo "$1"
  (shift && "$@") || { echo "Failed: $1"; return 1; }
}
