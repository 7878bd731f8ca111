#!/bin/sh
# Moves a Corosync link to new addresses and back, and lets the nodes agree on the outcome. Part of address-change.sh.
#
# A reload cannot change the address of a link, so each node walks along a chain of files. Neighbors in it share a working link:
#   conf.0      the file as it was            conf.3      the link with the new addresses, and the temporary link
#   conf.1      adds a temporary link         conf.vote   conf.3 again: this node has agreed to keep the change
#   conf.2      without the changing link     conf.final  without the temporary link
# conf.back ends a rollback. Only the local corosync.conf changes until the end. pmxcfs leaves it alone, because of its higher version.
#
# Each file has its own config_version, which Corosync announces to the other nodes. That is how they agree without the app: a node
# that has voted never rolls back on its own, a node that rolls back never votes, and a change is kept only when all have voted.
# The administrator can give up a node that stays away. The others then roll back, unless one of them has already kept the change.

position() { cat "$dir/position" 2>/dev/null || echo 0; }
reload_corosync() { limited 10 corosync-cfgtool -R >/dev/null 2>&1; }

# Reads the file only once, because pmxcfs may replace it with another file of the chain at any moment.
is_foreign() {
  seen=$(digest "$1")
  ! sha256sum "$dir"/conf.* | grep "^$seen " >/dev/null
}

move_to() {
  echo "$1" > "$dir/position.new" && durable "$dir/position.new" && mv "$dir/position.new" "$dir/position" && durable "$dir" &&
    install_local_file "$dir/conf.$1"
}

# Prints a word for each other node: its position, "away", or "rest" for one that has not begun, has rolled back, or has just booted.
# "lost" replaces these two for a node that the administrator has given up.
list_peers() {
  versions=$(member_versions)
  for peer in $peers; do
    case $(echo "$versions" | awk -v id="$peer" -v first="$first_version" '$1 == id { print $2 - first + 1 }') in
      1) echo 1; continue ;; 2) echo 2; continue ;; 3) echo 3; continue ;; 4) echo vote; continue ;; 5) echo final; continue ;;
      '') state=away ;;
      *) state=rest ;;
    esac
    if grep -qsw "$peer" "$dir/lost-nodes"; then echo lost; else echo "$state"; fi
  done
}

# Prints a space and the id for each node without which the vote or the rollback cannot go on.
list_awaited_nodes() {
  [ -e "$dir/ready" ] || return 0
  # shellcheck disable=SC2046 # A list of words.
  set -- $(list_peers)
  for peer in $peers; do
    case $1:$(decided) in away:* | rest:) printf ' %s' "$peer" ;; esac
    shift
  done
}

# count_votes PEER...: prints what a node that has voted must do, or nothing while that is open. All nodes were at position 3 before
# the first vote, so a lower position means a rollback.
count_votes() {
  case " $* " in
    *' final '*) echo confirmed ;;
    *' 1 '* | *' 2 '*) echo reverted ;;
    *' away '* | *' rest '*) ;;
    *' lost '*) echo reverted ;;
    *' 3 '*) ;;
    *) echo confirmed ;;
  esac
}

# may_drop_spare READY PEER...: no node needs the temporary link any more. A node that is away returns at position 1, which does not
# need it, unless that node may have voted.
may_drop_spare() {
  ready=$1; shift
  for peer; do
    case $peer in 2 | 3 | vote) return 1 ;; away) [ "$ready" = no ] || return 1 ;; esac
  done
}

# link_reaches LINK NODE...
link_reaches() {
  states=$(limited 5 corosync-cmapctl -m stats stats.knet. 2>/dev/null) || return 1
  number=$1; shift
  for peer; do echo "$states" | grep -q "^stats.knet.node$peer.link$number.connected .*= 1\$" || return 1; done
}

# list_unreached LINK: prints the names of the nodes, separated by commas.
list_unreached() {
  unreached=$(for other in $peers; do link_reaches "$1" "$other" || echo "$node_names" | sed -n "s/^$other //p"; done | sed '$!s/$/, /' | tr -d '\n')
  echo "${unreached:-all nodes}"
}

# wait_for_link LINK SECONDS: until it has connected all nodes for two seconds. Returns 80 when the time is over.
wait_for_link() {
  end=$(( $(now) + $2 )) steady=0
  while [ "$steady" -lt 5 ]; do
    # shellcheck disable=SC2086 # A list of ids.
    if link_reaches "$1" $peers; then steady=$(( steady + 1 )); else steady=0; fi
    [ ! -e "$dir/decided" ] || { echo "it has rolled back: $(cat "$dir/why")"; return 1; }
    [ "$steady" != 0 ] || [ "$(now)" -lt "$end" ] || { echo "link $1 has not connected to $(list_unreached "$1")"; return 80; }
    sleep 0.5
  done
}

old_link_works() {
  [ -e "$dir/link-worked" ] || return 0
  online=$(ring)
  # shellcheck disable=SC2046 # A list of ids.
  link_reaches "$link" $(for peer in $peers; do case "$online " in *" $peer "*) echo "$peer" ;; esac; done)
}

