#!/bin/sh
# Replaces address-links.sh on nodes with our agent. The agent moves the link itself, and the nodes agree through /etc/pve: the file
# "open" is renamed to "confirmed" or to "reverted", and only one rename can succeed. Part of address-change.sh.

ballot=/etc/pve/ringmaster-address-change.$id

# Each node deletes its own file when it knows the outcome, and the last one deletes the outcome.
open_ballot() {
  # A node that was removed during an earlier change has left its file.
  limited 10 sh -c 'rm -f "$1".*' sh "${ballot%.*}"
  for name in $node_id $peers open; do limited 10 sh -c ': > "$1"' sh "$ballot.$name" || return 1; done
}

is_listed() { grep -qE "^[[:space:]]*nodeid:[[:space:]]*$1[[:space:]]*\$" "$local"; }

# Prints a space and the id for each node that is offline.
list_offline_nodes() { limited 5 cat /etc/pve/.members 2>/dev/null | sed -n 's/.*"id": *\([0-9]*\), *"online": *0.*/ \1/p' | tr -d '\n'; }

close_ballot() {
  limited 10 rm -f "$ballot.$node_id" 2>/dev/null && limited 5 test -e "$conf" || return 1
  for peer in $peers; do ! is_listed "$peer" || ! limited 5 test -e "$ballot.$peer" || return 0; done
  limited 10 sh -c 'rm -f "$1".*' sh "$ballot"
}

# For a node whose links have not changed. After a boot it sees the ballot only when /etc/pve is writable again. If that takes too
# long, the next change deletes the files.
leave_ballot() {
  [ -e "$dir/restarted" ] || { close_ballot; return 0; }
  limited 5 test -e "$conf" && limited 10 sh -c ': > "$1"' sh "$ballot.$node_id" 2>/dev/null && close_ballot && return 0
  [ $(( $(now) - begun )) -ge 120 ]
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

# The administrator may have removed a node that has failed.
undo_agent_links() {
  set --
  for entry in $old_link_addresses; do ! is_listed "${entry%=*}" || set -- "$@" "$entry"; done
  if [ -z "$old_link_addresses" ]; then limited 180 pvecm link remove "$changed_link"
  else limited 180 pvecm readdress --link "$changed_link" "$@"; fi
}

# Every node tries it, because any of them may be the one that is gone. The agent refuses while it is busy or a node is offline. The
# wait covers a change that the agent has accepted, and not yet written.
roll_back_agent_links() {
  [ -e "$dir/linked" ] || { leave_ballot; return; }
  if links_use_new_addresses; then
    calm=''
    sleep $(( turn * 2 ))
    ! links_use_new_addresses || undo_agent_links >/dev/null
    return 1
  fi
  calm=${calm:-$(now)}
  [ $(( $(now) - calm )) -ge 10 ] && close_ballot
}
