#!/bin/sh
# Reads, stops and starts the cluster stack: Corosync, the QDevice client and Pacemaker. Needs node.sh.

has_systemd() { [ -d /run/systemd/system ]; }
has_process() {
  case $1 in pacemaker) pidof pacemakerd ;; pve-cluster) pidof pmxcfs ;; *) pidof "$1" ;; esac >/dev/null
}
is_running() {
  has_process "$1" && ! { has_systemd && [ "$(systemctl is-active "$1" 2>/dev/null)" = deactivating ]; }
}
running_stack() {
  for unit in corosync corosync-qdevice pacemaker; do ! has_process "$unit" || echo "$unit"; done
}

sbd_setting() {
  cat /etc/default/sbd /etc/sysconfig/sbd 2>/dev/null | sed -n "s/^[[:space:]]*$1[[:space:]]*=//p" | tail -n 1 | tr -d "\"'\r"
}

# The rollback timer runs without the app, so these three repeat agent/core/conf/watchdogs/pacemaker-values.ts. A test compares them.
# Prints the whole seconds of a timeout as systemd prints it: "TimeoutStartUSec=2min 30s". "infinity" gives 0.
to_seconds() {
  echo "${1#*=}" | awk '{
    count = split("y 31557600 month 2629800 w 604800 d 86400 h 3600 min 60 s 1 ms 0.001", table)
    for (at = 1; at < count; at += 2) factor[table[at]] = table[at + 1]
    for (at = 1; at <= NF; at++) if (match($at, /^[0-9.]+/)) total += substr($at, 1, RLENGTH) * factor[substr($at, RLENGTH + 1)]
    printf "%d\n", total }'
}

# Prints the whole seconds of a time as sbd reads it: "200", "3m", "90000ms". Any other text gives 0.
sbd_seconds() {
  echo "$1" | awk '{
    text = tolower($0)
    if (match(text, /^ *[0-9]+/)) count = substr(text, 1, RLENGTH)
    sub(/^ *[0-9.]+ */, "", text)
    ms = text ~ /^ms/ ? 1 : text ~ /^us/ ? 0.001 : text ~ /^m/ ? 60000 : text ~ /^h/ ? 3600000 : text ~ /^(s|$)/ ? 1000 : 0
    printf "%d\n", count * ms / 1000 }'
}

# Prints the seconds for which sbd sleeps at each start of Corosync, while Pacemaker waits for it (SBD_DELAY_START in sbd(8)).
sbd_sleep() (
  value=$(sbd_setting SBD_DELAY_START | tr -d ' ' | tr '[:upper:]' '[:lower:]')
  case $value in yes | y | true | on | 1) ;; *) sbd_seconds "$value"; exit ;; esac
  for device in $(sbd_setting SBD_DEVICE | tr ';' ' '); do
    limited 10 sbd -d "$device" dump 2>/dev/null | awk '/msgwait/ { print $NF }' | grep . && exit
  done
  watchdog=$(echo " $(sbd_setting SBD_OPTS)" | sed -n 's/.* -1 *\([0-9][0-9]*\).*/\1/p')
  [ -n "$watchdog" ] || watchdog=$(sbd_setting SBD_WATCHDOG_TIMEOUT)
  echo $(( 2 * $(sbd_seconds "${watchdog:-5}") ))
)

# Prints after how many seconds systemd gives up the start of sbd; 0 for never, and where sbd does not start with Corosync.
sbd_start_timeout() {
  if has_systemd && systemctl --quiet is-enabled sbd 2>/dev/null
  then to_seconds "$(systemctl show -p TimeoutStartUSec sbd 2>/dev/null)"; else echo 0; fi
}

# Prints the seconds that every wait for Pacemaker must add for sbd. The unit's timeout counts too, because a drop-in or
# SBD_OPTS may set what the file does not show.
sbd_start_delay() (
  delay=$(sbd_sleep) timeout=$(sbd_start_timeout)
  [ "$timeout" -le "$delay" ] || { [ "$delay" = 0 ] && [ "$timeout" -le 90 ]; } || delay=$timeout
  echo "$delay"
)

start_service() {
  if has_systemd; then
    limit=90
    [ "$1" != pacemaker ] || limit=$(( limit + $(sbd_start_delay) )) # only: sbd
    # Several starts within ten seconds count as a failure of the unit.
    systemctl reset-failed "$1" 2>/dev/null
    limited "$limit" systemctl start "$1"
  else # only: sysvinit
    # Debian's init script reports success and starts nothing while the same program runs, for example as "corosync -v".
    for _ in 1 2 3; do
      limited 60 service "$1" start >/dev/null 2>&1 || return
      ! limited 5 service "$1" status >/dev/null 2>&1 || return 0
      sleep 1
    done
    has_process "$1"
  fi
}

# Pacemaker stops or moves its resources first, for which its unit allows 30 minutes.
stop_service() {
  has_process "$1" || return 0
  limit=90
  [ "$1" != pacemaker ] || limit=1830
  if has_systemd; then limited "$limit" systemctl stop "$1"; else limited "$limit" service "$1" stop >/dev/null 2>&1; fi
  # An init script may return before the process has ended.
  for _ in 1 2 3 4 5 6 7 8 9 10; do has_process "$1" || return 0; sleep 1; done
  echo "$1 did not stop"
  return 1
}

