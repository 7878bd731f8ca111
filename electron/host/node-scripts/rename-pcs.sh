#!/bin/sh
# The job that renames this Pacemaker node with the procedure of pcs(8), which stops the whole cluster. After any failure or
# interruption it first starts the cluster again, under the name that corosync.conf has. Needs job.sh, edit-files.sh and node-list.sh.
#
# Files in the job's directory:
#   settings               old, new; new_hostname: empty where the host keeps its name
#   peers                  the other nodes
#   active                 the nodes that were not in standby
#   edits.done, .undone    for apply_edits on this node, whose /etc/hosts has both names at the start
#   agreeing, differing    the peers that have this node's corosync.conf, and those that have another one
begin_job
. "$dir/settings"
conf=/etc/corosync/corosync.conf

is_committed() { has_node "$conf" "name=$new" && ! has_node "$conf" "name=$old"; }

# retry TITLE COMMAND...: after a boot, pcsd and the other nodes may need some time.
retry() {
  for _ in 1 2 3 4 5; do run "$@" && return; sleep 10; done
  run "$@"
}
own_name() { if is_committed; then echo "$new"; else echo "$old"; fi; }

strip_layout() { grep -v '^[[:space:]]*#' | tr -d '[:space:]'; }
strip_name() { awk -v old="$old" -v new="$new" '$1 == "name:" && $2 == new { $2 = old } { print }' | strip_layout; }

# Fails if no peer answers, or if a file differs in more than this node's name.
compare_conf() {
  rm -f "$dir/agreeing" "$dir/differing" "$dir/foreign" && touch "$dir/agreeing" "$dir/differing" || return
  while read -r peer; do
    theirs=$(limited 100 pcs cluster corosync "$peer" </dev/null) || continue
    if [ "$(printf '%s\n' "$theirs" | strip_layout)" = "$(strip_layout < "$conf")" ]; then echo "$peer" >> "$dir/agreeing"; continue; fi
    echo "$peer" >> "$dir/differing"
    if [ "$(printf '%s\n' "$theirs" | strip_name)" = "$(strip_name < "$conf")" ]; then printf '%s\n' "$theirs" > "$dir/conf.peers"; continue; fi
    echo "$peer has another corosync.conf. If this node still belongs to the cluster, run \"pcs cluster stop --force\" here and \"pcs cluster sync\" on $peer." |
      tee "$dir/foreign"
  done < "$dir/peers"
  [ ! -e "$dir/foreign" ] && { [ -s "$dir/agreeing" ] || [ -s "$dir/differing" ] || [ ! -s "$dir/peers" ]; }
}

# After a boot, Corosync may be running with the file that this replaces.
take_peers_conf() { limited 300 pcs cluster stop --force && write_file "$conf" < "$dir/conf.peers" && compare_conf; }

# pcs may have written the new name on only some nodes. This node then follows most of its peers.
# While this node was off, the administrator may have started the other nodes and changed the cluster. A job that continues
# therefore neither stops them nor overwrites their file.
agree_on_conf() {
  if retry 'Compare corosync.conf with that of the other nodes' compare_conf; then
    is_marked committed || [ "$(wc -l < "$dir/differing")" -le "$(wc -l < "$dir/agreeing")" ] ||
      run 'Take the corosync.conf of the other nodes' take_peers_conf
  elif [ -e "$dir/foreign" ]; then
    [ -z "$is_continued" ] || finish stuck
  else
    # A change of the CIB on this node alone could later replace the cluster's.
    start_cluster || finish stuck
  fi
}

# pcs gives each pcsd 60 s to confirm that Corosync is stopped, and has no option for a longer timeout. A busy node may need longer,
# so this tries three times, unless the file has already been written.
rename_corosync() {
  for _ in 1 2 3; do
    limited 300 pcs cluster node rename-corosync "$old" "$new" && return
    ! is_committed || break
  done
  return 1
}

