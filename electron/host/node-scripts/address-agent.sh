#!/bin/sh
# Replaces address-links.sh on nodes with our agent. The agent moves the link itself, and the nodes agree through /etc/pve: the file
# "open" is renamed to "confirmed" or to "reverted", and only one rename can succeed. Part of address-change.sh.
# shellcheck disable=SC2154 # The settings of the change set the variables.

ballot=/etc/pve/ringmaster-address-change.$id

# Each node deletes its own file when it knows the outcome, and the last one deletes the outcome.
open_ballot() { for name in $node_id $peers open; do limited 10 sh -c ': > "$1"' sh "$ballot.$name" || return 1; done; }

close_ballot() {
  limited 10 rm -f "$ballot.$node_id" 2>/dev/null && limited 5 test -e "$conf" || return 1
  for peer in $peers; do ! limited 5 test -e "$ballot.$peer" || return 0; done
  limited 10 rm -f "$ballot.open" "$ballot.confirmed" "$ballot.reverted"
}

# settle_ballot [WISH]: prints the outcome, or nothing while it is open or /etc/pve has no quorum.
settle_ballot() {
  [ -z "$1" ] || limited 10 mv "$ballot.open" "$ballot.$1" 2>/dev/null
  for outcome in confirmed reverted; do ! limited 5 test -e "$ballot.$outcome" || echo "$outcome"; done
}

links_use_new_addresses() {
  for moved in $link_addresses; do ! names_address "$moved" "$local" "$conf" || return 0; done
  return 1
}

# Every node tries it, because any of them may be the one that is gone. The agent refuses while it is busy or a node is offline. The
# wait covers a change that the agent has accepted, and not yet written.
roll_back_agent_links() {
  [ -e "$dir/linked" ] || { close_ballot; return 0; }
  if links_use_new_addresses; then
    calm=''
    sleep $(( turn * 2 ))
    ! links_use_new_addresses || limited 180 sh -c "$undo_links" >/dev/null 2>&1
    return 1
  fi
  calm=${calm:-$(now)}
  [ $(( $(now) - calm )) -ge 10 ] && close_ballot
}
