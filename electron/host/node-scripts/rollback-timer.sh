#!/bin/sh
# Ringmaster's rollback timer. It runs as root on every node while a change of corosync.conf, or of the Proxmox VE firewall,
# is on trial. It rolls back when the change costs a node or the quorum, when nobody confirms it in time, and after a reboot.
# With the subject "ha" it has nothing to roll back, and only arms HA again after a join, a removal or a repair.
# With the subject "address" it runs address-change.sh.
# It needs neither the app nor the network, and removes itself when the trial is over.
#
#   rollback-timer.sh DIRECTORY [boot]
#   rollback-timer.sh DIRECTORY step|ask FUNCTION...   the app calls a function of a change of addresses
#
# A line that ends in "only: FEATURE" has no effect without that feature, so a copied script omits it (trim-libraries.ts).
#
# Files in DIRECTORY:
#   settings               shell variables; settingsFile() in the app's timer-settings.ts describes them
#   back.conf, after.conf  the file that a rollback restores, and the file on trial
#   ring, stack, pacemaker-nodes, qdevice-vote   what worked before the change
#   deadline, due          the uptime at which it rolls back; "due" is earlier, while a node or the quorum is missing
#   phase                  "effect" while the app applies the change, then "confirm"
#   installed, loaded      the app has replaced the file; it has begun to restart services
#   disarmed, stopped.*    this node has yet to arm HA; the HA services that the app has stopped for that
#   sbd.*, drop-in.*, timeout-raised   the timers that were raised with the file (timers.sh)
#   key-digest, back.key   the SHA-256 of the authkey that came with the file; the one that it has replaced (authkey.sh)
#   restarted, booted-old  this node has rebooted during the trial; it did not have the new file when Corosync started
#   revert                 the app asks for a rollback, with the reason
#   decided, why           "confirmed" or "reverted", and the reason
#   outcome, incomplete    the report on the rollback; what is left to do by hand
#   read                   an app has read the report
# shellcheck disable=SC2034 # The included scripts read the variables of this one.
dir=$1
for part in node.sh stack.sh health.sh ha.sh timers.sh authkey.sh firewall.sh restore.sh timer-service.sh settings; do
  [ -e "$dir/$part" ] || exit 0
  . "$dir/$part"
done

log() { ! command -v logger >/dev/null 2>&1 || logger -t ringmaster "$*"; }
# The app replaces the directory when it starts the next trial.
is_current() { grep -qx "id=$id" "$dir/settings" 2>/dev/null; }
is_over() { [ -s "$dir/outcome" ] && ! grep -q '^waits ' "$dir/outcome"; }
is_confirm_phase() { grep -qsx confirm "$dir/phase"; }
decided() { cat "$dir/decided" 2>/dev/null; }
report() { log "$why $*"; printf '%s %s\n' "$why" "$*" > "$dir/outcome.new" && mv "$dir/outcome.new" "$dir/outcome"; }

# Keeps the report until an app has read it.
linger_for_app() {
  reported=$(now) read_at=''
  while is_current && ! traces_may_go "$(now)" "$reported" "$read_at" "$keep"; do
    [ ! -e "$dir/read" ] || [ -e "$dir/incomplete" ] || read_at=${read_at:-$(now)}
    sleep 1
  done
}

if [ "$subject" = address ]; then # only: address
  . "$dir/address-change.sh"
  case $2 in
    boot) boot_addresses; exit 0 ;;
    step) shift 2; run_step "$@"; exit ;;
    ask) shift 2; "$@" 2>&1; exit ;;
  esac
  run_address_timer
  ! is_current || leave_no_trace
  exit 0
fi

if [ "$2" = boot ]; then
  # The pid file is gone only after a reboot.
  [ ! -e "$timer_pid" ] || exit 0
  [ -e "$dir/decided" ] || echo 'This node restarted during the trial.' > "$dir/why"
  decide "$dir" reverted
  if [ "$(decided)" = reverted ] && ! is_over; then
    touch "$dir/restarted"
    [ "$subject" != corosync.conf ] || restore_at_boot
  fi
  exit 0
