#!/bin/sh
# The job that renames this Proxmox VE node while its guests run. If a step fails before the node runs under its new name, it
# restores the old one. Needs job.sh, standalone.sh, edit-files.sh, node-list.sh and rename-traces.sh.
#
# Files in the job's directory:
#   settings                 node_id, old, new, new_hostname; address: the node's own; hosts_line; conf_digest: of the planned corosync.conf
#   corosync.conf            with the new name
#   resources                the node's HA resources
#   state.RESOURCE           the state that was requested before the job set the resource to ignored
#   shared-edits, own-edits  for apply_edits: in /etc/pve, and elsewhere on this node
#   mark.keeping             the job no longer restores the old name, because HA may be running under the new one
#   ran.UNIT                 the unit was running before the job reloaded it
#   peers, peer-NAME.sh      the other nodes with their addresses, and the script for each
begin_job
. "$dir/settings"
nodes=/etc/pve/nodes
old_hostname=$old${new_hostname#"$new"}

wait_for_quorum() {
  is_quorate || echo 'Waiting for quorum'
  # The kernel caches the read-only modes for another second.
  until is_quorate && sleep 1 && is_quorate; do sleep 2; done
}

is_committed() { has_node /etc/pve/corosync.conf "nodeid=$node_id" "name=$new"; }

# Another host may have joined under the old name while this node was off. The job would take its guests and delete its files.
is_old_name_free() {
  ! has_node /etc/pve/corosync.conf "name=$old" || has_node /etc/pve/corosync.conf "nodeid=$node_id" "name=$old" ||
    { echo "Another node is named $old now. Migrate its guests away, and remove it."; return 1; }
}

has_no_lock() {
  for file in "$nodes/$old"/qemu-server/*.conf "$nodes/$old"/lxc/*.conf; do
    [ ! -f "$file" ] || ! sed '/^\[/q' "$file" | grep '^lock:' | grep -qv suspended || { echo "$file is locked."; return 1; }
  done
  ! grep -ls '^lock: migrate' "$nodes"/*/qemu-server/*.conf "$nodes"/*/lxc/*.conf | sed 's/$/ is being migrated./' | grep .
}

# The manager keeps the node of each resource in its status, and would fence the old name. It forgets an ignored resource, and
# reads its node again when the resource returns (manage in PVE/HA/Manager.pm).
is_unknown_to_ha() { ! grep -qsE "\"(node|target)\" *: *\"$old\"" /etc/pve/ha/manager_status; }

# requested_state RESOURCE: prints nothing for a guest that HA no longer manages.
requested_state() {
  awk -v id="$1" '/^[a-z]+:/ { is_own = $1 $2 == id; if (is_own) state = "started" } is_own && $1 == "state" { state = $2 }
    END { print state }' /etc/pve/ha/resources.cfg
}

# While this node was off, the administrator may have requested another state, and HA may have recovered a guest elsewhere.
ignore_resources() {
  while read -r resource; do
    state=$(requested_state "$resource") || return
    case $state in '' | ignored) continue ;; esac
    ls "$nodes/$old"/*/"${resource#*:}.conf" >/dev/null 2>&1 || continue
    echo "$state" > "$dir/state.$resource" && durable "$dir/state.$resource" "$dir" &&
      limited 200 ha-manager set "$resource" --state ignored </dev/null || return
  done < "$dir/resources"
  wait_until 200 is_unknown_to_ha
}

# The watchdog would reset the node if pve-cluster did not start again.
stop_ha() {
  for unit in pve-ha-lrm pve-ha-crm; do limited 200 systemctl stop "$unit" || return; done
  wait_until 20 is_watchdog_closed && is_unknown_to_ha
}

# This unit is ordered before the HA services, so they start when it has ended.
start_ha() { xargs -r systemctl start --no-block < "$dir/ha-units"; }

resume_ha() {
  failed=''
  while read -r resource; do
    [ -s "$dir/state.$resource" ] || continue
    state=$(requested_state "$resource") || failed=yes
    [ "$state" != ignored ] || limited 200 ha-manager set "$resource" --state "$(cat "$dir/state.$resource")" </dev/null || failed=yes
  done < "$dir/resources"
  start_ha && [ -z "$failed" ]
}

describe_ignored() {
  ignored=$(while read -r resource; do
    [ -s "$dir/state.$resource" ] || continue
    ! is_mounted || [ "$(requested_state "$resource")" = ignored ] || continue
    echo "$resource"
  done < "$dir/resources" | paste -sd ' ')
  [ -z "$ignored" ] || echo "HA does not start or recover these resources, which stay ignored until the job has ended: $ignored."
}

# pmxcfs starts only if the host name resolves, so both names resolve until the end.
add_hosts_line() {
  grep -qxF "$hosts_line" /etc/hosts || { awk 1 /etc/hosts && echo "$hosts_line"; } | write_file /etc/hosts || return
  [ "$(getent ahosts "$new" | awk '$1 !~ /^(127\.|::1$)/ { print $1; exit }')" = "$address" ]
}

write_conf() { with_lock /etc/pve/corosync.conf swap_file /etc/pve/corosync.conf "$conf_digest" < "$dir/corosync.conf"; }

prepare() {
  run 'Check that no guest is locked' has_no_lock &&
    run "Add $new to /etc/hosts" add_hosts_line &&
    run "Set the node's HA resources to ignored" ignore_resources &&
    run 'Stop the HA services on this node' stop_ha &&
    run 'Check again that no guest is locked' has_no_lock &&
    mark prepared &&
    run 'Write the new name to corosync.conf' write_conf
}

undo() {
  mark undoing
  printf '/etc/hosts\n%s\n\n' "$hosts_line" | run 'Restore /etc/hosts' apply_edits
  retry 'Return the resources to HA' resume_ha || finish_stuck describe_ignored
  finish undone
}

is_in_member_list() { grep -q "\"$1\": { \"id\"" /etc/pve/.members; }

# load_conf NAME: only the node that has written the file asks for the reload, and it may have lost its power before that.
load_conf() { wait_until 15 is_in_member_list "$1" || { limited 20 corosync-cfgtool -R; wait_until 30 is_in_member_list "$1"; }; }

# The firewall and the web interface need these files as soon as the node has its new name.
copy_node_files() {
  is_marked copied && return
  mkdir -p "$nodes/$new/qemu-server" "$nodes/$new/lxc" "$nodes/$new/openvz" "$nodes/$new/priv" && cd "$nodes/$old" || return
  find . -type f ! -name '[0-9]*.conf' ! -name 'lrm_status*' ! -name ssh_known_hosts | while IFS= read -r file; do
    write_file "$nodes/$new/${file#./}" < "$file" || exit
  done && mark copied
}

# move_guests FROM TO: pmxcfs renames only empty directories, and refuses a copy of a guest.
move_guests() {
  for file in "$nodes/$1"/*/[0-9]*.conf; do
    [ ! -e "$file" ] || mv "$file" "$nodes/$2/${file#"$nodes/$1/"}" || return
  done
}

is_running_as() { grep -qs "\"nodename\": \"$1\"" /etc/pve/.members; }

# restart_pmxcfs NAME
restart_pmxcfs() {
  is_running_as "$1" && return
  systemctl reset-failed pve-cluster
  limited 100 systemctl restart pve-cluster && wait_until 60 is_quorate
}

start_pmxcfs() { is_mounted || { systemctl reset-failed pve-cluster; limited 100 systemctl start pve-cluster && wait_until 60 is_mounted; }; }

edit_shared_files() { apply_edits < "$dir/shared-edits"; }
edit_own_files() { rename_traces "$old" "$new" < "$dir/own-edits"; }

# remove_directory UNUSED NAME
remove_directory() {
  rmdir "/etc/pve/priv/lock/ha_agent_${1}_lock" 2>/dev/null
  [ ! -e "$nodes/$1" ] || { move_guests "$1" "$2" && find "$nodes/$1" -depth ! -name '[0-9]*.conf' -delete; }
}

# After a boot, a service that is still starting may have read the old name too. One that an earlier attempt has stopped starts again.
reload() {
  failed=''
  for unit; do
    case $(systemctl is-active "$unit") in
      active | reloading) action=reload-or-restart ;;
      activating) action=restart ;;
      *) [ -e "$dir/ran.$unit" ] || continue; action=restart ;;
    esac
    touch "$dir/ran.$unit"
    limited 100 systemctl "$action" "$unit" || failed=yes
  done
  [ -z "$failed" ]
}

# Both firewalls read the host name once, and filter only the guests in the directory of that name.
reload_firewall() { reload pve-firewall proxmox-firewall; }
reload_services() { reload pvedaemon pveproxy pvestatd pvescheduler spiceproxy postfix; }

# on_peer NAME ADDRESS: logs in as Proxmox VE does (PVE/SSHInfo.pm).
on_peer() {
  keys=$nodes/$1/ssh_known_hosts script=$dir/peer-$1.sh
  set -- -o "HostKeyAlias=$1" "root@$2"
  [ ! -f "$keys" ] || set -- -o "UserKnownHostsFile=$keys" -o GlobalKnownHostsFile=none "$@"
  limited 120 ssh -o BatchMode=yes -o ConnectTimeout=20 "$@" sh -s < "$script"
}

# retry TITLE COMMAND...: a loss of quorum only delays a step.
retry() {
  run "$@" && return
  ! is_mounted || wait_for_quorum
  run "$@"
}

# The steps that switch the node to the name in corosync.conf.
take_new_name() {
  retry 'Wait until Corosync has loaded the new name' load_conf "$new" &&
    retry "Copy the node's files to $nodes/$new" copy_node_files &&
    retry 'Set the host name' set_host_name "$new_hostname" &&
    retry "Move the guests to $nodes/$new" move_guests "$old" "$new" &&
    retry 'Restart pve-cluster' restart_pmxcfs "$new" &&
    retry 'Reload the firewall' reload_firewall &&
    wait_for_quorum &&
    retry 'Rename the node in storages, jobs and HA rules' edit_shared_files
}

# This edits the present file, which somebody may have changed while this node was off.
restore_conf() {
  is_committed || return 0
  text=$(awk -v old="$old" -v new="$new" '
    { setting = $0; gsub(/[ \t\r]/, "", setting) }
    setting == "name:" new { sub(/:.*/, ": " old) }
    setting ~ /^config_version:/ { sub(/:.*/, sprintf(": %.0f", substr(setting, 16) + 1)) }
    { print }' /etc/pve/corosync.conf) && printf '%s\n' "$text" | write_file /etc/pve/corosync.conf
}

