#!/bin/sh
# Started by "ringmaster-agent install" (agent/cli/installation/upgrade-guard.ts) when it replaces the agent of a node that is in service.
# Gives the node its former agent again if the new one does not serve there. Whoever leads the upgrade does that sooner, unless they
# are gone. Nothing here relies on the new agent: one that cannot even start counts as one that does not serve.
#
# usage: upgrade-guard.sh HOME RUN LOG NEW FORMER
home=$1 run=$2 log=$3 new=$4 former=$5

# Seconds. The leader waits for 90 s after the installation.
leader_time=180
own_time=60

noted=$run/upgrade-guard

now() {
  read -r up _ < /proc/uptime
  echo "${up%.*}"
}
leave() {
  rm -f "$noted"
  exit 0
}
is_replaced() { [ "$(basename "$(readlink "$home/current")")" != "$new" ]; }
number() { printf '%s' "$status" | sed -n "s/.*\"$1\":\([0-9][0-9]*\).*/\1/p"; }

serves() {
  status=$(timeout 20 "$home/current/ringmaster-agent" pvecm status --json 2> /dev/null)
  case $status in *'"quorate":true'*) return 0 ;; esac
  return 1
}
# In a ring whose votes do not suffice, no other agent would help. A node that is alone may have an agent that the others do not
# understand.
lacks_only_votes() {
  [ "$(printf '%s' "$status" | grep -o '"state":"member"' | wc -l)" -gt 1 ] &&
    [ "$(number totalVotes)" -lt "$(number quorum)" ] &&
    # With Corosync the ring does not show that pmxcfs lives. pmxcfs renews the time of its socket.
    [ -n "$(find "$run/pmxcfs.sock" -mmin -1 2> /dev/null)" ]
}

# Adds to the events of the node (agent/os/event-log.ts).
note() {
  echo "upgrade guard: $2" >&2
  printf '{"timeMs":%s000,"severity":"%s","source":"supervisor","message":"%s"}\n' "$(date +%s)" "$1" "$2" >> "$log/events.jsonl"
}

end=$(($(now) + leader_time))
while [ "$(now)" -lt "$end" ]; do
  is_replaced && leave
  # Before that, the former pmxcfs may answer.
  grep -qs '"isInstalled":true' "$noted" && serves && leave
  sleep 2
done
end=$(($(now) + own_time))
while
  is_replaced && leave
  serves && leave
  lacks_only_votes && leave
  [ "$(now)" -lt "$end" ]
do sleep 2; done
is_replaced && leave

# The installation ends the guard that is noted.
rm -f "$noted"
note warning "the node did not return to service with agent $new: rolling back to agent $former"
RINGMASTER_AUTHOR='the node itself' "$home/agents/$former/ringmaster-agent" install ||
  note error "the previous agent $former could not be installed: install an agent from the app"
