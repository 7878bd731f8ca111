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

start_service() {
  if has_systemd; then
    # Several starts within ten seconds count as a failure of the unit.
    systemctl reset-failed "$1" 2>/dev/null
    limited 90 systemctl start "$1"
  else
    limited 60 service "$1" start >/dev/null 2>&1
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

# Restarts whatever runs of the stack, and starts Corosync in any case.
restart_stack() {
  check_file /etc/corosync/corosync.conf || return 1
  stack=$(running_stack)
  stop_stack && start_service corosync || return 1
  for unit in $stack; do start_service "$unit" || return 1; done
}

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

# The controller of this node has completed its join.
has_joined_pacemaker() {
  name=$(limited 5 crm_node --name 2>/dev/null) &&
    limited 5 cibadmin --query --no-children --xpath "//node_state[@uname='$name'][@join='member']" >/dev/null 2>&1
}

has_qdevice_vote() { limited 5 corosync-quorumtool -s -i 2>/dev/null | grep -q ' A,V,.*(local)'; }

# can_leave VOTES: the other members keep quorum without this node's votes, or there is no quorum to lose.
can_leave() {
  limited 5 corosync-quorumtool -s -i 2>/dev/null | awk -v own="$1" '
    /^Quorate:/ { quorate = $2 } /^Total votes:/ { total = $3 } /^Quorum:/ { needed = $2 }
    END { exit (quorate == "Yes" && total - own < needed) }'
}
