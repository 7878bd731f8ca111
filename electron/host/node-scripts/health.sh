#!/bin/sh
# Tests the token and a write to /etc/pve, for a health snapshot. Each function prints lines "name value". Needs node.sh and stack.sh.

# Only a write shows that /etc/pve accepts one: pmxcfs goes by the same cached membership as Corosync.
print_writable() {
  if limited 8 sh -c ': > "$1" && rm -f "$1"' sh "/etc/pve/ringmaster-write-test.$(uname -n).$$" >/dev/null 2>&1
  then echo 'writable yes'; else echo 'writable no'; fi
}

token_count() { cmap_value -m stats -g stats.srp.orf_token_rx; }
# In milliseconds. Corosync computes it every 1.5 s.
token_age() { cmap_value -m stats -g stats.srp.time_since_token_last_received; }

# wait_for_token SECONDS [rotation]: waits until a token arrives. That may be a retransmission from the previous node, so it
# proves a working ring only when every member sees one. "rotation" waits for a new token, which takes longer.
wait_for_token() {
  started=$(now) count=$(token_count)
  while [ -n "$count" ] && [ $(( $(now) - started )) -le "$1" ]; do
    if [ -z "$2" ]; then
      latest=$(token_count)
      [ "${latest:-0}" -le "$count" ] || { echo 'token yes'; return; }
    else
      elapsed=$(( $(now) - started )) age=$(token_age)
      [ -z "$age" ] || [ "$age" -ge $(( elapsed * 1000 - 2500 )) ] || { echo 'token yes'; return; }
    fi
    sleep 0.2 2>/dev/null || sleep 1
  done
  echo 'token no'
}

# print_overdue_token MILLISECONDS: reports a token that is overdue. Does not wait, and so proves nothing otherwise.
print_overdue_token() {
  age=$(token_age)
  [ "${age:-0}" -le "$1" ] || echo 'token no'
}