fi

# Prints why this node must roll back now, or nothing.
rollback_reason() {
  cat "$dir/revert" 2>/dev/null && return
  verdict "$(now)" "$deadline" "$lacks" "${since:-0}" "$grace" | grep . && return
  [ "$subject" != firewall ] && is_confirm_phase || return
  member_versions | awk -v version="$version" '$2 != version { print "Node " $1 " no longer runs the new file."; exit }'
  # A node that reboots rolls back, and may return within the grace time. Without a config_version only its join shows that.
  [ -z "$first_joins" ] || count_member_joins | grep -vxF -e "$first_joins" | sed -n '1s/\([0-9]*\) .*/Node \1 has left and rejoined the cluster./p' # only: local-file
}

# Prints how often each node that was a member before the change has joined.
count_member_joins() {
  limited 5 corosync-cmapctl runtime.members. 2>/dev/null |
    awk -v ids=" $before " '{ split($1, key, ".") } key[4] == "join_count" && index(ids, " " key[3] " ") { print key[3], $NF }'
}

echo $$ > "$timer_pid.new" && mv "$timer_pid.new" "$timer_pid"
# The incident rules read this line (agent/core/incidents/signs/ringmaster.ts).
[ "$subject" != corosync.conf ] || [ -e "$dir/decided" ] || log "Version $version of corosync.conf is on trial ($method)."
before=$(cat "$dir/ring" 2>/dev/null)
last=$(( $(now) + 600 ))
since='' lacks='' first_joins=''
while [ ! -e "$dir/decided" ]; do
  is_current || exit 0
  deadline=$(cat "$dir/deadline" 2>/dev/null)
  case $deadline in '' | *[!0-9]*) deadline=$last ;; *) last=$deadline ;; esac
  [ "$subject" = ha ] || lacks=$(ring_lacks "$before" "$(ring)" "$quorum_later")
  if [ -z "$lacks" ]; then since=''; [ ! -e "$dir/due" ] || rm -f "$dir/due"
  elif [ -z "$since" ]; then since=$(now); echo $(( since + grace )) > "$dir/due"; fi
  [ "$subject" = firewall ] || ! is_confirm_phase || note_joins # only: rolling-restart
  [ "$subject" != corosync.conf ] || [ "$version" != 0 ] || ! is_confirm_phase || first_joins=${first_joins:-$(count_member_joins)} # only: local-file
  why=$(rollback_reason)
  if [ -n "$why" ]; then echo "$why" > "$dir/why"; decide "$dir" reverted; else sleep 1; fi
done

if [ "$subject" != ha ] && [ "$(decided)" = reverted ] && ! is_over; then
  why=$(cat "$dir/why" 2>/dev/null)
  if [ ! -e "$dir/installed" ] && [ ! -e "$dir/restarted" ]; then put_back_key; restore_timers; report 'The new file was not installed yet.'
  elif [ "$subject" = firewall ]; then put_back_firewall # only: firewall
  else roll_back; fi
fi

end=$(( $(now) + linger ))
# Proxmox VE may be without quorum for longer than that. Pacemaker may have been stopped on this node for good.
until ! is_current || arm_ha || { [ "$ha" = pacemaker ] && [ "$(now)" -ge "$end" ]; }; do sleep 2; done # only: ha
! is_current || rm -f "$dir/disarmed" # only: ha
# Pacemaker may not have been running when the rollback first tried this.
if [ "$(decided)" = reverted ]; then # only: timers
  until ! is_current || restore_fencing_timeout || [ "$(now)" -ge "$end" ]; do sleep 2; done
fi
if [ "$subject" = ha ]; then log 'Requested that HA is armed again.' # only: ha-alone
elif [ "$(decided)" = confirmed ]; then log "The new $subject was confirmed."
else
  [ ! -e "$dir/incomplete" ] || keep=$linger
  linger_for_app
fi
! is_current || leave_no_trace
exit 0