# Skips the edits that were not applied: their file may be the one that cannot be written.
restore_shared_files() {
  while IFS= read -r path && IFS= read -r line && IFS= read -r next; do
    ! grep -qsxF -e "$next" "$path" || printf '%s\n' "$path" "$next" "$line"
  done < "$dir/shared-edits" | apply_edits
}

# Touches nothing under the old name, which may be that of another node.
keep_new_name() {
  mark keeping
  copy_node_files
  set_host_name "$new_hostname" && restart_pmxcfs "$new" || return
  limited 100 pvecm updatecerts --force
  reload_firewall && reload_services
}

has_name() { is_running_as "$1" && [ "$(uname -n | cut -d . -f 1)" = "$1" ]; }

# describe_state NAME OTHER_NAME
describe_state() {
  units=$(paste -sd ' ' "$dir/ha-units" | sed 's/ / and /')
  if ! is_mounted; then
    echo "pve-cluster is stopped on this node, so /etc/pve is missing there${units:+, and $units cannot run}."
  elif has_name "$1"; then
    echo "The node is running as $1${units:+, with $units}."
  else
    echo "The node is not running under its name in corosync.conf, $1.${units:+ Do not start $units there: HA could start a guest twice.}"
  fi
  ! ls "$nodes/$2"/*/[0-9]*.conf >/dev/null 2>&1 || echo "The guests in $nodes/$2 were not moved to $nodes/$1."
  describe_ignored
}

# For a failure that keeps the job open. HA runs again only under the name in corosync.conf, and the job never leaves that name
# afterwards. The resources return only when their files, storages and rules have that name too.
give_up() {
  name=$old other=$new
  if is_committed; then
    name=$new other=$old
    if is_running_as "$new" || ! is_old_name_free >/dev/null; then run "Keep the name $new" keep_new_name; fi
  fi
  if ! has_name "$name"; then
    # After a boot, their start is waiting for the end of this job.
    systemctl stop --no-block pve-ha-lrm pve-ha-crm
  elif is_marked renamed; then
    retry 'Return the resources to HA' resume_ha
  else
    run 'Start the HA services on this node' start_ha
  fi
  finish_stuck describe_state "$name" "$other"
}

restore_old_name() {
  ! is_marked keeping || give_up
  mark restoring
  retry 'Restore the host name' set_host_name "$old_hostname"
  retry 'Start pve-cluster' start_pmxcfs || give_up
  [ "$(uname -n)" != "$new_hostname" ] || give_up
  wait_for_quorum
  retry "Check that no other node is named $old" is_old_name_free || give_up
  retry 'Restore the old name in corosync.conf' with_lock /etc/pve/corosync.conf restore_conf || give_up
  retry "Move the guests back to $nodes/$old" move_guests "$new" "$old" || give_up
  retry "Restart pve-cluster as $old" restart_pmxcfs "$old" || give_up
  retry 'Reload the firewall with the old name' reload_firewall
  retry 'Restore the node in storages, jobs and HA rules' restore_shared_files
  run 'Wait until Corosync has loaded the old name' load_conf "$old"
  run 'Reload the services with the old name' reload_services
  run "Remove $nodes/$new" remove_directory "$new" "$old"
  undo
}

if ! is_marked begun; then active_ha_units > "$dir/ha-units"; mark begun; fi
if ! is_marked undoing && ! is_marked renamed; then
  is_marked keeping || ! is_marked restoring || restore_old_name
  # After a boot, pve-cluster may have refused to start under the new name.
  ! is_marked committed || is_mounted || run 'Start pve-cluster' start_pmxcfs || restore_old_name
fi
wait_for_quorum
! is_marked undoing || undo
if ! is_committed; then
  prepare
  # A write that has reported a failure may still have reached the other nodes.
  wait_for_quorum
  is_committed || undo
fi
mark committed
retry "Check that no other node is named $old" is_old_name_free || give_up
is_marked renamed || take_new_name || restore_old_name
mark renamed
run "Renew the node's certificate and SSH host key entry" limited 100 pvecm updatecerts --force
run 'Rename the node in its own files' edit_own_files
run 'Reload the services that have read the host name' reload_services
run "Remove $nodes/$old" remove_directory "$old" "$new"
while read -r peer peer_address; do run "Rename the node in the files of $peer" on_peer "$peer" "$peer_address"; done < "$dir/peers"
retry 'Return the resources to HA' resume_ha || finish_stuck describe_ignored
finish 'done'