# The order is that of "pcs cluster stop". Corosync stays while Pacemaker runs, or the other nodes would fence this one.
stop_stack() { stop_service pacemaker && stop_service corosync-qdevice && stop_service corosync; }

# check_file FILE: fails with the reason unless Corosync could start with this file here. Corosync reads the uidgid.d
# next to the file, so the copy gets that of the node, one file at a time to name the faulty one.
check_file() (
  folder=$(mktemp -d) || exit 1
  trap 'rm -rf "$folder"' EXIT
  try() {
    output=$(limited 20 corosync -t -c "$folder/corosync.conf" 2>&1 </dev/null) && return
    reason=$(echo "$output" | grep -v 'Engine exiting' | tail -n 1 | sed "s/^.*MAIN *] *//; s|$folder/||")
    echo "Corosync rejects $1: ${reason:-\"corosync -t\" failed without a message}"
    exit 1
  }
  cat "$1" > "$folder/corosync.conf" && mkdir "$folder/uidgid.d" || exit 1
  try it
  for file in /etc/corosync/uidgid.d/* /etc/corosync/uidgid.d/.[!.]*; do
    [ ! -f "$file" ] || { cp "$file" "$folder/uidgid.d/" && try "$file"; } || exit 1
  done
)

cmap_value() { limited 5 corosync-cmapctl "$@" 2>/dev/null | sed -n '1s/^[^=]*= //p'; }

# A file without config_version counts as version 0.
runs_version() {
  keys=$(limited 5 corosync-cmapctl totem. 2>/dev/null) || return 1
  found=$(echo "$keys" | sed -n 's/^totem.config_version .* = //p')
  [ "${found:-0}" = "$1" ]
}

# Prints the config_version of a file, or 0.
file_version() {
  sed -n 's/^[[:space:]]*config_version[[:space:]]*:[[:space:]]*\([0-9]*\).*/\1/p' "$1" 2>/dev/null | tail -n 1 | grep . || echo 0
}

# has_exited_for_version FILE: since the boot, Corosync has started with this file's config_version and met a higher one.
has_exited_for_version() {
  own=$(file_version "$1")
  has_systemd && limited 10 journalctl -b -n 200 -o cat -u corosync 2>/dev/null | grep -qF "than my config version ($own)"
}

# Prints the id and the config_version of each member. A node announces its version when it joins and when it reloads.
member_versions() {
  limited 5 corosync-cmapctl runtime.members. 2>/dev/null | awk '
    { split($1, key, ".") }
    key[4] == "config_version" { version[key[3]] = $NF }
    key[4] == "status" && $NF == "joined" { joined[key[3]] = 1 }
    END { for (id in joined) if (id in version) print id, version[id] }'
}

# Prints the ids of the members on which Pacemaker's controller runs.
pacemaker_nodes() {
  limited 5 corosync-cpgtool 2>/dev/null | awk '/^[^ \t]/ { inside = /^crmd/; next } inside { print $2 }' | sort -u
}

# This node is Pacemaker's designated controller.
is_dc() {
  own=$(limited 5 crm_node --cluster-id 2>/dev/null) &&
    limited 5 cibadmin --query --no-children --xpath "/cib[@dc-uuid='$own']" >/dev/null 2>&1
}

# The controller of this node has completed its join.
has_joined_pacemaker() {
  name=$(limited 5 crm_node --name 2>/dev/null) &&
    limited 5 cibadmin --query --no-children --xpath "//node_state[@uname='$name'][@join='member']" >/dev/null 2>&1
}

has_idle_dc() {
  has_joined_pacemaker && dc=$(limited 5 crmadmin --dc_lookup 2>/dev/null) &&
    limited 5 crmadmin --status "${dc##* }" 2>&1 | grep -q S_IDLE
}

# A Pacemaker that has just started waits 20 s for a DC (dc-deadtime), and then probes its resources. A stop during either hangs the DC.
wait_for_idle_dc() {
  idle_by=$(( $(now) + 120 ))
  while is_running pacemaker && ! has_idle_dc && [ "$(now)" -lt "$idle_by" ]; do sleep 1; done
}

has_qdevice_vote() { limited 5 corosync-quorumtool -s -i 2>/dev/null | grep -q ' A,V,.*(local)'; }

# The members have quorum by their own votes, or there is no quorum to lose. Fails while Corosync does not respond.
can_stop_qdevice() {
  has_process corosync && has_process corosync-qdevice || return 0
  limited 5 corosync-quorumtool -s -i 2>/dev/null | awk '
    /^Quorate:/ { quorate = $2 } /^Quorum:/ { needed = $2 } $1 ~ /^[1-9][0-9]*$/ { votes += $2 }
    END { exit (quorate == "" || (quorate == "Yes" && votes < needed)) }'
}

# can_leave VOTES: the other members keep quorum without this node's votes, or there is no quorum to lose.
can_leave() {
  limited 5 corosync-quorumtool -s -i 2>/dev/null | awk -v own="$1" '
    /^Quorate:/ { quorate = $2 } /^Total votes:/ { total = $3 } /^Quorum:/ { needed = $2 }
    END { exit (quorate == "Yes" && total - own < needed) }'
}