# The cluster is stopped, so after a failure this node's file can replace that of the others.
write_conf() {
  run 'Write the new name to corosync.conf' rename_corosync ||
    retry 'Copy corosync.conf to all nodes' limited 300 pcs cluster sync ||
    agree_on_conf
}

# A node with another corosync.conf stays stopped.
list_starting() { own_name && if [ -s "$dir/differing" ]; then grep -vxF -f "$dir/differing" "$dir/peers"; else cat "$dir/peers"; fi; }

start_nodes() {
  if [ -s "$dir/differing" ]; then list_starting | limited 700 xargs pcs cluster start; else limited 700 pcs cluster start --all; fi
}

# This asks crm_mon, because "pcs cluster start --wait" would keep every pcsd busy while Pacemaker starts.
wait_for_nodes() {
  end=$(( $(now) + 300 ))
  list_starting | while read -r node; do
    until limited 30 crm_mon -1 --output-as=xml 2>/dev/null </dev/null | grep -q "<node name=\"$node\".* online=\"true\".* pending=\"false\""; do
      [ "$(now)" -lt "$end" ] || { echo "$node is not online in Pacemaker."; exit 1; }
      # Pacemaker stops if this node has booted before the others had confirmed its fencing.
      systemctl is-active --quiet pacemaker || limited 300 pcs cluster start </dev/null
      sleep 2
    done
  done
}

# The resources must run again even if one node does not start.
start_cluster() {
  retry 'Start the cluster' start_nodes
  run 'Wait until all nodes are online' wait_for_nodes
}

# end_standby NODES: a name on each line. pcs changes no node if it does not know one of them.
end_standby() {
  echo "$1" | limited 120 xargs -r pcs node unstandby || echo "$1" | limited 300 xargs -r -n 1 pcs node unstandby
}

report_differing() {
  echo "$(xargs < "$dir/differing") stayed stopped because of a different corosync.conf. Run \"pcs cluster sync\" on this node."
  return 1
}

# Each node has added the new token by itself, so their known-hosts files differ. pcs then fails on the first call, after it has
# fetched the newest file. The caller tries again.
remove_token() { ! grep -qF "\"$1\":" /var/lib/pcsd/known-hosts || limited 300 pcs host deauth "$1"; }

is_continued=''
if is_marked begun; then
  is_continued=yes
  agree_on_conf
else
  mark begun
  is_marked begun &&
    run 'Put all nodes in standby' limited 1900 pcs node standby --all --wait=1800 &&
    run 'Stop the cluster' limited 1900 pcs cluster stop --all &&
    write_conf
fi
# No failure ends the job before the resources may run again. It only keeps the job open, for another start.
name=$(own_name) unused=$new result=undone is_open='' is_in_cib=yes
if [ "$name" = "$new" ]; then
  unused=$old result='done'
  mark committed
  [ -z "$new_hostname" ] || retry 'Set the host name' set_host_name "$new_hostname" || is_open=yes
fi
start_cluster
if [ "$name" = "$new" ] && ! retry 'Rename the node in the CIB' limited 300 pcs cluster node rename-cib "$old" "$new"; then
  is_open=yes is_in_cib=''
fi
if ! is_marked active; then
  nodes=$(awk -v old="$old" -v name="$name" '{ print ($0 == old ? name : $0) }' "$dir/active")
  others=$(echo "$nodes" | grep -vxF "$name")
  # Until the CIB has its new name, the node has no constraints and perhaps no fencing. It gets resources only if no other node can.
  if [ -z "$is_in_cib" ] && [ -n "$others" ]; then retry 'End the standby of the other nodes' end_standby "$others"
  elif retry 'End the standby' end_standby "$nodes"; then mark active
  else is_open=yes; fi
fi
[ ! -s "$dir/differing" ] || run 'Check that all nodes have the same corosync.conf' report_differing || is_open=yes
[ -z "$is_open" ] || finish stuck
retry "Remove the pcsd token for $unused" remove_token "$unused"
[ -z "$new_hostname" ] || run "Remove $unused from the files of this node" apply_edits < "$dir/edits.$result"
finish "$result"