# A starting Corosync exits when it meets a higher config_version. So it starts with the highest one on Proxmox VE, where pmxcfs
# would replace a lower one, and elsewhere with none, which skips the check (hide_version in restore.sh).
prepare_corosync_start() {
  [ -e "$dir/linked" ] && [ ! -e "$dir/links-kept" ] && ! is_foreign "$local" || return 0
  case $(decided):$(position) in reverted:2 | reverted:3 | reverted:vote) move_to 1 ;; esac
  edit='/^[[:space:]]*config_version[[:space:]]*:/d'
  [ "$manager" != proxmox ] || edit="s/^\([[:space:]]*config_version[[:space:]]*:\).*/\1 $(file_version "$dir/conf.back")/"
  sed "$edit" "$dir/conf.$(position)" > "$dir/conf.start" && touch "$dir/starting" && durable "$dir/conf.start" "$dir" &&
    install_local_file "$dir/conf.start"
}

# Succeeds when Corosync runs the file of this node's position. Corosync checks the version when it first meets another node.
load_position() {
  if [ -e "$dir/starting" ]; then
    case $(ring) in *' '*' '*) ;; *) ! list_peers | grep -qvx lost && has_process corosync || return 1 ;; esac
    rm -f "$dir/starting"
  fi
  install_local_file "$dir/conf.$(position)" || return 1
  wanted=$(file_version "$local")
  runs_version "$wanted" || { reload_corosync; runs_version "$wanted"; }
}

# A Corosync that is starting needs its file until it has met another node.
is_past_start() { [ ! -e "$dir/starting" ] || load_position; }

reload_position() {
  ! is_foreign "$local" || { echo "$local has changed in the meantime"; return 1; }
  for _ in 1 2 3 4 5; do load_position && return; sleep 1; done
  echo 'Corosync did not load the new file: see "journalctl -u corosync"'
  return 1
}

shared_digest() { limited 5 sha256sum "$conf" 2>/dev/null | cut -c 1-64; }

read_votes() {
  is_past_start || return 0
  case $manager:$(shared_digest) in
    "proxmox:$(digest "$dir/conf.final")") echo confirmed ;;
    "proxmox:$(digest "$dir/conf.back")") echo reverted ;;
    *)
      # shellcheck disable=SC2046 # A list of words.
      ! load_position || count_votes $(list_peers) ;;
  esac
}

# publish FILE: writes it to /etc/pve, unless somebody else has written there. Fails while that has to be tried again.
publish() {
  [ "$manager" = proxmox ] || return 0
  temporary="$conf.ringmaster.$(uname -n)"
  case $(shared_digest) in
    '') return 1 ;;
    "$original") ;;
    # An earlier try may have lost quorum before its rename.
    *) limited 5 rm -f "$temporary" 2>/dev/null; return 0 ;;
  esac
  limited 10 sh -c 'cat "$1" > "$3" && cmp -s "$1" "$3" && mv -f "$3" "$2"' sh "$1" "$conf" "$temporary" 2>/dev/null
}

note_foreign_file() { echo 'corosync.conf was edited during the change, and was left as it is. Compare it on all nodes.' > "$dir/incomplete"; }

# A node whose links the app has not touched gets conf.back from pmxcfs, which does not always reload Corosync.
reload_untouched_nodes() {
  for _ in 1 2 3 4 5; do
    member_versions | awk -v first="$first_version" '$2 < first { found = 1 } END { exit !found }' || return 0
    sleep 1
    reload_corosync || true
  done
}

# Takes one step back at most. Succeeds when the old links are back.
roll_back_links() {
  [ -e "$dir/linked" ] || return 0
  if is_foreign "$local"; then note_foreign_file; return 0; fi
  # A node that is off may not know of the change yet, and would then refuse the version of conf.back. A node that has moved publishes it.
  [ "$manager:$(position)" != proxmox:0 ] || [ -e "$dir/restarted" ] || return 0
  case $(position) in 3 | vote) move_to 2 ;; 0) move_to back ;; esac
  load_position || return 1
  case $(position) in
    2) move_to 1 && load_position; return 1 ;;
    1)
      ready=no hold=$skew
      # A node that has voted and rebooted needs a few rounds to see this position.
      [ ! -e "$dir/ready" ] || ready=yes hold=10
      # shellcheck disable=SC2046 # A list of words.
      if may_drop_spare "$ready" $(list_peers) && old_link_works; then calm=${calm:-$(now)}; else calm=''; fi
      [ -n "$calm" ] && [ $(( $(now) - calm )) -ge "$hold" ] && move_to back && load_position || return 1 ;;
  esac
  publish "$dir/conf.back" || return 1
  [ "$manager" = proxmox ] || return 0
  # The cluster was changed again while this node was off.
  if limited 5 cp "$conf" "$dir/shared" && is_foreign "$dir/shared"; then install_local_file "$dir/shared" && reload_corosync
  else reload_untouched_nodes; fi
}

keep_links() {
  if is_foreign "$local"; then note_foreign_file; return 0; fi
  if [ "$(position)" != final ]; then is_past_start && move_to final || return 1; fi
  load_position && publish "$dir/conf.final"
}
