#!/bin/sh
# Restores the firewall files of Proxmox VE. Needs node.sh.
#
# Files in the trial's directory: "files" (a line for each: number, old SHA-256 or "none", new one, path), and by that number
# before.N, undo.N (the script that restores it) and mtime.N (of the new file, as this node saw it). "peers" has the
# addresses of the cluster's nodes.
# shellcheck disable=SC2034 # rollback-timer.sh reads keep.

# Prints the SHA-256 of a file, or "none". Fails when /etc/pve does not answer.
state_of() {
  sum=$(limited 5 sh -c 'if [ -e "$1" ]; then sha256sum < "$1"; else ls /etc/pve/.members >/dev/null && echo none; fi' sh "/etc/pve/$1" 2>/dev/null) &&
    echo "${sum%% *}"
}

# The service pve-firewall loads the files every 10 s. Until then its status ends in "(pending changes)" (PVE/Service/pve_firewall.pm).
rules_are_loaded() { limited 20 pve-firewall status 2>/dev/null | grep -qx 'Status: [a-z]*/running'; }

# Rules that cut the ring make /etc/pve read-only, so the old files could never return. This chain lets Corosync pass before
# them, and opens nothing else. pve-firewall appends its own chains and leaves others alone (get_ruleset_cmdlist in PVE/Firewall.pm).
# If the rollback timer was killed here and restarted, the chain is half made. So each rule is added unless it exists.
open_ring() {
  for tool in iptables ip6tables; do
    $tool -w 5 -N RINGMASTER-TRIAL
    while read -r peer ports; do insert_once "$tool" RINGMASTER-TRIAL -p udp -s "$peer" --dport "$ports" -j ACCEPT; done < "$dir/peers"
    for hook in INPUT OUTPUT; do insert_once "$tool" "$hook" -j RINGMASTER-TRIAL; done
  done >/dev/null 2>&1
}
insert_once() { program=$1; shift; $program -w 5 -C "$@" || $program -w 5 -I "$@"; }
close_ring() {
  for tool in iptables ip6tables; do
    for hook in INPUT OUTPUT; do "$tool" -w 5 -D "$hook" -j RINGMASTER-TRIAL; done
    $tool -w 5 -F RINGMASTER-TRIAL && $tool -w 5 -X RINGMASTER-TRIAL
  done >/dev/null 2>&1
}

# Fails while a file cannot be written. Sets "others" to the files that somebody else has changed meanwhile.
restore_files() {
  others=''
  while read -r number old _ path; do
    # While this node was away, the others may have rolled back, and kept the same text in a later trial.
    only_mtime=''
    [ ! -e "$dir/restarted" ] && [ ! -e "$dir/was-alone" ] || only_mtime=$(cat "$dir/mtime.$number" 2>/dev/null)
    case $(export only_mtime; limited 30 sh "$dir/undo.$number" < "$dir/before.$number" 2>/dev/null | tail -n 1) in
      done) ;;
      changed) found=$(state_of "$path") || return 1
        [ "$found" = "$old" ] || others="$others $path" ;;
      *) return 1 ;;
    esac
  done < "$dir/files"
}

put_back_firewall() {
  # Every node needs the chain, also one that still has quorum: it may be the one that shuts another out.
  open_ring
  gave_up=$(( $(now) + linger ))
  until restore_files; do
    if [ "$(now)" -ge "$gave_up" ]; then
      close_ring
      keep=$linger
      report "/etc/pve took no change, so the new rules are still in force. The old files are in $dir."
      return
    fi
    touch "$dir/was-alone"
    # A state, not a message: every release reads the prefix "waits " as an unfinished rollback.
    echo 'waits until /etc/pve can be written' > "$dir/outcome"
    sleep 1
  done
  outcome='The old rules are in force again.'
  gave_up=$(( $(now) + 60 ))
  until rules_are_loaded; do
    [ "$(now)" -lt "$gave_up" ] || { outcome='The old files are back, but pve-firewall was not seen to load them.'; break; }
    sleep 1
  done
  close_ring
  [ -z "$others" ] || outcome="Somebody has changed$others since; that stays."
  report "$outcome"
}
