#!/bin/sh
# Lets the jobs of a cluster shutdown wait for each other without the app. Needs node.sh and job.sh.
#
# The jobs share a set of keys: files in /etc/pve, or else a property set in the CIB. Both outlive a reboot.
# The caller sets kind, self (this node's ID), nodes (the IDs of all that take part) and prefix (unique for this shutdown).

has_word() { case " $1 " in *" $2 "*) ;; *) return 1 ;; esac; }
name_of() { sed -n "s/^$1 //p" "$dir/nodes"; }

# tell PHASE [WAITS-FOR NAME...]: the app reads this file.
tell() { [ "$(cat "$dir/state" 2>/dev/null)" = "$*" ] || { echo "$*" > "$dir/state.new" && mv "$dir/state.new" "$dir/state"; }; }

# Sets online to the IDs of the members. Fails without quorum. The engine of our agent need not be Corosync.
read_members() {
  if [ "$kind" = pacemaker ]; then
    online=$(ring)
    [ "${online%% *}" = yes ]
  else
    members=$(limited 5 cat /etc/pve/.members 2>/dev/null)
    online=$(echo "$members" | sed -n 's/.*"id": \([0-9]*\), "online": 1.*/\1/p' | xargs)
    case $members in *'"quorate": 1'*) ;; *) return 1 ;; esac
  fi
}

# Sets keys. Fails when they are unknown.
read_keys() {
  if [ "$kind" = pacemaker ]; then
    keys=$(limited 10 cibadmin --query --scope crm_config 2>/dev/null) || return 1
    keys=$(echo "$keys" | sed -n "s/.*<nvpair.* id=\"$prefix-key-\([^\"]*\)\".*/\1/p" | xargs)
  else
    keys=$(limited 10 sh -c 'cd /etc/pve && [ -e .members ] && if [ -d "$1" ]; then ls "$1"; else [ -e .members ]; fi' sh "$prefix") || return 1
    keys=$(echo "$keys" | xargs)
  fi
}

format_key() { echo "<cluster_property_set id=\"$prefix-keys\"><nvpair id=\"$prefix-key-$1\" name=\"$prefix-key-$1\" value=\"yes\"/></cluster_property_set>"; }

# Fails once the keys are removed.
post() {
  if [ "$kind" = pacemaker ]; then limited 20 cibadmin --modify --scope crm_config --xml-text "$(format_key "$1")"
  else limited 20 sh -c 'true > "$1"' sh "/etc/pve/$prefix/$1"; fi 2>/dev/null
}

create_keys() {
  if [ "$kind" = pacemaker ]; then limited 20 cibadmin --modify --allow-create --scope crm_config --xml-text "$(format_key open)"
  else limited 20 mkdir -p "/etc/pve/$prefix" && post open; fi
}

remove_keys() {
  if [ "$kind" = pacemaker ]; then limited 20 cibadmin --delete --scope crm_config --xml-text "<cluster_property_set id=\"$prefix-keys\"/>"
  else limited 30 rm -rf "/etc/pve/$prefix"; fi
}

# list_lacking KEY: prints the online nodes that take part, and have not posted the key.
list_lacking() {
  for node in $nodes; do
    has_word "$keys" "$1.$node" || ! has_word "$online" "$node" || ! has_word "$keys" "ready.$node" || echo "$node"
  done | xargs
}

# The first node that is online and has begun makes the changes of the whole cluster.
is_leader() {
  for node in $nodes; do
    if has_word "$online" "$node" && has_word "$keys" "ready.$node"; then [ "$node" = "$self" ]; return; fi
  done
}
